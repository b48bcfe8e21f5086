// SPDX-License-Identifier: Apache-2.0
// ResponseMemory: responses that are being read from the logs or wait for their client.
//
// A fetch reserves a share of what is free before it reads, so stalled readers get less and less.
// Beyond the limit there is an overdraft, from which a fetch gets only the smallest reservation.
// Without room, fetches wait in order for as long as another connection will give something back,
// by finishing or by being evicted.
#pragma once

#include <optional>

#include "server/client_bytes.h"

namespace ottla::broker {

class ResponseMemory final : public ClientBytes {
public:
    static constexpr size_t kSmallRead = 64UZ * 1024;

    /// Bytes that are about to be read for a response.
    class Reservation {
    public:
        Reservation(ResponseMemory& memory, size_t bytes);
        Reservation(Reservation&& other) noexcept
            : memory_(std::exchange(other.memory_, nullptr)), bytes_(other.bytes_) {}
        Reservation& operator=(Reservation&&) = delete;
        ~Reservation();
        [[nodiscard]] size_t bytes() const { return bytes_; }

    private:
        ResponseMemory* memory_;
        size_t bytes_;
    };

    ResponseMemory(
        Runtime& runtime, size_t limit, Duration timeout, LimitLog& limits, size_t overdraft = 0);

    /// `reserve` would not wait.
    [[nodiscard]] bool can_reserve(size_t wanted, size_t at_least = 0) const;
    /// Whether the holder of a reservation may keep `bytes` more than that.
    [[nodiscard]] bool allows_excess(size_t bytes) const {
        return fits(bytes) || (reservations_ == 1 && !waits_for_any_client());
    }
    /// kSmallRead bytes beyond the limit, which a socket buffer takes at once. A consumer that keeps up
    /// needs no more, so it does not wait for stalled ones. The read must not exceed it for a first batch.
    std::optional<Reservation> try_reserve_small();
    /// At most `wanted`, but one byte or `at_least`. Nothing if `deadline` passes before there is room, or if
    /// `*gives_up` is true after `interrupt` was notified.
    Task<std::optional<Reservation>> reserve(size_t wanted,
                                             Instant deadline,
                                             const bool* gives_up,
                                             Event* interrupt,
                                             size_t at_least = 0);

private:
    struct Waiter : Link {
        explicit Waiter(Runtime& runtime) : changed(runtime) {}
        Event changed;
    };

    void released() override;
    [[nodiscard]] size_t free() const { return is_full() ? 0 : limit() - held(); }
    [[nodiscard]] bool fits(size_t bytes) const { return held() + bytes <= limit() + overdraft_; }
    [[nodiscard]] bool has_capacity(size_t smallest) const;
    Reservation share_of(size_t wanted, size_t smallest);

    LimitLog& limits_;
    const size_t overdraft_;
    size_t reservations_ = 0;
    LinkList<Waiter> waiters_;
};

}  // namespace ottla::broker
