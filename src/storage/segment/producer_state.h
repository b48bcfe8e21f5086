// SPDX-License-Identifier: Apache-2.0
// What one partition knows about the producers that wrote to it: the sequence check of idempotent
// producers (KIP-98, KIP-360), the five last batches of each for recognising a retry, and open
// transactions. Fed with batch headers in log order; the same feeding rebuilds it after a restart.
//
// Invariants: a producer's window holds at most five batches in offset order, all of its current
// epoch, with consecutive sequences (2^31-1 is followed by 0); the epoch never goes back. Producers
// are kept ordered by id, so that a snapshot of equal state has equal bytes.
//
// Snapshot (Kafka's `%020d.snapshot`, version 1; big-endian, one batch a producer):
//
//   version i16 = 1 | crc u32 (CRC-32C of all that follows) | count i32 |
//   count x { producer id i64 | epoch i16 | last sequence i32 | last offset i64 | offset delta i32 |
//             timestamp i64 | coordinator epoch i32 |
//             current transaction's first offset i64 (-1: none) }
//
// pure
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/op.h"
#include "ottla/result.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"
#include "records/control.h"
#include "storage/segment/producer_budget.h"

namespace ottla::storage {

/// The header fields of one stored batch that producer state depends on.
struct ProducerBatch {
    ProducerId producer = kNoProducer;
    ProducerEpoch epoch = kNoProducerEpoch;
    int32_t first_sequence = -1;
    int32_t last_sequence = -1;
    Offset first_offset{};
    Offset last_offset{};
    WallTime max_timestamp = kNoTimestamp;
    bool transactional = false;
    bool control = false;
    /// By this broker's clock. Unknown for a batch that is read back from the log.
    WallTime appended_at = kNoTimestamp;
};

/// A batch that is stored already: what a retry is answered with (trap 34).
struct DuplicateBatch {
    Offset first_offset;
    WallTime timestamp;
};

/// A transaction that a marker ended. `first` is kNoOffset when it held no data here (trap 79).
struct CompletedTransaction {
    ProducerId producer;
    Offset first;
    Offset last;
    bool aborted;
};

/// What one partition knows about one producer, as DescribeProducers tells it.
struct ProducerFacts {
    ProducerId id = kNoProducer;
    ProducerEpoch epoch = kNoProducerEpoch;
    int32_t last_sequence = -1;
    WallTime last_timestamp = kNoTimestamp;
    int32_t coordinator_epoch = -1;
    std::optional<Offset> transaction_start;
    bool operator==(const ProducerFacts&) const = default;
};

class ProducerState {
public:
    /// Without a budget it is unbounded. Assignment replaces the producers and keeps the budget.
    explicit ProducerState(TestFaults faults = {}, std::shared_ptr<ProducerBudget> budget = nullptr)
        : faults_(faults), budget_(std::move(budget)) {}
    ProducerState(const ProducerState& other);
    ProducerState(ProducerState&& other) noexcept;
    ProducerState& operator=(const ProducerState& other);
    ProducerState& operator=(ProducerState&& other) noexcept;
    ~ProducerState() { clear(); }

    /// May a client append this batch? Nothing: append. A DuplicateBatch: answer with that, append
    /// nothing. Errors: out_of_order_sequence_number, invalid_producer_epoch (traps 34, 35).
    /// invalid_txn_state (a plain batch while the producer's transaction is open). Batches without a
    /// producer id are always fine; those of coordinators have no sequence, only an epoch.
    Result<std::optional<DuplicateBatch>> check(const ProducerBatch& batch) const;
    /// May this marker be appended? invalid_producer_epoch: its transaction is over, and a newer one may
    /// be open; transaction_coordinator_fenced: a newer coordinator has written here. A marker that is
    /// written again changes nothing and is let in (KAFKA-19999).
    [[nodiscard]] Status check_marker(const TransactionMarker& marker) const;

    /// A data batch entered the log (checked before, or replicated, or replayed).
    void appended(const ProducerBatch& batch);
    /// There was no space for a batch that `check` let pass. What its producer sent behind it must not
    /// take its place: while nothing is known of the producer, no other batch of that epoch is its first.
    void refused(const ProducerBatch& batch);
    /// The log goes on elsewhere, with what `before` refused.
    void take_refused(ProducerState& before) { refused_ = std::move(before.refused_); }
    /// An end-transaction marker entered the log.
    CompletedTransaction marker_appended(const ProducerBatch& batch,
                                         bool aborted,
                                         int32_t coordinator_epoch);
    /// A snapshot keeps one batch a producer: gives back an older one of its epoch (any order), so
    /// that the window is five deep again. Batches of unknown producers or other epochs are
    /// ignored.
    void remember_older(const ProducerBatch& batch);

    /// Forgets producers silent since before `oldest` (producer.id.expiration.ms), unless a
    /// transaction of theirs is open. Silence counts from the last append here, or if that is not known,
    /// from the last timestamp but no later than the first `now`.
    void expire_before(WallTime oldest, WallTime now = WallTime{INT64_MAX});
    /// While the budget is nearly full, drops producers that are silent since before `oldest`.
    void drop_idle_before(WallTime oldest);
    /// What one producer is charged.
    [[nodiscard]] static size_t bytes_per_producer();
    void clear();

