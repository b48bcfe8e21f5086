// SPDX-License-Identifier: Apache-2.0
#include "controller/permits.h"

#include <algorithm>

#include "base/settings/balancer.h"
#include "controller/mirrors.h"
#include "controller/refusal.h"
#include "controller/request_summary.h"
#include "controller/trash.h"
#include "protocol/add_raft_voter.h"
#include "protocol/allocate_producer_ids.h"
#include "protocol/alter_configs.h"
#include "protocol/alter_partition.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/assign_replicas_to_dirs.h"
#include "protocol/broker_heartbeat.h"
#include "protocol/broker_registration.h"
#include "protocol/controller_registration.h"
#include "protocol/create_delegation_token.h"
#include "protocol/describe_quorum.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/list_partition_reassignments.h"
#include "protocol/remove_raft_voter.h"
#include "protocol/unregister_broker.h"
#include "protocol/unregister_controller.h"
#include "protocol/update_features.h"

namespace ottla::controller {

namespace {

using protocol::ApiKey;
using security::Operation;
using security::ResourceType;

/// Who is judged, and by what.
struct Judge {
    const AccessRules& rules;
    const metadata::MetadataImage& image;
    const Asker& asker;
    Auditing auditing;
    ApiKey api;
    std::vector<std::string> summary;

    [[nodiscard]] bool allows(Operation operation,
                              ResourceType type,
                              std::string_view name,
                              Audited audited = Audited::always) const {
        const bool allowed = rules.allow({principal(), asker.host}, operation, type, name);
        if (is_recorded(audited, allowed)) record(operation, type, name, allowed);
        return allowed;
    }
    [[nodiscard]] bool allows_cluster(Operation operation,
                                      Audited audited = Audited::always) const {
        return allows(operation, ResourceType::cluster, security::kCluster, audited);
    }
    /// For a request about the asker's own tokens, which needs no permission.
    void record_unjudged() const {
        record(Operation::unknown, ResourceType::delegation_token, {}, true);
    }

