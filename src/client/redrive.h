// SPDX-License-Identifier: Apache-2.0
// Redrive: appends the records of a share group's dead letters to their partitions again, at least once. The command and the
// console share it.
//
// How far it has come is kept in the offsets of the consumer group GROUP.redrive, and for a single cause in those of
// GROUP.redrive.CAUSE. Invariant: a dead letter is new unless it lies below one of the two positions that apply to it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/consumer.h"
#include "client/groups.h"
#include "client/producer.h"

namespace ottla::client {

inline constexpr std::array<std::string_view, 4> kDeadLetterCauses = {"rejected", "delivery-limit",
                                                                      "expired", "other"};

struct RedriveOptions {
    std::string group;
    /// Empty: the group's dead-letter topic.
    std::string topic;
    /// Empty: all.
    std::string cause;
    bool executes = false;
    /// Of each request.
    Duration timeout{};
    /// It returns soon afterwards, once it has made progress.
    Instant pause_at = kNever;
    /// By partition of the dead-letter topic: it goes no further, and leaves out the other partitions.
    std::optional<std::map<int32_t, Offset>> ends;
    size_t max_samples = 0;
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

    std::string topic;
    /// By the topic of the records, and the cause.
    std::map<std::pair<std::string, std::string_view>, Counts> counts;
    int64_t aborted = 0;
    /// How far it has read each partition.
    std::map<int32_t, Offset> ends;
    bool is_complete = true;
    std::vector<RedriveSample> samples;
};

class Redrive {
public:
    Redrive(Client& client, RedriveOptions options)
        : client_(client), options_(std::move(options)), producer_(client, {}) {}

    Task<Status> run();
    /// Also after an error.
    [[nodiscard]] const RedriveReport& report() const { return report_; }

private:
    /// By the offset of the original.
    using Letters = std::multimap<Offset, ConsumedRecord>;
    struct Batch {
        std::vector<RecordToSend> records;
        std::vector<std::string_view> causes;
    };

    [[nodiscard]] Instant deadline() const { return client_.runtime().now() + options_.timeout; }
    [[nodiscard]] std::string progress_group(std::string_view cause) const;
    [[nodiscard]] Offset position(std::string_view cause, const TopicPartition& partition) const;
    Task<Status> find_topic();
    Task<Status> load_positions();
    /// The next records of the consumer's one partition. Empty if it has only passed offsets without any.
    Task<Result<std::vector<ConsumedRecord>>> poll_onward(Consumer& consumer);
    Task<Status> redrive_partition(TopicPartition partition, Offset from, Offset end);
    [[nodiscard]] std::map<TopicPartition, Letters> choose(const TopicPartition& partition,
                                                           std::vector<ConsumedRecord> letters,
                                                           Offset end) const;
    /// Zero unless a mirror has copied the topic.
    Task<Result<Uuid>> id_at_source(std::string topic);
    Task<Status> send_back(const TopicPartition& source, const Letters& letters);
    Status add(Batch& batch,
               const TopicPartition& source,
               const Letters::value_type& letter,
               const ConsumedRecord* original);
    /// Splits the batch if the topic finds it too large.
    Task<Status> append_all(const TopicPartition& to, std::span<const RecordToSend> records);

    Client& client_;
    const RedriveOptions options_;
    Producer producer_;
    /// By cause; the empty one is that of all causes.
    std::map<std::string_view, GroupOffsets> positions_;
    RedriveReport report_;
};

}  // namespace ottla::client
