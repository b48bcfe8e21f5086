// SPDX-License-Identifier: Apache-2.0
// The calls with which a preview learns what a change would be refused for, and how many records it affects. They use the
// checks of the change itself, and change nothing.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "base/ip_address.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "base/settings/requests.h"
#include "client/topic_requests.h"
#include "config/topic_config.h"
#include "controller/acls.h"
#include "features/console/calls.h"
#include "metadata/topic_guards.h"
#include "metadata/trash.h"
#include "ottla/workers.h"
#include "protocol/field_access.h"
#include "protocol/from_json.h"
#include "records/records.h"
#include "security/host_pattern.h"

namespace ottla::console {

namespace {

using security::Operation;
using security::ResourceType;

constexpr Duration kCountSlice = std::chrono::milliseconds(500);

/// The offsets [next, end) of a partition, and the records that lay before `next`.
struct RecordCount {
    int32_t partition = 0;
    int64_t next = 0;
    int64_t end = 0;
    int64_t records = 0;
};

Status count_in_batch(const Caller& caller, const BatchView& batch, RecordCount& count) {
    const int64_t base = batch.base_offset().value();
    const int64_t from = std::max(count.next, base);
    const int64_t to = std::min(count.end, batch.offset_end().value());
    const bool is_dense = batch.record_count() == batch.offset_end().value() - base;
    count.next = std::max(count.next, to);
    if (batch.is_control() || from >= to) return {};
    if (is_dense) {
        count.records += to - from;
    } else if (from == base && to == batch.offset_end().value()) {
        count.records += batch.record_count();
    } else {
        const broker::Services& services = caller.services();
        TRY(const auto plain,
            services.codecs.records_of(batch, services.node.memory.max_decompressed_bytes));
        RecordIterator records(batch, plain);
        for (Record record; records.next(record);) {
            const int64_t offset = base + record.offset_delta;
            count.records += from <= offset && offset < to ? 1 : 0;
        }
    }
    return {};
}

/// One Fetch request. It fails unless it advances `count.next`.
Task<Status> count_onward(Caller& caller, const std::string& topic, RecordCount& count) {
    constexpr int16_t kVersion = 12;
    constexpr int32_t kMaxBytes = 1024 * 1024;
    const int64_t before = count.next;
    const auto request = client::fetch_request(
        {topic},
        {{.partition = count.partition, .fetch_offset = before, .partition_max_bytes = kMaxBytes}},
        {});
    Buffer body = protocol::encode(kVersion, request).flatten();
    CO_TRY(body, co_await caller.send(protocol::ApiKey::fetch, kVersion, std::move(body)));
    CO_TRY(const auto response, protocol::decode<protocol::FetchResponse>(body, kVersion));
    for (const auto& fetched : response.responses) {
        for (const auto& data : fetched.partitions) {
            const Buffer bytes = data.records ? data.records->flatten() : Buffer();
            BatchCursor batches(bytes.span(), BatchCursor::Crc::check);
            while (count.next < count.end && batches.next() == BatchStep::batch)
                CO_TRY_STATUS(count_in_batch(caller, batches.batch(), count));
        }
    }
    if (count.next == before) co_return fail(ErrorCode::not_found, "the records cannot be read");
    co_return Status();
}

}  // namespace

JsonTask call_count_records(Calls& /*calls*/, Caller& caller, const Json& params) {
    const Json* const ranges = params.find("partitions");
    if (ranges == nullptr) co_return fail(ErrorCode::invalid_request, "partitions must be a list");
    const Instant until = caller.runtime().now() + kCountSlice;
    JsonWriter out;
    out.open('[');
    for (const Json& range : ranges->items()) {
        CO_TRY(const metadata::TopicPtr topic, caller.topic_in(range));
        const int64_t partition = range.integer("partition").value_or(-1);
        RecordCount count{static_cast<int32_t>(std::clamp<int64_t>(partition, -1, INT32_MAX)),
                          std::max<int64_t>(range.integer("offset").value_or(0), 0),
                          range.integer("end").value_or(0)};
        Status counted;
        while (counted && count.next < count.end && caller.runtime().now() < until) {
            counted = co_await count_onward(caller, topic->name, count);
            co_await caller.runtime().yield();
        }
        out.open('{').key("records").number(count.records).key("next").number(count.next);
        out.key("hasFailed").flag(!counted).close('}');
    }
    co_return out.close(']').take();
}

JsonTask call_check_delete_records(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    if (!caller.may(Operation::remove, ResourceType::topic, topic->name))
        co_return std::unexpected(controller::not_authorized(ResourceType::topic));
    const broker::MetadataView& view = caller.services().metadata;
    CO_TRY_STATUS(metadata::check_record_deletion(view.image(), topic->name));
    const auto config = broker::partition_config(
        view.settings(), view.image().config(metadata::ResourceType::topic, topic->name));
    if (config.log.deletes || !config.log.compacts) co_return "{}";
    co_return fail(ErrorCode::policy_violation,
                   "records can be deleted only if the topic's cleanup.policy includes delete");
}

JsonTask call_check_delete_topic(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    if (!caller.may(Operation::remove, ResourceType::topic, topic->name) &&
        !caller.may(Operation::remove, ResourceType::cluster, security::kCluster))
        co_return std::unexpected(controller::not_authorized(ResourceType::topic));
    const broker::MetadataView& view = caller.services().metadata;
    if (!view.settings().flag(setting::kDeleteTopicEnable))
        co_return fail(ErrorCode::policy_violation, "the brokers have delete.topic.enable=false");
    CO_TRY_STATUS(metadata::check_topic_deletion(view.image(), view.settings(), topic->name));
    const int64_t trash_ms = metadata::trash_retention_ms(
        view.settings(), view.image().config(metadata::ResourceType::topic, topic->name));
    co_return JsonWriter().open('{').key("trashMs").number(trash_ms).close('}').take();
}

JsonTask call_check_create_acls(Calls& /*calls*/, Caller& caller, const Json& params) {
    if (!caller.may(Operation::alter, ResourceType::cluster, security::kCluster))
        co_return std::unexpected(controller::not_authorized(ResourceType::cluster));
    if (caller.services().metadata.access().authorizer() == nullptr)
        co_return fail(ErrorCode::security_disabled, "this cluster has no authorizer");
    protocol::AnyMessage message(*protocol::find_message(
        protocol::MessageKind::request, static_cast<int16_t>(protocol::ApiKey::create_acls)));
    CO_TRY_STATUS(protocol::fill_from_json(params, message.layout(), message.get()));
    const auto& request = protocol::member<protocol::CreateAclsRequest>(message.get());
    for (const auto& one : request.creations) {
        // Brokers store such an ACL, as Kafka's do, although it can never match.
        if (one.host != security::kEverything && !parse_ip_address(one.host) &&
            !security::is_range(one.host)) {
            co_return fail(
                ErrorCode::invalid_request,
                fmt::format("the host must be an IP address, a range like 10.0.0.0/8, or "
                            "* for all: {} would never match",
                            in_quotes(one.host)));
        }
    }
    const std::vector<Uuid> ids(request.creations.size());
    auto decide = [&, image = caller.services().metadata.image_pointer()] {
        return protocol::to_json(3, controller::create_acls(*image, request, ids).response);
    };
    co_return co_await run_on_worker(caller.runtime(), decide);
}

JsonTask call_rights(Calls& /*calls*/, Caller& caller, const Json& params) {
    const Json* const wanted = params.find("rights");
    if (wanted == nullptr) co_return fail(ErrorCode::invalid_request, "rights must be a list");
    server::Slices slices;
    JsonWriter out;
    out.open('[');
    for (const Json& right : wanted->items()) {
        if (slices.is_over()) co_await caller.runtime().yield();
        const auto type = security::resource_type_named(right.text("type").value_or(""));
        const auto operation = security::operation_named(right.text("operation").value_or(""));
        if (!type || !operation ||
            (security::operations_on(*type) & security::bits_of({*operation})) == 0)
            co_return fail(ErrorCode::invalid_request, "a right needs a type and an operation");
        const security::Authorizer* const authorizer =
            caller.services().metadata.access().authorizer();
        const auto name =
            type == ResourceType::cluster ? std::string(security::kCluster) : right.text("name");
        bool is_allowed = authorizer == nullptr ||
                          (name ? authorizer->allows(caller.actor(), *operation, *type, *name)
                                : authorizer->allows_somewhere(caller.actor(), *operation, *type));
        if (!is_allowed && right.find("orCluster") != nullptr)
            is_allowed = caller.may(*operation, ResourceType::cluster, security::kCluster);
        out.flag(is_allowed);
    }
    co_return out.close(']').take();
}

}  // namespace ottla::console