    [[nodiscard]] std::string principal() const {
        return asker.principal_type + ":" + asker.principal;
    }
    void record(Operation operation, ResourceType type, std::string_view name, bool allowed) const {
        if (auditing.queue == nullptr) return;
        // A decision about one resource names it itself; one about the cluster covers all that was asked.
        const size_t parts = allowed && type == ResourceType::cluster ? summary.size() : 1;
        for (const std::string& part : std::span(summary).first(parts)) {
            auditing.queue->record({.actor = {principal(), asker.host},
                                    .client_id = asker.client_id,
                                    .api = api,
                                    .operation = operation,
                                    .type = type,
                                    .resource = name,
                                    .request = part,
                                    .allowed = allowed},
                                   rules.authorizer(), auditing.now);
        }
    }
};

// withhold(judge, request, refused): takes out of the request what is not allowed, and answers it.

void withhold(const Judge& judge,
              protocol::CreateTopicsRequest& request,
              protocol::CreateTopicsResponse& refused) {
    if (is_undelete(request)) {
        if (!judge.allows_cluster(Operation::alter))
            refused = refuse(std::exchange(request, {}), not_authorized(ResourceType::cluster));
        return;
    }
    if (judge.allows_cluster(Operation::create, Audited::if_allowed)) return;
    protocol::CreateTopicsRequest out;
    std::erase_if(request.topics, [&](const auto& topic) {
        if (judge.allows(Operation::create, ResourceType::topic, topic.name)) return false;
        out.topics.push_back(topic);
        return true;
    });
    refused = refuse(out, {ErrorCode::topic_authorization_failed, "Authorization failed."});
}

/// True: the topic, given by name or else by id, is answered in `refused`.
bool withhold_topic(const Judge& judge,
                    const std::optional<std::string>& given,
                    const Uuid& id,
                    protocol::DeleteTopicsResponse& refused) {
    const metadata::TopicPtr known = given ? judge.image.topic(*given) : judge.image.topic(id);
    // By an id that nobody has there is nothing to protect, and no name to judge.
    if (!given && !known) return false;
    const std::string& name = given ? *given : known->name;
    const bool may_see =
        judge.allows(Operation::describe, ResourceType::topic, name, Audited::if_denied);
    if (may_see && judge.allows(Operation::remove, ResourceType::topic, name)) return false;
    const Error why = may_see && !known ? Error{ErrorCode::unknown_topic_or_partition,
                                                "This server does not host this topic-partition."}
                                        : not_authorized(ResourceType::topic);
    refused.responses.push_back({may_see ? name : given, id, wire_code(why.code), why.detail});
    return true;
}

void withhold(const Judge& judge,
              protocol::DeleteTopicsRequest& request,
              protocol::DeleteTopicsResponse& refused) {
    if (!request.ottla_purge.empty()) {
        if (!judge.allows_cluster(Operation::alter))
            refused = refuse(std::exchange(request, {}), not_authorized(ResourceType::cluster));
        if (request.topics.empty()) return;
    }
    if (judge.allows_cluster(Operation::remove, Audited::if_allowed)) return;
    std::erase_if(request.topic_names, [&](const std::string& name) {
        return withhold_topic(judge, name, {}, refused);
    });
    std::erase_if(request.topics, [&](const auto& topic) {
        return withhold_topic(judge, topic.name, topic.topic_id, refused);
    });
}

void withhold(const Judge& judge,
              protocol::CreatePartitionsRequest& request,
              protocol::CreatePartitionsResponse& refused) {
    protocol::CreatePartitionsRequest out;
    std::erase_if(request.topics, [&](const auto& topic) {
        if (judge.allows(Operation::alter, ResourceType::topic, topic.name)) return false;
        out.topics.push_back(topic);
        return true;
    });
    refused = refuse(out, not_authorized(ResourceType::topic));
}

/// Settings of brokers and of metrics subscriptions are the cluster's.
ResourceType owner_of_configs(int8_t type) {
    switch (static_cast<metadata::ResourceType>(type)) {
        case metadata::ResourceType::topic: return ResourceType::topic;
        case metadata::ResourceType::group: return ResourceType::group;
        default: return ResourceType::cluster;
    }
}

template <class Request>
void withhold_configs(const Judge& judge, Request& request, typename Request::Response& refused) {
    std::erase_if(request.resources, [&](const auto& resource) {
        const ResourceType owner = owner_of_configs(resource.resource_type);
        const std::string_view name = owner == ResourceType::cluster
                                          ? security::kCluster
                                          : std::string_view(resource.resource_name);
        const bool decommissions = std::ranges::any_of(resource.configs, [](const auto& config) {
            return config.name == setting::kOttlaBalancerDecommission.name;
        });
        if (judge.allows(Operation::alter_configs, owner, name) &&
            (!decommissions || judge.allows_cluster(Operation::alter)))
            return false;
        const Error why = not_authorized(owner);
        auto& told = refused.responses.emplace_back();
        told.error_code = wire_code(why.code);
        told.error_message = why.detail;
        told.resource_type = resource.resource_type;
        told.resource_name = resource.resource_name;
        return true;
    });
}
void withhold(const Judge& judge,
              protocol::AlterConfigsRequest& request,
              protocol::AlterConfigsResponse& refused) {
    withhold_configs(judge, request, refused);
}
void withhold(const Judge& judge,
              protocol::IncrementalAlterConfigsRequest& request,
              protocol::IncrementalAlterConfigsResponse& refused) {
    const auto is_of_mirror = [](const auto& one) {
        return one.resource_type == kMirrorResourceType;
    };
    if (std::ranges::any_of(request.resources, is_of_mirror)) {
        if (is_mirror_change(request) && judge.allows_cluster(Operation::cluster_action)) return;
        const Error why = not_authorized(ResourceType::cluster);
        for (const auto& one : std::exchange(request.resources, {}))
            refused.responses.push_back(
                {wire_code(why.code), why.detail, one.resource_type, one.resource_name});
    }
    withhold_configs(judge, request, refused);
}

/// The list of results, whatever the schema calls it.
template <class Response>
auto& results_of(Response& response) {
    if constexpr (requires { response.topics; }) {
        return response.topics;
    } else if constexpr (requires { response.responses; }) {
        return response.responses;
    } else {
        return response.results;
    }
}

template <class Response>
Result<Buffer> join(int16_t version, Buffer answer, Buffer withheld) {
    TRY(Response whole, protocol::decode<Response>(std::move(answer), version));
    TRY(Response more, protocol::decode<Response>(std::move(withheld), version));
    std::ranges::move(results_of(more), std::back_inserter(results_of(whole)));
    return protocol::encode(version, whole).flatten();
}

template <class Request>
Result<Permitted> permit_parts(const Judge& judge, Operation, ControllerAsk ask) {
    using Response = typename Request::Response;
    TRY(Request request, protocol::decode<Request>(ask.body, ask.version));
    Response refused;
    withhold(judge, request, refused);
    Permitted permitted;
    if (!results_of(refused).empty()) {
        ask.body = protocol::encode(ask.version, request).flatten();
        permitted.withheld = protocol::encode(ask.version, refused).flatten();
        permitted.join = &join<Response>;
    }
    permitted.ask = std::move(ask);
    return permitted;
}

template <class Request>
Result<Permitted> permit_whole(const Judge& judge, Operation needed, ControllerAsk ask) {
    Permitted permitted;
    if (!judge.allows_cluster(needed)) {
        TRY(const Request request, protocol::decode<Request>(ask.body, ask.version));
        const auto response = refuse(request, not_authorized(ResourceType::cluster));
        permitted.refusal = protocol::encode(ask.version, response).flatten();
    }
    permitted.ask = std::move(ask);
    return permitted;
}

/// Of his own tokens everybody is master; for those of others he needs more.
Result<Permitted> permit_token(const Judge& judge, Operation needed, ControllerAsk ask) {
    using Request = protocol::CreateDelegationTokenRequest;
    TRY(const Request request, protocol::decode<Request>(ask.body, ask.version));
    const std::string name = request.owner_principal_name.value_or("");
    const std::string type = request.owner_principal_type.value_or("User");
    const bool is_own =
        name.empty() || (name == judge.asker.principal && type == judge.asker.principal_type);
    Permitted permitted;
    if (is_own) judge.record_unjudged();
    if (!is_own && !judge.allows(needed, ResourceType::user, type + ":" + name)) {
        const auto response = refuse(request, not_authorized(ResourceType::user));
        permitted.refusal = protocol::encode(ask.version, response).flatten();
    }
    permitted.ask = std::move(ask);
    return permitted;
}

/// The decision itself looks at who asks.
Result<Permitted> permit_anybody(const Judge& judge, Operation, ControllerAsk ask) {
    judge.record_unjudged();
    Permitted permitted;
    permitted.ask = std::move(ask);
    return permitted;
}

struct PermitRow {
    ApiKey key;
    Operation needed;  // of the cluster; none: of each resource
    Result<Permitted> (*permit)(const Judge&, Operation, ControllerAsk);
};
template <class Request>
constexpr PermitRow whole(Operation needed) {
    return {Request::kApiKey, needed, &permit_whole<Request>};
}
template <class Request>
constexpr PermitRow parts() {
    return {Request::kApiKey, Operation::unknown, &permit_parts<Request>};
}

constexpr PermitRow kPermitRows[] = {
    parts<protocol::CreateTopicsRequest>(),
    parts<protocol::DeleteTopicsRequest>(),
    parts<protocol::CreatePartitionsRequest>(),
    parts<protocol::AlterConfigsRequest>(),
    parts<protocol::IncrementalAlterConfigsRequest>(),
    {ApiKey::create_delegation_token, Operation::create_tokens, &permit_token},
    {ApiKey::renew_delegation_token, Operation::unknown, &permit_anybody},
    {ApiKey::expire_delegation_token, Operation::unknown, &permit_anybody},
    whole<protocol::CreateAclsRequest>(Operation::alter),
    whole<protocol::DeleteAclsRequest>(Operation::alter),
    whole<protocol::AlterUserScramCredentialsRequest>(Operation::alter),
    whole<protocol::AlterClientQuotasRequest>(Operation::alter_configs),
    whole<protocol::ElectLeadersRequest>(Operation::alter),
    whole<protocol::AlterPartitionReassignmentsRequest>(Operation::alter),
    whole<protocol::ListPartitionReassignmentsRequest>(Operation::describe),
    whole<protocol::UpdateFeaturesRequest>(Operation::alter),
    whole<protocol::UnregisterBrokerRequest>(Operation::alter),
    whole<protocol::UnregisterControllerRequest>(Operation::alter),
    whole<protocol::DescribeQuorumRequest>(Operation::describe),
    whole<protocol::AddRaftVoterRequest>(Operation::alter),
    whole<protocol::RemoveRaftVoterRequest>(Operation::alter),
    whole<protocol::BrokerRegistrationRequest>(Operation::cluster_action),
    whole<protocol::BrokerHeartbeatRequest>(Operation::cluster_action),
    whole<protocol::ControllerRegistrationRequest>(Operation::cluster_action),
    whole<protocol::AllocateProducerIdsRequest>(Operation::cluster_action),
    whole<protocol::AssignReplicasToDirsRequest>(Operation::cluster_action),
    whole<protocol::AlterPartitionRequest>(Operation::cluster_action),
};

}  // namespace

Result<Permitted> permit(const AccessRules& rules,
                         const metadata::MetadataImage& image,
                         ControllerAsk ask,
                         Auditing auditing) {
    Permitted permitted;
    const bool is_audited = auditing.queue != nullptr;
    const bool is_judged =
        (rules.authorizer() != nullptr || is_audited) && !ask.asker.is_this_process;
    if (!is_judged) {
        permitted.ask = std::move(ask);
        return permitted;
    }
    const Asker asker = ask.asker;
    const auto* const row = std::ranges::find(kPermitRows, ask.key, &PermitRow::key);
    if (row == std::end(kPermitRows)) {
        // A request that was forgotten here is nobody's.
        return fail(ErrorCode::cluster_authorization_failed,
                    "The controller does not accept this request type from any principal.");
    }
    const Judge judge{rules,   image,
                      asker,   auditing,
                      ask.key, is_audited ? summarize(image, ask) : std::vector<std::string>()};
    return row->permit(judge, row->needed, std::move(ask));
}

}  // namespace ottla::controller
