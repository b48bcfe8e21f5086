// SPDX-License-Identifier: Apache-2.0
// Doorbell: lets a detached thread wake the coroutines of one shard, which then check their own conditions.
// The thread holds a Button, which may outlive the doorbell and the shard.
#pragma once

#include <memory>
#include <mutex>

#include "io/io_threads.h"
#include "ottla/sync.h"

namespace ottla::io {

class Doorbell {
public:
    class Button : public std::enable_shared_from_this<Button> {
    public:
        /// From any thread.
        void ring();

    private:
        friend class Doorbell;
        class Ring;

        std::mutex mutex_;
        Doorbell* bell_ = nullptr;
    };

    explicit Doorbell(IoHome& shard);
    Doorbell(const Doorbell&) = delete;
    Doorbell& operator=(const Doorbell&) = delete;
    ~Doorbell();

    [[nodiscard]] const std::shared_ptr<Button>& button() const { return button_; }
    [[nodiscard]] Runtime& runtime() const { return shard_.loop(); }
    /// `cancelled` after `close`.
    [[nodiscard]] Status check_open() const;
    /// Until the next ring. Errors: request_timed_out, cancelled.
    Task<Status> wait(Instant deadline);
    void close();

private:
    IoHome& shard_;
    Event rung_;
    const std::shared_ptr<Button> button_ = std::make_shared<Button>();
    bool is_closed_ = false;
};

}  // namespace ottla::io
