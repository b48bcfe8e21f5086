// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/initial_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/backoff.h"
#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "ottla/log.h"
#include "server/common.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"

namespace ottla::node {
namespace {

/// -1 for an empty field; nothing unless it is a positive number or -1.
template <class Number>
std::optional<Number> count_in(std::string_view field) {
    const auto count = field.empty() ? Number{-1} : whole_number<Number>(field);
    return count && (*count > 0 || *count == -1) ? count : std::nullopt;
}

Result<InitialTopic> parse_initial_topic(std::string_view entry) {
    const auto invalid = [entry](std::string_view why) {
        return fail(ErrorCode::invalid_config, fmt::format("{}: {}", in_quotes(entry), why));
    };
    constexpr size_t kFields = 4;
    std::vector<std::string_view> fields;
    for (const auto field : std::views::split(entry, ':')) {
        fields.push_back(java_trim(std::string_view(field)));
    }
    fields.resize(std::max(fields.size(), kFields));
    const auto partitions = count_in<int32_t>(fields[1]);
    const auto replicas = count_in<int16_t>(fields[2]);
    if (fields.size() > kFields || !partitions || !replicas) {
        return invalid(
            "must be NAME:PARTITIONS:REPLICAS[:CLEANUP_POLICY] with positive numbers, such as "
            "orders:3:1");
    }
    if (!server::is_valid_topic_name(fields[0])) {
        return invalid("a topic name has up to 249 letters, digits, '.', '_' and '-'");
    }
    InitialTopic topic;
    topic.name = fields[0];
    topic.num_partitions = *partitions;
    topic.replication_factor = *replicas;
    if (fields[3].empty()) return topic;
    const std::string policy = ascii_lower(fields[3]);
    const Status known = check_topic_setting("cleanup.policy", policy);
    if (!known) return invalid(known.error().detail);
    topic.configs.push_back({"cleanup.policy", policy});
    return topic;
}

}  // namespace

Result<std::vector<InitialTopic>> parse_initial_topics(std::string_view text) {
    std::vector<InitialTopic> topics;
    for (const auto part : std::views::split(text, ';')) {
        const std::string_view entry = java_trim(std::string_view(part));
        if (entry.empty()) continue;
        TRY(InitialTopic topic, parse_initial_topic(entry));
        // The controller rejects a request that names a topic twice.
        if (std::ranges::count(topics, topic.name, &InitialTopic::name) != 0) continue;
        topics.push_back(std::move(topic));
    }
    return topics;
}

InitialTopics::InitialTopics(const broker::Services& services, std::vector<InitialTopic> topics)
    : runtime_(services.ports.runtime),
      log_(services.log),
      metadata_(services.metadata),
      controller_(services.controller),
      pending_(std::move(topics)) {}

Task<> InitialTopics::start() {
    co_await create_pending(true);
    if (!pending_.empty()) background_.spawn(retry());
}

Task<> InitialTopics::retry() {
    for (Backoff backoff(runtime_, kDefaultBackoff); !pending_.empty();) {
        const Status slept = co_await background_.sleep_for(backoff.next());
        if (!slept) co_return;
        co_await create_pending(false);
    }
}

Task<> InitialTopics::create_pending(bool is_first) {
    const metadata::MetadataImage& image = metadata_.image();
    std::erase_if(pending_, [&image](const auto& one) { return image.topic(one.name) != nullptr; });
    protocol::CreateTopicsRequest request;
    for (const InitialTopic& topic : pending_) {
        const bool fits =
            std::cmp_less_equal(topic.replication_factor, image.live_brokers().size());
        if (fits || is_first) request.topics.push_back(topic);
    }
    if (request.topics.empty()) co_return;
    auto creating = controller_.send(std::move(request));
    const Result<protocol::CreateTopicsResponse> response = co_await std::move(creating);
    if (!response) co_return;
    for (const auto& result : response->topics) {
        const auto code = static_cast<ErrorCode>(result.error_code);
        const bool is_retried = code == ErrorCode::invalid_replication_factor ||
                                code == ErrorCode::not_controller ||
                                code == ErrorCode::request_timed_out;
        if (code == ErrorCode::none) {
            log_.write(LogLevel::info, fmt::format("created topic {} of ottla.create.topics "
                                                   "(KAFKA_CREATE_TOPICS)",
                                                   result.name));
        } else if (code != ErrorCode::topic_already_exists && (is_first || !is_retried)) {
            log_.write(LogLevel::warning,
                       fmt::format("failed to create topic {} of ottla.create.topics "
                                   "(KAFKA_CREATE_TOPICS){}: {}",
                                   result.name, is_retried ? ", retrying" : "",
                                   result.error_message.value_or(std::string(name_of(code)))));
        }
        if (is_retried) continue;
        std::erase_if(pending_, [&result](const auto& one) { return one.name == result.name; });
    }
}

}  // namespace ottla::node
