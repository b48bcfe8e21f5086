// SPDX-License-Identifier: Apache-2.0
// The requests of the quorum's members, written and read.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/add_raft_voter.h"
#include "protocol/begin_quorum_epoch.h"
#include "protocol/codec.h"
#include "protocol/end_quorum_epoch.h"
#include "protocol/fetch.h"
#include "protocol/fetch_snapshot.h"
#include "protocol/remove_raft_voter.h"
#include "protocol/update_raft_voter.h"
#include "protocol/vote.h"
#include "raft/wire.h"

namespace ottla::raft {
namespace {

using protocol::ApiKey;

constexpr int16_t kFirstFetchWithIds = 13;
/// Of Vote. A node that does not know it must not take the question for a candidate's.
constexpr int16_t kFirstWithPreVotes = 2;

template <class Wire>
EncodedRequest encoded(const Wire& request) {
    return {Wire::kApiKey, Wire::kMaxVersion,
            protocol::encode(Wire::kMaxVersion, request).flatten()};
}

int32_t milliseconds(Duration span) {
    return static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(span).count());
}

template <class Wire>
void put_endpoints(const std::vector<VoterEndpoint>& endpoints, Wire& into) {
    for (const VoterEndpoint& one : endpoints) into.push_back({one.listener, one.host, one.port});
}

template <class Wire>
std::vector<VoterEndpoint> endpoints_of(const Wire& listeners) {
    std::vector<VoterEndpoint> endpoints;
    for (const auto& one : listeners) endpoints.push_back({one.name, one.host, one.port});
    return endpoints;
}

// What this node asks.

EncodedRequest encode(const VoteRequest& vote, const std::string& cluster_id) {
    protocol::VoteRequest wire;
    wire.cluster_id = cluster_id;
    wire.voter_id = vote.voter.id.value();
    wire.founded_at = vote.founded_at.value();
    wire.history_id = vote.history;
    wire.is_recovering = vote.is_recovering;
    auto& topic = wire.topics.emplace_back();
    topic.topic_name = kQuorumTopic;
    auto& partition = topic.partitions.emplace_back();
    partition.replica_epoch = vote.epoch.value();
    partition.replica_id = vote.candidate.id.value();
    partition.replica_directory_id = vote.candidate.directory;
    partition.voter_directory_id = vote.voter.directory;
    partition.last_offset_epoch = vote.log.epoch.value();
    partition.last_offset = vote.log.end.value();
    partition.pre_vote = vote.pre_vote;
    const int16_t version = vote.pre_vote ? kFirstWithPreVotes : kFirstWithPreVotes - 1;
    return {ApiKey::vote, version, protocol::encode(version, wire).flatten()};
}

EncodedRequest encode(const BeginEpochRequest& begin, const std::string& cluster_id) {
    protocol::BeginQuorumEpochRequest wire;
    wire.cluster_id = cluster_id;
    wire.voter_id = begin.voter.id.value();
    wire.founded_at = begin.founded_at.value();
    wire.history_id = begin.history;
    auto& topic = wire.topics.emplace_back();
    topic.topic_name = kQuorumTopic;
    auto& partition = topic.partitions.emplace_back();
    partition.voter_directory_id = begin.voter.directory;
    partition.leader_id = begin.leader.id.value();
    partition.leader_epoch = begin.leader.epoch.value();
    put_endpoints(begin.leader.endpoints, wire.leader_endpoints);
    return encoded(wire);
}

EncodedRequest encode(const EndEpochRequest& end, const std::string& cluster_id) {
    protocol::EndQuorumEpochRequest wire;
    wire.cluster_id = cluster_id;
    auto& topic = wire.topics.emplace_back();
    topic.topic_name = kQuorumTopic;
    auto& partition = topic.partitions.emplace_back();
    partition.leader_id = end.leader.id.value();
    partition.leader_epoch = end.leader.epoch.value();
    for (const VoterKey& key : end.successors) {
        partition.preferred_successors.push_back(key.id.value());
        partition.preferred_candidates.push_back({key.id.value(), key.directory});
    }
    put_endpoints(end.leader.endpoints, wire.leader_endpoints);
    wire.founded_at = end.founded_at.value();
    wire.history_id = end.history;
    return encoded(wire);
}

EncodedRequest encode(const FetchRequest& fetch, const std::string& cluster_id) {
    protocol::FetchRequest wire;
    wire.cluster_id = cluster_id;
    wire.replica_id = fetch.replica.id.value();
    wire.replica_state.replica_id = fetch.replica.id.value();
    wire.max_wait_ms = milliseconds(fetch.max_wait);
    wire.max_bytes = fetch.max_bytes;
    wire.founded_at = fetch.founded_at.value();
    wire.history_id = fetch.history;
    wire.wants_history = fetch.wants_lineage;
    auto& topic = wire.topics.emplace_back();
    topic.topic = kQuorumTopic;
    topic.topic_id = kMetadataTopicId;
    auto& partition = topic.partitions.emplace_back();
    partition.current_leader_epoch = fetch.epoch.value();
    partition.fetch_offset = fetch.log.end.value();
    partition.last_fetched_epoch = fetch.log.epoch.value();
    partition.partition_max_bytes = fetch.max_bytes;
    partition.replica_directory_id = fetch.replica.directory;
    partition.high_watermark = fetch.high_watermark.value();
    return encoded(wire);
}

EncodedRequest encode(const SnapshotRequest& piece, const std::string& cluster_id) {
    protocol::FetchSnapshotRequest wire;
    wire.cluster_id = cluster_id;
    wire.replica_id = piece.replica.id.value();
    wire.max_bytes = piece.max_bytes;
    auto& topic = wire.topics.emplace_back();
    topic.name = kQuorumTopic;
    auto& partition = topic.partitions.emplace_back();
    partition.current_leader_epoch = piece.epoch.value();
    partition.snapshot_id = {piece.id.end.value(), piece.id.epoch.value()};
    partition.position = piece.position;
    partition.replica_directory_id = piece.replica.directory;
    return encoded(wire);
}

EncodedRequest encode(const VoterRequest& change, const std::string& cluster_id) {
    const auto fill = [&](auto wire) {
        wire.cluster_id = cluster_id;
        wire.voter_id = change.voter.key.id.value();
        wire.voter_directory_id = change.voter.key.directory;
        return wire;
    };
    if (change.kind == VoterRequest::Kind::remove) {
        return encoded(fill(protocol::RemoveRaftVoterRequest{}));
    }
    if (change.kind == VoterRequest::Kind::add) {
        auto add = fill(protocol::AddRaftVoterRequest{});
        add.timeout_ms = milliseconds(change.timeout);
        add.ack_when_committed = change.when_committed;
        put_endpoints(change.voter.endpoints, add.listeners);
        return encoded(add);
    }
    auto update = fill(protocol::UpdateRaftVoterRequest{});
    update.current_leader_epoch = change.epoch.value();
    update.kraft_version_feature = {change.voter.min_kraft_version, change.voter.max_kraft_version};
    put_endpoints(change.voter.endpoints, update.listeners);
    return encoded(update);
}

// What others ask.

template <class Wire>
Result<Wire> read_any(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(auto request, protocol::decode<Wire>(std::move(body), version));
    if (request.cluster_id && *request.cluster_id != cluster_id) {
        return fail(
            ErrorCode::inconsistent_cluster_id,
            fmt::format("the request has cluster id {}, but this node belongs to cluster {}",
                        *request.cluster_id, cluster_id));
    }
    return request;
}

template <class Wire>
Result<Wire> read_wire(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(auto request, read_any<Wire>(version, std::move(body), cluster_id));
    if (request.topics.size() != 1 || request.topics.front().partitions.size() != 1) {
        return fail(ErrorCode::invalid_request,
                    "a quorum request must contain exactly one partition");
    }
    return request;
}

Status require_metadata(bool is_it) {
    if (is_it) return {};
    return fail(ErrorCode::invalid_request, "only __cluster_metadata-0 has a quorum");
}

template <class Wire>
Status check_partition(const Wire& request) {
    const auto& topic = request.topics.front();
    return require_metadata(topic.topic_name == kQuorumTopic &&
                            topic.partitions.front().partition_index == 0);
}

Result<Request> read_vote(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire, read_wire<protocol::VoteRequest>(version, std::move(body), cluster_id));
    TRY_STATUS(check_partition(wire));
    const auto& partition = wire.topics.front().partitions.front();
    VoteRequest vote;
    vote.epoch = LeaderEpoch{partition.replica_epoch};
    vote.candidate = {BrokerId{partition.replica_id}, partition.replica_directory_id};
    vote.log = {LeaderEpoch{partition.last_offset_epoch}, Offset{partition.last_offset}};
    vote.pre_vote = partition.pre_vote;
    vote.voter = {BrokerId{wire.voter_id}, partition.voter_directory_id};
    vote.founded_at = WallTime{wire.founded_at};
    vote.history = wire.history_id;
    vote.is_recovering = wire.is_recovering;
    return vote;
}

