// SPDX-License-Identifier: Apache-2.0
// Window: which records of one partition a share group has in flight, and who holds them.
//
//   available -> acquired       a fetch: the delivery count rises and a lock starts
//   acquired  -> acknowledged   accept
//   acquired  -> available      release, the end of the lock or of the share session
//   acquired  -> archived       reject, or a release at the delivery limit. With a dead-letter topic
//                               the record is archiving until its dead letter is written
//
// A change takes effect at once and is never rolled back. `take_changes` gives what has to be stored,
// and the shell responds to an acknowledgement when `version()` as of then is stored. Acquisition
// is not stored.
//
// Invariants: an offset has at most
// one holder; a finished record stays finished; no record is acquired beyond the delivery limit; what
// is stored for an offset only rises in the order of stored_state.h.
// pure
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "features/share/state/acknowledgements.h"
#include "features/share/state/stored_state.h"

namespace ottla::share {

/// A member, within one window.
using Holder = Id<struct HolderTag, uint64_t>;

struct DeliveryOptions {
    Duration lock_duration = std::chrono::seconds(30);
    int16_t delivery_limit = 5;
    /// No new batch is started this far from the start offset.
    int64_t max_locks = 2000;
    bool may_renew = true;
    bool has_dead_letters = false;

    // Of queues. There `max_locks` counts acquired records.
    Duration backoff{};
    Duration max_backoff = std::chrono::minutes(5);
    bool orders_by_key = false;
    bool obeys_headers = false;
    size_t max_unfinished = 10'000;

    [[nodiscard]] bool is_queue() const {
        return backoff > Duration{} || orders_by_key || obeys_headers;
    }
    bool operator==(const DeliveryOptions&) const = default;
};

struct LogBatch {
    Offset first;
    Offset end;
    size_t bytes = 0;
    /// False for transaction markers, aborted records, and batches that compaction emptied.
    bool is_deliverable = true;
    /// Compaction has removed some of its records.
    bool has_gaps = false;
};

/// What one ShareFetch may still take, over all of its partitions.
struct FetchBudget {
    int64_t records = 0;
    size_t bytes = 0;
    /// The first batch may be larger than `bytes`.
    bool may_exceed = true;
    /// KIP-1206: `records` is not rounded up to the end of a batch.
    bool is_exact = false;
    /// An acquired range ends at the first batch boundary after so many records.
    int64_t range_size = INT64_MAX;
    bool has_taken = false;
    bool is_spent = false;
};

struct AcquiredRange {
    Offset first;
    Offset end;
    int16_t deliveries = 0;
};

/// What one ShareFetch has taken from one partition.
struct Acquisition {
    Holder holder;
    Instant lock_end;
    std::vector<AcquiredRange> ranges;
    /// It continues here, so that its ranges ascend.
    Offset cursor{0};
    /// The end of the last batch that the response has.
    Offset batches_end{0};
    bool is_done = false;
    /// A queue divides its records between so many members.
    size_t members = 1;
    /// The earliest expiry among the records.
    WallTime expires_at{INT64_MAX};
};

struct DeliveryCounters {
    int64_t redeliveries = 0;
    int64_t accepted = 0;
    int64_t released = 0;
    int64_t rejected = 0;
    int64_t expired_locks = 0;
    int64_t dead_letters = 0;
    int64_t expired = 0;
    /// Unfinished records of a queue that retention, DeleteRecords or compaction removed.
    int64_t deleted = 0;
};

struct DeadRecord {
    Offset offset;
    int16_t deliveries = 0;
    /// With neither, it reached the delivery limit.
    bool was_rejected = false;
    bool has_expired = false;
};

class Window {
public:
    virtual ~Window() = default;
    virtual void configure(const DeliveryOptions& options) = 0;

    /// The first offset at or above `from` that may be acquired if the log has it, or kNoOffset.
    [[nodiscard]] virtual Offset next_available(Offset from) const = 0;
    /// `batches` are consecutive in the log, and none is missing between `taken.cursor` and them.
    /// Returns the indexes of those that the response needs.
    virtual std::vector<size_t> acquire(std::span<const LogBatch> batches,
                                        FetchBudget& budget,
                                        Acquisition& taken) = 0;
    /// The records were not sent, so the delivery does not count.
    virtual void cancel(const Acquisition& taken) = 0;
    /// Applies all of them or none. Errors: invalid_record_state, invalid_request.
    virtual Status acknowledge(Holder holder, std::span<const AckRange> ranges, Instant now) = 0;
    virtual void release_all(Holder holder) = 0;
    /// Does what is due by then.
    virtual void advance(Instant now, WallTime wall) = 0;
    /// Available records below it are gone. Acquired ones can still be acknowledged.
    virtual void set_log_start(Offset log_start) = 0;

    /// The first records that wait for their dead letters.
    [[nodiscard]] virtual std::vector<DeadRecord> archiving(size_t max_records) const = 0;
    virtual void finish_archiving(std::span<const DeadRecord> records) = 0;

    /// Rises with every change that has to be stored.
    [[nodiscard]] uint64_t version() const { return version_; }
    /// Asks for a write.
    void touch() { ++version_; }
    /// The start offset, and the ranges that have changed since the last call. Without epochs.
    virtual StoredState take_changes() = 0;

    [[nodiscard]] virtual Offset start() const = 0;
    /// No record from here on has been acquired.
    [[nodiscard]] virtual Offset end() const = 0;
    [[nodiscard]] virtual Instant next_deadline() const = 0;
    [[nodiscard]] virtual int64_t in_flight() const = 0;
    [[nodiscard]] virtual int64_t complete_count() const = 0;
    [[nodiscard]] virtual bool has_archiving() const = 0;

private:
    uint64_t version_ = 0;
};

bool is_finished(RecordState state);
/// How many records of a batch that failed so often are delivered together; 0 for no limit.
int64_t suspect_limit(const DeliveryOptions& options, int16_t deliveries, int64_t batch_records);
Status check_renewal(const DeliveryOptions& options, const AckRange& range);
Status not_held(Offset offset);

}  // namespace ottla::share
