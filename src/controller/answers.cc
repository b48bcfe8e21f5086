// SPDX-License-Identifier: Apache-2.0
#include "controller/answers.h"

#include <fmt/format.h>

#include "base/settings/process.h"
#include "controller/acls.h"
#include "controller/configs.h"
#include "controller/controller_removal.h"
#include "controller/feature_updates.h"
#include "controller/mirrors.h"
#include "controller/partitions.h"
#include "controller/quotas.h"
#include "controller/reassignments.h"
#include "controller/scram_credentials.h"
#include "controller/trash.h"
#include "protocol/api_table.h"

namespace ottla::controller {
namespace {

using protocol::ApiKey;

/// What a decision may need besides the request.
struct Circumstances {
    const Asker& asker;
    Offset next_offset;
    IdSource& ids;
    MutationQuotas& quotas;
    int16_t version;
    Instant now;
    WallTime wall_time;
};

// The first versions that know THROTTLING_QUOTA_EXCEEDED (KIP-599).
constexpr int16_t kCreationsRefused = 6;
constexpr int16_t kDeletionsRefused = 5;
constexpr int16_t kPartitionsRefused = 3;

Decision<protocol::CreateTopicsResponse> decide_one(const Controller& controller,
                                                    const protocol::CreateTopicsRequest& request,
                                                    const Circumstances& at) {
    if (is_undelete(request)) return undelete_topic(controller, request);
    std::vector<Uuid> ids;
    for (size_t i = 0; i < request.topics.size(); ++i) ids.push_back(at.ids.next_id());
    auto decision = controller.create_topics(request, ids);
    keep_to(at.quotas.budget_of(at.asker, at.version >= kCreationsRefused, at.now), decision);
    return decision;
}

Decision<protocol::DeleteTopicsResponse> decide_one(const Controller& controller,
                                                    const protocol::DeleteTopicsRequest& request,
                                                    const Circumstances& at) {
    auto decision = controller.delete_topics(request);
    keep_to(at.quotas.budget_of(at.asker, at.version >= kDeletionsRefused, at.now),
            controller.image(), decision);
    record_deletions(controller, request, at.wall_time, decision);
    return decision;
}

Decision<protocol::BrokerRegistrationResponse> decide_one(
    const Controller& controller,
    const protocol::BrokerRegistrationRequest& request,
    const Circumstances& at) {
    const auto old = at.asker.is_this_process ? OldIncarnation::is_gone : OldIncarnation::may_live;
    return controller.register_broker(request, old, at.next_offset);
}

Decision<protocol::BrokerHeartbeatResponse> decide_one(
    Controller& controller,
    const protocol::BrokerHeartbeatRequest& request,
    const Circumstances& at) {
    auto decision = controller.heartbeat(request);
    if (decision.response.error_code != 0) return decision;
    note_heard(controller.sessions(), request, at.asker);
    if (auto& handovers = decision.response.ottla_handovers; handovers.last_id != 0)
        handovers.metadata_end = at.next_offset.value() + std::ssize(decision.records);
    if (request.want_shut_down) {
        controller.sessions().leaves(BrokerId{request.broker_id}, BrokerEpoch{request.broker_epoch},
                                     at.next_offset, decision.records.size());
    }
    return decision;
}

Decision<protocol::AlterPartitionResponse> decide_one(
    const Controller& controller,
    const protocol::AlterPartitionRequest& request,
    const Circumstances& at) {
    return controller.alter_partition(request, at.version);
}

Decision<protocol::ControllerRegistrationResponse> decide_one(
    const Controller& controller,
    const protocol::ControllerRegistrationRequest& request,
    const Circumstances&) {
    return controller.register_controller(request);
}

Decision<protocol::AllocateProducerIdsResponse> decide_one(
    const Controller& controller,
    const protocol::AllocateProducerIdsRequest& request,
    const Circumstances&) {
    return controller.allocate_producer_ids(request);
}

Decision<protocol::AssignReplicasToDirsResponse> decide_one(
    const Controller& controller,
    const protocol::AssignReplicasToDirsRequest& request,
    const Circumstances&) {
    return controller.assign_replicas_to_dirs(request);
}

Decision<protocol::UnregisterBrokerResponse> decide_one(
    const Controller& controller,
    const protocol::UnregisterBrokerRequest& request,
    const Circumstances&) {
    return controller.unregister_broker(request);
}

Decision<protocol::UnregisterControllerResponse> decide_one(
    const Controller& controller,
    const protocol::UnregisterControllerRequest& request,
    const Circumstances&) {
    const BrokerId self{static_cast<int32_t>(controller.settings().number(setting::kNodeId))};
    return unregister_controller(controller.image(), self, request);
}

Decision<protocol::IncrementalAlterConfigsResponse> decide_one(
    const Controller& controller,
    const protocol::IncrementalAlterConfigsRequest& request,
    const Circumstances& at) {
    if (is_mirror_change(request)) return change_mirror(controller, request, at.ids, at.wall_time);
    return incremental_alter_configs(controller.image(), controller.settings(), request,
                                     controller.configured());
}

Decision<protocol::AlterConfigsResponse> decide_one(const Controller& controller,
                                                    const protocol::AlterConfigsRequest& request,
                                                    const Circumstances&) {
    return alter_configs(controller.image(), controller.settings(), request,
                         controller.configured());
}

Decision<protocol::CreatePartitionsResponse> decide_one(
    const Controller& controller,
    const protocol::CreatePartitionsRequest& request,
    const Circumstances& at) {
    auto decision = create_partitions(controller.image(), request);
    keep_to(at.quotas.budget_of(at.asker, at.version >= kPartitionsRefused, at.now),
            controller.image(), request, decision);
    return decision;
}

Decision<protocol::ElectLeadersResponse> decide_one(const Controller& controller,
                                                    const protocol::ElectLeadersRequest& request,
                                                    const Circumstances&) {
    return elect_leaders(controller.view(), request);
}

Decision<protocol::AlterPartitionReassignmentsResponse> decide_one(
    const Controller& controller,
    const protocol::AlterPartitionReassignmentsRequest& request,
    const Circumstances&) {
    return alter_partition_reassignments(controller.view(), request);
}

Decision<protocol::ListPartitionReassignmentsResponse> decide_one(
    const Controller& controller,
    const protocol::ListPartitionReassignmentsRequest& request,
    const Circumstances&) {
    return list_partition_reassignments(controller.image(), request);
}

Decision<protocol::UpdateFeaturesResponse> decide_one(
    const Controller& controller,
    const protocol::UpdateFeaturesRequest& request,
    const Circumstances&) {
    return update_features(controller.image(), controller.settings(), request);
}

Decision<protocol::AlterClientQuotasResponse> decide_one(
    const Controller& controller,
    const protocol::AlterClientQuotasRequest& request,
    const Circumstances&) {
    return alter_client_quotas(controller.image(), request);
}

Decision<protocol::CreateAclsResponse> decide_one(const Controller& controller,
                                                  const protocol::CreateAclsRequest& request,
                                                  const Circumstances& at) {
    std::vector<Uuid> ids;
    for (size_t i = 0; i < request.creations.size(); ++i) ids.push_back(at.ids.next_id());
    return create_acls(controller.image(), request, ids);
}

Decision<protocol::DeleteAclsResponse> decide_one(const Controller& controller,
                                                  const protocol::DeleteAclsRequest& request,
                                                  const Circumstances&) {
    return delete_acls(controller.image(), request);
}

Decision<protocol::AlterUserScramCredentialsResponse> decide_one(
    const Controller& controller,
    const protocol::AlterUserScramCredentialsRequest& request,
    const Circumstances&) {
    return alter_scram_credentials(controller.image(), request);
}

template <class Request>
Result<EncodedDecision> decide_encoded(Controller& controller,
                                       const ControllerAsk& ask,
                                       const Circumstances& at) {
    TRY(const Request request, protocol::decode<Request>(ask.body, ask.version));
    auto decision = decide_one(controller, request, at);
    EncodedDecision encoded{std::move(static_cast<Changes&>(decision)),
                            protocol::encode(ask.version, decision.response).flatten(),
                            decision.atomic, std::move(decision.warning)};
    if (decision.conclude && !encoded.handovers.empty()) {
        encoded.conclude = [conclude = std::move(decision.conclude),
                            response = std::move(decision.response),
                            version = ask.version](const metadata::MetadataImage& image) mutable {
            conclude(image, response);
            return protocol::encode(version, response).flatten();
        };
    }
    return encoded;
}

enum class RequestKind : uint8_t { from_node, administration, administration_with_sessions };

struct Row {
    ApiKey key;
    RequestKind kind;
    Result<EncodedDecision> (*decide)(Controller&, const ControllerAsk&, const Circumstances&);
};

template <class Request>
constexpr Row row(RequestKind kind = RequestKind::administration) {
    return {Request::kApiKey, kind, &decide_encoded<Request>};
}

constexpr Row kRows[] = {
    row<protocol::CreateTopicsRequest>(),
    row<protocol::DeleteTopicsRequest>(),
    row<protocol::BrokerRegistrationRequest>(RequestKind::from_node),
    row<protocol::BrokerHeartbeatRequest>(RequestKind::from_node),
    row<protocol::AlterPartitionRequest>(RequestKind::from_node),
    row<protocol::AllocateProducerIdsRequest>(RequestKind::from_node),
    row<protocol::ControllerRegistrationRequest>(RequestKind::from_node),
    row<protocol::AssignReplicasToDirsRequest>(RequestKind::from_node),
    row<protocol::UnregisterBrokerRequest>(RequestKind::administration_with_sessions),
    row<protocol::UnregisterControllerRequest>(),
    row<protocol::IncrementalAlterConfigsRequest>(),
    row<protocol::AlterConfigsRequest>(),
    row<protocol::CreatePartitionsRequest>(),
    row<protocol::ElectLeadersRequest>(RequestKind::administration_with_sessions),
    row<protocol::AlterPartitionReassignmentsRequest>(RequestKind::administration_with_sessions),
    row<protocol::ListPartitionReassignmentsRequest>(),
    row<protocol::UpdateFeaturesRequest>(),
    row<protocol::AlterClientQuotasRequest>(),
    row<protocol::CreateAclsRequest>(),
    row<protocol::DeleteAclsRequest>(),
    row<protocol::AlterUserScramCredentialsRequest>(),
};

RequestKind request_kind(ApiKey key) {
    const Row* const found = std::ranges::find(kRows, key, &Row::key);
    return found == std::end(kRows) ? RequestKind::administration : found->kind;
}

}  // namespace

void note_heard(BrokerSessions& sessions,
                const protocol::BrokerHeartbeatRequest& request,
                const Asker& caller) {
    const BrokerId id{request.broker_id};
    const BrokerEpoch epoch{request.broker_epoch};
    // On the wire it is the last offset that the broker acts on, not the one behind.
    const Offset applied = Offset{std::min(request.current_metadata_offset, INT64_MAX - 1)} + 1;
    sessions.heard(id, epoch,
                   {.applied = applied,
                    .connected = caller.connected,
                    .in_this_process = caller.is_this_process,
                    .timing = declared_timing(request),
                    .disk_speeds = request.ottla_disk_speeds,
                    .hands_over = request.ottla_hands_over});
}

bool is_from_nodes(ApiKey key) { return request_kind(key) == RequestKind::from_node; }

bool uses_sessions(ApiKey key) { return request_kind(key) != RequestKind::administration; }

Result<EncodedDecision> decide(Controller& controller,
                               const ControllerAsk& ask,
                               Offset next_offset,
                               IdSource& ids,
                               MutationQuotas& quotas,
                               Instant now,
                               WallTime wall_time) {
    if (uses_sessions(ask.key)) controller.sessions().advance(now);
    for (const Row& one : kRows) {
        if (one.key == ask.key) {
            return one.decide(controller, ask,
                              {ask.asker, next_offset, ids, quotas, ask.version, now, wall_time});
        }
    }
    return fail(ErrorCode::unsupported_version,
                fmt::format("the controller does not handle {} requests",
                            protocol::find_api(static_cast<int16_t>(ask.key))->name));
}

}  // namespace ottla::controller
