// SPDX-License-Identifier: Apache-2.0
// The answers of the quorum's members, written and read.
#include <utility>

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
#include "records/batch.h"

namespace ottla::raft {
namespace {

using protocol::ApiKey;

// What others answer.

ErrorCode code_of(int16_t wire) { return static_cast<ErrorCode>(wire); }

template <class Wire>
std::vector<VoterEndpoint> endpoints_of_node(const Wire& nodes, int32_t id) {
    for (const auto& node : nodes) {
        if (node.node_id != id) continue;
        return {VoterEndpoint{"", node.host, static_cast<uint16_t>(node.port)}};
    }
    return {};
}

Error not_asked_for() {
    return {ErrorCode::malformed, "the response is not for the metadata partition"};
}

/// The part that Vote, BeginQuorumEpoch and EndQuorumEpoch have in common.
template <class Wire>
Result<Answer> read_common(const Wire& response) {
    if (response.error_code != 0) return Answer{code_of(response.error_code), {}};
    if (response.topics.size() != 1 || response.topics.front().partitions.size() != 1) {
        return std::unexpected(not_asked_for());
    }
    const auto& partition = response.topics.front().partitions.front();
    return Answer{code_of(partition.error_code),
                  {BrokerId{partition.leader_id}, LeaderEpoch{partition.leader_epoch},
                   endpoints_of_node(response.node_endpoints, partition.leader_id)}};
}

Result<Reply> decode_vote(int16_t version, Buffer body) {
    TRY(const auto response, protocol::decode<protocol::VoteResponse>(std::move(body), version));
    TRY(Answer common, read_common(response));
    const bool granted =
        response.error_code == 0 && response.topics.front().partitions.front().vote_granted;
    return VoteAnswer{std::move(common), granted, response.lacks_log};
}

/// Whole batches with sound checksums; a torn one at the end comes again.
Result<std::vector<Buffer>> cut_batches(Buffer records) {
    std::vector<Buffer> batches;
    BatchCursor cursor(records.span(), BatchCursor::Crc::check);
    BatchStep step = cursor.next();
    for (; step == BatchStep::batch; step = cursor.next()) {
        batches.push_back(records.slice(cursor.position(), cursor.batch().size()));
    }
    if (step == BatchStep::corrupt) return std::unexpected(cursor.error());
    return batches;
}

Result<Reply> decode_fetch(int16_t version, Buffer body) {
    TRY(auto response, protocol::decode<protocol::FetchResponse>(std::move(body), version));
    FetchAnswer answer;
    answer.error = code_of(response.error_code);
    if (answer.error != ErrorCode::none) return answer;
    if (response.responses.size() != 1 || response.responses.front().partitions.size() != 1) {
        return std::unexpected(not_asked_for());
    }
    auto& partition = response.responses.front().partitions.front();
    answer.error = code_of(partition.error_code);
    answer.leader = {
        BrokerId{partition.current_leader.leader_id},
        LeaderEpoch{partition.current_leader.leader_epoch},
        endpoints_of_node(response.node_endpoints, partition.current_leader.leader_id)};
    answer.high_watermark = Offset{partition.high_watermark};
    answer.log_start = Offset{partition.log_start_offset};
    answer.founded_at = WallTime{response.founded_at};
    answer.lineage = Lineage::parse(response.history);
    if (partition.diverging_epoch.epoch >= 0) {
        answer.diverging = LogEnd{LeaderEpoch{partition.diverging_epoch.epoch},
                                  Offset{partition.diverging_epoch.end_offset}};
    }
    if (partition.snapshot_id.epoch >= 0 && partition.snapshot_id.end_offset >= 0) {
        answer.snapshot = SnapshotId{Offset{partition.snapshot_id.end_offset},
                                     LeaderEpoch{partition.snapshot_id.epoch}};
    }
    if (partition.records) {
        TRY(answer.batches, cut_batches(partition.records->flatten()));
    }
    return answer;
}

Result<Reply> decode_snapshot(int16_t version, Buffer body) {
    TRY(const auto response,
        protocol::decode<protocol::FetchSnapshotResponse>(std::move(body), version));
    SnapshotAnswer answer;
    answer.error = code_of(response.error_code);
    if (answer.error != ErrorCode::none) return answer;
    if (response.topics.size() != 1 || response.topics.front().partitions.size() != 1) {
        return std::unexpected(not_asked_for());
    }
    const auto& partition = response.topics.front().partitions.front();
    answer.error = code_of(partition.error_code);
    answer.leader = {
        BrokerId{partition.current_leader.leader_id},
        LeaderEpoch{partition.current_leader.leader_epoch},
        endpoints_of_node(response.node_endpoints, partition.current_leader.leader_id)};
    answer.id = {Offset{partition.snapshot_id.end_offset},
                 LeaderEpoch{partition.snapshot_id.epoch}};
    answer.size = partition.size;
    answer.position = partition.position;
    answer.bytes = partition.unaligned_records.flatten();
    return answer;
}

template <class Wire>
Result<Reply> decode_plain(int16_t version, Buffer body) {
    TRY(const auto response, protocol::decode<Wire>(std::move(body), version));
    TRY(Answer answer, read_common(response));
    return answer;
}

template <class Wire>
Result<Reply> decode_change(int16_t version, Buffer body) {
    TRY(const auto response, protocol::decode<Wire>(std::move(body), version));
    VoterAnswer answer;
    answer.error = code_of(response.error_code);
    answer.message = response.error_message.value_or("");
    return answer;
}

Result<Reply> decode_update(int16_t version, Buffer body) {
    TRY(const auto response,
        protocol::decode<protocol::UpdateRaftVoterResponse>(std::move(body), version));
    const auto& leader = response.current_leader;
    VoterAnswer answer;
    answer.error = code_of(response.error_code);
    answer.leader = {BrokerId{leader.leader_id}, LeaderEpoch{leader.leader_epoch}, {}};
    if (!leader.host.empty()) {
        answer.leader.endpoints = {{"", leader.host, static_cast<uint16_t>(leader.port)}};
    }
    return answer;
}

Result<Reply> decode_voter_reply(VoterRequest::Kind kind, int16_t version, Buffer body) {
    if (kind == VoterRequest::Kind::add) {
        return decode_change<protocol::AddRaftVoterResponse>(version, std::move(body));
    }
    if (kind == VoterRequest::Kind::remove) {
        return decode_change<protocol::RemoveRaftVoterResponse>(version, std::move(body));
    }
    return decode_update(version, std::move(body));
}

// What this node answers.

template <class Wire>
void put_leader_endpoint(const KnownLeader& leader, Wire& nodes) {
    if (leader.id == kNoBroker || leader.endpoints.empty()) return;
    auto& node = nodes.emplace_back();
    node.node_id = leader.id.value();
    node.host = leader.endpoints.front().host;
    node.port = leader.endpoints.front().port;
}

template <class Wire>
Wire common_response(const Answer& answer) {
    Wire response;
    auto& topic = response.topics.emplace_back();
    topic.topic_name = kQuorumTopic;
    auto& partition = topic.partitions.emplace_back();
    partition.error_code = wire_code(answer.error);
    partition.leader_id = answer.leader.id.value();
    partition.leader_epoch = answer.leader.epoch.value();
    put_leader_endpoint(answer.leader, response.node_endpoints);
    return response;
}

Buffer encode_fetch(int16_t version, const FetchAnswer& answer) {
    protocol::FetchResponse response;
    response.founded_at = answer.founded_at.value();
    if (answer.lineage) response.history = answer.lineage->to_text();
    auto& topic = response.responses.emplace_back();
    topic.topic = kQuorumTopic;
    topic.topic_id = kMetadataTopicId;
    auto& partition = topic.partitions.emplace_back();
    partition.error_code = wire_code(answer.error);
    partition.high_watermark = answer.high_watermark.value();
    partition.log_start_offset = answer.log_start.value();
    partition.current_leader = {answer.leader.id.value(), answer.leader.epoch.value()};
    if (answer.diverging) {
        partition.diverging_epoch = {answer.diverging->epoch.value(),
                                     answer.diverging->end.value()};
    }
    if (answer.snapshot) {
        partition.snapshot_id = {answer.snapshot->end.value(), answer.snapshot->epoch.value()};
    }
    for (const Buffer& batch : answer.batches) partition.records->append(batch);
    put_leader_endpoint(answer.leader, response.node_endpoints);
    return protocol::encode(version, response).flatten();
}

Buffer encode_snapshot_piece(int16_t version, const SnapshotAnswer& answer) {
    protocol::FetchSnapshotResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = kQuorumTopic;
    auto& partition = topic.partitions.emplace_back();
    partition.error_code = wire_code(answer.error);
    partition.snapshot_id = {answer.id.end.value(), answer.id.epoch.value()};
    partition.current_leader = {answer.leader.id.value(), answer.leader.epoch.value()};
    partition.size = answer.size;
    partition.position = answer.position;
    partition.unaligned_records = Chain(answer.bytes);
    put_leader_endpoint(answer.leader, response.node_endpoints);
    return protocol::encode(version, response).flatten();
}

template <class Wire>
Buffer encode_change(int16_t version, const VoterAnswer& answer) {
    Wire response;
    response.error_code = wire_code(answer.error);
    if (!answer.message.empty()) response.error_message = answer.message;
    return protocol::encode(version, response).flatten();
}

Buffer encode_voter_reply(ApiKey key, int16_t version, const VoterAnswer& answer) {
    if (key == ApiKey::add_raft_voter) {
        return encode_change<protocol::AddRaftVoterResponse>(version, answer);
    }
    if (key == ApiKey::remove_raft_voter) {
        return encode_change<protocol::RemoveRaftVoterResponse>(version, answer);
    }
    protocol::UpdateRaftVoterResponse response;
    response.error_code = wire_code(answer.error);
    response.current_leader.leader_id = answer.leader.id.value();
    response.current_leader.leader_epoch = answer.leader.epoch.value();
    if (!answer.leader.endpoints.empty()) {
        response.current_leader.host = answer.leader.endpoints.front().host;
        response.current_leader.port = answer.leader.endpoints.front().port;
    }
    return protocol::encode(version, response).flatten();
}

template <class Wire>
Buffer refusal(int16_t version, ErrorCode why) {
    Wire response;
    response.error_code = wire_code(why);
    if constexpr (requires { response.error_message; }) response.error_message = name_of(why);
    return protocol::encode(version, response).flatten();
}

}  // namespace

Result<Reply> decode_reply(const Request& asked, int16_t version, Buffer body) {
    if (std::holds_alternative<VoteRequest>(asked)) return decode_vote(version, std::move(body));
    if (std::holds_alternative<FetchRequest>(asked)) return decode_fetch(version, std::move(body));
    if (std::holds_alternative<SnapshotRequest>(asked)) {
        return decode_snapshot(version, std::move(body));
    }
    if (const auto* const change = std::get_if<VoterRequest>(&asked)) {
        return decode_voter_reply(change->kind, version, std::move(body));
    }
    if (std::holds_alternative<BeginEpochRequest>(asked)) {
        return decode_plain<protocol::BeginQuorumEpochResponse>(version, std::move(body));
    }
    return decode_plain<protocol::EndQuorumEpochResponse>(version, std::move(body));
}

Buffer encode_reply(ApiKey key, int16_t version, const Reply& reply) {
    if (const auto* const fetch = std::get_if<FetchAnswer>(&reply)) {
        return encode_fetch(version, *fetch);
    }
    if (const auto* const piece = std::get_if<SnapshotAnswer>(&reply)) {
        return encode_snapshot_piece(version, *piece);
    }
    if (const auto* const vote = std::get_if<VoteAnswer>(&reply)) {
        auto response = common_response<protocol::VoteResponse>(*vote);
        response.topics.front().partitions.front().vote_granted = vote->granted;
        response.lacks_log = vote->lacks_log;
        return protocol::encode(version, response).flatten();
    }
    if (const auto* const change = std::get_if<VoterAnswer>(&reply)) {
        return encode_voter_reply(key, version, *change);
    }
    const auto& answer = std::get<Answer>(reply);
    const Chain body =
        key == ApiKey::begin_quorum_epoch
            ? protocol::encode(version, common_response<protocol::BeginQuorumEpochResponse>(answer))
            : protocol::encode(version, common_response<protocol::EndQuorumEpochResponse>(answer));
    return body.flatten();
}

Buffer encode_refusal(ApiKey key, int16_t version, ErrorCode why) {
    switch (key) {
        case ApiKey::vote: return refusal<protocol::VoteResponse>(version, why);
        case ApiKey::begin_quorum_epoch:
            return refusal<protocol::BeginQuorumEpochResponse>(version, why);
        case ApiKey::end_quorum_epoch:
            return refusal<protocol::EndQuorumEpochResponse>(version, why);
        case ApiKey::fetch_snapshot: return refusal<protocol::FetchSnapshotResponse>(version, why);
        case ApiKey::add_raft_voter: return refusal<protocol::AddRaftVoterResponse>(version, why);
        case ApiKey::remove_raft_voter:
            return refusal<protocol::RemoveRaftVoterResponse>(version, why);
        case ApiKey::update_raft_voter:
            return refusal<protocol::UpdateRaftVoterResponse>(version, why);
        default: return refusal<protocol::FetchResponse>(version, why);
    }
}

}  // namespace ottla::raft
