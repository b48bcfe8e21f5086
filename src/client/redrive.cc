// SPDX-License-Identifier: Apache-2.0
#include "client/redrive.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/settings/resources.h"
#include "client/configs.h"
#include "client/log_ranges.h"
#include "records/dead_letter_origin.h"
#include "records/delivery_headers.h"

namespace ottla::client {

namespace {

std::string letter_header(const ConsumedRecord& letter, std::string_view name) {
    const auto found = std::ranges::find(letter.headers, name, &Header::key);
    return found == letter.headers.end() ? "" : found->value.value_or("");
}

/// Nothing for a dead letter that Kafka or Ottla 0.3 wrote.
std::optional<DeadLetterOrigin> origin_of(const ConsumedRecord& letter) {
    return DeadLetterOrigin::parse(letter_header(letter, DeadLetterOrigin::kHeader));
}

/// Null if it is gone. After a truncation, or in a topic that was created again, another record has its offset.
const ConsumedRecord* find_original(const ConsumedRecord& letter,
                                    Offset offset,
                                    const Uuid& topic_id,
                                    const Uuid& id_at_source,
                                    const std::vector<ConsumedRecord>& records) {
    constexpr int64_t kMaxClockSkewMs = 3'600'000;
    const auto found = std::ranges::lower_bound(records, offset, {}, &ConsumedRecord::offset);
    if (found == records.end() || found->offset != offset) return nullptr;
    bool is_same = found->timestamp.value() - kMaxClockSkewMs <= letter.timestamp.value();
    const auto origin = origin_of(letter);
    if (origin && !id_at_source.is_zero() && origin->topic_id == id_at_source) {
        // A copy has other leader epochs. After a failover, a later record may have the offset of one that never arrived.
        is_same = letter.key || letter.value
                      ? letter.key == found->key && letter.value == found->value
                      : found->timestamp <= letter.timestamp;
    } else if (origin) {
        is_same = origin->topic_id == topic_id && found->leader_epoch <= origin->leader_epoch;
    } else if (letter.key || letter.value) {
        is_same = letter.key == found->key && letter.value == found->value;
    }
    return is_same ? &*found : nullptr;
}

bool has_same_copy(const ConsumedRecord& one, const ConsumedRecord& other) {
    return one.key == other.key && one.value == other.value;
}

/// The original is preferred, because a dead letter lacks its headers. Nothing if neither has a committed record.
std::optional<RecordToSend> recover_record(const ConsumedRecord& letter,
                                           const ConsumedRecord* original) {
    if (original == nullptr) {
        const bool was_open = origin_of(letter).value_or(DeadLetterOrigin()).was_open;
        if (was_open || (!letter.key && !letter.value)) return std::nullopt;
        return RecordToSend{letter.key, letter.value};
    }
    RecordToSend record{original->key, original->value, original->headers};
    std::erase_if(record.headers, [](const Header& header) {
        return header.key == kDeliverAtHeader || header.key == kExpiresAtHeader;
    });
    return record;
}

/// A share group reads uncommitted records by default. Sent again, they would be committed.
Result<bool> is_aborted(const TopicPartition& source,
                        const ConsumedRecord& letter,
                        const ConsumedRecord* original) {
    using enum TransactionOutcome;
    if (original == nullptr) return origin_of(letter).value_or(DeadLetterOrigin()).is_aborted;
    if (original->transaction != open) return original->transaction == aborted;
    return fail(
        ErrorCode::concurrent_transactions,
        fmt::format("the outcome of the transaction at offset {} of {}-{} is not known yet: try "
                    "again later",
                    original->offset.value(), source.topic, source.partition.value()));
}

std::string_view cause_of(const ConsumedRecord& letter) {
    const std::string message = letter_header(letter, "__dlq.errors.message");
    if (message.contains("rejected")) return "rejected";
    if (message.contains("delivery count")) return "delivery-limit";
    return message == "expired" ? "expired" : "other";
}

RedriveSample::Field sample_of(const std::optional<std::string>& bytes) {
    if (!bytes) return std::nullopt;
    return std::pair(bytes->substr(0, RedriveSample::kMaxBytes), bytes->size());
}

Status partition_offline(const TopicPartition& name) {
    return fail(ErrorCode::leader_not_available,
                fmt::format("partition {}-{} is offline", name.topic, name.partition.value()));
}

}  // namespace

std::string Redrive::progress_group(std::string_view cause) const {
    return fmt::format("{}.redrive{}{}", options_.group, cause.empty() ? "" : ".", cause);
}

Offset Redrive::position(std::string_view cause, const TopicPartition& partition) const {
    Offset furthest{0};
    for (const auto& [own, offsets] : positions_) {
        if ((own.empty() || own == cause) && offsets.contains(partition))
            furthest = std::max(furthest, offsets.at(partition));
    }
    return furthest;
}

Task<Status> Redrive::find_topic() {
    report_.topic = options_.topic;
    if (!report_.topic.empty()) co_return Status();
    CO_TRY(const auto configs,
           co_await describe_configs(client_, ConfigOf::group, options_.group, deadline()));
    report_.topic = values_from(
        configs,
        ConfigSource::group)[std::string(group_setting::kErrorsDeadletterqueueTopicName.name)];
    if (!report_.topic.empty()) co_return Status();
    co_return fail(
        ErrorCode::invalid_config,
        fmt::format("group {} has no dead-letter topic; name one with --from", options_.group));
}

Task<Status> Redrive::load_positions() {
    Groups groups(client_);
    CO_TRY(positions_[""], co_await groups.committed(progress_group(""), deadline()));
    for (const std::string_view cause : kDeadLetterCauses) {
        if (!options_.cause.empty() && cause != options_.cause) continue;
        Result<GroupOffsets> offsets = co_await groups.committed(progress_group(cause), deadline());
        // An ACL on GROUP.redrive alone is enough for all causes.
        if (!offsets && options_.cause.empty() &&
            offsets.error().code == ErrorCode::group_authorization_failed)
            continue;
        CO_TRY(positions_[cause], std::move(offsets));
    }
    co_return Status();
}

Task<Status> Redrive::run() {
    CO_TRY_STATUS(co_await find_topic());
    CO_TRY(const Topic found, co_await client_.topic(report_.topic, false, deadline()));
    std::set<TopicPartition> partitions;
    for (const auto& [index, leader] : found.leaders) {
        if (!options_.ends || options_.ends->contains(index))
            partitions.insert({report_.topic, PartitionIndex{index}});
    }
    // Records that fail again get dead letters after these ends.
    CO_TRY(const LogRanges ranges,
           co_await request_log_ranges(client_, std::move(partitions), deadline()));
    CO_TRY_STATUS(co_await load_positions());
    for (const auto& [partition, range] : ranges) {
        if (!range) co_return partition_offline(partition);
        const Offset from = std::max(position(options_.cause, partition), range->start);
        const Offset end =
            options_.ends ? std::min(options_.ends->at(partition.partition.value()), range->end)
                          : range->end;
        CO_TRY_STATUS(co_await redrive_partition(partition, from, end));
    }
    co_return Status();
}

Task<Result<std::vector<ConsumedRecord>>> Redrive::poll_onward(Consumer& consumer) {
    const Instant until = deadline();
    const std::map<int32_t, Offset> before = consumer.positions();
    while (client_.runtime().now() < until) {
        CO_TRY(auto records, co_await consumer.poll(std::chrono::milliseconds(200)));
        if (consumer.positions() != before) co_return records;
    }
    co_return std::unexpected(consumer.trouble().value_or(
        Error{ErrorCode::request_timed_out, "timed out reading records"}));
}

std::map<TopicPartition, Redrive::Letters> Redrive::choose(const TopicPartition& partition,
                                                           std::vector<ConsumedRecord> letters,
                                                           Offset end) const {
    std::map<TopicPartition, Letters> by_source;
    for (ConsumedRecord& letter : letters) {
        const auto index = whole_number<int32_t>(letter_header(letter, "__dlq.errors.partition"));
        const auto offset = whole_number<int64_t>(letter_header(letter, "__dlq.errors.offset"));
        const std::string_view cause = cause_of(letter);
        if (letter.offset >= end || letter.offset < position(cause, partition) || !index ||
            !offset || letter_header(letter, "__dlq.errors.group") != options_.group ||
            (!options_.cause.empty() && cause != options_.cause))
            continue;
        const TopicPartition source{letter_header(letter, "__dlq.errors.topic"),
                                    PartitionIndex{*index}};
        by_source[source].emplace(Offset{*offset}, std::move(letter));
    }
    return by_source;
}

Task<Status> Redrive::redrive_partition(TopicPartition partition, Offset from, Offset end) {
    Groups groups(client_);
    const std::string group = progress_group(options_.cause);
    GroupOffsets progress{{partition, from}};
    // A mistyped group has no dead letters, and gets no position.
    bool commits =
        options_.executes && (options_.ends || position(options_.cause, partition) > Offset{0});
    Consumer consumer(client_, report_.topic,
                      options_.pause_at == kNever ? 1024 * 1024 : 64 * 1024);
    consumer.assign({{partition.partition.value(), from}});
    while (from < end && (report_.ends.empty() || client_.runtime().now() < options_.pause_at)) {
        CO_TRY(auto letters, co_await poll_onward(consumer));
        const auto by_source = choose(partition, std::move(letters), end);
        // Nothing is sent by a user who could not record it.
        if (options_.executes && !by_source.empty()) {
            CO_TRY_STATUS(co_await groups.commit(group, progress, deadline()));
            commits = true;
        }
        for (const auto& [source, own] : by_source) CO_TRY_STATUS(co_await send_back(source, own));
        from = std::min(consumer.positions().begin()->second, end);
        report_.ends[partition.partition.value()] = progress[partition] = from;
        if (commits) CO_TRY_STATUS(co_await groups.commit(group, progress, deadline()));
    }
    if (from < end) report_.is_complete = false;
    co_return Status();
}

Status Redrive::add(Batch& batch,
                    const TopicPartition& source,
                    const Letters::value_type& letter,
                    const ConsumedRecord* original) {
    const auto& [offset, dead] = letter;
    TRY(const bool is_skipped, is_aborted(source, dead, original));
    RedriveReport::Counts& counts = report_.counts[{source.topic, cause_of(dead)}];
    report_.aborted += is_skipped ? 1 : 0;
    if (is_skipped) return {};
    auto record = recover_record(dead, original);
    if (report_.samples.size() < options_.max_samples)
        report_.samples.push_back({dead.timestamp, cause_of(dead),
                                   letter_header(dead, "__dlq.errors.delivery.count"), source,
                                   offset, original != nullptr, !record,
                                   record ? sample_of(record->key) : std::nullopt,
                                   record ? sample_of(record->value) : std::nullopt});
    counts.missing += record ? 0 : 1;
    if (!record) return {};
    batch.records.push_back(*std::move(record));
    batch.causes.push_back(cause_of(dead));
    return {};
}

Task<Result<Uuid>> Redrive::id_at_source(std::string topic) {
    const auto configs =
        co_await describe_configs(client_, ConfigOf::topic, std::move(topic), deadline());
    // A redrive does not require that permission.
    if (!configs && configs.error().code == ErrorCode::topic_authorization_failed) co_return Uuid();
    CO_TRY_STATUS(configs);
    const auto found =
        std::ranges::find(*configs, "ottla.mirror.source.topic.id", &ConfigEntry::name);
    if (found == configs->end()) co_return Uuid();
    co_return parse_uuid(found->value.value_or("")).value_or(Uuid());
}

Task<Status> Redrive::send_back(const TopicPartition& source, const Letters& letters) {
    const std::set<TopicPartition> wanted{source};
    CO_TRY(const LogRanges ranges, co_await request_log_ranges(client_, wanted, deadline()));
    const Result<Topic> found = co_await client_.topic(source.topic, false, deadline());
    // A topic that this user may not see is not gone, and its dead letters stay new.
    if (!found && (!ranges.empty() || found.error().code == ErrorCode::topic_authorization_failed))
        co_return std::unexpected(found.error());
    if (ranges.empty()) {
        for (const auto& [offset, letter] : letters)
            ++report_.counts[{source.topic, cause_of(letter)}].missing;
        co_return Status();
    }
    const std::optional<LogRange>& range = ranges.begin()->second;
    if (!range) co_return partition_offline(source);
    Uuid mirrored_id;
    const auto is_of_other_topic = [&found](const Letters::value_type& one) {
        const auto origin = origin_of(one.second);
        return origin && origin->topic_id != found->id;
    };
    if (std::ranges::any_of(letters, is_of_other_topic)) {
        CO_TRY(mirrored_id, co_await id_at_source(source.topic));
    }
    Consumer consumer(client_, source.topic, 256 * 1024);
    consumer.mark_transactions();
    for (auto next = letters.begin(); next != letters.end();) {
        std::vector<ConsumedRecord> originals;
        Offset end = next->first < range->start ? range->start : Offset{INT64_MAX};
        if (next->first >= range->start && next->first < range->end) {
            consumer.assign({{source.partition.value(), next->first}});
            CO_TRY(originals, co_await poll_onward(consumer));
            end = consumer.positions().begin()->second;
        }
        Batch batch;
        const ConsumedRecord* previous = nullptr;
        do {
            const auto& [offset, letter] = *next;
            const ConsumedRecord* const original =
                find_original(letter, offset, found->id, mirrored_id, originals);
            // A leader change can repeat a dead letter.
            const bool is_repeated =
                next != letters.begin() && std::prev(next)->first == offset &&
                original == previous &&
                (original != nullptr || has_same_copy(std::prev(next)->second, letter));
            previous = original;
            if (!is_repeated) CO_TRY_STATUS(add(batch, source, *next, original));
        } while (++next != letters.end() && next->first < end);
        if (options_.executes) CO_TRY_STATUS(co_await append_all(source, batch.records));
        for (const std::string_view cause : batch.causes)
            ++report_.counts[{source.topic, cause}].records;
    }
    co_return Status();
}

Task<Status> Redrive::append_all(const TopicPartition& to, std::span<const RecordToSend> records) {
    for (size_t size = records.size(); !records.empty();) {
        const auto part = records.first(std::min(size, records.size()));
        std::vector<RecordToSend> batch(part.begin(), part.end());
        const auto sent =
            co_await producer_.append(to.topic, to.partition.value(), std::move(batch), deadline());
        if (sent) {
            records = records.subspan(part.size());
        } else if (sent.error().code == ErrorCode::message_too_large && part.size() > 1) {
            size = part.size() / 2;
        } else {
            co_return std::unexpected(sent.error());
        }
    }
    co_return Status();
}

}  // namespace ottla::client
