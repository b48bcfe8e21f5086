// SPDX-License-Identifier: Apache-2.0
#include "features/console/append_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/topic_requests.h"
#include "config/topic_config.h"
#include "controller/access_rules.h"
#include "metadata/mirrors.h"
#include "records/records.h"
#include "records/validate.h"
#include "web/forwarded_calls.h"

namespace ottla::console {

namespace {

constexpr int16_t kAppendCheckVersion = 11;

OptionalBytes view_of(const std::optional<std::string>& bytes) {
    return bytes ? OptionalBytes(as_bytes(*bytes)) : std::nullopt;
}

Status check_in_sync(const metadata::Partition* partition, int32_t min_in_sync) {
    if (partition == nullptr)
        return fail(ErrorCode::unknown_topic_or_partition, "the partition does not exist");
    if (partition->leader == kNoBroker)
        return fail(ErrorCode::leader_not_available, "the partition is offline");
    const size_t required =
        std::min(static_cast<size_t>(std::max(min_in_sync, 1)), partition->replicas.size());
    if (partition->isr.size() >= required) return {};
    return fail(ErrorCode::not_enough_replicas,
                "the partition has fewer in-sync replicas than min.insync.replicas");
}

Task<Status> check_records(const Caller& caller,
                           Buffer batch,
                           ProduceRules rules,
                           std::shared_ptr<broker::SchemaCheck> schemas) {
    rules.check = schemas.get();
    while (true) {
        const auto valid =
            validate_produced(batch, rules, caller.runtime().wall_time(), caller.services().codecs);
        if (valid) co_return Status();
        if (!schemas || !schemas->is_undecided()) {
            const Rejection& why = valid.error();
            co_return fail(why.error.code,
                           why.records.empty() ? why.error.detail : why.records.front().message);
        }
        CO_TRY_STATUS(co_await schemas->resolve());
    }
}

}  // namespace

Result<Buffer> batch_of(const Caller& caller, std::span<const client::RecordToSend> records) {
    BatchBuilder builder(caller.services().codecs, {});
    const WallTime now = caller.runtime().wall_time();
    std::vector<RecordHeader> headers;
    for (const client::RecordToSend& record : records) {
        headers.clear();
        for (const auto& header : record.headers)
            headers.push_back({header.key, view_of(header.value)});
        builder.append(now, view_of(record.key), view_of(record.value), headers);
    }
    return builder.finish();
}

Task<Status> check_append(Calls& calls, const Caller& caller, TopicPartition to, Buffer batch) {
    if (!caller.may(security::Operation::write, security::ResourceType::topic, to.topic))
        co_return std::unexpected(controller::not_authorized(security::ResourceType::topic));
    if (broker::is_internal_topic(to.topic))
        co_return fail(ErrorCode::policy_violation, "clients cannot produce to internal topics");
    const broker::MetadataView& view = caller.services().metadata;
    const metadata::TopicPtr topic = view.image().topic(to.topic);
    if (!topic) co_return fail(ErrorCode::unknown_topic_or_partition, "the topic does not exist");
    CO_TRY_STATUS(metadata::check_not_mirrored(view.image(), to.topic, "get records"));
    const auto config = broker::partition_config(
        view.settings(), view.image().config(metadata::ResourceType::topic, to.topic));
    CO_TRY_STATUS(
        check_in_sync(view.image().partition(to.topic, to.partition), config.min_in_sync));
    std::shared_ptr<broker::SchemaCheck> schemas;
    if (caller.services().node.is_broker && calls.validator().applies_to(to.topic, config.rules))
        schemas = calls.validator().check_for(topic->id, to.topic, config.rules);
    co_return co_await check_records(caller, std::move(batch), config.rules, std::move(schemas));
}

Task<Result<Buffer>> serve_append_check(Calls& calls, broker::ConsoleCall call) {
    CO_TRY_STATUS(check_node_access(calls.frontend().services(), calls.node_view(), Reach::preview,
                                    call.is_authenticated));
    if (calls.node_view().phase() != health::Phase::serving)
        co_return fail(ErrorCode::broker_not_available, "this node is starting or stopping");
    CO_TRY(const auto request,
           protocol::decode<protocol::ProduceRequest>(call.params, kAppendCheckVersion));
    if (request.topic_data.size() != 1 || request.topic_data[0].partition_data.size() != 1)
        co_return fail(ErrorCode::invalid_request, "the request must have one batch");
    const auto& data = request.topic_data[0].partition_data[0];
    const TopicPartition to{request.topic_data[0].name, PartitionIndex{data.index}};
    const Caller caller(calls.frontend(), call, /*is_remote_browser=*/false);
    CO_TRY_STATUS(co_await check_append(calls, caller, to, data.records.value_or(Buffer())));
    co_return Buffer();
}

Task<Status> LeaderCheck::check(TopicPartition to,
                                std::vector<client::RecordToSend> records,
                                Instant deadline) {
    CO_TRY(Buffer batch, batch_of(caller_, records));
    const broker::Services& services = caller_.services();
    const metadata::Partition* const partition =
        services.metadata.image().partition(to.topic, to.partition);
    const BrokerId leader = partition == nullptr ? kNoBroker : partition->leader;
    if (leader != kNoBroker && leader != services.node.id) {
        broker::ConsoleCall call = caller_.call();
        call.name = kAppendCheckCall;
        const auto request =
            client::produce_request({to.topic}, {{to.partition.value(), batch}}, Duration());
        call.params = protocol::encode(kAppendCheckVersion, request).flatten();
        const Result<Buffer> checked =
            co_await web::forward_call(links_, leader, std::move(call), deadline);
        if (checked) co_return Status();
        // For a leader with an older version, this broker's defaults have to do.
        if (checked.error().code != ErrorCode::unsupported_version)
            co_return std::unexpected(checked.error());
    }
    co_return co_await check_append(calls_, caller_, std::move(to), std::move(batch));
}

}  // namespace ottla::console
