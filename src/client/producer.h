// SPDX-License-Identifier: Apache-2.0
// Writes batches of records over a Client's connections. A Sequencer makes that idempotent. One batch
// per partition is in flight at a time (callers of different partitions run side by side).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/client.h"
#include "client/key_partition.h"
#include "client/record_types.h"
#include "client/sequencer.h"
#include "records/records.h"

namespace ottla::client {

struct RecordToSend {
    std::optional<std::string> key;
    std::optional<std::string> value;
    std::vector<Header> headers{};
    std::optional<WallTime> timestamp{};  ///< nothing: now
};

/// Told each time that a batch is about to be sent again: why, and how long that has been going on.
class RetryObserver {
public:
    virtual void trying_again(const Error& why, Duration so_far) = 0;

protected:
    ~RetryObserver() = default;
};

struct ProducerOptions {
    Compression compression;
    Duration request_timeout = std::chrono::seconds(30);
    Duration retry_backoff = std::chrono::milliseconds(100);
    RetryObserver* observer = nullptr;
    /// With 0 or 1 the producer is not idempotent, and a retry can store a batch twice.
    int16_t acks = -1;
    /// If set, batches belong to a transaction, which `commit` ends.
    std::optional<std::string> transactional_id{};
    int32_t transaction_timeout_ms = 60'000;
    bool is_idempotent = true;
    /// Of one batch, within its deadline.
    int64_t max_retries = INT64_MAX;
    /// A batch that is larger, after compression, fails with message_too_large without being sent.
    size_t max_batch_bytes = SIZE_MAX;
    /// Batches for one topic and leader that are appended at the same time share a request.
    bool combines_batches = false;
};

class Producer {
public:
    Producer(Client& client, ProducerOptions options);

    /// Appends all records as one batch; the offset of the first (none with acks=0). Tries again after
    /// retriable failures until `deadline`.
    Task<Result<Offset>> append(std::string topic,
                                int32_t partition,
                                std::vector<RecordToSend> records,
                                Instant deadline);
    /// Commits the open transaction, if there is one. No `append` may be in progress.
    Task<Status> commit(Instant deadline);
    /// The end of the latest throttling by a quota. A broker reads no request before it (KIP-219).
    [[nodiscard]] Instant throttled_until() const { return throttled_until_; }

private:
    struct Lane {
        explicit Lane(Runtime& runtime) : one_at_a_time(runtime, 1) {}
        Budget one_at_a_time;
        bool is_in_transaction = false;
    };
    struct Request;
    /// The base offset or the error of each partition.
    using Outcomes = std::map<int32_t, Result<Offset>>;

    /// To the transaction coordinator, or to any broker without a transactional id.
    Task<Result<Connection*>> coordinator(Instant deadline);
    Task<Status> ensure_id(std::string topic, Instant deadline);
    Task<Status> add_to_transaction(std::string topic, int32_t partition, Instant deadline);
    Result<Buffer> build_batch(const std::vector<RecordToSend>& records, Sequencer::Stamp stamp);
    Lane& lane(const std::string& topic, int32_t partition);
    Task<Result<Offset>> append_in_lane(std::string topic,
                                        int32_t partition,
                                        std::vector<RecordToSend> records,
                                        Instant deadline);
    Task<Result<Offset>> try_once(std::string topic,
                                  int32_t partition,
                                  Buffer batch,
                                  Instant deadline);
    /// The request that takes the next `bytes` for this partition's leader. It may be a new one.
    Task<Result<std::shared_ptr<Request>>> request_for(std::string topic,
                                                       int32_t partition,
                                                       size_t bytes,
                                                       Instant deadline);
    /// Sends one request, to the leader of the first partition.
    Task<Result<Outcomes>> send(std::string topic,
                                std::map<int32_t, Buffer> batches,
                                Instant deadline);

    Client& client_;
    ProducerOptions options_;
    Codecs codecs_;
    Sequencer sequencer_;
    Budget asking_for_id_;
    Instant throttled_until_;
    std::map<std::pair<std::string, int32_t>, Lane> lanes_;
    /// With combines_batches, until a batch fails. Client::topic copies every partition's leader.
    std::map<std::string, Topic> topics_;
    std::map<std::pair<std::string, BrokerId>, std::weak_ptr<Request>> last_requests_;
};

}  // namespace ottla::client
