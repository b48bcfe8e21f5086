// SPDX-License-Identifier: Apache-2.0
#include "app/cli/redrive.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/cli/log_ranges.h"
#include "base/settings/resources.h"
#include "client/configs.h"
#include "client/consumer.h"
#include "client/groups.h"
#include "client/producer.h"
#include "records/dead_letter_origin.h"
#include "records/delivery_headers.h"

namespace ottla::app {

namespace {

using client::ConsumedRecord;

std::string letter_header(const ConsumedRecord& letter, std::string_view name) {
    const auto found = std::ranges::find(letter.headers, name, &client::Header::key);
    return found == letter.headers.end() ? "" : found->value.value_or("");
}

/// The next records of the consumer's one partition. Empty if it has only passed offsets without any.
Task<Result<std::vector<ConsumedRecord>>> poll_onward(Session session, client::Consumer& consumer) {
    const Instant deadline = session.deadline();
    const std::map<int32_t, Offset> before = consumer.positions();
    while (session.client.runtime().now() < deadline) {
        CO_TRY(auto records, co_await consumer.poll(std::chrono::milliseconds(200)));
        if (consumer.positions() != before) co_return records;
    }
    co_return std::unexpected(consumer.trouble().value_or(
        Error{ErrorCode::request_timed_out, "timed out reading records"}));
}

/// Splits the batch if the topic finds it too large.
Task<Status> append_all(Session session,
                        client::Producer& producer,
                        const TopicPartition& to,
                        std::span<const client::RecordToSend> records) {
    for (size_t size = records.size(); !records.empty();) {
        const auto part = records.first(std::min(size, records.size()));
        std::vector<client::RecordToSend> batch(part.begin(), part.end());
        const auto sent = co_await producer.append(to.topic, to.partition.value(), std::move(batch),
                                                   session.deadline());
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

/// Nothing for a dead letter that Kafka or Ottla 0.3 wrote.
std::optional<DeadLetterOrigin> origin_of(const ConsumedRecord& letter) {
    return DeadLetterOrigin::parse(letter_header(letter, DeadLetterOrigin::kHeader));
}

/// Null if it is gone. After a truncation, or in a topic that was created again, another record has its offset.
const ConsumedRecord* find_original(const ConsumedRecord& letter,
                                    Offset offset,
                                    const Uuid& topic_id,
                                    const std::vector<ConsumedRecord>& records) {
    constexpr int64_t kMaxClockSkewMs = 3'600'000;
    const auto found = std::ranges::lower_bound(records, offset, {}, &ConsumedRecord::offset);
    if (found == records.end() || found->offset != offset) return nullptr;
    bool is_same = found->timestamp.value() - kMaxClockSkewMs <= letter.timestamp.value();
    if (const auto origin = origin_of(letter)) {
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
std::optional<client::RecordToSend> recover_record(const ConsumedRecord& letter,
                                                   const ConsumedRecord* original) {
    if (original == nullptr) {
        const bool was_open = origin_of(letter).value_or(DeadLetterOrigin()).was_open;
        if (was_open || (!letter.key && !letter.value)) return std::nullopt;
        return client::RecordToSend{letter.key, letter.value};
    }
    client::RecordToSend record{original->key, original->value, original->headers};
    std::erase_if(record.headers, [](const client::Header& header) {
        return header.key == kDeliverAtHeader || header.key == kExpiresAtHeader;
    });
    return record;
}

/// A share group reads uncommitted records by default. Sent again, they would be committed.
Result<bool> is_aborted(const TopicPartition& source,
                        const ConsumedRecord& letter,
                        const ConsumedRecord* original) {
    using enum client::TransactionOutcome;
    if (original == nullptr) return origin_of(letter).value_or(DeadLetterOrigin()).is_aborted;
    if (original->transaction != open) return original->transaction == aborted;
    return fail(
        ErrorCode::concurrent_transactions,
        fmt::format("the outcome of the transaction at offset {} of {}-{} is not known yet: try "
                    "again later",
                    original->offset.value(), source.topic, source.partition.value()));
}

class Redrive final : public Command {
public:
    std::string group;
    std::string topic;
    bool executes = false;

    Task<Status> run(Session session) override {
        client::Producer producer(session.client, {});
        producer_ = &producer;
        const Status done = co_await redrive_all(session);
        Rows rows{.columns = {"topic", "records", "missing"}, .rows = {}};
        int64_t missing = 0;
        for (const auto& [name, count] : counts_) {
            rows.rows.push_back({name, count.records, count.missing});
            missing += count.missing;
        }
        if (done || !rows.rows.empty()) print(render(rows, session.format));
        if (aborted_ > 0)
            notice(fmt::format("skipped {} record(s) of aborted transactions", aborted_));
        CO_TRY_STATUS(done);
        if (counts_.empty())
            notice(fmt::format("topic {} has no new dead letters of group {}", topic, group));
        else if (!executes)
            notice("dry run, nothing was changed: add --execute to send these records");
        if (missing == 0) co_return Status();
        co_return fail(
            ErrorCode::offset_out_of_range,
            fmt::format(
                "{} record(s) cannot be sent back: their partition is gone, or they are deleted "
                "and their dead letters have no copy (errors.deadletterqueue.copy.record.enable), "
                "or only one from an open transaction",
                missing));
    }

private:
    struct Counts {
        int64_t records = 0;
        int64_t missing = 0;
    };
    /// By the offset of the original.
    using Letters = std::multimap<Offset, ConsumedRecord>;

    [[nodiscard]] std::string progress_group() const { return group + ".redrive"; }

    Task<Status> redrive_all(Session session) {
        if (topic.empty()) {
            CO_TRY(const auto configs,
                   co_await client::describe_configs(session.client, client::ConfigOf::group, group,
                                                     session.deadline()));
            topic = client::values_from(configs, client::ConfigSource::group)[std::string(
                group_setting::kErrorsDeadletterqueueTopicName.name)];
        }
        if (topic.empty())
            co_return fail(
                ErrorCode::invalid_config,
                fmt::format("group {} has no dead-letter topic; name one with --from", group));
        CO_TRY(const client::Topic found,
               co_await session.client.topic(topic, false, session.deadline()));
        std::set<TopicPartition> partitions;
        for (const auto& [index, leader] : found.leaders)
            partitions.insert({topic, PartitionIndex{index}});
        // Records that fail again get dead letters after these ends.
        CO_TRY(
            const LogRanges ranges,
            co_await request_log_ranges(session.client, std::move(partitions), session.deadline()));
        client::Groups groups(session.client);
        CO_TRY(auto committed, co_await groups.committed(progress_group(), session.deadline()));
        for (const auto& [partition, range] : ranges) {
            if (!range) co_return offline(partition);
            const Offset from = committed.try_emplace(partition, range->start).first->second;
            CO_TRY_STATUS(co_await redrive_partition(session, partition,
                                                     std::max(from, range->start), range->end));
        }
        co_return Status();
    }

    static Status offline(const TopicPartition& name) {
        return fail(ErrorCode::leader_not_available,
                    fmt::format("partition {}-{} is offline", name.topic, name.partition.value()));
    }

    Task<Status> redrive_partition(Session session,
                                   TopicPartition partition,
                                   Offset from,
                                   Offset end) {
        client::Groups groups(session.client);
        client::Consumer consumer(session.client, topic);
        consumer.assign({{partition.partition.value(), from}});
        while (from < end) {
            CO_TRY(auto letters, co_await poll_onward(session, consumer));
            std::map<TopicPartition, Letters> by_source;
            for (ConsumedRecord& letter : letters) {
                const auto index =
                    whole_number<int32_t>(letter_header(letter, "__dlq.errors.partition"));
                const auto offset =
                    whole_number<int64_t>(letter_header(letter, "__dlq.errors.offset"));
                if (letter.offset >= end || !index || !offset ||
                    letter_header(letter, "__dlq.errors.group") != group)
                    continue;
                const TopicPartition source{letter_header(letter, "__dlq.errors.topic"),
                                            PartitionIndex{*index}};
                by_source[source].emplace(Offset{*offset}, std::move(letter));
            }
            for (const auto& [source, own] : by_source)
                CO_TRY_STATUS(co_await send_back(session, source, own));
            from = std::min(consumer.positions().begin()->second, end);
            const client::GroupOffsets progress{{partition, from}};
            if (executes)
                CO_TRY_STATUS(
                    co_await groups.commit(progress_group(), progress, session.deadline()));
        }
        co_return Status();
    }

    Task<Status> send_back(Session session, const TopicPartition& source, const Letters& letters) {
        const std::set<TopicPartition> wanted{source};
        CO_TRY(const LogRanges ranges,
               co_await request_log_ranges(session.client, wanted, session.deadline()));
        Counts& counts = counts_[source.topic];
        if (ranges.empty()) {
            counts.missing += std::ssize(letters);
            co_return Status();
        }
        const std::optional<LogRange>& range = ranges.begin()->second;
        if (!range) co_return offline(source);
        CO_TRY(const client::Topic found,
               co_await session.client.topic(source.topic, false, session.deadline()));
        client::Consumer consumer(session.client, source.topic, 256 * 1024);
        consumer.mark_transactions();
        for (auto next = letters.begin(); next != letters.end();) {
            std::vector<ConsumedRecord> originals;
            Offset end = next->first < range->start ? range->start : Offset{INT64_MAX};
            if (next->first >= range->start && next->first < range->end) {
                consumer.assign({{source.partition.value(), next->first}});
                CO_TRY(originals, co_await poll_onward(session, consumer));
                end = consumer.positions().begin()->second;
            }
            std::vector<client::RecordToSend> records;
            const ConsumedRecord* previous = nullptr;
            do {
                const auto& [offset, letter] = *next;
                const ConsumedRecord* const original =
                    find_original(letter, offset, found.id, originals);
                // A leader change can repeat a dead letter.
                const bool is_repeated =
                    next != letters.begin() && std::prev(next)->first == offset &&
                    original == previous &&
                    (original != nullptr || has_same_copy(std::prev(next)->second, letter));
                previous = original;
                if (is_repeated) continue;
                CO_TRY(const bool is_skipped, is_aborted(source, letter, original));
                aborted_ += is_skipped ? 1 : 0;
                if (is_skipped) continue;
                auto record = recover_record(letter, original);
                counts.missing += record ? 0 : 1;
                if (record) records.push_back(*std::move(record));
            } while (++next != letters.end() && next->first < end);
            if (executes) CO_TRY_STATUS(co_await append_all(session, *producer_, source, records));
            counts.records += std::ssize(records);
        }
        co_return Status();
    }

    int64_t aborted_ = 0;
    client::Producer* producer_ = nullptr;
    std::map<std::string, Counts> counts_;
};

}  // namespace

Result<std::unique_ptr<Command>> read_redrive(Arguments& arguments) {
    auto redrive = std::make_unique<Redrive>();
    redrive->executes = arguments.flag("--execute");
    TRY(redrive->topic, arguments.option_or("--from", ""));
    redrive->group = arguments.word().value_or("");
    if (redrive->group.empty()) return usage_error("group redrive requires a group id");
    return redrive;
}

}  // namespace ottla::app
