// SPDX-License-Identifier: Apache-2.0
// What a handler asks of the shard that owns some partitions: all of a request's partitions of one
// shard in one call (DESIGN 2). Coroutines that run on the owner; items and answers stand in the
// same order.
#pragma once

#include "features/transactions/transaction_entry.h"
#include "shard/shard.h"
#include "storage/segment/producer_state.h"

namespace ottla::broker {

struct AppendItem {
    PartitionKey key;
    std::optional<Buffer> records;
};
struct AppendTerms {
    int16_t acks = -1;
    bool zstd_allowed = true;
    Duration timeout{};
    TransactionTermsPtr transaction;
};
using AppendOutcome = std::expected<replication::Appended, replication::AppendRefusal>;

/// Appends in order, then waits for what `acks` asks for.
Task<std::vector<AppendOutcome>> append_group(Shard& shard,
                                              std::vector<AppendItem> items,
                                              AppendTerms terms);

struct ReadItem {
    PartitionKey key;
    replication::FetchAsk ask;
    /// False: not even the first batch may exceed the limits.
    bool may_exceed = true;
};
/// In order, at most `max_bytes` together; the first batch found comes whatever its size (trap 42).
Task<std::vector<replication::FetchAnswer>> read_group(Shard& shard,
                                                       std::vector<ReadItem> items,
                                                       size_t max_bytes);

struct WatchItem {
    PartitionKey key;
    replication::FetchView seen;
};
/// Until the partitions gained `missing` bytes together, one of them changed in another way, `patience`
/// is over, or disarm_group was called with this ticket (also before this call: tickets arrive in
/// order). False: all of them are as they were seen.
Task<bool> watch_group(
    Shard& shard, std::vector<WatchItem> items, size_t missing, Duration patience, uint64_t ticket);
struct Looked {
    /// Without records; none if there was something to tell already.
    std::vector<replication::FetchAnswer> answers;
    bool has_news = true;
};
/// watch_group for a reader that has not seen the partitions yet, and is likely to have read all of them.
Task<Looked> look_and_watch_group(
    Shard& shard, std::vector<ReadItem> items, size_t missing, Duration patience, uint64_t ticket);
Task<Status> disarm_group(Shard& shard, uint64_t ticket);

struct ListOffsetsItem {
    PartitionKey key;
    replication::ListOffsetsAsk ask;
};
Task<std::vector<Result<storage::TimestampedOffset>>> list_offsets_group(
    Shard& shard, std::vector<ListOffsetsItem> items);

struct EpochEndItem {
    PartitionKey key;
    LeaderEpoch epoch;
    /// Of the partition, as whoever asks knows it.
    LeaderEpoch current;
};
Task<std::vector<Result<storage::EpochEnd>>> epoch_end_group(Shard& shard,
                                                             std::vector<EpochEndItem> items);
/// Who has written there with a producer id; only the leader says it.
Task<std::vector<Result<std::vector<storage::ProducerFacts>>>> producers_group(
    Shard& shard, std::vector<PartitionKey> keys);

struct DeleteRecordsItem {
    PartitionKey key;
    Offset before;
};
/// Low watermarks; what is deleted stays deleted over a power cut, and is deleted on every live or electable replica.
Task<std::vector<Result<Offset>>> delete_records_group(Shard& shard,
                                                       std::vector<DeleteRecordsItem> items,
                                                       Duration timeout);

struct AlterItem {
    PartitionKey key;
    std::string log_dir;
};
/// Begins to move logs to other directories; a code each.
Task<std::vector<ErrorCode>> alter_group(Shard& shard, std::vector<AlterItem> items);

/// What the shard has in each directory.
Task<std::vector<storage::DirectoryUse>> uses_of(Shard& shard);

}  // namespace ottla::broker
