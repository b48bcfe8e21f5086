// SPDX-License-Identifier: Apache-2.0
#include "features/console/calls.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/json_writer.h"
#include "base/uuid.h"
#include "features/console/append_check.h"
#include "features/console/change_log.h"
#include "features/console/user_client.h"
#include "web/forwarded_calls.h"

namespace ottla::console {

namespace {

using protocol::ApiKey;

struct CallRow {
    std::string_view name;
    Reach reach;
    /// Null for a Kafka request. In a preview, that request only validates.
    JsonTask (*own)(Calls& calls, Caller& caller, const Json& params);
    ApiKey api{};
    int16_t version = 0;
};

JsonTask call_fingerprint(Calls& calls, Caller& caller, const Json& params);

// FindCoordinator is not among them, because it can create a topic. tests/integration/console_rights_test.py runs every row.
constexpr CallRow kCalls[] = {
    {"Node", Reach::describe, call_node},
    {"Health", Reach::describe, call_health},
    {"OfflineCoordinators", Reach::describe, call_offline_coordinators},
    {"Reassignments", Reach::describe, call_reassignments},
    {"PartitionOfKey", Reach::describe, call_partition_of_key},
    {"Topics", Reach::describe, call_topics},
    {"TopicStats", Reach::describe, call_topic_stats},
    {"TopicHistory", Reach::describe, call_topic_history},
    {"Replicas", Reach::describe, call_replicas},
    {"Timestamps", Reach::describe, call_timestamps},
    {"Records", Reach::read, call_records},
    {"Mirrors", Reach::describe, call_mirrors},
    {"Subjects", Reach::describe, call_subjects},
    {"Subject", Reach::read, call_subject},
    {"SchemaDifference", Reach::read, call_schema_difference},
    {"Metadata", Reach::describe, nullptr, ApiKey::metadata, 10},
    {"ListOffsets", Reach::describe, nullptr, ApiKey::list_offsets, 7},
    {"OffsetForLeaderEpoch", Reach::describe, nullptr, ApiKey::offset_for_leader_epoch, 4},
    {"DescribeQuorum", Reach::describe, nullptr, ApiKey::describe_quorum, 1},
    {"ListPartitionReassignments", Reach::describe, nullptr, ApiKey::list_partition_reassignments,
     0},
    {"ListGroups", Reach::describe, nullptr, ApiKey::list_groups, 5},
    {"DescribeGroups", Reach::describe, call_describe_groups},
    {"ConsumerGroupDescribe", Reach::describe, nullptr, ApiKey::consumer_group_describe, 1},
    {"ShareGroupDescribe", Reach::describe, nullptr, ApiKey::share_group_describe, 1},
    {"StreamsGroupDescribe", Reach::describe, nullptr, ApiKey::streams_group_describe, 1},
    {"DescribeShareGroupOffsets", Reach::describe, nullptr, ApiKey::describe_share_group_offsets,
     1},
    {"OffsetFetch", Reach::describe, nullptr, ApiKey::offset_fetch, 9},
    {"ListTransactions", Reach::describe, nullptr, ApiKey::list_transactions, 1},
    {"DescribeTransactions", Reach::describe, nullptr, ApiKey::describe_transactions, 0},
    {"DescribeConfigs", Reach::read, nullptr, ApiKey::describe_configs, 4},
    {"DescribeAcls", Reach::read, nullptr, ApiKey::describe_acls, 3},
    {"CreateTopics", Reach::write, nullptr, ApiKey::create_topics, 7},
    {"DeleteTopics", Reach::write, nullptr, ApiKey::delete_topics, 5},
    {"IncrementalAlterConfigs", Reach::write, nullptr, ApiKey::incremental_alter_configs, 1},
    {"DeleteGroups", Reach::write, nullptr, ApiKey::delete_groups, 2},
    {"Produce", Reach::write, call_produce},
    {"DeleteRecords", Reach::write, nullptr, ApiKey::delete_records, 2},
    {"OffsetCommit", Reach::write, nullptr, ApiKey::offset_commit, 9},
    {"AlterShareGroupOffsets", Reach::write, nullptr, ApiKey::alter_share_group_offsets, 0},
    {"CreateAcls", Reach::write, nullptr, ApiKey::create_acls, 3},
    {"DeleteAcls", Reach::write, nullptr, ApiKey::delete_acls, 3},
    {"History", Reach::describe, call_history},
    {"Events", Reach::read, call_events},
    {"BusiestTopics", Reach::describe, call_busiest_topics},
    {"Clients", Reach::describe, call_clients},
    {"Trash", Reach::describe, call_trash},
    {"QueueBacklogs", Reach::describe, call_queue_backlogs},
    {"DeadLetters", Reach::read, call_dead_letters},
    {"DescribeClientQuotas", Reach::read, nullptr, ApiKey::describe_client_quotas, 1},
    {"DescribeUserScramCredentials", Reach::read, nullptr, ApiKey::describe_user_scram_credentials,
     0},
    {"Redrive", Reach::write, call_redrive},
    {"Undelete", Reach::write, call_undelete},
    {"SetUser", Reach::write, call_set_user},
    {"DeleteUser", Reach::write, call_delete_user},
    {"RegisterSchema", Reach::write, call_register_schema},
    {"AlterClientQuotas", Reach::write, nullptr, ApiKey::alter_client_quotas, 1},
    {"CreatePartitions", Reach::write, nullptr, ApiKey::create_partitions, 3},
    {"Rights", Reach::describe, call_rights},
    {"CountRecords", Reach::preview, call_count_records},
    {"Fingerprint", Reach::preview, call_fingerprint},
    {"CheckAlterClientQuotas", Reach::preview, nullptr, ApiKey::alter_client_quotas, 1},
    {"CheckAlterConfigs", Reach::preview, nullptr, ApiKey::incremental_alter_configs, 1},
    {"CheckCreateAcls", Reach::preview, call_check_create_acls},
    {"CheckCreatePartitions", Reach::preview, nullptr, ApiKey::create_partitions, 3},
    {"CheckCreateTopics", Reach::preview, nullptr, ApiKey::create_topics, 7},
    {"CheckDeleteRecords", Reach::preview, call_check_delete_records},
    {"CheckDeleteTopic", Reach::preview, call_check_delete_topic},
    {"CheckProduce", Reach::preview, call_check_produce},
    {"CheckRedrive", Reach::preview, call_check_redrive},
    {"CheckRegisterSchema", Reach::preview, call_check_register_schema},
    {"CheckUndelete", Reach::preview, call_check_undelete},
};

const CallRow* find_call(std::string_view name) {
    for (const CallRow& row : kCalls) {
        if (row.name == name) return &row;
    }
    return nullptr;
}

constexpr size_t kMaxParamsBytes = 256UZ * 1024;

/// Kafka's requests know topics by name, but a change is meant for the topics that its preview saw.
Status check_previewed_topics(const Caller& caller, const Json& params) {
    const Json* const previewed = params.find("previewed");
    if (previewed == nullptr) return {};
    for (const Json& one : previewed->items()) {
        TRY(const metadata::TopicPtr topic, caller.topic_in(one));
        if (to_string(topic->id) == one.text("id")) continue;
        return fail(
            ErrorCode::inconsistent_topic_id,
            fmt::format("topic {} was deleted and created again since the preview", topic->name));
    }
    return {};
}

JsonTask run_row(const CallRow& row, Calls& calls, Caller& caller, const Json& params) {
    if (row.own != nullptr) co_return co_await row.own(calls, caller, params);
    co_return co_await caller.send_json(row.api, row.version, params, row.reach == Reach::preview);
}

/// A checksum of what the `call` of a read returns for its `params`. It reveals nothing that the user could not read.
Task<Result<uint32_t>> fingerprint_of(Calls& calls, Caller& caller, const Json& read) {
    const CallRow* const row = find_call(read.text("call").value_or(""));
    const Json* const params = read.find("params");
    if (row == nullptr || row->reach > Reach::read || params == nullptr ||
        params->kind() != Json::Kind::object)
        co_return fail(ErrorCode::invalid_request, "a fingerprint needs a read and its params");
    CO_TRY(const std::string result, co_await run_row(*row, calls, caller, *params));
    std::string_view lasting = result;
    if (lasting.starts_with(R"({"throttleTimeMs":)"))
        lasting.remove_prefix(lasting.find_first_of(",}"));
    co_return crc32c(0, as_bytes(lasting));
}

JsonTask call_fingerprint(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(const uint32_t fingerprint, co_await fingerprint_of(calls, caller, params));
    co_return JsonWriter().number(int64_t{fingerprint}).take();
}

/// The page checks the same before it sends a change, but that request may be on its way for long.
Task<Status> check_unchanged(Calls& calls, Caller& caller, const Json& params) {
    constexpr size_t kMaxReads = 4;
    const Json* const reads = params.find("unchanged");
    if (reads == nullptr) co_return Status();
    if (reads->items().size() > kMaxReads)
        co_return fail(ErrorCode::invalid_request, "unchanged has too many reads");
    for (const Json& read : reads->items()) {
        const Result<uint32_t> now = co_await fingerprint_of(calls, caller, read);
        if (now && read.integer("fingerprint") == int64_t{*now}) continue;
        const std::string what = read.text("what").value_or("something");
        // With this code, the page knows that the change was not made, and previews it again.
        co_return fail(ErrorCode::invalid_update_version,
                       now ? what + " has changed since the preview"
                           : what + " cannot be read again: " + now.error().detail);
    }
    co_return Status();
}

JsonTask run_as_previewed(const CallRow& row, Calls& calls, Caller& caller, const Json& params) {
    CO_TRY_STATUS(check_previewed_topics(caller, params));
    CO_TRY_STATUS(co_await check_unchanged(calls, caller, params));
    co_return co_await run_row(row, calls, caller, params);
}

Task<Status> add_author(history::Recorder& recorder, broker::AuthoredChange change) {
    recorder.add_author(std::move(change));
    co_return Status();
}

}  // namespace

std::optional<Reach> reach_of(std::string_view call) {
    const CallRow* const row = find_call(call);
    return row == nullptr ? std::nullopt : std::optional(row->reach);
}

Result<std::string> name_in(const Json& params, std::string_view key) {
    constexpr size_t kMaxNameBytes = 32'000;
    std::string name = params.text(key).value_or("");
    if (!name.empty() && name.size() <= kMaxNameBytes) return name;
    return fail(ErrorCode::invalid_request, std::string(key) + " must have 1 to 32,000 bytes");
}

Task<> Calls::note_author(broker::AuthoredChange change) {
    auto add = [&change](Calls& first) { return add_author(first.recorder_, std::move(change)); };
    (void)co_await on(ShardIndex{0}, add);
}

Task<broker::ConsoleResult> Calls::serve_forwarded(broker::ConsoleCall call) {
    if (call.name == kUserRequestCall || call.name == kAppendCheckCall) {
        auto serve = [&call](Calls& first) {
            if (call.name == kAppendCheckCall) return serve_append_check(first, std::move(call));
            return serve_user_request(first.frontend_, first.node_view_, std::move(call));
        };
        const Result<Buffer> frame = co_await on(ShardIndex{0}, serve);
        co_return web::forwarded_result(frame);
    }
    auto work = [&call](Calls& first) { return first.run(std::move(call)); };
    const Result<std::string> result = co_await on(ShardIndex{0}, work);
    broker::ConsoleResult response;
    response.is_present = true;
    response.code = result ? int16_t{0} : wire_code(result.error().code);
    response.body = Buffer::copy_of(std::string_view(result ? *result : result.error().detail));
    co_return response;
}

Task<Result<std::string>> Calls::run(broker::ConsoleCall call) {
    const CallRow* const row = find_call(call.name);
    if (row == nullptr)
        co_return fail(ErrorCode::unsupported_version, "this node does not know the call");
    CO_TRY_STATUS(
        check_node_access(frontend_.services(), node_view_, row->reach, call.is_authenticated));
    if (node_view_.phase() != health::Phase::serving && row->own != call_node &&
        row->own != call_health) {
        co_return fail(ErrorCode::broker_not_available, "this node is starting or stopping");
    }
    if (call.params.size() > kMaxParamsBytes) {
        co_return fail(ErrorCode::invalid_request, "the parameters are too large");
    }
    const Result<Json> params = Json::parse(call.params.text());
    if (!params || params->kind() != Json::Kind::object) {
        co_return fail(ErrorCode::invalid_request, "the parameters must be a JSON object");
    }
    Caller caller(frontend_, call, params->find(kIsRemoteParameter) != nullptr);
    Result<std::string> result = co_await run_as_previewed(*row, *this, caller, *params);
    if (row->reach == Reach::write) record_change(caller, row->name, *params, result);
    co_return result;
}

}  // namespace ottla::console
