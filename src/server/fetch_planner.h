// SPDX-License-Identifier: Apache-2.0
// The fetch planner: the one loop behind every fetch. It reads what may have changed, within the memory
// that the shard has for responses. While that is less than `min_bytes` and nothing has to be reported at
// once, it parks the fetch until the partitions have gained the rest, and reads again.
//
// Which partitions these are is the FetchSet's business:
//
//   ShardedFetch           any partitions, on any shards; for one request (sharded_fetch.h)
//   FollowerFetchSession   a follower's partitions on this shard; reads only what changed since its last
//                          request (follower_sessions.h)
//   ShareFetchSet          the records that a member of a share group acquires (share_fetch_set.h)
//
// Invariants: no records are read without a reservation of response memory; a fetch holds none while it is
// parked, except for records that its set keeps.
#pragma once

#include <optional>

#include "ottla/sync.h"
#include "ottla/task.h"
#include "ottla/types.h"

namespace ottla::broker {

class LimitLog;
class ResponseMemory;

struct FetchLimits {
    size_t min_bytes = 0;
    size_t max_bytes = 0;
    Instant deadline;
};

/// Ends the waits of a fetch whose client is gone: `event` is notified when `is_set` becomes true.
struct FetchCancellation {
    const bool& is_set;
    Event& event;
};

/// What a set has read so far.
struct FetchProgress {
    size_t found_bytes = 0;
    /// What counts towards `min_bytes`; at least `found_bytes`.
    size_t available_bytes = 0;
    /// There is an error or a redirect to report, or waiting would add nothing.
    bool is_complete = false;
    /// A partition has records that the limits left out.
    bool has_backlog = false;
    /// Records are being downloaded. A fetch that has no others waits at least so long for them.
    std::optional<Duration> remote_wait{};
};

class FetchSet {
public:
    /// False if only parking can find something.
    [[nodiscard]] virtual bool needs_read() const = 0;
    /// The most memory that the next read can take for a response of at most `max_bytes`.
    [[nodiscard]] virtual size_t wanted_bytes(size_t max_bytes) const = 0;
    /// Before `read`: the memory that is reserved for it.
    virtual void set_reserved(size_t /*bytes*/) {}
    /// Drops the records, so that the next read finds them again. False if the set cannot do that.
    virtual bool discard() { return false; }
    /// Adds at most `max_bytes`. With `may_exceed`, the first batch of the response comes whatever its size.
    virtual Task<> read(size_t max_bytes, bool may_exceed) = 0;
    [[nodiscard]] virtual FetchProgress progress() const = 0;
    /// Waits until the partitions have gained `missing_bytes`, one has changed in another way, the deadline
    /// passes or the fetch is cancelled. False: there is nothing to read, and the results so far hold.
    virtual Task<bool> park(size_t missing_bytes, Instant deadline) = 0;

protected:
    ~FetchSet() = default;
};

class FetchPlanner {
public:
    struct Options {
        FetchLimits limits;
        /// A consumer that keeps up reads a little without waiting for memory that stalled ones hold.
        bool may_read_small = false;
        /// Until when it waits for memory.
        Instant memory_deadline = kNever;
    };

    FetchPlanner(Runtime& runtime,
                 ResponseMemory& memory,
                 LimitLog& limit_log,
                 FetchCancellation cancellation,
                 Options options)
        : runtime_(runtime),
          memory_(memory),
          limit_log_(limit_log),
          cancellation_(cancellation),
          options_(options),
          enough_bytes_(options.limits.min_bytes) {}

    /// Returns when the set has the results for the response. False: its last wait ended without a change.
    Task<bool> run(FetchSet& set);
    /// How long `run` has read, or waited for the memory to do so.
    [[nodiscard]] Duration read_time() const { return read_time_; }

private:
    /// False: no memory was to be had.
    Task<bool> read_within_memory(FetchSet& set);
    /// False: that was of no use, and the fetch has to wait for memory.
    Task<bool> read_small(FetchSet& set);
    [[nodiscard]] bool is_done(const FetchProgress& progress, Instant deadline) const;

    Runtime& runtime_;
    ResponseMemory& memory_;
    LimitLog& limit_log_;
    const FetchCancellation cancellation_;
    const Options options_;
    /// `min_bytes`, or less if there is no memory for so much.
    size_t enough_bytes_;
    Duration read_time_{};
};

}  // namespace ottla::broker
