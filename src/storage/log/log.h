// SPDX-License-Identifier: Apache-2.0
// The entrance of storage/log: a log that is served.
//
// Log: one partition's records on one shard. Synchronous over memory: an append copies the
// validated batch once into the shard's journal chunk, assigns offsets and leader epoch there and
// returns; the journal makes it durable, the flusher fills the segment files behind it
// (DESIGN 7.2, 7.3).
//
// Its offsets, such as log_end and durable_end, are defined in storage/state/log_ends.h.
//
// Invariants: ends never go back except by truncate_to; durable_end moves only over whole batches,
// in order; bytes that were handed out never change; file effects of a log pass through one ordered
// lane. Errors: kafka_storage_error once the directory is offline (for every operation, for good),
// no_space (append: the disk is full, which passes; everything else goes on),
// offset_out_of_range, would_block (append: no room, await LogStore::wait_for_room; read: use
// read_cold), out_of_order_sequence_number, invalid_producer_epoch, corrupt.
// Owned by LogStore; references to it die with delete_log or close. Belongs to one shard. It may move
// to another of its shard's directories (LogStore::move_log): path and log_dir change then, nothing else.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"
#include "records/batch.h"
#include "storage/log/log_observer.h"
#include "storage/read/log_slice.h"
#include "storage/segment/leader_epochs.h"
#include "storage/segment/log_config.h"
#include "storage/segment/transaction_index.h"
#include "storage/state/append_request.h"

namespace ottla::storage {

class JournalAdmission;
class LogInstance;
class ProducerState;

class Log {
public:
    explicit Log(std::unique_ptr<LogInstance> instance);
    ~Log();
    Log(const Log&) = delete;
    Log& operator=(const Log&) = delete;

    [[nodiscard]] const TopicPartition& name() const;
    [[nodiscard]] const Uuid& topic_id() const;
    /// `<log.dir>/<topic>-<partition>`.
    [[nodiscard]] const std::string& path() const;
    [[nodiscard]] const std::string& log_dir() const;
    [[nodiscard]] bool is_offline() const;

    [[nodiscard]] Offset log_start() const;
    /// Below it, records are in the remote store only (local_start.h). Reads and truncations here end at it.
    [[nodiscard]] Offset local_log_start() const;
    [[nodiscard]] bool has_remote_part() const { return log_start() < local_log_start(); }
    [[nodiscard]] Offset log_end() const;
    [[nodiscard]] Offset durable_end() const;
    [[nodiscard]] Offset flushed_end() const;
    [[nodiscard]] Offset synced_end() const;
    /// Bytes of all segments, whether flushed or not.
    [[nodiscard]] uint64_t size_bytes() const;

    /// At most one; null to leave. It must outlive the log or leave first.
    void observe(LogObserver* observer);

    /// One copy of the batch into the journal chunk. A duplicate of one of the producer's last five
    /// batches is answered with the original offsets and nothing is appended (trap 34): it may
    /// still be on its way to the disk, so await durable_end for it as for any other.
    Result<AppendResult> append(const AppendRequest& request);
    /// What bulk writers pass before they append. It lives as long as the store.
    [[nodiscard]] JournalAdmission& admission() const;
    /// Only a hint (base/prefetch.h).
    static void prefetch_for_append(std::span<const Log* const> logs);

    /// Whole batches from the one that holds `from` (or the first behind it) up to `upper`, at most
    /// max_bytes, from memory. at_least_one: the first batch whatever its size. would_block: not in
    /// memory, await read_cold with the same arguments. offset_out_of_range: outside [local_log_start,
    /// log_end].
    Result<LogSlice> read(Offset from, size_t max_bytes, Offset upper, bool at_least_one) const;
    /// The same from the segment files (cached bytes at once, else an I/O thread).
    Task<Result<LogSlice>> read_cold(Offset from,
                                     size_t max_bytes,
                                     Offset upper,
                                     bool at_least_one,
                                     ReadUse use = ReadUse::internal);

    /// The same from memory or files, with the aborted transactions. Both are of one moment: nothing
    /// that a cleaning, retention or a truncation does between them can hide an aborted transaction
    /// whose records are in the slice.
    Task<Result<CommittedSlice>> read_committed(Offset from,
                                                size_t max_bytes,
                                                Offset upper,
                                                bool at_least_one,
                                                ReadUse use = ReadUse::internal);
    /// A read from there needs the segment files.
    [[nodiscard]] bool is_cold(Offset from) const;
    /// A hint that a fetch is about to call read_cold with these arguments, so the disk can start.
    void prefetch_cold(Offset from, size_t max_bytes, Offset upper, ReadUse use);

