// SPDX-License-Identifier: Apache-2.0
// QueueWindow: the Window of a group with back-off, order by key or delivery headers. It has an entry for each
// unfinished record below `index_end`; every other offset there is finished. So its width does not matter.
//
// An available record is ready, or waits for one thing at a time: its back-off, its delivery time, or its key.
// Waiting follows from the log and the stored delivery counts, and is never stored.
//
// Invariants, besides those of window.h:
//  - no record is acquired before its delivery time or the end of its back-off, nor from its expiry on;
//  - a record is acquired only when it is stored that all earlier ones of its key are finished or archiving;
//  - finished neighbours are stored as one range, so n unfinished records take at most 2n + 1 ranges.
// pure
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "features/share/queue/queue_memory.h"
#include "features/share/queue/unread_records.h"
#include "features/share/state/window.h"
#include "ottla/test_faults.h"
#include "records/delivery_headers.h"

namespace ottla::share {

/// What a queue needs to know of a record.
struct QueuedRecord {
    /// Of the key; 0 for an unordered record. Keys that collide only wait for each other.
    uint64_t key_hash = 0;
    WallTime deliver_at{0};
    WallTime expires_at = kNoExpiry;
};

class QueueWindow final : public Window, private QueueMemory::User {
public:
    enum class Place : uint8_t { ready, retry, delay, key, acquired, archiving };

    /// `stored` has a start offset. `counters` and `faults` outlive the window.
    QueueWindow(const StoredState& stored,
                const DeliveryOptions& options,
                DeliveryCounters& counters,
                const TestFaults& faults,
                std::shared_ptr<QueueMemory> memory,
                std::string group);
    ~QueueWindow() override;
    QueueWindow(const QueueWindow&) = delete;
    QueueWindow& operator=(const QueueWindow&) = delete;

    void configure(const DeliveryOptions& options) override;
    [[nodiscard]] Offset next_available(Offset from) const override;
    std::vector<size_t> acquire(std::span<const LogBatch> batches,
                                FetchBudget& budget,
                                Acquisition& taken) override;
    void cancel(const Acquisition& taken) override;
    Status acknowledge(Holder holder, std::span<const AckRange> ranges, Instant now) override;
    void release_all(Holder holder) override;
    void advance(Instant now, WallTime wall) override;
    void set_log_start(Offset log_start) override;
    [[nodiscard]] std::vector<DeadRecord> archiving(size_t max_records) const override;
    void finish_archiving(std::span<const DeadRecord> records) override;
    StoredState take_changes() override;
    [[nodiscard]] Offset start() const override {
        return entries_.empty() ? index_end_ : entries_.begin()->first;
    }
    [[nodiscard]] Offset end() const override { return acquired_end_; }
    [[nodiscard]] Instant next_deadline() const override;
    [[nodiscard]] int64_t in_flight() const override { return count(Place::acquired); }
    [[nodiscard]] int64_t complete_count() const override;
    [[nodiscard]] bool has_archiving() const override { return !archiving_.empty(); }

    // The shell shows it the log in offset order. `index_end` goes back when another queue needs the memory.
    [[nodiscard]] Offset index_end() const { return index_end_; }
    [[nodiscard]] bool is_full() const { return entries_.size() >= options_.max_unfinished; }
    [[nodiscard]] bool lacks_memory() const;
    [[nodiscard]] bool has_capacity() const;
    /// Whether a read is worth its cost now.
    [[nodiscard]] bool wants_records() const;
    /// The next record of the log. One below `index_end` is ignored.
    void add(Offset offset, const QueuedRecord& record);
    /// The log has nothing more to deliver below `end`.
    void skip_to(Offset end);
    /// The first record at or above `from` that no consumer holds and that is not given up, or kNoOffset.
    [[nodiscard]] Offset next_pending(Offset from) const;
    /// Compaction has removed the records in [first, end), so those that are pending hold up no key and get no dead letter.
    void remove_pending(Offset first, Offset end);
    /// It lacks memory for the log up to `log_end`.
    void request_memory(Offset log_end);

