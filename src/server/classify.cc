// SPDX-License-Identifier: Apache-2.0
#include "server/classify.h"

#include "config/peer_options.h"
#include "protocol/codec.h"
#include "server/context.h"

namespace ottla::server {

namespace {

using broker::RequestClass;
using protocol::ApiKey;

constexpr int16_t kFirstFetchWithReplicaState = 15;
constexpr int16_t kFirstEpochRequestWithReplicaId = 3;
constexpr int16_t kFirstAddPartitionsOfBrokers = 4;

/// The replica id is the first field of the body.
bool begins_with_replica_id(std::span<const std::byte> body) {
    return body.size() >= sizeof(int32_t) && protocol::Reader(body).int32() >= 0;
}

/// ReplicaState is the last tagged field of a Fetch request, and consumers leave it out. Its bytes:
/// tag 1, size 13, replica id, replica epoch, no tagged fields.
bool ends_with_replica_state(std::span<const std::byte> body) {
    constexpr size_t kStateBytes = 13;
    if (body.size() < kStateBytes + 2) return false;
    const auto field = body.last(kStateBytes + 2);
    return field[0] == std::byte{1} && field[1] == std::byte{kStateBytes} &&
           field.back() == std::byte{0} && begins_with_replica_id(field.subspan(2));
}

bool names_replica(ApiKey key, int16_t version, std::span<const std::byte> body) {
    if (body.empty()) return true;
    if (key == ApiKey::fetch && version >= kFirstFetchWithReplicaState) {
        return ends_with_replica_state(body);
    }
    if (key == ApiKey::offset_for_leader_epoch && version < kFirstEpochRequestWithReplicaId) {
        return false;
    }
    return begins_with_replica_id(body);
}

}  // namespace

bool may_be_node(const Session& session, const controller::AccessRules& access) {
    return session.is_on_node_listener && !session.is_stranger() &&
           access.allow(session.actor(), security::Operation::cluster_action,
                        security::ResourceType::cluster, security::kCluster);
}

bool is_internal(const Context& context) {
    return context.client_id() == broker::kInternalClientId &&
           context.session.software_name == "ottla" &&
           may_be_node(context.session, context.access());
}

RequestClass client_class(ApiKey key) {
    if (key == ApiKey::produce) return RequestClass::produce;
    const bool is_fetch = key == ApiKey::fetch || key == ApiKey::share_fetch;
    return is_fetch ? RequestClass::fetch : RequestClass::general;
}

RequestClass claimed_class(ApiKey key, int16_t version, std::span<const std::byte> body) {
    switch (key) {
        case ApiKey::fetch:
        case ApiKey::list_offsets:
        case ApiKey::offset_for_leader_epoch:
            return names_replica(key, version, body) ? RequestClass::replication
                                                     : client_class(key);
        case ApiKey::initialize_share_group_state:
        case ApiKey::read_share_group_state:
        case ApiKey::write_share_group_state:
        case ApiKey::delete_share_group_state:
        case ApiKey::read_share_group_state_summary:
        case ApiKey::write_txn_markers: return RequestClass::internal;
        case ApiKey::add_partitions_to_txn:
            return version >= kFirstAddPartitionsOfBrokers ? RequestClass::internal
                                                           : RequestClass::general;
        default: return client_class(key);
    }
}

RequestClass claimed_controller_class(ApiKey key) {
    switch (key) {
        case ApiKey::fetch:
        case ApiKey::fetch_snapshot:
        case ApiKey::vote:
        case ApiKey::begin_quorum_epoch:
        case ApiKey::end_quorum_epoch: return RequestClass::replication;
        case ApiKey::broker_heartbeat:
        case ApiKey::broker_registration:
        case ApiKey::controller_registration:
        case ApiKey::alter_partition:
        case ApiKey::allocate_producer_ids:
        case ApiKey::assign_replicas_to_dirs:
        case ApiKey::update_raft_voter: return RequestClass::internal;
        default: return RequestClass::general;  // Also Envelope: it carries a client's request.
    }
}

}  // namespace ottla::server
