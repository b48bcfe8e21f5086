// SPDX-License-Identifier: Apache-2.0
// Topics in requests that commit offsets (OffsetCommit, TxnOffsetCommit): coordinators know them by name,
// newer clients by id, and what does not exist is answered before anybody is asked.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/common.h"
#include "server/context.h"

namespace ottla::server {

/// What does not exist, or may not be read by who asks, gets its answer here; the rest stays in the request,
/// with name and id.
template <class Request, class Response>
void split_unknown(const Context& context, bool by_id, Request& request, Response& response) {
    const ErrorCode unknown =
        by_id ? ErrorCode::unknown_topic_id : ErrorCode::unknown_topic_or_partition;
    decltype(request.topics) known;
    for (auto& asked : request.topics) {
        const metadata::TopicPtr topic =
            by_id ? context.image().topic(asked.topic_id) : context.image().topic(asked.name);
        if (topic) asked.topic_id = topic->id;
        typename decltype(response.topics)::value_type refused{asked.name, asked.topic_id, {}};
        const std::string_view name = topic ? std::string_view(topic->name) : asked.name;
        const bool allowed =
            name.empty() ||
            context.may(security::Operation::read, security::ResourceType::topic, name);
        std::erase_if(asked.partitions, [&](const auto& one) {
            const bool is_there =
                topic && topic->partition(PartitionIndex{one.partition_index}) != nullptr;
            if (allowed && is_there) return false;
            const ErrorCode code = !allowed ? ErrorCode::topic_authorization_failed
                                   : topic  ? ErrorCode::unknown_topic_or_partition
                                            : unknown;
            refused.partitions.push_back({one.partition_index, to_wire(code)});
            return true;
        });
        if (!refused.partitions.empty()) response.topics.push_back(std::move(refused));
        if (!topic || asked.partitions.empty()) continue;
        asked.name = topic->name;
        known.push_back(std::move(asked));
    }
    request.topics = std::move(known);
}

/// Answers of one topic stand together.
template <class Response>
void merge(Response& response, Response more) {
    std::map<std::pair<Uuid, std::string>, size_t> places;
    for (size_t i = 0; i < response.topics.size(); ++i) {
        places.try_emplace({response.topics[i].topic_id, response.topics[i].name}, i);
    }
    for (auto& topic : more.topics) {
        const auto [place, is_new] =
            places.try_emplace({topic.topic_id, topic.name}, response.topics.size());
        if (is_new) {
            response.topics.push_back(std::move(topic));
        } else {
            auto& partitions = response.topics[place->second].partitions;
            partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
        }
    }
}

}  // namespace ottla::server
