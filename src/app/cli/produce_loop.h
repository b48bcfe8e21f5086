// SPDX-License-Identifier: Apache-2.0
// The loop behind `ottla produce` and kafka-console-producer: one record for each line of the input.
// Reading blocks the only thread, so everything read so far is acknowledged before it waits for more.
//
// A record that cannot be parsed, or that the broker rejects, is reported with its line number and
// skipped. All others are stored, in input order within each partition, and the command then fails.
#pragma once

#include <map>
#include <span>

#include "app/cli/cli.h"
#include "app/cli/line_reader.h"
#include "app/cli/record_text.h"
#include "app/cli/repeated_notices.h"
#include "client/partitioner.h"

namespace ottla::app {

/// none, gzip, snappy, lz4 or zstd. The error names `option`.
Result<Codec> parse_codec(std::string_view option, std::string_view name);

struct ProducerSettings {
    client::ProducerOptions options{.combines_batches = true};
    client::Partitioning partitioning = client::Partitioning::by_key;
    /// max.block.ms and delivery.timeout.ms; by default, the session's timeout.
    std::optional<Duration> metadata_timeout;
    std::optional<Duration> delivery_timeout;

    /// The brokers may create it.
    [[nodiscard]] Task<Result<client::Topic>> wait_for_topic(Session session,
                                                             std::string name) const;
};

class ProduceLoop : public Command, client::RetryObserver {
public:
    std::string topic;
    std::vector<std::string> files{"-"};
    bool sends_whole_files = false;
    size_t max_batch_records = 5000;
    ProducerSettings settings;

    Task<Status> run(Session session) override;

protected:
    /// Nothing skips the line.
    virtual Result<std::optional<InputRecord>> parse(std::string line) = 0;
    /// Called before anything is read.
    virtual Status check_topic(const client::Topic&) { return {}; }
    /// Called before it waits for input.
    virtual void show_prompt() {}

private:
    static constexpr size_t kMaxBatchBytes = size_t{512} * 1024;
    static constexpr size_t kMaxRoundBytes = 4 * kMaxBatchBytes;

    struct Pending {
        int64_t line;
        /// An estimate, from the size of the line.
        size_t bytes;
        client::RecordToSend record;
    };
    struct Batch {
        std::vector<Pending> records;
        size_t bytes = 0;
    };
    /// What is sent together, by partition. It ends when one of its batches is full.
    using Round = std::map<int32_t, Batch>;

    Task<Status> send_file(Session session, client::Producer& producer, LineReader& reader);
    /// Waits until the brokers read requests again, so that throttling uses up no timeout.
    Task<> wait_for_quota(Runtime& runtime, const client::Producer& producer);
    /// Raises the limit of `reader` to what the topic takes.
    Task<> fit_line_limit(Session session, LineReader& reader);
    /// Returns false at the end of the input.
    Result<bool> read_round(LineReader& reader, Round& round);
    /// Returns whether the record has filled its batch.
    Result<bool> add(std::string line, int64_t number, Round& round);
    Task<Status> send(Session session,
                      client::Producer& producer,
                      int32_t partition,
                      std::span<Pending> records);
    void trying_again(const Error& why, Duration so_far) override;

    client::Topic metadata_;
    /// It shrinks to what the topic accepts.
    size_t batch_bytes_ = kMaxBatchBytes;
    /// A large round saves the brokers syncs, but under a low quota it would outlast its timeout.
    /// So it grows only while the responses show no throttling.
    size_t round_bytes_ = kMaxBatchBytes;
    std::map<int64_t, std::string> rejections_;  ///< of this round, by line
    int64_t sent_ = 0;
    int64_t rejected_ = 0;
    std::optional<client::Partitioner> partitioner_;
    RepeatedNotices notices_;
    ErrorCode last_rejection_ = ErrorCode::invalid_record;
    ErrorCode reported_ = ErrorCode::none;
    bool has_reported_quota_ = false;
};

}  // namespace ottla::app
