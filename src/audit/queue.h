// SPDX-License-Identifier: Apache-2.0
// Queue: the audit events of one shard until the node's writer takes them (node/audit/audit_log.h).
// Recording never waits.
//
// Sampling: every login and every decision about an administrative change is an event. Of all other
// decisions the first of a kind (principal, host, API, operation, resource, result) in a window is
// an event at once; its repetitions are counted, and are one more event when the window ends.
//
// Bounds: what does not fit is dropped and counted, and the count is an event. A quarter of the room
// is kept for allowed administrative changes, so a flood of failed logins cannot hide one.
// pure
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "audit/event.h"
#include "ottla/metrics.h"

namespace ottla::audit {

struct QueueLimits {
    /// Of waiting events; the sampling table may take as much again.
    size_t bytes = 0;
    /// 0: no sampling.
    int64_t window_ms = 0;
};

class Queue {
public:
    Queue(QueueLimits limits, Counter& dropped) : limits_(limits), dropped_(dropped) {}

    void record(const Decision& decision, const security::Authorizer* authorizer, WallTime now);
    void record(const Login& login, WallTime now);
    /// It is never sampled, and a long request continues on further lines.
    void record(ConsoleChange change, WallTime now);
    /// It counts as an administrative change.
    void record(const AutomaticChange& change, WallTime now);

    /// Turns the repetitions counted so far into events.
    void end_window(WallTime now);
    /// The waiting events, oldest first.
    std::vector<std::string> take(WallTime now);

private:
    struct Sample {
        std::string members;
        uint64_t repeats = 0;
    };
    /// Is there room for one more event below `limit`? If not, it counts as dropped.
    bool admit(size_t limit);
    void push(std::string_view members, WallTime now);
    [[nodiscard]] size_t unreserved() const { return limits_.bytes / 4 * 3; }
    void make_key(const Decision& decision);

    const QueueLimits limits_;
    std::vector<std::string> events_;
    size_t event_bytes_ = 0;
    Counter& dropped_;
    uint64_t unreported_drops_ = 0;

    WallTime window_start_{};
    std::vector<Sample> samples_;
    std::unordered_map<std::string, size_t> sample_of_key_;
    size_t sample_bytes_ = 0;
    std::string key_;  // reused, so that a repetition allocates nothing
};

}  // namespace ottla::audit
