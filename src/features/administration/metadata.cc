// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include "base/settings/requests.h"
#include "config/topic_config.h"
#include "controller/placement.h"
#include "features/administration/administration.h"
#include "features/administration/apis.h"
#include "features/administration/failover.h"
#include "metadata/name_case.h"
#include "server/common.h"
#include "server/long_list.h"
#include "shard/topic_creator.h"

namespace ottla::server {

namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;
using TopicAnswer = MetadataResponse::MetadataResponseTopic;
using PartitionAnswer = MetadataResponse::MetadataResponsePartition;

std::vector<int32_t> numbers(const std::vector<BrokerId>& brokers) {
    std::vector<int32_t> ids;
    ids.reserve(brokers.size());
    for (const BrokerId id : brokers) ids.push_back(id.value());
    return ids;
}

bool wants_all_topics(int16_t version, const MetadataRequest& request) {
    return version == 0 ? !request.topics || request.topics->empty() : !request.topics;
}

PartitionAnswer describe(const Context& context,
                         const metadata::MetadataImage& image,
                         PartitionIndex index,
                         const metadata::Partition& partition) {
    PartitionAnswer answer;
    answer.partition_index = index.value();
    answer.leader_id = partition.leader.value();
    answer.leader_epoch = partition.leader_epoch.value();
    answer.replica_nodes = numbers(partition.replicas);
    answer.isr_nodes = numbers(partition.isr);
    answer.offline_replicas = controller::offline_replicas(image, partition);
    const metadata::Broker* leader = image.broker(partition.leader);
    const bool alive = leader != nullptr && image.is_alive(partition.leader);
    if (!alive) {
        answer.error_code = to_wire(ErrorCode::leader_not_available);
        answer.leader_id = kNoBroker.value();
    } else if (!endpoint_for(context, *leader)) {
        // Trap 21: the leader does not have this client's listener.
        answer.error_code = to_wire(context.version() >= 6 ? ErrorCode::listener_not_found
                                                           : ErrorCode::leader_not_available);
        answer.leader_id = kNoBroker.value();
    }
    return answer;
}

bool may_see_topic(const Context& context,
                   std::string_view topic,
                   Audited audited = Audited::always) {
    return context.may(security::Operation::describe, security::ResourceType::topic, topic,
                       audited);
}

/// Whether it exists is not told, nor what it is called or which id it has (trap 17).
TopicAnswer hidden(std::optional<std::string> name, const Uuid& id) {
    TopicAnswer answer;
    answer.name = std::move(name);
    answer.topic_id = id;
    answer.error_code = to_wire(ErrorCode::topic_authorization_failed);
    return answer;
}

bool may_create(const Context& context, std::string_view topic) {
    return context.may_cluster(security::Operation::create, Audited::if_allowed) ||
           context.may(security::Operation::create, security::ResourceType::topic, topic);
}

TopicAnswer describe(const Context& context,
                     const metadata::MetadataImage& image,
                     const metadata::Topic& topic,
                     bool with_operations) {
    TopicAnswer answer;
    answer.name = topic.name;
    answer.topic_id = topic.id;
    answer.is_internal = broker::is_internal_topic(topic.name);
    for (const auto& [index, partition] : topic.partitions) {
        answer.partitions.push_back(describe(context, image, index, *partition));
    }
    if (with_operations) {
        answer.topic_authorized_operations =
            context.operations(security::ResourceType::topic, topic.name);
    }
    return answer;
}

bool allows_creation(const Context& context, const MetadataRequest& request) {
    return (context.version() < 4 || request.allow_auto_topic_creation) &&
           context.node().settings.flag(setting::kAutoCreateTopicsEnable);
}

/// Starts the creation of the topic, if that is allowed.
TopicAnswer missing_by_name(const Context& context,
                            const MetadataRequest& request,
                            const std::string& name) {
    const bool allowed = allows_creation(context, request);
    if (allowed && !may_create(context, name)) return hidden(name, {});
    TopicAnswer answer;
    answer.name = name;
    if (!is_valid_topic_name(name)) {
        answer.error_code = to_wire(ErrorCode::invalid_topic_exception);
        return answer;
    }
    answer.error_code = to_wire(ErrorCode::unknown_topic_or_partition);
    answer.is_internal = broker::is_internal_topic(name);
    // Internal topics are made by their coordinators, with their own settings.
    if (allowed && metadata::first_ignoring_case(context.image()) != kNoBroker &&
        !metadata::case_variants(context.image(), name).empty()) {
        // A producer would otherwise wait for the topic until it times out.
        answer.error_code = to_wire(ErrorCode::invalid_topic_exception);
    } else if (allowed && !answer.is_internal) {
        context.services().topic_creator.create(
            name, fmt::format("for a Metadata request from {} (auto.create.topics.enable=true)",
                              client_of(context)));
    }
    return answer;
}

TopicAnswer find_topic(const Context& context,
                       const metadata::MetadataImage& image,
                       const MetadataRequest& request,
                       const MetadataRequest::MetadataRequestTopic& wanted) {
    const bool with_operations = request.include_topic_authorized_operations;
    if (!wanted.topic_id.is_zero()) {
        const metadata::TopicPtr topic = image.topic(wanted.topic_id);
        if (topic && !may_see_topic(context, topic->name)) return hidden({}, wanted.topic_id);
        if (topic) return describe(context, image, *topic, with_operations);
        TopicAnswer answer;
        answer.topic_id = wanted.topic_id;
        answer.error_code = to_wire(ErrorCode::unknown_topic_id);
        return answer;
    }
    const std::string name = wanted.name.value_or("");
    if (!may_see_topic(context, name)) return hidden(name, {});
    const metadata::TopicPtr topic = image.topic(name);
    if (topic) return describe(context, image, *topic, with_operations);
    return missing_by_name(context, request, name);
}

/// v10 and v11 can write ids and nulls, but lookup by id begins with v12 (trap 16).
bool asks_too_much(int16_t version, const MetadataRequest& request) {
    if (version >= 12 || !request.topics) return false;
    return std::ranges::any_of(*request.topics, [](const auto& topic) {
        return !topic.name.has_value() || !topic.topic_id.is_zero();
    });
}

MetadataResponse refuse_all(const MetadataRequest& request) {
    MetadataResponse response;
    for (const auto& wanted : *request.topics) {
        TopicAnswer answer;
        answer.name = wanted.name.value_or("");
        answer.topic_id = wanted.topic_id;
        answer.error_code = to_wire(ErrorCode::invalid_request);
        response.topics.push_back(std::move(answer));
    }
    return response;
}

/// Kafka says that a topic which the request creates is unknown (trap 18). Some consumers do not ask
/// again, and are left without partitions.
/// Returns the image that the topics then show.
Task<metadata::ImagePtr> describe_created(Context context,
                                          metadata::ImagePtr image,
                                          std::vector<TopicAnswer>& answers,
                                          bool with_operations) {
    const auto is_missing = [](const TopicAnswer& answer) {
        return answer.error_code == to_wire(ErrorCode::unknown_topic_or_partition);
    };
    std::vector<std::string> names;
    for (const TopicAnswer& answer : answers) {
        if (is_missing(answer) && !answer.is_internal) names.push_back(*answer.name);
    }
    if (names.empty()) co_return image;
    (void)co_await context.services().topic_creator.wait_for(std::move(names));
    // The other topics too, so that the whole response shows one image.
    image = context.services().metadata.image_pointer();
    TimeSlice slice(context.runtime());
    for (TopicAnswer& answer : answers) {
        if (slice.is_over()) co_await slice.yield();
        if (answer.error_code != 0 && !is_missing(answer)) continue;
        const metadata::TopicPtr topic =
            is_missing(answer) ? image->topic(*answer.name) : image->topic(answer.topic_id);
        if (topic) answer = describe(context, *image, *topic, with_operations);
    }
    co_return image;
}

}  // namespace

