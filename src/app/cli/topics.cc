// SPDX-License-Identifier: Apache-2.0
#include "app/cli/topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/backoff.h"
#include "protocol/api_versions.h"
#include "protocol/create_partitions.h"
#include "protocol/delete_topics.h"

namespace ottla::app {

namespace {

/// `text` is what the broker said; without it the code's name.
Status refused(std::string_view topic, int16_t code, const std::optional<std::string>& text) {
    const auto error = static_cast<ErrorCode>(code);
    return fail(error, fmt::format("topic {}: {}{}{}", topic, name_of(error), text ? ": " : "",
                                   text.value_or("")));
}

int32_t timeout_ms(const Session& session) {
    return static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(session.timeout).count());
}

/// Empty for an ordinary topic.
std::string_view internal_content(std::string_view topic) {
    if (topic == "__consumer_offsets")
        return "the committed offsets and the membership of all consumer groups";
    return {};
}

Status confirm_deletion(const std::vector<std::string>& names) {
    for (const std::string& name : names) {
        if (internal_content(name).empty() || !input_is_terminal()) continue;
        const std::string reply = prompt(fmt::format(
            "{} is an internal topic. It holds {}.\nDelete it? This cannot be undone. [y/N] ", name,
            internal_content(name)));
        if (reply != "y" && reply != "Y" && reply != "yes")
            return fail(ErrorCode::cancelled, "no topic was deleted");
    }
    return {};
}

}  // namespace

Task<Result<client::Topic>> find_topic(Session session, std::string name, bool creates) {
    constexpr int kMaxAttempts = 140;  // About 5 s.
    const Instant deadline = session.deadline();
    Backoff backoff(session.client.runtime(), kFailoverBackoff);
    for (int attempt = 1;; ++attempt) {
        auto found = co_await session.client.topic(name, creates, session.deadline());
        const ErrorCode code = found ? ErrorCode::none : found.error().code;
        const bool is_coming = code == ErrorCode::unknown_topic_or_partition ||
                               code == ErrorCode::leader_not_available;
        if (!creates || !is_coming || attempt == kMaxAttempts ||
            session.client.runtime().now() >= deadline)
            co_return found;
        (void)co_await backoff.sleep();
    }
}

Status check_partition(const client::Topic& topic, int32_t partition) {
    if (topic.leaders.contains(partition)) return {};
    return usage_error(fmt::format("topic {} has no partition {}: it has {}, numbered from 0",
                                   topic.name, partition, topic.leaders.size()));
}

Task<Status> flush_requests(Session session, client::Topic topic) {
    CO_TRY(topic, co_await session.client.topic(topic.name, false, session.deadline()));
    std::set<BrokerId> done{kNoBroker};
    for (const auto& [partition, leader] : topic.leaders) {
        if (!done.insert(leader).second) continue;
        CO_TRY(auto* connection,
               co_await session.client.leader(topic.name, partition, session.deadline()));
        CO_TRY_STATUS(
            co_await connection->call(protocol::ApiVersionsRequest(), session.deadline(), 2));
    }
    co_return Status();
}

Result<TopicFilter> TopicFilter::parse(std::string text) {
    std::ranges::replace(text, ',', '|');
    std::erase(text, ' ');
    auto pattern = coordinator::TopicPattern::parse(text);
    if (!pattern) return usage_error(pattern.error().detail);
    return TopicFilter(*std::move(pattern));
}

Task<Result<protocol::MetadataResponse>> ask_metadata(Session session,
                                                      std::vector<std::string> names) {
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    if (!names.empty()) {
        request.topics.emplace();
        for (const std::string& name : names) request.topics->push_back({.name = name});
    }
    CO_TRY(auto metadata, co_await connection->call(std::move(request), session.deadline()));
    for (const auto& topic : metadata.topics) {
        if (names.empty() || topic.error_code == 0) continue;
        co_return std::unexpected(
            refused(topic.name.value_or("?"), topic.error_code, std::nullopt).error());
    }
    co_return metadata;
}

