// SPDX-License-Identifier: Apache-2.0
#include "features/groups/streams/internal_topic_creator.h"

#include <fmt/format.h>

#include "base/printable.h"

namespace ottla::broker {

namespace {

using protocol::CreateTopicsRequest;

constexpr Duration kCreateBackoff = std::chrono::seconds(5);
constexpr Duration kFailureRetention = std::chrono::minutes(1);
constexpr size_t kMaxCreateAttempts = 10'000;
constexpr size_t kMaxFailureBytes = 1'000;
/// The controller limits the size of a request. The next heartbeat creates the rest.
constexpr int64_t kMaxCreatedPartitions = 2'000;

CreateTopicsRequest create_request(const InternalTopicCreator::Topics& topics) {
    CreateTopicsRequest request;
    int64_t partitions = 0;
    for (const auto& topic : topics) {
        partitions += topic.partitions;
        if (partitions > kMaxCreatedPartitions && !request.topics.empty()) break;
        auto& created = request.topics.emplace_back();
        created.name = topic.name;
        created.num_partitions = topic.partitions;
        created.replication_factor =
            topic.replication_factor == 0 ? int16_t{-1} : topic.replication_factor;
        for (const auto& config : topic.topic_configs)
            created.configs.push_back({config.key, config.value});
    }
    return request;
}

std::string first_failure(const Result<protocol::CreateTopicsResponse>& response) {
    if (!response) return "the controller did not respond: " + response.error().detail;
    for (const auto& topic : response->topics) {
        const auto code = static_cast<ErrorCode>(topic.error_code);
        if (code == ErrorCode::none || code == ErrorCode::topic_already_exists) continue;
        return fmt::format("cannot create {}: {} ({})", topic.name,
                           topic.error_message.value_or(""), name_of(code));
    }
    return {};
}

}  // namespace

std::string InternalTopicCreator::create(const server::Context& context,
                                         const std::string& group,
                                         const Topics& topics) {
    using security::Operation;
    if (!context.may_cluster(Operation::create, server::Audited::never)) {
        for (const auto& topic : topics) {
            if (context.may(Operation::create, security::ResourceType::topic, topic.name,
                            server::Audited::if_denied))
                continue;
            return fmt::format("the client is not authorized to create {}", topic.name);
        }
    }
    const Instant now = context.runtime().now();
    if (now >= next_cleanup_) {
        std::erase_if(attempts_,
                      [this](const auto& one) { return one.second.retry_at < next_cleanup_; });
        next_cleanup_ = now + kFailureRetention;
    }
    if (attempts_.size() >= kMaxCreateAttempts && !attempts_.contains(group))
        return "too many groups are waiting for their internal topics";
    Attempt& attempt = attempts_[group];
    std::string failure = attempt.failure;
    if (now >= attempt.retry_at) {
        attempt.retry_at = kNever;
        context.runtime().spawn(send(group, create_request(topics), context.asker()));
    }
    return failure;
}

Task<> InternalTopicCreator::send(std::string group,
                                  CreateTopicsRequest request,
                                  controller::Asker caller) {
    const Gate::Pass inside = running_.enter();
    if (!inside) co_return;
    const auto response = co_await services_.controller.send(std::move(request), std::move(caller),
                                                             CreateTopicsRequest::kMaxVersion);
    const std::string failure = printable(first_failure(response), kMaxFailureBytes);
    if (failure.empty()) {
        attempts_.erase(group);
        co_return;
    }
    if (attempts_[group].failure != failure) {
        services_.log.write(LogLevel::warning,
                            fmt::format("streams group {} is waiting for its internal topics: {}",
                                        in_quotes(group), failure));
    }
    attempts_[group] = {services_.ports.runtime.now() + kCreateBackoff, failure};
}

}  // namespace ottla::broker