Task<MetadataResponse> handle_metadata(AdminContext context, MetadataRequest request) {
    const int16_t version = context.version();
    if (asks_too_much(version, request)) co_return refuse_all(request);
    const std::vector<BrokerId> just_lost = co_await wait_for_election(context);
    MetadataResponse response;
    metadata::ImagePtr image = context.services().metadata.image_pointer();
    if (wants_all_topics(version, request)) {
        LongList list(context, response, response.topics);
        for (const auto& [name, topic] : image->topics) {
            if (list.is_slice_over()) co_await list.end_slice();
            if (!may_see_topic(context, name, Audited::never)) continue;
            response.topics.push_back(
                describe(context, *image, *topic, request.include_topic_authorized_operations));
        }
    } else {
        // Once each: else a small request could ask for an answer of any size.
        std::set<std::pair<Uuid, std::string>> seen;
        TimeSlice slice(context.runtime());
        for (const auto& wanted : *request.topics) {
            if (slice.is_over()) co_await slice.yield();
            const std::string name = wanted.topic_id.is_zero() ? wanted.name.value_or("") : "";
            if (!seen.emplace(wanted.topic_id, name).second) continue;
            response.topics.push_back(find_topic(context, *image, request, wanted));
        }
        if (allows_creation(context, request)) {
            image = co_await describe_created(context, image, response.topics,
                                              request.include_topic_authorized_operations);
        }
    }
    for (const auto& [id, broker] : image->brokers) {
        if (broker->fenced && std::ranges::count(just_lost, id) == 0) continue;
        const auto endpoint = endpoint_for(context, *broker);
        if (!endpoint) continue;
        response.brokers.push_back(
            {broker->id.value(), endpoint->host, endpoint->port, broker->rack});
    }
    response.cluster_id = context.node().cluster_id;
    response.controller_id = some_live_broker(context);
    if (request.include_cluster_authorized_operations && version >= 8 && version <= 10) {
        response.cluster_authorized_operations = cluster_operations(context);
    }
    co_return response;
}

}  // namespace ottla::server