    // While waiting records leave it no capacity, the shell shows it the rest of the log only to learn if it is late.
    [[nodiscard]] bool wants_preview() const { return !has_capacity() && is_mostly_waiting(); }
    [[nodiscard]] Offset preview_end() const { return unread_.end(); }
    void preview(Offset offset, WallTime deliver_at);
    void skip_preview_to(Offset end) { unread_.skip_to(end); }
    /// For how long an unread record has been due. 0 if the queue only waits for its consumers.
    [[nodiscard]] std::chrono::milliseconds lateness() const;

    /// All changes up to `version` are stored, which frees keys.
    void set_stored(uint64_t version);
    /// Covers all skipped offsets. Another replica may still have records there, so order by key needs it stored.
    [[nodiscard]] uint64_t skip_version() const { return skip_version_; }
    [[nodiscard]] int64_t count(Place place) const { return counts_[std::to_underlying(place)]; }
    /// Whether a new load would start a back-off again.
    [[nodiscard]] bool has_retries() const { return retried_ > 0 && options_.backoff > Duration{}; }

private:
    struct Entry {
        QueuedRecord record;
        Holder holder;
        /// The end of its lock or of its back-off.
        Instant until;
        int16_t deliveries = 0;
        Place place = Place::ready;
        bool was_rejected = false;
        bool has_expired = false;
    };
    using Entries = std::map<Offset, Entry>;
    using Item = Entries::value_type;
    using KeyedOffset = std::pair<uint64_t, Offset>;

    // An entry changes only between `unlink` and `link`.
    Item& unlink(Offset offset);
    void link(Item& item, Place place);
    void set_linked(const Item& item, bool is_linked);
    // These take an unlinked entry.
    void make_available(Item& item);
    void release(Item& item, bool backs_off);
    void give_up(Item& item);
    void finish(Item& item);

    [[nodiscard]] size_t demand(Instant now) const override;
    size_t set_allowance(size_t allowance, size_t max_evictions) override;
    /// Forgets the last entry, to read it again later. False if it is in use, or has a change that is not written.
    bool evict_last();
    [[nodiscard]] bool is_mostly_waiting() const;

    void erase(Offset offset);
    Item& insert(Offset offset, const QueuedRecord& record, int16_t deliveries);
    void mark_changed(Offset offset);
    void free_key_when_stored(Item& item);
    void move_index_end(Offset end);
    void apply(Item& item, AckType type);
    /// Acquires up to `max_records` ready records of `batch`, and returns how many.
    int64_t take(const LogBatch& batch,
                 int64_t max_records,
                 FetchBudget& budget,
                 Acquisition& taken);
    [[nodiscard]] Instant retry_time(int16_t deliveries) const;

    DeliveryOptions options_;
    DeliveryCounters& counters_;
    const TestFaults& faults_;
    const std::shared_ptr<QueueMemory> memory_;
    const std::string group_;
    size_t allowance_ = SIZE_MAX;
    /// What `request_memory` wanted, and until when that counts.
    size_t wanted_ = 0;
    Instant wanted_until_;
    UnreadRecords unread_;
    Instant now_;
    WallTime wall_{0};
    Offset log_start_{0};
    Offset index_end_;
    Offset acquired_end_;

    /// The stored ranges from `index_end_` on, and how many of their records are finished.
    std::deque<StateRange> loaded_;
    int64_t loaded_finished_ = 0;

    Entries entries_;
    std::array<int64_t, std::to_underlying(Place::archiving) + 1> counts_{};
    /// Available records that have been delivered before.
    int64_t retried_ = 0;
    std::set<Offset> ready_;
    std::set<Offset> archiving_;
    std::set<std::pair<Instant, Offset>> locks_;
    std::set<std::pair<Instant, Offset>> retries_;
    /// The next delivery time or expiry of each available record.
    std::set<std::pair<WallTime, Offset>> alarms_;
    std::set<KeyedOffset> keys_;
    /// They leave `keys_` when the version is stored.
    std::deque<std::pair<uint64_t, KeyedOffset>> freed_keys_;

    std::set<Offset> changed_;
    uint64_t skip_version_ = 0;
    /// A finished range is stored with this count, so that it wins over everything stored before.
    int16_t max_deliveries_ = 0;
};

}  // namespace ottla::share
