// SPDX-License-Identifier: Apache-2.0
// Reads partitions of one topic, in offset order within each. A poll fetches from every leader in turn and
// returns what came; what passes (a leader that moved, a broker that restarts) is told by `trouble` and tried
// again by the next poll.
//
// Invariant: a partition's position only moves past batches that were handed out or hold no data, or
// over a gap that `take_gaps` tells: offsets that are no longer there (retention, DeleteRecords), or not any
// more (a topic that was made again).
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "client/client.h"
#include "client/record_types.h"
#include "protocol/fetch.h"
#include "records/records.h"

namespace ottla::client {

struct ConsumedRecord {
    int32_t partition = 0;
    Offset offset;
    WallTime timestamp = kNoTimestamp;
    std::optional<std::string> key;
    std::optional<std::string> value;
    std::vector<Header> headers{};
    TimestampType timestamp_type = TimestampType::create_time;
    int16_t delivery_count = 0;  ///< in a share group
    /// Only after Consumer::mark_transactions.
    TransactionOutcome transaction = TransactionOutcome::committed;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

/// Appends the records of a fetched batch that are at or above `from`. A control batch has none.
Status append_records(const BatchView& batch,
                      int32_t partition,
                      Offset from,
                      Codecs& codecs,
                      std::vector<ConsumedRecord>& out);

enum class StartAt : int8_t { latest = -1, earliest = -2 };

/// Where a partition went on when its position was not there.
struct Gap {
    int32_t partition = 0;
    Offset from;
    Offset to;
};

class Consumer {
public:
    /// `partition_bytes` is about what a poll takes of a partition; a whole batch comes in any case.
    explicit Consumer(Client& client, std::string topic, int32_t partition_bytes = 1024 * 1024);

    /// With read_committed it skips aborted records, and stops before the oldest open transaction.
    void set_isolation(Isolation isolation) { isolation_ = isolation; }
    /// With read_uncommitted, it finds the outcome of each record. Only a read_committed fetch tells
    /// that, so the batches of transactions are fetched twice.
    void mark_transactions() { marks_transactions_ = true; }
    /// Reads all partitions, also those that the topic gets later. Finds where each begins (ListOffsets).
    Task<Status> start(StartAt where, Instant deadline);
    /// Reads these partitions only, from these offsets.
    void assign(std::map<int32_t, Offset> positions);
    /// Also reads the other partitions of the topic, and those that it gets later, from offset 0.
    void include_new_partitions() { reads_all_ = true; }
    /// What is there, waiting up to `wait` for something. Empty when nothing came in time.
    Task<Result<std::vector<ConsumedRecord>>> poll(Duration wait);

    [[nodiscard]] const std::map<int32_t, Offset>& positions() const { return positions_; }
    /// What kept the last poll from reading everything, while it may pass.
    [[nodiscard]] const std::optional<Error>& trouble() const { return trouble_; }
    /// A partition that has further records, of which its leader returned none in the last poll.
    [[nodiscard]] std::optional<int32_t> unread_partition() const { return unread_; }
    /// Since the last call.
    std::vector<Gap> take_gaps() { return std::exchange(gaps_, {}); }

private:
    /// What every leader has; errors are noted.
    Task<std::vector<ConsumedRecord>> poll_leaders(Duration wait);
    /// Partitions that are new; all of them when the topic was made again.
    void follow(const Topic& topic);
    /// Moves every position in `lost_` to the nearest offset that is there.
    Task<Status> find_lost(Instant deadline);
    /// Keeps an error for `trouble`, or for the caller of the next poll: records that came with it go first.
    void note(Error error);
    Task<Result<std::vector<ConsumedRecord>>> poll_leader(BrokerId leader,
                                                          std::vector<int32_t> partitions,
                                                          Duration wait);
    /// Repeats `request` with read_committed for the open ones among `records`. A failure leaves them open.
    Task<> resolve_transactions(BrokerId leader,
                                protocol::FetchRequest request,
                                int16_t max_version,
                                std::span<ConsumedRecord> records);
    protocol::FetchRequest request_for(const std::vector<int32_t>& partitions,
                                       const Topic& topic,
                                       Duration wait) const;
    Status take(const protocol::FetchResponse::PartitionData& data,
                std::vector<ConsumedRecord>& out);
    Status take_batch(int32_t partition, const BatchView& batch, std::vector<ConsumedRecord>& out);

    Client& client_;
    Backoff backoff_{client_.runtime(), kDefaultBackoff};
    std::string topic_;
    int32_t partition_bytes_;
    Isolation isolation_ = Isolation::read_uncommitted;
    bool marks_transactions_ = false;
    Codecs codecs_;
    Uuid topic_id_;
    bool reads_all_ = true;
    Instant next_look_;  ///< when the topic is asked for new partitions
    std::map<int32_t, Offset> positions_;
    std::vector<int32_t> lost_;  ///< partitions whose position is out of range
    std::vector<Gap> gaps_;
    std::optional<int32_t> unread_;
    std::optional<Error> trouble_;
    std::optional<Error> failure_;
};

}  // namespace ottla::client