Result<Request> read_begin(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire,
        read_wire<protocol::BeginQuorumEpochRequest>(version, std::move(body), cluster_id));
    TRY_STATUS(check_partition(wire));
    const auto& partition = wire.topics.front().partitions.front();
    BeginEpochRequest begin;
    begin.leader = {BrokerId{partition.leader_id}, LeaderEpoch{partition.leader_epoch},
                    endpoints_of(wire.leader_endpoints)};
    begin.voter = {BrokerId{wire.voter_id}, partition.voter_directory_id};
    begin.founded_at = WallTime{wire.founded_at};
    begin.history = wire.history_id;
    return begin;
}

Result<Request> read_end(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire,
        read_wire<protocol::EndQuorumEpochRequest>(version, std::move(body), cluster_id));
    TRY_STATUS(check_partition(wire));
    const auto& partition = wire.topics.front().partitions.front();
    EndEpochRequest end;
    end.leader = {BrokerId{partition.leader_id}, LeaderEpoch{partition.leader_epoch},
                  endpoints_of(wire.leader_endpoints)};
    for (const int32_t id : partition.preferred_successors) {
        end.successors.push_back({BrokerId{id}, {}});
    }
    for (const auto& one : partition.preferred_candidates) {
        end.successors.push_back({BrokerId{one.candidate_id}, one.candidate_directory_id});
    }
    end.founded_at = WallTime{wire.founded_at};
    end.history = wire.history_id;
    return end;
}

