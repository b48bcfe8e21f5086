// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/internal_topic_choice.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/cli/topics.h"
#include "client/group_kinds.h"

namespace ottla::app {

namespace {

bool is_named_as_internal(const std::string& topic, const std::string& group) {
    const bool is_of_join =
        topic.ends_with("-topic") &&
        (topic.contains("-subscription-re") || topic.contains("-KTABLE-FK-JOIN-SUBSCRIPTION-RE"));
    return topic.starts_with(group + "-") &&
           (topic.ends_with("-changelog") || topic.ends_with("-repartition") || is_of_join);
}

}  // namespace

Result<InternalTopicChoice> InternalTopicChoice::take(Arguments& arguments) {
    InternalTopicChoice choice;
    choice.is_all = arguments.flag("--delete-all-internal-topics");
    TRY(choice.names, arguments.options("--delete-internal-topic"));
    return choice;
}

Task<Result<std::vector<std::string>>> InternalTopicChoice::resolve(Session session,
                                                                    std::string group) const {
    std::vector<std::string> topics;
    if (!is_all && names.empty()) co_return topics;
    CO_TRY(const auto described,
           co_await client::describe_group(session.client, group, client::GroupKind::streams,
                                           session.deadline()));
    for (const std::string& name : is_all ? described.internal_topics : names) {
        if (std::ranges::count(described.internal_topics, name) == 0) {
            co_return fail(ErrorCode::not_found,
                           fmt::format("{} is not an internal topic of group {}", name, group));
        }
        if (!is_named_as_internal(name, group)) {
            notice(fmt::format(
                "topic {} is kept, because it is not named like an internal topic of group {}",
                name, group));
            continue;
        }
        const auto topic = co_await session.client.topic(name, false, session.deadline());
        if (topic || topic.error().code != ErrorCode::unknown_topic_or_partition)
            topics.push_back(name);
    }
    co_return topics;
}

Task<Status> delete_internal_topics(Session session, std::vector<std::string> topics) {
    if (topics.empty()) co_return Status();
    const auto [deleted, status] = co_await delete_topics(session, std::move(topics), true);
    co_return status;
}

}  // namespace ottla::app
