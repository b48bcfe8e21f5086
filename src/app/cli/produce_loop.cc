// SPDX-License-Identifier: Apache-2.0
#include "app/cli/produce_loop.h"

#include <fmt/format.h>

#include <list>

#include "app/cli/topics.h"
#include "base/numbers.h"
#include "client/configs.h"
#include "ottla/precise_clock.h"
#include "records/batch_limit.h"

namespace ottla::app {
namespace {

constexpr size_t kRecordOverhead = 32;

}  // namespace

Result<Codec> parse_codec(std::string_view option, std::string_view name) {
    if (name == "none") return Codec::none;
    if (name == "gzip") return Codec::gzip;
    if (name == "snappy") return Codec::snappy;
    if (name == "lz4") return Codec::lz4;
    if (name == "zstd") return Codec::zstd;
    return usage_error(fmt::format("{} {}: must be none, gzip, snappy, lz4 or zstd", option, name));
}

Task<Result<client::Topic>> ProducerSettings::wait_for_topic(Session session,
                                                             std::string name) const {
    session.timeout = metadata_timeout.value_or(session.timeout);
    return find_topic(session, std::move(name), true);
}

Task<Status> ProduceLoop::run(Session session) {
    // A missing file fails the command before anything is sent. Pipes can be opened only once.
    std::list<LineReader> readers;
    for (const std::string& file : files)
        CO_TRY_STATUS(readers.emplace_back(file, sends_whole_files).open());
    CO_TRY(metadata_, co_await settings.wait_for_topic(session, topic));
    session.timeout = settings.delivery_timeout.value_or(session.timeout);
    if (metadata_.leaders.empty())
        co_return fail(ErrorCode::malformed, fmt::format("topic {} has no partitions", topic));
    CO_TRY_STATUS(check_topic(metadata_));
    partitioner_.emplace(metadata_, settings.partitioning, session.client.runtime().random());
    settings.options.observer = this;
    client::Producer producer(session.client, settings.options);
    for (; !readers.empty(); readers.pop_front()) {
        CO_TRY_STATUS(co_await send_file(session, producer, readers.front()));
    }
    notices_.flush();
    if (session.format == OutputFormat::json) {
        print(render(
            {.columns = {"topic", "records", "rejected"}, .rows = {{topic, sent_, rejected_}}},
            session.format));
    }
    if (rejected_ == 0) co_return Status();
    co_return fail(last_rejection_,
                   fmt::format("{} of {} records were rejected{}", rejected_, rejected_ + sent_,
                               sent_ > 0 ? "; the others were stored" : ""));
}

Task<Status> ProduceLoop::send_file(Session session,
                                    client::Producer& producer,
                                    LineReader& reader) {
    Runtime& runtime = session.client.runtime();
    for (bool has_more = true; has_more;) {
        show_prompt();
        if (reader.is_too_long()) {
            co_await wait_for_quota(runtime, producer);
            co_await fit_line_limit(session, reader);
        }
        Round round;
        const int64_t first_line = reader.line_number() + 1;
        CO_TRY(has_more, read_round(reader, round));
        const Instant began = runtime.now();
        std::vector<Task<Status>> sends;
        for (auto& [partition, batch] : round)
            sends.push_back(send(session, producer, partition, batch.records));
        const auto results = co_await when_all(runtime, std::move(sends));
        for (const auto& [line, why] : rejections_) notices_.add(reader.position(line), why);
        rejected_ += std::ssize(std::exchange(rejections_, {}));
        for (const Status& result : results) {
            if (result) continue;
            if (sent_ > 0)
                notice(fmt::format("records from {} on may not have been stored",
                                   reader.position(first_line)));
            co_return result;
        }
        // With acks=0 nothing above has waited, and the connection writes only while this task does.
        if (settings.options.acks == 0) CO_TRY_STATUS(co_await flush_requests(session, metadata_));
        const bool may_grow = settings.options.acks != 0 && producer.throttled_until() <= began;
        round_bytes_ = may_grow ? std::min(2 * round_bytes_, kMaxRoundBytes) : kMaxBatchBytes;
        partitioner_->end_batch();
    }
    co_return Status();
}

Task<> ProduceLoop::wait_for_quota(Runtime& runtime, const client::Producer& producer) {
    const Duration pause = producer.throttled_until() - precise_now(runtime);
    if (pause <= Duration()) co_return;
    const int64_t seconds = pause / std::chrono::seconds(1);
    if (seconds > 0 && !std::exchange(has_reported_quota_, true))
        notice(fmt::format("a quota throttles this client: the next request waits {} s", seconds));
    (void)co_await runtime.sleep_until(producer.throttled_until());
}

Task<> ProduceLoop::fit_line_limit(Session session, LineReader& reader) {
    const auto configs = co_await client::describe_configs(session.client, client::ConfigOf::topic,
                                                           topic, session.deadline());
    if (!configs) co_return;
    for (const client::ConfigEntry& entry : *configs) {
        if (entry.name != "max.message.bytes") continue;
        const size_t bytes = whole_number<size_t>(entry.value.value_or("")).value_or(0);
        reader.raise_limit(std::min(bytes, kMaxStoredBatchBytes));
    }
}

Result<bool> ProduceLoop::read_round(LineReader& reader, Round& round) {
    size_t bytes = 0;
    for (size_t count = 0; bytes < round_bytes_; ++count) {
        if (count > 0 && (!reader.is_ready() || reader.is_too_long())) break;
        auto line = reader.next();
        if (!line && line.error().code != ErrorCode::message_too_large)
            return std::unexpected(line.error());
        if (line && !*line) return false;
        if (line) bytes += (*line)->size() + kRecordOverhead;
        const bool is_too_long = !line;
        const Result<bool> added = line ? add(**std::move(line), reader.line_number(), round)
                                        : std::unexpected(line.error());
        if (!added) rejections_[reader.line_number()] = added.error().detail;
        if (added && *added) break;
        if (is_too_long)
            break;  // Reported now, because the rest of the line may take long to skip.
    }
    return true;
}

Result<bool> ProduceLoop::add(std::string line, int64_t number, Round& round) {
    const size_t bytes = line.size() + kRecordOverhead;
    TRY(auto input, parse(std::move(line)));
    if (!input) return false;
    const int32_t partition =
        input->partition ? *input->partition : partitioner_->choose(input->key);
    if (const Status exists = check_partition(metadata_, partition); !exists)
        return usage_error(exists.error().detail +
                           "; --repartition ignores the partitions of the input");
    client::RecordToSend record{std::move(input->key), std::move(input->value),
                                std::move(input->headers)};
    if (input->timestamp) record.timestamp = WallTime{*input->timestamp};
    Batch& batch = round[partition];
    batch.records.push_back({number, bytes, std::move(record)});
    batch.bytes += bytes;
    return batch.bytes >= batch_bytes_ || batch.records.size() >= max_batch_records;
}

/// A broker rejects a batch as a whole, so a rejected batch is halved until the cause stands alone.
Task<Status> ProduceLoop::send(Session session,
                               client::Producer& producer,
                               int32_t partition,
                               std::span<Pending> records) {
    // A large record ends its round. It is sent alone, because a single record need not be copied.
    const client::RecordToSend& last = records.back().record;
    if (records.size() > 1 && last.value && last.value->size() > kMaxBatchBytes) {
        CO_TRY_STATUS(
            co_await send(session, producer, partition, records.first(records.size() - 1)));
        records = records.last(1);
    }
    std::vector<client::RecordToSend> batch;
    batch.reserve(records.size());
    for (Pending& pending : records)
        batch.push_back(records.size() == 1 ? std::move(pending.record) : pending.record);
    co_await wait_for_quota(session.client.runtime(), producer);
    const auto appended =
        co_await producer.append(topic, partition, std::move(batch), session.deadline());
    if (appended) {
        sent_ += std::ssize(records);
    } else if (!client::is_record_error(appended.error().code)) {
        co_return std::unexpected(appended.error());
    } else if (records.size() == 1) {
        rejections_[records.front().line] = error_text(appended.error());
        last_rejection_ = appended.error().code;
    } else {
        if (appended.error().code == ErrorCode::message_too_large) {
            size_t bytes = 0;
            for (const Pending& pending : records) bytes += pending.bytes;
            batch_bytes_ = std::min(batch_bytes_, bytes / 2);
        }
        CO_TRY_STATUS(
            co_await send(session, producer, partition, records.first(records.size() / 2)));
        CO_TRY_STATUS(
            co_await send(session, producer, partition, records.subspan(records.size() / 2)));
    }
    co_return Status();
}

/// A short leader election is not reported, but a full disk is.
void ProduceLoop::trying_again(const Error& why, Duration so_far) {
    if (so_far < std::chrono::seconds(1) || why.code == reported_) return;
    reported_ = why.code;
    notice("retrying: " + error_text(why));
}

}  // namespace ottla::app
