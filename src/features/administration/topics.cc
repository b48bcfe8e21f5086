// SPDX-License-Identifier: Apache-2.0
// Walk C: the active controller decides, wherever it is; the answer comes when it is committed and this
// node has applied it.
#include <fmt/format.h>

#include "base/printable.h"
#include "base/settings/requests.h"
#include "controller/refusal.h"
#include "features/administration/apis.h"
#include "features/administration/change_note.h"
#include "server/common.h"
#include "server/long_list.h"

namespace ottla::server {

namespace {

/// One request may name thousands: a line each for the first, the rest are counted.
constexpr size_t kMaxNamedTopics = 10;

std::string_view name_in(const std::string& name) { return name; }
std::string_view name_in(const std::optional<std::string>& name) {
    return name ? std::string_view(*name) : std::string_view();
}

template <class Results>
void log_refusals(const Context& context, std::string_view what, const Results& results) {
    size_t refused = 0;
    for (const auto& result : results) {
        if (result.error_code == 0 || ++refused > kMaxNamedTopics) continue;
        context.log(
            LogLevel::info,
            fmt::format("{} {} requested by {} failed: {} {}", what,
                        topic_text(context, name_in(result.name), result.topic_id),
                        client_of(context), name_of(static_cast<ErrorCode>(result.error_code)),
                        result.error_message.value_or("")));
    }
    if (refused <= kMaxNamedTopics) return;
    context.log(LogLevel::info, fmt::format("{} requested by {} failed for {} more topics", what,
                                            client_of(context), refused - kMaxNamedTopics));
}

/// Names the client, for the operator who will look for the records.
void log_deletions(const Context& context,
                   std::string_view verb,
                   const protocol::DeleteTopicsResponse& response) {
    size_t deleted = 0;
    std::string topics;
    for (const auto& result : response.responses) {
        if (result.error_code != 0 || ++deleted > kMaxNamedTopics) continue;
        topics += deleted == 1 ? "" : ", ";
        topics += topic_text(context, name_in(result.name), result.topic_id);
    }
    if (deleted == 0) return;
    if (deleted > kMaxNamedTopics) topics += fmt::format(" and {} more", deleted - kMaxNamedTopics);
    context.log(LogLevel::info,
                fmt::format("{} topic {}, requested by {}", verb, topics, client_of(context)));
}

using CreatedTopic = protocol::CreateTopicsResponse::CreatableTopicResult;

void log_creation(const Context& context, const CreatedTopic& result) {
    // Responses before version 5 do not have the size.
    const metadata::TopicPtr topic = context.image().topic(result.name);
    const metadata::Partition* const first = topic ? topic->partition(PartitionIndex{0}) : nullptr;
    const std::string size = first == nullptr
                                 ? ""
                                 : fmt::format(" with {} partition(s) and replication factor {}",
                                               topic->partitions.size(), first->replicas.size());
    const char* const verb = result.ottla_end_offsets.empty() ? "created" : "undeleted";
    context.log(LogLevel::info, fmt::format("{} topic {}{}, requested by {}", verb,
                                            in_quotes(result.name), size, client_of(context)));
}

/// Trap 23: what a new topic is like is told to who may see its settings.
void hide_details(const Context& context, CreatedTopic& result) {
    const bool may_see = context.may(security::Operation::describe_configs,
                                     security::ResourceType::topic, result.name, Audited::never);
    if (!result.configs) result.configs.emplace();
    if (result.error_code != 0 || may_see) return;
    result.topic_config_error_code = to_wire(ErrorCode::topic_authorization_failed);
    result.num_partitions = -1;
    result.replication_factor = -1;
    result.configs->clear();
}

}  // namespace

Task<protocol::CreateTopicsResponse> handle_create_topics(Context context,
                                                          protocol::CreateTopicsRequest request) {
    auto creating = context.ask_controller(request);
    auto answer = co_await std::move(creating);
    protocol::CreateTopicsResponse response =
        answer ? *std::move(answer) : controller::refuse(request, answer.error());
    log_refusals(context, "create topic", response.topics);
    std::vector<CreatedTopic> results = std::exchange(response.topics, {});
    LongList list(context, response, response.topics);
    for (CreatedTopic& result : results) {
        if (list.is_slice_over()) co_await list.end_slice();
        if (!request.validate_only && result.error_code == 0) log_creation(context, result);
        hide_details(context, result);
        response.topics.push_back(std::move(result));
    }
    co_return response;
}

Task<protocol::DeleteTopicsResponse> handle_delete_topics(Context context,
                                                          protocol::DeleteTopicsRequest request) {
    const bool only_purges = request.topics.empty() && !request.ottla_purge.empty();
    if (!only_purges && !context.node().settings.flag(setting::kDeleteTopicEnable)) {
        const ErrorCode code =
            context.version() < 3 ? ErrorCode::invalid_request : ErrorCode::topic_deletion_disabled;
        co_return controller::refuse(request, {code,
                                               "Topic deletion is disabled "
                                               "(delete.topic.enable=false)."});
    }
    ChangeNote note(context);
    auto deleting = context.ask_controller(request);
    auto answer = co_await std::move(deleting);
    protocol::DeleteTopicsResponse response =
        answer ? *std::move(answer) : controller::refuse(request, answer.error());
    log_refusals(context, "delete topic", response.responses);
    log_deletions(context, only_purges ? "purged" : "deleted", response);
    for (const auto& result : response.responses) {
        if (result.error_code == 0) note.add(broker::deletion_subject(name_in(result.name)));
    }
    co_await note.send();
    co_return response;
}

}  // namespace ottla::server
