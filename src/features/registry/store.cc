// SPDX-License-Identifier: Apache-2.0
#include "features/registry/store.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/backoff.h"
#include "base/java_text.h"
#include "base/settings/topic.h"
#include "config/http_listeners.h"
#include "features/registry/state/topic_records.h"
#include "metadata/extensions.h"
#include "ottla/log.h"
#include "ottla/workers.h"
#include "shard/metadata_view.h"
#include "shard/topic_creator.h"

namespace ottla::registry {

namespace {

constexpr int64_t kMinRereadGapMs = 60'000;
constexpr size_t kMinRecordsPerWorker = 32;

StoredRecord as_stored(const broker::TopicFollower::Record& record) {
    const auto text = [](const Buffer& bytes) { return bytes.text(); };
    return {record.key.transform(text).value_or(""), record.value.transform(text), record.offset,
            record.timestamp};
}

Task<Status> read_versions(Runtime& runtime,
                           std::span<const broker::TopicFollower::Record> records,
                           std::span<std::optional<Version>> versions) {
    auto work = [&] {
        for (size_t i = 0; i < records.size(); ++i)
            versions[i] = read_plain_version(as_stored(records[i]));
        return Status();
    };
    co_return co_await run_on_worker(runtime, work);
}

}  // namespace

using metadata::kSchemasTopic;

Store::Store(const broker::Services& services, Background& background)
    : Sharded(services.router),
      services_(services),
      background_(background),
      client_(services),
      follower_(services, client_, background, std::string(kSchemasTopic), *this),
      draft_lock_(runtime(), 1),
      round_ended_(runtime()) {
    if (runtime().shard() != ShardIndex{0} ||
        !has_listener(services.node.settings, broker::kRegistryListener))
        return;
    versions_ = &services.metrics.gauge(
        "ottla_registry_versions", "Versions in the schema registry, with the soft-deleted ones.");
    bytes_ = &services.metrics.gauge("ottla_registry_state_bytes",
                                     "Estimated memory of the schema registry's state.");
    skipped_ = &services.metrics.counter(
        "ottla_registry_skipped_records_total",
        "Records of _schemas that were skipped as unreadable or conflicting.");
}

void Store::on_metadata() {
    if (wanted_round_ == 0 || background_.is_stopped()) return;
    client_.abort_fenced();
    follower_.follow_leaders();
}

void Store::start_catching_up() {
    const bool is_running = finished_round_ < wanted_round_;
    wanted_round_ = started_round_ + 1;
    if (!is_running) background_.spawn(run_rounds());
}

Task<Result<Snapshot>> Store::catch_up(Instant deadline) {
    return on(ShardIndex{0}, [deadline](Store& first) { return first.wait_for_round(deadline); });
}

Task<Result<Snapshot>> Store::wait_for_round(Instant deadline) {
    const uint64_t round = started_round_ + 1;
    start_catching_up();
    while (finished_round_ < round) {
        const bool is_unfit =
            started_round_ >= round && error_ && error_->code == ErrorCode::invalid_config;
        if (is_unfit || runtime().now() >= deadline)
            co_return std::unexpected(error_.value_or(
                Error{ErrorCode::request_timed_out, "_schemas is not read to its end yet"}));
        CO_TRY_STATUS(co_await background_.wait(round_ended_, deadline));
    }
    co_return snapshot_;
}

Task<> Store::run_rounds() {
    Backoff backoff(runtime(), kFailoverBackoff);
    while (finished_round_ < wanted_round_ && !background_.is_stopped()) {
        ++started_round_;
        const Status result = co_await run_round();
        round_ended_.notify_all();
        if (result) {
            finished_round_ = started_round_;
            error_.reset();
            continue;
        }
        if (result.error().code == ErrorCode::invalid_config &&
            (!error_ || error_->code != ErrorCode::invalid_config))
            services_.log.write(LogLevel::error,
                                "the schema registry does not serve: " + result.error().detail);
        error_ = result.error();
        (void)co_await background_.sleep_for(backoff.next());
    }
}

Result<broker::PartitionKey> Store::find_topic() {
    const metadata::MetadataImage& image = services_.metadata.image();
    const metadata::TopicPtr topic = image.topic(kSchemasTopic);
    if (!topic) {
        if (metadata::has_schema_registry(image))
            services_.topic_creator.create(std::string(kSchemasTopic), "for the schema registry");
        return fail(ErrorCode::leader_not_available, "_schemas does not exist yet");
    }
    const Settings& settings = services_.metadata.settings();
    const TopicOverrides& overrides = image.config(metadata::ResourceType::topic, kSchemasTopic);
    const std::string policy = topic_text(settings, overrides, topic_setting::kCleanupPolicy);
    if (topic->partitions.size() != 1 || java_trim(policy) != "compact") {
        return fail(ErrorCode::invalid_config,
                    fmt::format("_schemas must have 1 partition and cleanup.policy=compact, but "
                                "has {} and cleanup.policy={}",
                                topic->partitions.size(), policy));
    }
    const int64_t tombstone_ms =
        topic_number(settings, overrides, topic_setting::kDeleteRetentionMs);
    follower_.reread_after(
        std::chrono::milliseconds(std::clamp<int64_t>(tombstone_ms, kMinRereadGapMs, INT32_MAX)));
    follower_.follow_leaders();
    return broker::PartitionKey{topic->id, PartitionIndex{0}};
}

Task<Status> Store::run_round() {
    CO_TRY(const broker::PartitionKey key, find_topic());
    const uint64_t resets = resets_;
    CO_TRY(const Offset end, co_await client_.list_offset(key, broker::OffsetSpec::latest));
    CO_TRY_STATUS(co_await follower_.wait_for(key, end));
    CO_TRY_STATUS(co_await draft_lock_.take(1));
    const bool is_whole = resets == resets_ && follower_.follows(key.topic_id);
    if (is_whole) snapshot_ = {draft_ ? StatePtr(std::move(draft_)) : snapshot_.state, key, end};
    draft_lock_.give_back(1);
    if (!is_whole) co_return fail(ErrorCode::request_timed_out, "_schemas is being read again");
    if (snapshot_.state == state_) co_return Status();
    std::vector<Task<Status>> adoptions;
    adoptions.reserve(router().count());
    for (uint32_t shard = 0; shard < router().count(); ++shard)
        adoptions.push_back(on(ShardIndex{shard}, [state = snapshot_.state](Store& there) {
            return there.adopt(state);
        }));
    (void)co_await when_all(runtime(), std::move(adoptions));
    co_return Status();
}

Task<Status> Store::adopt(StatePtr state) {
    if (versions_ != nullptr) {
        versions_->set(static_cast<int64_t>(state->version_count()));
        bytes_->set(static_cast<int64_t>(state->memory_size()));
        if (!state_)
            services_.log.write(
                LogLevel::info,
                fmt::format("the schema registry has loaded {} versions", state->version_count()));
    }
    state_ = std::move(state);
    ++revision_;
    co_return Status();
}

Task<Status> Store::on_records(PartitionIndex index,
                               std::vector<broker::TopicFollower::Record> records) {
    if (index != PartitionIndex{0}) co_return Status();
    std::vector<std::optional<Version>> versions(records.size());
    if (const size_t half = records.size() / 2; half >= kMinRecordsPerWorker) {
        std::vector<Task<Status>> halves;
        halves.push_back(read_versions(runtime(), std::span(records).first(half), versions));
        halves.push_back(read_versions(runtime(), std::span(records).subspan(half),
                                       std::span(versions).subspan(half)));
        (void)co_await when_all(runtime(), std::move(halves));
    }
    CO_TRY_STATUS(co_await draft_lock_.take(1));
    if (background_.is_stopped()) {
        draft_lock_.give_back(1);
        co_return fail(ErrorCode::cancelled, "the broker is stopping");
    }
    // The next records are read and parsed meanwhile. A round waits for the lock, and so for these.
    background_.spawn(apply(std::move(records), std::move(versions)));
    co_return Status();
}

Task<> Store::apply(std::vector<broker::TopicFollower::Record> records,
                    std::vector<std::optional<Version>> versions) {
    auto work = [&] {
        if (!draft_) draft_ = std::make_unique<State>(*snapshot_.state);
        std::vector<Offset> skipped;
        for (size_t i = 0; i < records.size(); ++i) {
            const bool is_applied = versions[i] ? draft_->put(*std::move(versions[i]))
                                                : replay(*draft_, as_stored(records[i]));
            if (!is_applied) skipped.push_back(records[i].offset);
        }
        return skipped;
    };
    const std::vector<Offset> skipped = co_await run_on_worker(runtime(), work);
    draft_lock_.give_back(1);
    if (skipped_ != nullptr) skipped_->add(skipped.size());
    if (!skipped.empty()) {
        services_.log.write(LogLevel::warning,
                            fmt::format("the schema registry skipped {} unreadable or conflicting "
                                        "record(s) of _schemas, the first at offset {}",
                                        skipped.size(), skipped.front().value()));
    }
    start_catching_up();
}

Task<> Store::on_reset() {
    ++resets_;
    (void)co_await draft_lock_.take(1);
    draft_ = std::make_unique<State>((draft_ ? *draft_ : *snapshot_.state).emptied());
    draft_lock_.give_back(1);
    start_catching_up();
}

}  // namespace ottla::registry
