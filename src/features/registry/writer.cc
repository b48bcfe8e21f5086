// SPDX-License-Identifier: Apache-2.0
#include "features/registry/writer.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "base/java_text.h"
#include "base/settings/registry.h"
#include "base/settings/topic.h"
#include "config/node_facts.h"
#include "contracts/schema_validation.h"
#include "coordinator/state_partition.h"
#include "metadata/extensions.h"
#include "metadata/mirrors.h"
#include "ottla/workers.h"
#include "records/records.h"
#include "shard/limit_log.h"
#include "shard/metadata_view.h"

namespace ottla::registry {

namespace {

constexpr Duration kLeaderLoadTimeout = std::chrono::seconds(2);
constexpr Duration kCommitTimeout = std::chrono::seconds(5);
/// Upper bounds of the framing.
constexpr size_t kRecordFraming = 24;
constexpr size_t kBatchFraming = 61;
constexpr size_t kMaxResponsesBytes = 4UZ * 1024 * 1024;

struct Decided {
    Responses responses;
    std::vector<TopicRecord> records;
};

/// Who else writes the schemas.
struct OtherWriters {
    bool has_external = false;
    std::string mirror;
};

/// Mirrored records may name schemas that never arrived.
std::vector<TopicRecord> skip_ids(const State& state) {
    constexpr int32_t kSkippedIds = 100'000;
    Change change(state);
    for (const std::string_view context : state.contexts()) {
        const int32_t id = state.max_id(context);
        change.raise_max_id(context, id + std::min(kSkippedIds, (INT32_MAX - id) / 2));
    }
    return std::move(change.records());
}

/// Each call sees the changes of those before it.
Decided decide_changes(const Changes& changes,
                       State state,
                       ApiOptions options,
                       SchemaCache& cache,
                       const OtherWriters& others) {
    Decided decided;
    bool needs_proof = false;
    size_t bytes = 0;
    for (broker::RegistryCall call : changes.calls) {
        options.imports = call.method.starts_with(kMirrorMethodPrefix);
        if (options.imports) call.method.erase(0, kMirrorMethodPrefix.size());
        const bool is_dry_run = call.method.starts_with(broker::kDryRunMethodPrefix);
        if (is_dry_run) call.method.erase(0, broker::kDryRunMethodPrefix.size());
        const ApiResult<Request> request = route_call(call);
        Permissions everything;
        Outcome outcome{"{}"};
        if (call.method.empty()) {
            needs_proof = true;
        } else if (options.imports && call.method == broker::kSkipSchemaIds) {
            outcome.records = skip_ids(state);
        } else if (!request) {
            outcome.result = std::unexpected(request.error());
        } else {
            outcome = execute(*request, {state, options, everything, Stage::writer, &cache});
        }
        if (others.mirror.empty() == options.imports && !outcome.records.empty())
            outcome = {api_error(
                kNotPermitted,
                options.imports
                    ? "No mirror copies the schemas any more"
                    : "The registry is read-only while its schemas are copied by mirror " +
                          others.mirror)};
        if (others.has_external && !outcome.records.empty())
            outcome = {api_error(kNotPermitted,
                                 "The registry is read-only while another one runs: group "
                                 "schema-registry has members")};
        if (is_dry_run) outcome.records.clear();
        for (TopicRecord& record : outcome.records) {
            replay(state, {record.key, record.value});
            decided.records.push_back(std::move(record));
        }
        bytes += decided.responses.emplace_back(to_response(std::move(outcome.result))).body.size();
        if (bytes > kMaxResponsesBytes) break;
    }
    if (needs_proof && decided.records.empty()) decided.records.push_back(noop_record());
    return decided;
}

Result<std::vector<Buffer>> pack_records(std::span<const TopicRecord> records,
                                         size_t max_record_bytes,
                                         WallTime now) {
    std::vector<Buffer> batches;
    Codecs codecs;
    while (!records.empty()) {
        BatchBuilder builder(codecs, {});
        do {
            const TopicRecord& record = records.front();
            builder.append(now, as_bytes(record.key),
                           record.value ? OptionalBytes(as_bytes(*record.value)) : std::nullopt);
            records = records.subspan(1);
        } while (!records.empty() && builder.size() + records.front().size() <= max_record_bytes);
        TRY(batches.emplace_back(), builder.finish());
    }
    return batches;
}

}  // namespace

ApiOptions api_options(const broker::Services& services) {
    const TopicOverrides& overrides =
        services.metadata.image().config(metadata::ResourceType::topic, metadata::kSchemasTopic);
    const auto batch_bytes = static_cast<size_t>(
        topic_number(services.metadata.settings(), overrides, topic_setting::kMaxMessageBytes));
    return {.default_level =
                ascii_upper(services.node.settings.text(setting::kSchemaCompatibilityLevel)),
            .cluster_id = services.node.cluster_id,
            .max_record_bytes = batch_bytes - std::min(batch_bytes, kBatchFraming + kRecordFraming),
            .max_state_bytes = services.node.memory.schema_bytes};
}

Writer::Writer(const broker::Services& services, Store& store, ExternalRegistry& external)
    : Sharded(services.router),
      services_(services),
      store_(store),
      external_(external),
      lock_(runtime(), 1),
      cache_(services.node.memory.http_bytes / 4) {}

Task<Result<Responses>> Writer::write(const Changes& changes) {
    return on(ShardIndex{0}, [&changes](Writer& first) { return first.write_in_order(changes); });
}

Task<Result<Responses>> Writer::write_in_order(const Changes& changes) {
    auto take = lock_.take(1);
    auto timed = with_deadline(runtime(), take, runtime().now() + kCommitTimeout);
    CO_TRY_STATUS(co_await timed);
    Result<Responses> responses = co_await decide_and_append(changes);
    lock_.give_back(1);
    co_return responses;
}

Task<Result<Responses>> Writer::decide_and_append(const Changes& changes) {
    const metadata::Partition* const partition =
        services_.metadata.image().partition(metadata::kSchemasTopic, PartitionIndex{0});
    if (partition == nullptr || partition->leader != services_.node.id ||
        partition->leader_epoch != changes.epoch)
        co_return fail(ErrorCode::not_leader_or_follower, "the leader of _schemas has changed");
    OtherWriters others;
    others.has_external = co_await external_.is_running();
    const Result<Snapshot> seen = co_await store_.catch_up(runtime().now() + kLeaderLoadTimeout);
    if (!seen) co_return fail(ErrorCode::request_timed_out, seen.error().detail);
    others.mirror = metadata::mirror_of_schemas(services_.metadata.image());
    const ApiOptions options = api_options(services_);
    if (seen->state->memory_size() >= options.max_state_bytes)
        services_.limits.reached(broker::Limit::schema_memory, options.max_state_bytes);
    Responses responses;
    auto work = [&, now = runtime().wall_time()] {
        Decided decided = decide_changes(changes, *seen->state, options, cache_, others);
        responses = std::move(decided.responses);
        return pack_records(decided.records, options.max_record_bytes, now);
    };
    CO_TRY(const std::vector<Buffer> batches, co_await run_on_worker(runtime(), work));
    auto appending = [&](Writer& owner) { return owner.append(*seen, changes.epoch, batches); };
    if (!batches.empty()) CO_TRY_STATUS(co_await on(router().owner_of(seen->key), appending));
    co_return responses;
}

Task<Status> Writer::append(const Snapshot& seen,
                            LeaderEpoch epoch,
                            const std::vector<Buffer>& batches) {
    const TestFaults& faults = services_.node.faults;
    broker::StatePartition log(services_, seen.key);
    Offset end = faults.planted("append-schema-unfenced") ? log.log_end() : seen.end;
    for (const Buffer& batch : batches) {
        co_await log.wait_for_room();
        Result<Offset> appended =
            fail(ErrorCode::request_timed_out, "earlier records of _schemas are not committed yet");
        if (log.log_end() == end) appended = log.append(epoch, batch);
        if (!appended)
            co_return fail(
                &batch == batches.data() ? appended.error().code : ErrorCode::network_exception,
                appended.error().detail);
        end = log.log_end();
    }
    if (faults.planted("confirm-schema-early")) co_return Status();
    const Status committed =
        co_await log.wait_committed(epoch, end, runtime().now() + kCommitTimeout);
    if (!committed) co_return fail(ErrorCode::network_exception, committed.error().detail);
    co_return Status();
}

}  // namespace ottla::registry