Result<TopicToCreate> take_topic_to_create(Arguments& arguments, std::string name) {
    TopicToCreate create;
    create.topic.name = std::move(name);
    TRY(const auto partitions, arguments.number("--partitions", 1, 1'000'000));
    TRY(const auto replicas, arguments.number("--replication-factor", 1, 32767));
    create.topic.num_partitions = static_cast<int32_t>(partitions.value_or(-1));
    create.topic.replication_factor = static_cast<int16_t>(replicas.value_or(-1));
    TRY(const auto configs, arguments.options("--config"));
    for (const std::string& config : configs) {
        const size_t equals = config.find('=');
        if (equals == std::string::npos || equals == 0) {
            return fail(ErrorCode::invalid_argument,
                        fmt::format("--config {}: must be key=value", config));
        }
        create.topic.configs.push_back(
            {.name = std::string(without_blanks(config.substr(0, equals))),
             .value = std::string(without_blanks(config.substr(equals + 1)))});
    }
    create.if_not_exists = arguments.flag("--if-not-exists");
    return create;
}

Task<Result<std::optional<CreatedTopic>>> create_topic(Session session, TopicToCreate wanted) {
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    protocol::CreateTopicsRequest request;
    request.timeout_ms = timeout_ms(session);
    request.validate_only = wanted.validate_only;
    request.topics.push_back(std::move(wanted.topic));
    CO_TRY(const auto answer, co_await connection->call(std::move(request), session.deadline()));
    if (answer.topics.size() != 1) {
        co_return fail(ErrorCode::malformed,
                       "the CreateTopics response does not match the requested topics");
    }
    const CreatedTopic& topic = answer.topics.front();
    const auto code = static_cast<ErrorCode>(topic.error_code);
    if (code == ErrorCode::topic_already_exists && wanted.if_not_exists) co_return std::nullopt;
    if (code == ErrorCode::none) co_return topic;
    co_return std::unexpected(refused(topic.name, topic.error_code, topic.error_message).error());
}

Task<Status> add_partitions(Session session,
                            std::vector<std::string> names,
                            int32_t count,
                            ReplicaAssignment of_new,
                            bool validate_only) {
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    protocol::CreatePartitionsRequest request;
    request.validate_only = validate_only;
    request.timeout_ms = timeout_ms(session);
    for (const std::string& name : names) {
        request.topics.push_back({.name = name, .count = count});
        if (of_new.empty()) continue;
        auto& assignments = request.topics.back().assignments.emplace();
        for (const auto& brokers : of_new) assignments.push_back({brokers});
    }
    CO_TRY(const auto answer, co_await connection->call(std::move(request), session.deadline()));
    for (const auto& topic : answer.results) {
        if (topic.error_code == 0) continue;
        co_return refused(topic.name, topic.error_code, topic.error_message);
    }
    co_return Status{};
}

Task<DeletedTopics> delete_topics(Session session,
                                  std::vector<std::string> names,
                                  bool is_confirmed) {
    DeletedTopics deleted;
    if (!is_confirmed) deleted.status = confirm_deletion(names);
    if (!deleted.status) co_return deleted;
    const auto connection = co_await session.client.any(session.deadline());
    if (!connection) {
        deleted.status = std::unexpected(connection.error());
        co_return deleted;
    }
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = timeout_ms(session);
    request.topic_names = names;
    for (const std::string& name : names) request.topics.push_back({.name = name});
    const auto answer = co_await (*connection)->call(std::move(request), session.deadline());
    if (!answer) {
        deleted.status = std::unexpected(answer.error());
        co_return deleted;
    }
    for (const auto& topic : answer->responses) {
        const std::string name = topic.name.value_or("?");
        if (topic.error_code == 0) {
            deleted.names.push_back(name);
            if (const std::string_view lost = internal_content(name); !lost.empty()) {
                notice(fmt::format("deleted the internal topic {}; lost with it: {}", name, lost));
            }
        } else if (deleted.status) {
            deleted.status = refused(name, topic.error_code, topic.error_message);
        }
    }
    co_return deleted;
}

}  // namespace ottla::app
