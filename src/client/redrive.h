// SPDX-License-Identifier: Apache-2.0
// Redrive: appends the records of a share group's dead letters to their partitions again. The command and the console share it.
//
// Invariants: before it sends a batch, it saves which records those are (redrive_progress.h). So no redrive repeats a record
// whose outcome is known, and every record that may repeat is reported. One redrive of a group runs at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/consumer.h"
#include "client/producer.h"
#include "client/redrive_progress.h"

namespace ottla::client {

/// Tells a dry run whether a partition would take these records as one batch.
class AppendCheck {
public:
    virtual Task<Status> check(TopicPartition to,
                               std::vector<RecordToSend> records,
                               Instant deadline) = 0;

protected:
    ~AppendCheck() = default;
};

struct RedriveOptions {
    std::string group;
    /// Empty: the group's dead-letter topic.
    std::string topic;
    /// Empty: all.
    std::string cause;
    bool executes = false;
    /// Optional, for a dry run. It outlives the redrive.
    AppendCheck* check = nullptr;
    /// Of each request.
    Duration timeout{};
    /// It returns soon afterwards, once it has made progress.
    Instant pause_at = kNever;
    /// By partition of the dead-letter topic: it goes no further, and leaves out the other partitions.
    std::optional<std::map<int32_t, Offset>> ends;
    size_t max_samples = 0;
    /// The same in all calls of a redrive that pauses, which keeps its lock in between. Empty: a new one.
    std::string run;
};

struct RedriveSample {
    static constexpr size_t kMaxBytes = 256;
    /// The first bytes, and the size.
    using Field = std::optional<std::pair<std::string, size_t>>;

    WallTime time;
    std::string_view cause;
    std::string deliveries;
    TopicPartition source;
    Offset offset;
    bool has_original = false;
    /// There is no copy either.
    bool is_missing = false;
    Field key{};
    Field value{};
};

struct RedriveReport {
    struct Counts {
        int64_t records = 0;
        int64_t missing = 0;
    };
    /// Some records of one partition, by the offsets of their originals.
    struct Records {
        int64_t count = 0;
        Offset first{INT64_MAX};
        Offset last{0};

        void add(Offset offset);
    };

    std::string topic;
    /// By the topic of the records, and the cause.
    std::map<std::pair<std::string, std::string_view>, Counts> counts;
    int64_t aborted = 0;
    /// How far it has read each partition.
    std::map<int32_t, Offset> ends;
    bool is_complete = true;
    std::vector<RedriveSample> samples;
    /// Of the counted records, those that an earlier redrive may have sent already.
    std::map<TopicPartition, Records> repeats;
    /// After an error, the records that may be stored without a position that says so. The next redrive sends them again.
    std::map<TopicPartition, Records> unrecorded;
    /// Only a dry run finds this out: if another redrive is running, how long its lock would outlast it.
    std::optional<std::chrono::seconds> other_lock;
    /// The first error of `RedriveOptions::check`, at which the redrive would stop.
    std::string check_error;
    /// The records that were sent, or that would be before that error.
    int64_t accepted = 0;
};

/// "3 records at offsets 4 to 9 of jobs-0", for each partition.
std::string describe_records(const std::map<TopicPartition, RedriveReport::Records>& records);

class Redrive final : private RetryObserver {
public:
    Redrive(Client& client, RedriveOptions options);

    Task<Status> run();
    /// Also after an error.
    [[nodiscard]] const RedriveReport& report() const { return report_; }

private:
    /// By the offset of the original.
    using Letters = std::multimap<Offset, ConsumedRecord>;
    /// Dead letters that are sent together, by the partition of their originals.
    struct Window {
        TopicPartition partition;
        std::map<TopicPartition, Letters> letters;
        /// It advances with each batch.
        RedrivePosition position;
    };
    struct Outgoing {
        RecordToSend record;
        Offset original;
        std::string_view cause;
        bool may_repeat = false;
    };

    [[nodiscard]] Instant deadline() const { return client_.runtime().now() + options_.timeout; }
    /// The dead letters of the chosen cause before it are handled.
    [[nodiscard]] Offset first_new(const TopicPartition& partition) const;
    void trying_again(const Error& why, Duration so_far) override;
    Task<Status> find_topic();
    Task<Status> redrive_topic();
    /// The next records of the consumer's one partition. Empty if it has only passed offsets without any.
    Task<Result<std::vector<ConsumedRecord>>> poll_onward(Consumer& consumer);
    Task<Status> redrive_partition(TopicPartition partition, Offset from, Offset end);
    /// The window that an earlier redrive has left unfinished, or else what one poll returns.
    Task<Result<Window>> read_window(Consumer& consumer,
                                     TopicPartition partition,
                                     Offset from,
                                     Offset end);
    void add_if_new(Window& window, ConsumedRecord letter) const;
    /// Also after an error, it saves how far it has come.
    Task<Status> send_window(Window& window);
    /// Zero unless a mirror has copied the topic.
    Task<Result<Uuid>> id_at_source(std::string topic);
    Task<Status> send_back(Window& window, const TopicPartition& source, const Letters& letters);
    /// Nothing for a record that is aborted or missing.
    Result<std::optional<Outgoing>> prepare(const Window& window,
                                            const TopicPartition& source,
                                            const Letters::value_type& letter,
                                            const ConsumedRecord* original);
    /// Splits the batch if the topic finds it too large. It may pause between two batches.
    Task<Status> append_all(Window& window,
                            const TopicPartition& to,
                            std::span<const Outgoing> records);
    Task<Status> append(Window& window, const TopicPartition& to, std::span<const Outgoing> batch);
    Task<Status> check(const TopicPartition& to, std::span<const Outgoing> batch);
    static std::vector<RecordToSend> records_of(std::span<const Outgoing> batch);

    Client& client_;
    const RedriveOptions options_;
    Producer producer_;
    RedriveProgress progress_;
    /// An attempt to send the current batch may have stored it.
    bool is_batch_in_doubt_ = false;
    RedriveReport report_;
};

}  // namespace ottla::client
