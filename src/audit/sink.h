// SPDX-License-Identifier: Apache-2.0
// Sink: where sealed audit lines go, a file (audit/file_sink.h) or a topic (node/audit/audit_topic.h).
// It keeps the lines that it could not store yet and tries them again, so a failure never leaves
// a gap in the chain. One call at a time.
#pragma once

#include <string>
#include <string_view>

#include "audit/chain.h"
#include "ottla/task.h"

namespace ottla::audit {

/// Of one write; no line is longer.
inline constexpr size_t kMaxWriteBytes = 256UZ * 1024;

/// Where the last run ended.
struct Resumed {
    Link head{};
    /// Of a write that a crash interrupted.
    uint64_t discarded_bytes = 0;
};

class Sink {
public:
    virtual ~Sink() = default;

    virtual Task<Result<Resumed>> open() = 0;
    /// Whole lines.
    void add(std::string_view lines) { pending_ += lines; }
    [[nodiscard]] size_t pending_bytes() const { return pending_.size(); }
    /// Stores everything that is pending, durably.
    virtual Task<Status> flush() = 0;
    /// The last call; an error means that lines are lost.
    virtual Task<Status> close() = 0;

protected:
    /// As many of the pending lines as one write takes.
    [[nodiscard]] std::string next_write() const {
        const size_t line_break = pending_.rfind('\n', kMaxWriteBytes - 1);
        return pending_.substr(0,
                               line_break == std::string::npos ? kMaxWriteBytes : line_break + 1);
    }

    std::string pending_;
};

}  // namespace ottla::audit