Result<Request> read_fetch(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire, read_wire<protocol::FetchRequest>(version, std::move(body), cluster_id));
    const auto& topic = wire.topics.front();
    const auto& partition = topic.partitions.front();
    const bool named = version < kFirstFetchWithIds ? topic.topic == kQuorumTopic
                                                    : topic.topic_id == kMetadataTopicId;
    TRY_STATUS(require_metadata(named && partition.partition == 0 && wire.max_wait_ms >= 0));
    FetchRequest fetch;
    fetch.epoch = LeaderEpoch{partition.current_leader_epoch};
    const int32_t replica = std::max(wire.replica_id, wire.replica_state.replica_id);
    fetch.replica = {BrokerId{replica}, partition.replica_directory_id};
    fetch.log = {LeaderEpoch{partition.last_fetched_epoch}, Offset{partition.fetch_offset}};
    fetch.high_watermark = Offset{partition.high_watermark};
    fetch.max_wait = std::chrono::milliseconds(wire.max_wait_ms);
    fetch.max_bytes = std::min(wire.max_bytes, partition.partition_max_bytes);
    fetch.founded_at = WallTime{wire.founded_at};
    fetch.history = wire.history_id;
    fetch.wants_lineage = wire.wants_history;
    return fetch;
}

Result<Request> read_snapshot(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire,
        read_wire<protocol::FetchSnapshotRequest>(version, std::move(body), cluster_id));
    const auto& topic = wire.topics.front();
    const auto& partition = topic.partitions.front();
    TRY_STATUS(require_metadata(topic.name == kQuorumTopic && partition.partition == 0));
    SnapshotRequest piece;
    piece.epoch = LeaderEpoch{partition.current_leader_epoch};
    piece.replica = {BrokerId{wire.replica_id}, partition.replica_directory_id};
    piece.id = {Offset{partition.snapshot_id.end_offset}, LeaderEpoch{partition.snapshot_id.epoch}};
    piece.position = partition.position;
    piece.max_bytes = wire.max_bytes;
    return piece;
}

template <class Wire>
VoterRequest change_of(VoterRequest::Kind kind, const Wire& wire) {
    VoterRequest change;
    change.kind = kind;
    change.voter.key = {BrokerId{wire.voter_id}, wire.voter_directory_id};
    return change;
}

Result<Request> read_add(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire,
        read_any<protocol::AddRaftVoterRequest>(version, std::move(body), cluster_id));
    VoterRequest add = change_of(VoterRequest::Kind::add, wire);
    add.voter.endpoints = endpoints_of(wire.listeners);
    add.when_committed = wire.ack_when_committed;
    add.timeout = std::chrono::milliseconds(std::max(wire.timeout_ms, 0));
    return add;
}

Result<Request> read_remove(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire,
        read_any<protocol::RemoveRaftVoterRequest>(version, std::move(body), cluster_id));
    return change_of(VoterRequest::Kind::remove, wire);
}

Result<Request> read_update(int16_t version, Buffer body, const std::string& cluster_id) {
    TRY(const auto wire,
        read_any<protocol::UpdateRaftVoterRequest>(version, std::move(body), cluster_id));
    VoterRequest update = change_of(VoterRequest::Kind::update, wire);
    update.epoch = LeaderEpoch{wire.current_leader_epoch};
    update.voter.endpoints = endpoints_of(wire.listeners);
    update.voter.min_kraft_version = wire.kraft_version_feature.min_supported_version;
    update.voter.max_kraft_version = wire.kraft_version_feature.max_supported_version;
    return update;
}

}  // namespace

EncodedRequest encode_request(const Request& request, const std::string& cluster_id) {
    return std::visit([&](const auto& one) { return encode(one, cluster_id); }, request);
}

Result<Request> decode_request(ApiKey key,
                               int16_t version,
                               Buffer body,
                               const std::string& cluster_id) {
    switch (key) {
        case ApiKey::vote: return read_vote(version, std::move(body), cluster_id);
        case ApiKey::begin_quorum_epoch: return read_begin(version, std::move(body), cluster_id);
        case ApiKey::end_quorum_epoch: return read_end(version, std::move(body), cluster_id);
        case ApiKey::fetch: return read_fetch(version, std::move(body), cluster_id);
        case ApiKey::fetch_snapshot: return read_snapshot(version, std::move(body), cluster_id);
        case ApiKey::add_raft_voter: return read_add(version, std::move(body), cluster_id);
        case ApiKey::remove_raft_voter: return read_remove(version, std::move(body), cluster_id);
        case ApiKey::update_raft_voter: return read_update(version, std::move(body), cluster_id);
        default: return fail(ErrorCode::unsupported_version, "not a metadata quorum request");
    }
}

}  // namespace ottla::raft
