// SPDX-License-Identifier: Apache-2.0
#include "shard/topic_creator.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/printable.h"
#include "config/internal_topics.h"
#include "config/node_facts.h"
#include "ottla/log.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"

namespace ottla::broker {

TopicCreator::TopicCreator(const Services& services, Gate& background)
    : runtime_(services.ports.runtime),
      node_(services.node),
      log_(services.log),
      metadata_(services.metadata),
      controller_(services.controller),
      background_(background) {}

void TopicCreator::create(const std::string& topic, std::string cause) {
    if (!in_flight_.emplace(topic, runtime_.now()).second) return;
    runtime_.spawn(run(topic, std::move(cause)));
}

Task<Status> TopicCreator::wait_for(std::vector<std::string> topics) {
    constexpr std::chrono::seconds kTimeout{3};
    for (const std::string& topic : topics) {
        const auto creation = in_flight_.find(topic);
        if (creation == in_flight_.end()) continue;
        const Instant since = creation->second;
        const auto is_pending = [&] {
            const auto found = in_flight_.find(topic);
            return found != in_flight_.end() && found->second == since;
        };
        while (is_pending()) {
            auto created = finished_.wait();
            auto timed = with_deadline(runtime_, created, since + kTimeout);
            CO_TRY_STATUS(co_await timed);
        }
    }
    co_return Status();
}

Task<> TopicCreator::run(std::string topic, std::string cause) {
    const Gate::Pass inside = background_.enter();
    if (!inside) co_return;
    Backoff backoff(runtime_, kFailoverBackoff);
    const Instant deadline = runtime_.now() + kWaitForBrokers;
    while (runtime_.now() < deadline &&
           expects_more_brokers(topic, node_.settings, metadata_.image())) {
        (void)co_await backoff.sleep();
        if (is_cancelled_) co_return;
    }
    protocol::CreateTopicsRequest request;
    request.topics.push_back(automatic_topic(topic, node_.settings, metadata_.image()));
    auto creating = controller_.send(std::move(request));
    const Result<protocol::CreateTopicsResponse> response = co_await std::move(creating);
    in_flight_.erase(topic);
    finished_.notify_all();
    if (!response) {
        log_.write(LogLevel::warning, fmt::format("topic \"{}\" was not created automatically: {}",
                                                  topic, response.error().detail));
        co_return;
    }
    for (const auto& result : response->topics) {
        const auto code = static_cast<ErrorCode>(result.error_code);
        if (code == ErrorCode::none) {
            log_.write(LogLevel::info, fmt::format("created topic {} with {} partition(s) and "
                                                   "replication factor {} automatically, {}",
                                                   in_quotes(topic), result.num_partitions,
                                                   result.replication_factor, cause));
        }
        if (code == ErrorCode::none || code == ErrorCode::topic_already_exists) continue;
        log_.write(LogLevel::warning,
                   fmt::format("topic {} was not created automatically: {} ({})", in_quotes(topic),
                               result.error_message.value_or("no reason given"), name_of(code)));
    }
}

}  // namespace ottla::broker