    /// Of the batches behind `from` that end at or before `to`. The largest number if some of them are
    /// not in memory any more: so many that nobody counts them.
    [[nodiscard]] size_t bytes_between(Offset from, Offset to) const;

    /// The batch that holds `offset` and everything behind it goes. The log and its producer state
    /// change in one step, or not at all; file effects follow in the lane. No append meanwhile.
    Task<Status> truncate_to(Offset offset);
    /// The leader has nothing below `offset` any more: all records and producers go, and the log begins
    /// anew there (Kafka's truncateFullyAndStartAt). The call returns once that is durable; an earlier crash
    /// leaves the old log or the new one. offset_out_of_range below log_end.
    Task<Status> restart_at(Offset offset);
    /// Starts a new segment at log_end; nothing if the active one is empty.
    Status roll();
    /// Retention and followers: log_start moves up, segments wholly below it go: their names at
    /// once, their bytes when the last reader lets go. offset_out_of_range above durable_end.
    Status delete_before(Offset offset);
    /// DeleteRecords (KIP-107): the same below the high watermark, which kNoOffset stands for. The
    /// log's start afterwards (the low watermark of this replica); offset_out_of_range above it.
    Result<Offset> delete_records(Offset before);
    /// Returns when no crash takes the log's start back any more.
    Task<Status> sync_start();

    /// The first record with timestamp >= `at`, none if there is none.
    Task<Result<std::optional<TimestampedOffset>>> offset_for_timestamp(WallTime at);
    /// The record with the largest timestamp (ListOffsets -3), none if the log is empty.
    Task<Result<std::optional<TimestampedOffset>>> max_timestamp();

    /// From the log start on.
    [[nodiscard]] const LeaderEpochs& epochs() const;
    /// The newest epoch that has a record or was begun; kNoLeaderEpoch at first.
    [[nodiscard]] LeaderEpoch latest_epoch() const;
    /// OffsetForLeaderEpoch (trap 55).
    [[nodiscard]] EpochEnd end_offset_for_epoch(LeaderEpoch epoch) const;
    /// The leader epoch of the record at `offset`.
    [[nodiscard]] LeaderEpoch epoch_at(Offset offset) const;

    /// A new leader writes from log_end on, before its first record. Until there is one only memory knows:
    /// a process that ends leads no epoch again.
    void begin_epoch(LeaderEpoch epoch);
    [[nodiscard]] std::optional<Offset> first_open_transaction() const;
    /// Where read_committed ends: no transaction below it is open, or was ended by a marker that is
    /// not below the (noted) high watermark yet.
    [[nodiscard]] Offset last_stable_offset() const;
    /// The aborted transactions that overlap [from, to), by first offset, as the log is now: who has
    /// read records before asks read_committed instead.
    Task<Result<std::vector<AbortedTransaction>>> aborted_transactions(Offset from, Offset to);

    /// For everything from now on. What was acknowledged while the log was relaxed is synced with
    /// the next group.
    void configure(const LogConfig& config);
    [[nodiscard]] const LogConfig& config() const;

    /// What replication-offset-checkpoint will say; the partition owns it, the checkpoint is
    /// storage's.
    void note_high_watermark(Offset high_watermark);
    [[nodiscard]] Offset noted_high_watermark() const;

    /// Forgets idle producers (producer.id.expiration.ms).
    void expire_producers(WallTime now);
    /// What is known of those who write here with a producer id.
    [[nodiscard]] const ProducerState& producers() const;
    /// The first batch of its producer's transaction here, which append would take: false for one that is
    /// stale, out of order or stored already.
    [[nodiscard]] bool begins_transaction(const BatchView& batch) const;
    /// This batch had its turn and was refused: what its producer sent behind it must not take its place.
    void note_refused(const BatchView& batch);

    /// For storage/ only.
    [[nodiscard]] LogInstance& instance() { return *instance_; }
    /// Each becomes what the other was; whoever is inside stays where it is. For log_move.h only.
    void exchange(Log& other);

private:
    std::unique_ptr<LogInstance> instance_;
};

}  // namespace ottla::storage
