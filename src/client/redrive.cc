// SPDX-License-Identifier: Apache-2.0
#include "client/redrive.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/settings/resources.h"
#include "client/configs.h"
#include "client/log_ranges.h"
#include "records/dead_letter_origin.h"
#include "records/delivery_headers.h"

namespace ottla::client {

namespace {

/// These bound the time and the memory of a redrive that pauses, which runs in a broker. Each partition of a window
/// costs some round trips. An unfinished window is as large as the metadata of a commit says.
constexpr size_t kMaxPartitionsPerWindow = 32;
constexpr size_t kMaxWindowBytes = 64UZ * 1024 * 1024;

size_t memory_of(const ConsumedRecord& letter) {
    size_t bytes = sizeof letter + (letter.key ? letter.key->size() : 0) +
                   (letter.value ? letter.value->size() : 0);
    for (const Header& header : letter.headers)
        bytes += sizeof header + header.key.size() + (header.value ? header.value->size() : 0);
    return bytes;
}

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

bool is_too_large(ErrorCode code) {
    return code == ErrorCode::message_too_large || code == ErrorCode::record_list_too_large;
}

/// A leader that is deposed, or whose disk fails, responds with an error also after it has appended the batch.
bool is_certainly_not_stored(ErrorCode code) {
    switch (code) {
        case ErrorCode::not_enough_replicas:
        case ErrorCode::leader_not_available:
        case ErrorCode::broker_not_available:
        case ErrorCode::connection_refused:
        case ErrorCode::coordinator_load_in_progress:
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::unknown_topic_id:
        case ErrorCode::invalid_topic_exception:
        case ErrorCode::topic_authorization_failed:
        case ErrorCode::policy_violation: return true;
        default: return is_record_error(code);
    }
}

/// The retries end well before the deadline, which would turn a known failure into a timeout.
ProducerOptions producer_options(Duration timeout, RetryObserver* observer) {
    ProducerOptions options;
    options.observer = observer;
    options.max_retries = timeout / 3 / options.retry_backoff;
    return options;
}

std::string name_of_run(Runtime& runtime, const std::string& given) {
    return "redrive-" + (given.empty() ? fmt::format("{:016x}", runtime.random()) : given);
}

}  // namespace

void RedriveReport::Records::add(Offset offset) {
    ++count;
    first = std::min(first, offset);
    last = std::max(last, offset);
}

std::string describe_records(const std::map<TopicPartition, RedriveReport::Records>& records) {
    std::vector<std::string> parts;
    parts.reserve(records.size());
    for (const auto& [source, some] : records) {
        const std::string name = fmt::format("{}-{}", source.topic, source.partition.value());
        parts.push_back(some.count == 1
                            ? fmt::format("the record at offset {} of {}", some.first.value(), name)
                            : fmt::format("{} records at offsets {} to {} of {}", some.count,
                                          some.first.value(), some.last.value(), name));
    }
    return fmt::to_string(fmt::join(parts, ", and "));
}

Redrive::Redrive(Client& client, RedriveOptions options)
    : client_(client),
      options_(std::move(options)),
      producer_(client, producer_options(options_.timeout, this)),
      progress_(client,
                options_.group,
                options_.cause,
                name_of_run(client.runtime(), options_.run),
                options_.timeout) {}

Offset Redrive::first_new(const TopicPartition& partition) const {
    return std::max(progress_.position("", partition).offset,
                    progress_.position(options_.cause, partition).offset);
}

void Redrive::trying_again(const Error& why, Duration /*so_far*/) {
    if (!is_certainly_not_stored(why.code)) is_batch_in_doubt_ = true;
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

Task<Status> Redrive::run() {
    const Status done = co_await redrive_topic();
    co_await progress_.lock().close(/*releases=*/!done || report_.is_complete);
    co_return done;
}

Task<Status> Redrive::redrive_topic() {
    CO_TRY_STATUS(co_await find_topic());
    // An earlier call of this run may have left the lock, which only its holder can release.
    Task<Status> loading =
        options_.run.empty() ? progress_.load() : progress_.lock_and_load(report_.topic);
    CO_TRY_STATUS(co_await std::move(loading));
    if (!options_.executes) {
        const auto holder = co_await progress_.lock().session_of_holder();
        report_.other_lock = holder.value_or(std::nullopt);
    }
    CO_TRY(const Topic found, co_await client_.topic(report_.topic, false, deadline()));
    std::set<TopicPartition> partitions;
    for (const auto& [index, leader] : found.leaders) {
        if (!options_.ends || options_.ends->contains(index))
            partitions.insert({report_.topic, PartitionIndex{index}});
    }
    // Records that fail again get dead letters after these ends.
    CO_TRY(const LogRanges ranges,
           co_await request_log_ranges(client_, std::move(partitions), deadline()));
    for (const auto& [partition, range] : ranges) {
        if (!range) co_return partition_offline(partition);
        const Offset end =
            options_.ends ? std::min(options_.ends->at(partition.partition.value()), range->end)
                          : range->end;
        CO_TRY_STATUS(co_await redrive_partition(partition, range->start, end));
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

Task<Status> Redrive::redrive_partition(TopicPartition partition, Offset from, Offset end) {
    Consumer consumer(client_, report_.topic,
                      options_.pause_at == kNever ? 1024 * 1024 : 64 * 1024);
    while (std::max(from, first_new(partition)) < end) {
        if (!report_.ends.empty() && client_.runtime().now() >= options_.pause_at) {
            report_.is_complete = false;
            break;
        }
        from = std::max(from, first_new(partition));
        CO_TRY(Window window, co_await read_window(consumer, partition, from, end));
        // A mistyped group has no dead letters, and gets neither a lock nor a position.
        const bool is_known = !window.letters.empty() || first_new(partition) > Offset{0};
        if (options_.executes && is_known && !progress_.lock().was_acquired()) {
            CO_TRY_STATUS(co_await progress_.lock_and_load(report_.topic));
            continue;  // Another redrive may have moved the positions until now.
        }
        from = window.position.window_end;
        CO_TRY_STATUS(co_await send_window(window));
        report_.ends[partition.partition.value()] = from;
    }
    co_return Status();
}

Task<Result<Redrive::Window>> Redrive::read_window(Consumer& consumer,
                                                   TopicPartition partition,
                                                   Offset from,
                                                   Offset end) {
    Window window{partition, {}, progress_.position(options_.cause, partition)};
    RedrivePosition& position = window.position;
    const bool is_unfinished = position.window_end > from;
    if (!is_unfinished) position = {.window_end = end};
    if (position.window_end > end && options_.ends)
        co_return fail(ErrorCode::invalid_request, "another redrive has run since the preview");
    position.offset = from;
    position.window_end = std::min(position.window_end, end);
    consumer.assign({{partition.partition.value(), from}});
    const bool pauses = options_.pause_at != kNever;
    for (size_t bytes = 0; from < position.window_end;) {
        if (pauses && bytes > kMaxWindowBytes)
            co_return fail(
                ErrorCode::invalid_request,
                "an earlier redrive has left too much unfinished: use ottla group redrive");
        CO_TRY(auto letters, co_await poll_onward(consumer));
        for (ConsumedRecord& letter : letters) {
            if (pauses && !is_unfinished && window.letters.size() > kMaxPartitionsPerWindow)
                position.window_end = std::min(position.window_end, letter.offset);
            bytes += memory_of(letter);
            add_if_new(window, std::move(letter));
        }
        from = consumer.positions().begin()->second;
        if (!is_unfinished) position.window_end = std::min(from, position.window_end);
    }
    co_return window;
}

void Redrive::add_if_new(Window& window, ConsumedRecord letter) const {
    const auto index = whole_number<int32_t>(letter_header(letter, "__dlq.errors.partition"));
    const auto offset = whole_number<int64_t>(letter_header(letter, "__dlq.errors.offset"));
    const std::string_view cause = cause_of(letter);
    if (letter.offset >= window.position.window_end || !index || !offset || *offset == INT64_MAX ||
        letter_header(letter, "__dlq.errors.group") != options_.group ||
        (!options_.cause.empty() && cause != options_.cause))
        return;
    const LetterKey key{{letter_header(letter, "__dlq.errors.topic"), PartitionIndex{*index}},
                        Offset{*offset}};
    for (const std::string_view own : {std::string_view(), cause}) {
        if (progress_.position(own, window.partition).has_handled(letter.offset, key)) return;
    }
    window.letters[key.first].emplace(key.second, std::move(letter));
}

Task<Status> Redrive::send_window(Window& window) {
    Status sent;
    for (const auto& [source, letters] : window.letters) {
        sent = co_await send_back(window, source, letters);
        if (!sent || !report_.is_complete) break;
    }
    if (!progress_.lock().was_acquired()) co_return sent;
    if (sent && report_.is_complete) window.position = {window.position.window_end};
    // Without a batch, there is nothing to save.
    if (!sent && window.position.next == LetterKey()) co_return sent;
    const Status saved = co_await progress_.save(window.partition, window.position);
    if (saved && !is_batch_in_doubt_) report_.unrecorded.clear();
    co_return sent ? saved : sent;
}

Result<std::optional<Redrive::Outgoing>> Redrive::prepare(const Window& window,
                                                          const TopicPartition& source,
                                                          const Letters::value_type& letter,
                                                          const ConsumedRecord* original) {
    const auto& [offset, dead] = letter;
    const std::string_view cause = cause_of(dead);
    TRY(const bool is_skipped, is_aborted(source, dead, original));
    RedriveReport::Counts& counts = report_.counts[{source.topic, cause}];
    report_.aborted += is_skipped ? 1 : 0;
    if (is_skipped) return std::nullopt;
    auto record = recover_record(dead, original);
    if (report_.samples.size() < options_.max_samples)
        report_.samples.push_back(
            {dead.timestamp, cause, letter_header(dead, "__dlq.errors.delivery.count"), source,
             offset, original != nullptr, !record, record ? sample_of(record->key) : std::nullopt,
             record ? sample_of(record->value) : std::nullopt});
    counts.missing += record ? 0 : 1;
    if (!record) return std::nullopt;
    const LetterKey key{source, offset};
    const bool may_repeat =
        progress_.position("", window.partition).may_have_sent(dead.offset, key) ||
        progress_.position(cause, window.partition).may_have_sent(dead.offset, key);
    return Outgoing{*std::move(record), offset, cause, may_repeat};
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

Task<Status> Redrive::send_back(Window& window,
                                const TopicPartition& source,
                                const Letters& letters) {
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
    for (auto next = letters.begin(); next != letters.end() && report_.is_complete;) {
        std::vector<ConsumedRecord> originals;
        Offset end = next->first < range->start ? range->start : Offset{INT64_MAX};
        if (next->first >= range->start && next->first < range->end) {
            consumer.assign({{source.partition.value(), next->first}});
            CO_TRY(originals, co_await poll_onward(consumer));
            end = consumer.positions().begin()->second;
        }
        std::vector<Outgoing> batch;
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
            if (is_repeated) continue;
            CO_TRY(std::optional<Outgoing> outgoing, prepare(window, source, *next, original));
            if (outgoing) batch.push_back(*std::move(outgoing));
        } while (++next != letters.end() && next->first < end);
        CO_TRY_STATUS(co_await append_all(window, source, batch));
    }
    co_return Status();
}

Task<Status> Redrive::append_all(Window& window,
                                 const TopicPartition& to,
                                 std::span<const Outgoing> records) {
    for (size_t size = records.size(); !records.empty();) {
        if (options_.executes && report_.accepted > 0 &&
            client_.runtime().now() >= options_.pause_at) {
            report_.is_complete = false;
            break;
        }
        size_t count = std::min(size, records.size());
        // A position cannot lie between the records of one offset.
        while (count < records.size() && records[count].original == records[count - 1].original)
            ++count;
        const auto batch = records.first(count);
        Task<Status> sending = options_.executes ? append(window, to, batch) : check(to, batch);
        const Status sent = co_await std::move(sending);
        if (!sent && is_too_large(sent.error().code) && !is_batch_in_doubt_ &&
            std::min(size, count) > 1) {
            size = std::min(size, count) / 2;
            continue;
        }
        if (!sent && options_.executes) co_return sent;
        if (!sent)
            report_.check_error =
                fmt::format("{}-{}: {}", to.topic, to.partition.value(), sent.error().detail);
        if (report_.check_error.empty()) report_.accepted += static_cast<int64_t>(count);
        for (const Outgoing& one : batch) {
            ++report_.counts[{to.topic, one.cause}].records;
            if (one.may_repeat) report_.repeats[to].add(one.original);
        }
        records = records.subspan(count);
    }
    co_return Status();
}

std::vector<RecordToSend> Redrive::records_of(std::span<const Outgoing> batch) {
    std::vector<RecordToSend> records;
    records.reserve(batch.size());
    for (const Outgoing& one : batch) records.push_back(one.record);
    return records;
}

Task<Status> Redrive::check(const TopicPartition& to, std::span<const Outgoing> batch) {
    if (options_.check == nullptr || !report_.check_error.empty()) co_return Status();
    co_return co_await options_.check->check(to, records_of(batch), deadline());
}

Task<Status> Redrive::append(Window& window,
                             const TopicPartition& to,
                             std::span<const Outgoing> batch) {
    RedrivePosition& position = window.position;
    // What an earlier redrive has left in doubt stays so until it is sent.
    if (position.next.first != to) position.sending_end = Offset{0};
    position.next = {to, batch.front().original};
    RedrivePosition sending = position;
    const Offset batch_end = batch.back().original + 1;
    sending.sending_end = std::max(position.sending_end, batch_end);
    CO_TRY_STATUS(co_await progress_.save(window.partition, sending));
    report_.unrecorded.clear();

    is_batch_in_doubt_ = false;
    const auto sent =
        co_await producer_.append(to.topic, to.partition.value(), records_of(batch), deadline());
    is_batch_in_doubt_ =
        !sent && (is_batch_in_doubt_ || !is_certainly_not_stored(sent.error().code));
    if (sent) position.next.second = batch_end;
    if (is_batch_in_doubt_) position = sending;
    if (sent || is_batch_in_doubt_) {
        for (const Outgoing& one : batch) report_.unrecorded[to].add(one.original);
    }
    if (!sent) co_return std::unexpected(sent.error());
    co_return Status();
}

}  // namespace ottla::client
