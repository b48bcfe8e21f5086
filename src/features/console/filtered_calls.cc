// SPDX-License-Identifier: Apache-2.0
// The calls whose Kafka response says more than the console's user may see, and what they leave out of it.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "base/json_writer.h"
#include "client/classic_protocol.h"
#include "client/mirrors.h"
#include "features/console/calls.h"
#include "ottla/workers.h"
#include "protocol/describe_groups.h"
#include "schemas/json_text.h"

namespace ottla::console {

namespace {

using security::ResourceType;

/// Java's consumer names topics and partitions in the reason for which it joins.
std::string without_hidden_topics(const Caller& caller, std::string_view cause) {
    constexpr std::string_view kNameCharacters =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    const auto is_hidden = [&caller](std::string_view name) {
        return caller.services().metadata.image().topic(name) &&
               !caller.may_describe(ResourceType::topic, name);
    };
    std::string shown;
    while (!cause.empty()) {
        const size_t length = std::max<size_t>(cause.find_first_not_of(kNameCharacters), 1);
        const std::string_view word = cause.substr(0, length);
        shown += is_hidden(word) || is_hidden(word.substr(0, word.rfind('-'))) ? "(hidden)" : word;
        cause.remove_prefix(word.size());
    }
    return shown;
}

void hide_topics(const Caller& caller, protocol::DescribeGroupsResponse::DescribedGroup& group) {
    for (std::string& cause : group.rebalance_causes) cause = without_hidden_topics(caller, cause);
    for (auto& member : group.members) {
        std::vector<TopicPartition> assigned;
        if (group.protocol_type == client::kConsumerProtocol)
            assigned = client::read_assignment(member.member_assignment);
        std::erase_if(assigned, [&caller](const TopicPartition& one) {
            return !caller.may_describe(ResourceType::topic, one.topic);
        });
        member.member_assignment = client::write_assignment(assigned);
        member.member_metadata = Buffer();
    }
}

bool may_see_row(const Caller& caller, const Json& row) {
    const std::string topic = row.text("topic").value_or("");
    const std::string group = row.text("group").value_or("");
    return (topic.empty() || caller.may_describe(ResourceType::topic, topic)) &&
           (group.empty() || caller.may_describe(ResourceType::group, group));
}

/// A finding quotes the settings and the ACLs that differ.
bool may_see_text(const Caller& caller, const Json& row) {
    const std::string topic = row.text("topic").value_or("");
    const std::string group = row.text("group").value_or("");
    constexpr auto kOperation = security::Operation::describe_configs;
    return caller.may_see_settings() &&
           (topic.empty() || caller.may(kOperation, ResourceType::topic, topic)) &&
           (group.empty() || caller.may(kOperation, ResourceType::group, group));
}

/// Returns false if it has left something out.
bool write_mirror_row(const Caller& caller, const Json& row, JsonWriter& out) {
    if (!may_see_row(caller, row)) return false;
    const bool has_text = may_see_text(caller, row);
    out.open('{');
    for (size_t i = 0; i < row.keys().size(); ++i) {
        const std::string& key = row.keys()[i];
        out.key(key);
        if (!has_text && key == "finding") {
            out.text(fmt::format("You may not see the text of this finding of the kind {}.",
                                 row.text("kind").value_or("")));
        } else if (!has_text && key == "reason" && !row.items()[i].value().empty()) {
            out.text("You may not see the reason, which can quote settings.");
        } else if (!has_text && (key == "cure" || key == "source" || key == "value")) {
            out.text("");
        } else {
            out.raw(schemas::print_json(row.items()[i]));
        }
    }
    out.close('}');
    return has_text;
}

JsonTask visible_mirror_report(const Caller& caller, const Json& report) {
    server::Slices slices;
    bool is_whole = caller.may_see_settings();
    JsonWriter out;
    out.open('{');
    for (const std::string_view list :
         {"mirrors", "partitions", "groups", "settings", "findings"}) {
        const Json* const rows = report.find(list);
        if (rows == nullptr) continue;
        out.key(list).open('[');
        for (const Json& row : rows->items()) {
            if (slices.is_over()) co_await caller.runtime().yield();
            is_whole = write_mirror_row(caller, row, out) && is_whole;
        }
        out.close(']');
    }
    // The notes repeat the findings.
    const Json* const notes = report.find("notes");
    out.key("notes").raw(
        is_whole && notes != nullptr
            ? schemas::print_json(*notes)
            : R"(["It leaves out the settings, ACLs, topics and groups that you may not see."])");
    co_return out.close('}').take();
}

}  // namespace

JsonTask call_describe_groups(Calls& /*calls*/, Caller& caller, const Json& params) {
    constexpr int16_t kVersion = 6;
    constexpr auto kApi = protocol::ApiKey::describe_groups;
    CO_TRY(Buffer body, request_from_json(kApi, kVersion, params));
    CO_TRY(body, co_await caller.send(kApi, kVersion, std::move(body)));
    CO_TRY(auto response, protocol::decode<protocol::DescribeGroupsResponse>(body, kVersion));
    server::Slices slices;
    for (auto& group : response.groups) {
        if (slices.is_over()) co_await caller.runtime().yield();
        hide_topics(caller, group);
    }
    co_return protocol::to_json(kVersion, response);
}

JsonTask call_mirrors(Calls& /*calls*/, Caller& caller, const Json& params) {
    constexpr int16_t kVersion = 2;
    if (!caller.services().node.is_broker)
        co_return fail(ErrorCode::invalid_request, "only brokers describe mirrors");
    const std::string name = params.text("name").value_or("");
    const client::MirrorCommand command{.verb = name.empty() ? "list" : "describe",
                                        .name = name,
                                        .timeout = std::chrono::seconds(5)};
    protocol::DescribeClusterRequest request;
    request.console_call.name = client::kDescribeMirrors;
    request.console_call.params = Buffer::copy_of(std::string_view(command.encode()));
    const Buffer encoded = protocol::encode(kVersion, request).flatten();
    CO_TRY(const Buffer body,
           co_await caller.send(protocol::ApiKey::describe_cluster, kVersion, encoded));
    CO_TRY(const auto response,
           protocol::decode<protocol::DescribeClusterResponse>(body, kVersion));
    std::string text(response.console_result.body.text());
    if (response.console_result.code != 0)
        co_return fail(ErrorCode{response.console_result.code}, std::move(text));
    if (caller.may_see_settings() && caller.services().metadata.access().authorizer() == nullptr)
        co_return text;
    auto parse = [&text] { return Json::parse(text); };
    CO_TRY(const Json report, co_await run_on_worker(caller.runtime(), parse));
    co_return co_await visible_mirror_report(caller, report);
}

}  // namespace ottla::console
