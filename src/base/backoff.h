// SPDX-License-Identifier: Apache-2.0
// Backoff: the pauses between the attempts of something that fails. Their limit doubles from `first` to `max`. Each pause
// is random in the upper half of its limit, so that callers who failed together do not retry together. The randomness
// comes from the runtime, which keeps a simulation deterministic.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "ottla/check.h"
#include "ottla/sync.h"

namespace ottla {

struct BackoffPolicy {
    Duration first;
    Duration max;

    /// For a caller that counts the earlier pauses itself. `random` is a draw of Runtime::random.
    [[nodiscard]] Duration after(uint64_t pauses, uint64_t random) const {
        CHECK(Duration() < first && first <= max, "a backoff grows from a positive pause");
        Duration limit = first;
        for (; pauses > 0 && limit < max; --pauses) limit += std::min(limit, max - limit);
        const auto spread = static_cast<uint64_t>(limit.count() / 2) + 1;
        return limit - Duration(static_cast<Duration::rep>(random % spread));
    }
};

/// A request waits while a leader, a coordinator or the controller moves.
inline constexpr BackoffPolicy kFailoverBackoff{std::chrono::milliseconds(5),
                                                std::chrono::milliseconds(50)};
/// For clients, and whatever else a user may be waiting for.
inline constexpr BackoffPolicy kDefaultBackoff{std::chrono::milliseconds(25),
                                               std::chrono::milliseconds(100)};
/// Another broker is usually ready at once, but may be down for long.
inline constexpr BackoffPolicy kPeerBackoff{std::chrono::milliseconds(2),
                                            std::chrono::milliseconds(500)};
/// Work that no request waits for.
inline constexpr BackoffPolicy kBackgroundBackoff{std::chrono::milliseconds(50),
                                                  std::chrono::seconds(1)};
/// An object store charges for each request, and throttles.
inline constexpr BackoffPolicy kStoreBackoff{std::chrono::milliseconds(50),
                                             std::chrono::milliseconds(6400)};

class Backoff {
public:
    Backoff(Runtime& runtime, BackoffPolicy policy) : runtime_(runtime), policy_(policy) {}

    Duration next() { return policy_.after(pauses_++, runtime_.random()); }
    void reset() { pauses_ = 0; }
    /// Whether even the longest pause ends before the deadline.
    [[nodiscard]] bool has_time(Instant deadline) const {
        return runtime_.now() + policy_.max < deadline;
    }

    SleepOp sleep() { return runtime_.sleep_for(next()); }
    /// The event ends the pause early.
    Task<> sleep_unless(Event& event, Instant deadline = kNever) {
        auto notified = event.wait();
        (void)co_await with_deadline(runtime_, notified,
                                     std::min(deadline, runtime_.now() + next()));
    }

private:
    Runtime& runtime_;
    BackoffPolicy policy_;
    uint64_t pauses_ = 0;
};

}  // namespace ottla