    /// First offset of the oldest open transaction.
    [[nodiscard]] std::optional<Offset> first_open_transaction() const;
    /// First offset of the oldest transaction that is open, or whose marker is not replicated yet:
    /// until then it may be open again. The last stable offset may not pass it.
    [[nodiscard]] std::optional<Offset> first_unstable() const;
    /// Markers below it are replicated.
    void note_high_watermark(Offset high_watermark);

    /// Nothing when the producer is not known here.
    [[nodiscard]] std::optional<ProducerFacts> find(ProducerId id) const;
    /// Every producer, by id.
    [[nodiscard]] std::vector<ProducerFacts> facts() const;
    /// Did any of these producers ever end a transaction here?
    [[nodiscard]] bool has_ended_transactions() const;

    /// What a cleaning has to keep for each producer: the last offset of its last data batch
    /// (kNoOffset: none) and its epoch.
    struct LastBatch {
        ProducerId producer;
        ProducerEpoch epoch;
        Offset last_data;
    };
    [[nodiscard]] std::vector<LastBatch> last_batches() const;
    [[nodiscard]] size_t size() const { return producers_.size(); }

    [[nodiscard]] Buffer snapshot() const;
    /// Replaces everything. `corrupt` on a wrong checksum, length or version; then nothing changed.
    Status load_snapshot(std::span<const std::byte> bytes);
    /// Of bytes that do not load: are they what a crash leaves of a snapshot that was not synced? That is only
    /// its beginning, or has a sector of zeros.
    [[nodiscard]] static bool is_torn_snapshot(std::span<const std::byte> bytes);

    /// Everything, packed for the catalogue (producer_image.cc).
    [[nodiscard]] Buffer image() const;
    /// Replaces everything. `corrupt`: empty then.
    Status load_image(const Buffer& bytes);

    bool operator==(const ProducerState& other) const { return producers_ == other.producers_; }

private:
    friend class ProducerBudget;

    struct StoredBatch {
        int32_t last_sequence = -1;
        int32_t offset_delta = 0;
        Offset last_offset{};
        WallTime timestamp = kNoTimestamp;
        bool operator==(const StoredBatch&) const = default;
        [[nodiscard]] Offset first_offset() const { return last_offset - offset_delta; }
        [[nodiscard]] int32_t first_sequence() const;
    };
    /// At most five, oldest first.
    class Window {
    public:
        static constexpr size_t kDepth = 5;
        void push(StoredBatch batch);
        void insert_older(StoredBatch batch);
        void clear() { size_ = 0; }
        [[nodiscard]] bool empty() const { return size_ == 0; }
        [[nodiscard]] const StoredBatch& newest() const { return batches_[size_ - 1]; }
        [[nodiscard]] std::span<const StoredBatch> batches() const {
            return {batches_.data(), size_};
        }
        bool operator==(const Window& other) const;

    private:
        std::array<StoredBatch, kDepth> batches_;
        size_t size_ = 0;
    };
    struct Producer {
        ProducerEpoch epoch = kNoProducerEpoch;
        int32_t coordinator_epoch = -1;
        Window window;
        WallTime last_timestamp = kNoTimestamp;
        std::optional<Offset> transaction_start;
        bool operator==(const Producer&) const = default;
    };
    /// In `by_age_` unless its transaction is open.
    struct Entry : Link, Producer {
        ProducerId id = kNoProducer;
        WallTime appended_at = kNoTimestamp;
    };

    /// The next one that is to come; never written to a file, since a restart ends every connection and
    /// with it what was sent behind it.
    struct Refused {
        ProducerId producer;
        ProducerEpoch epoch;
        int32_t first_sequence = -1;
    };

    [[nodiscard]] Result<std::optional<DuplicateBatch>> check_sequence(
        const Producer& producer, const ProducerBatch& batch) const;
    [[nodiscard]] Result<std::optional<DuplicateBatch>> check_first(
        const ProducerBatch& batch) const;
    [[nodiscard]] static ProducerFacts facts_of(ProducerId id, const Producer& producer);
    Entry& producer_at(ProducerId id, ProducerEpoch epoch);
    /// The producer has written `batch`. Others may be dropped for it.
    void note_written(Entry& producer, const ProducerBatch& batch);
    /// After `producers_` was filled: orders them by their last batches, and charges them.
    void finish_loading();
    void update_charge();
    void drop_oldest();
    void end_transaction(ProducerId id, Producer& producer);

    TestFaults faults_;
    std::shared_ptr<ProducerBudget> budget_;
    ProducerBudget::Account account_;
    std::map<ProducerId, Entry> producers_;
    LinkList<Entry> by_age_;
    std::set<std::pair<Offset, ProducerId>> open_transactions_;
    /// Ended, but the marker is not below the high watermark: first offset, marker.
    std::map<Offset, Offset> unreplicated_;
    /// One a producer, oldest first, and bounded.
    std::vector<Refused> refused_;
};

}  // namespace ottla::storage
