// SPDX-License-Identifier: Apache-2.0
// How far groups have read: committed, told, forgotten.
#include <fmt/format.h>

#include "base/interval.h"
#include "coordinator/java_string.h"
#include "features/groups/consumer/consumer_records.h"
#include "features/groups/group_records.h"
#include "features/groups/group_requests.h"
#include "features/groups/groups.h"

namespace ottla::coordinator {

namespace {

/// From here on a client knows a code of its own for a group that is not there.
constexpr int16_t kFirstWithGroupNotFound = 9;
/// The same for TxnOffsetCommit, and for a member epoch that is stale (KIP-1319).
constexpr int16_t kFirstTransactionalWithOwnCodes = 6;

using protocol::OffsetFetchResponse;
using FetchedPartition = OffsetFetchResponse::OffsetFetchResponsePartitions;

FetchedPartition nothing(int32_t partition, ErrorCode code = ErrorCode::none) {
    return {.partition_index = partition,
            .committed_offset = -1,
            .metadata = "",
            .error_code = wire_code(code)};
}

FetchedPartition found(int32_t partition, const CommittedOffset& offset) {
    return {partition, offset.offset, offset.leader_epoch, offset.metadata, 0};
}

/// A request names its group and each topic once, its records do for every partition: what no log
/// would take is refused before it is made.
template <class Request>
ErrorCode check_size(const Request& request) {
    constexpr size_t kMostKeyBytes = 64UZ * 1024 * 1024;
    size_t bytes = 0;
    for (const auto& topic : request.topics) {
        bytes += (request.group_id.size() + topic.name.size()) * topic.partitions.size();
    }
    if (bytes <= kMostKeyBytes) return ErrorCode::none;
    return coordinator_error(ErrorCode::message_too_large);
}

/// Zero when there is no such topic.
Uuid id_of(const ClusterFacts& cluster, const std::string& name) {
    const metadata::TopicPtr topic = cluster.topic(name);
    return topic ? topic->id : Uuid{};
}

}  // namespace

CommitRule Groups::commit_rule(const Committer& who, int16_t version) const {
    if (settings_.faults.commit_old_generation) return {};
    if (const ConsumerGroup* group = consumers_.find(who.group)) {
        return consumers_.check_commit(*group, who, version);
    }
    return {.refusal = check_commit(who, version)};
}

ErrorCode Groups::check_commit(const Committer& who, int16_t version) const {
    const bool is_plain = who.generation < 0 && who.member.empty() && !who.instance;
    if (const auto foreign = foreign_.find(who.group); foreign != foreign_.end()) {
        const bool is_open = who.generation < 0 && foreign->second.members.empty();
        return is_open ? ErrorCode::none : ErrorCode::unknown_member_id;
    }
    const ClassicGroup* group = find(who.group);
    if (group == nullptr) {
        // Somebody who assigns partitions by hand, or an administrator: a simple group begins.
        if (who.generation < 0) return ErrorCode::none;
        return version >= kFirstWithGroupNotFound ? ErrorCode::group_id_not_found
                                                  : ErrorCode::illegal_generation;
    }
    if (who.generation < 0 && group->is(State::empty)) return ErrorCode::none;
    if (is_plain) return ErrorCode::unknown_member_id;
    const ErrorCode member = group->check_member(who.member, who.instance);
    if (member != ErrorCode::none) return member;
    if (who.generation != group->generation()) return ErrorCode::illegal_generation;
    // Who has not seen the new assignment must not speak for the old one; before the join is over
    // it still may.
    return group->is(State::completing_rebalance) ? ErrorCode::rebalance_in_progress
                                                  : ErrorCode::none;
}

CommitRule Groups::transaction_rule(const Committer& who, int16_t version) const {
    const ConsumerGroup* group = consumers_.find(who.group);
    CommitRule rule = group != nullptr ? consumers_.check_transactional(*group, who)
                                       : CommitRule{.refusal = check_transactional(who)};
    if (version >= kFirstTransactionalWithOwnCodes) return rule;
    const bool is_newer_code = rule.refusal == ErrorCode::stale_member_epoch ||
                               rule.refusal == ErrorCode::group_id_not_found;
    if (is_newer_code) rule.refusal = ErrorCode::illegal_generation;
    rule.stale = ErrorCode::illegal_generation;
    return rule;
}

ErrorCode Groups::check_transactional(const Committer& who) const {
    const bool is_plain = who.generation < 0 && who.member.empty() && !who.instance;
    if (foreign_.contains(who.group)) {
        return is_plain ? ErrorCode::none : ErrorCode::unknown_member_id;
    }
    const ClassicGroup* group = find(who.group);
    if (group == nullptr) {
        return who.generation < 0 ? ErrorCode::none : ErrorCode::group_id_not_found;
    }
    if (is_plain || (who.generation < 0 && group->is(State::empty))) return ErrorCode::none;
    const ErrorCode member = group->check_member(who.member, who.instance);
    if (member != ErrorCode::none) return member;
    return who.generation == group->generation() ? ErrorCode::none : ErrorCode::illegal_generation;
}

bool Groups::fits(const std::optional<std::string>& metadata) const {
    return !metadata || utf16_length(*metadata) <= settings_.offset_metadata_max_bytes;
}

/// Each partition's answer and, if it may be committed, its record.
template <class Response, class Request>
Response Groups::record(const Request& request,
                        const CommitRule& rule,
                        WallTime now,
                        std::optional<WallTime> expires_at,
                        Write& write) const {
    Response response;
    for (const auto& topic : request.topics) {
        auto& answer = response.topics.emplace_back();
        answer.name = topic.name;
        answer.topic_id = topic.topic_id;
        for (const auto& one : topic.partitions) {
            const ErrorCode code =
                fits(one.committed_metadata)
                    ? consumers_.check_partition(rule, topic.name, one.partition_index)
                    : ErrorCode::offset_metadata_too_large;
            answer.partitions.push_back({one.partition_index, wire_code(code)});
            if (code != ErrorCode::none) continue;
            const CommittedOffset offset{one.committed_offset,
                                         one.committed_leader_epoch,
                                         one.committed_metadata.value_or(""),
                                         now,
                                         expires_at,
                                         {},
                                         topic.topic_id};
            write.records.push_back(
                offset_record(request.group_id, topic.name, one.partition_index, offset));
        }
    }
    return response;
}

/// Answers with the commit of the records, or at once when there are none.
template <class Response>
void Groups::finish(Ticket ticket, Response response, Write write, Turn turn) const {
    if (write.records.empty()) {
        turn.effects.reply(ticket, std::move(response));
        return;
    }
    write.replies.push_back({ticket, Answer::of(std::move(response))});
    turn.effects.writes.push_back(std::move(write));
}

void Groups::commit(Ticket ticket,
                    int16_t version,
                    const protocol::OffsetCommitRequest& request,
                    Turn turn) {
    const Committer who{request.group_id, request.member_id, request.group_instance_id,
                        request.generation_id_or_member_epoch};
    const CommitRule rule = commit_rule(who, version);
    const ErrorCode code = rule.refusal == ErrorCode::none ? check_size(request) : rule.refusal;
    if (code != ErrorCode::none) {
        turn.effects.reply(ticket, error_answer(request, code));
        return;
    }
    if (const ClassicGroup* group = find(request.group_id)) {
        const ClassicMember* member = group->find(request.member_id);
        if (member != nullptr) keep_alive(*group, *member, turn);
    }
    const WallTime now = turn.moment.wall;
    std::optional<WallTime> expires_at;
    if (request.retention_time_ms != -1) {
        const int64_t most = std::numeric_limits<int64_t>::max() - now.value();
        expires_at = WallTime{now.value() + std::min(request.retention_time_ms, most)};
    }
    Write write;
    auto response = record<protocol::OffsetCommitResponse>(request, rule, now, expires_at, write);
    finish(ticket, std::move(response), std::move(write), turn);
}

void Groups::commit_in_transaction(Ticket ticket,
                                   int16_t version,
                                   const protocol::TxnOffsetCommitRequest& request,
                                   Turn turn) {
    const Committer who{request.group_id, request.member_id, request.group_instance_id,
                        request.generation_id_or_member_epoch};
    const CommitRule rule = transaction_rule(who, version);
    const ErrorCode code = rule.refusal == ErrorCode::none ? check_size(request) : rule.refusal;
    if (code != ErrorCode::none) {
        turn.effects.reply(ticket, error_answer(request, code));
        return;
    }
    Write write{.transaction = ProducerId{request.producer_id},
                .transaction_epoch = ProducerEpoch{request.producer_epoch}};
    const WallTime now = turn.moment.wall;
    auto response =
        record<protocol::TxnOffsetCommitResponse>(request, rule, now, std::nullopt, write);
    finish(ticket, std::move(response), std::move(write), turn);
}

void Groups::fetch(Ticket ticket, const OffsetsAsked& asked, Turn turn) const {
    OffsetFetchResponse::OffsetFetchResponseGroup response;
    response.group_id = asked.group;
    if (const ConsumerGroup* group = consumers_.find(asked.group)) {
        const ErrorCode code =
            ConsumerGroups::check_fetch(*group, asked.member, asked.member_epoch);
        if (code != ErrorCode::none) {
            response.error_code = wire_code(code);
            turn.effects.reply(ticket, std::move(response), group->changed());
            return;
        }
    }
    const GroupOffsets::ByTopic* topics = offsets_.of(asked.group);
    const auto tell = [&](const std::string& topic, const Uuid& id, int32_t partition) {
        if (asked.require_stable && offsets_.has_open(asked.group, topic, partition)) {
            return nothing(partition, ErrorCode::unstable_offset_commit);
        }
        const CommittedOffset* offset = offsets_.find(asked.group, topic, partition);
        // Its tombstone was never written. Nor is it now: our metadata may be the older of the two.
        if (offset == nullptr || offset->is_of_other_topic(id)) return nothing(partition);
        return found(partition, *offset);
    };
    if (asked.topics) {
        for (const auto& topic : *asked.topics) {
            auto& answer = response.topics.emplace_back();
            answer.name = topic.name;
            answer.topic_id = topic.topic_id;
            const Uuid id = topic.topic_id.is_zero() ? id_of(cluster_, topic.name) : topic.topic_id;
            for (const int32_t partition : topic.partition_indexes) {
                answer.partitions.push_back(tell(topic.name, id, partition));
            }
        }
    } else if (topics != nullptr) {
        for (const auto& [topic, partitions] : *topics) {
            auto& answer = response.topics.emplace_back();
            answer.name = topic;
            const Uuid id = id_of(cluster_, topic);
            for (const auto& [partition, offset] : partitions) {
                if (offset.is_of_other_topic(id)) continue;
                answer.partitions.push_back(tell(topic, id, partition));
            }
            if (answer.partitions.empty()) response.topics.pop_back();
        }
    }
    turn.effects.reply(ticket, std::move(response), offsets_.changed(asked.group));
}

ErrorCode Groups::check_offset_delete(const std::string& group) const {
    if (foreign_.contains(group) || consumers_.find(group) != nullptr) return ErrorCode::none;
    const ClassicGroup* found = find(group);
    if (found == nullptr) return ErrorCode::group_id_not_found;
    // Only of consumers is it known what they read.
    const bool may_read_all = !found->is(State::empty) && !found->is_consumer_type();
    return may_read_all ? ErrorCode::non_empty_group : ErrorCode::none;
}

bool Groups::reads_topic(const std::string& group, const std::string& topic) const {
    if (const ConsumerGroup* found = consumers_.find(group)) return found->reads_topic(topic);
    if (const auto foreign = foreign_.find(group); foreign != foreign_.end()) {
        return !foreign->second.members.empty();
    }
    const ClassicGroup* found = find(group);
    return found != nullptr && found->reads_topic(topic);
}

void Groups::delete_offsets(Ticket ticket,
                            const protocol::OffsetDeleteRequest& request,
                            Turn turn) {
    ErrorCode refused = check_offset_delete(request.group_id);
    if (refused == ErrorCode::none) refused = check_size(request);
    if (refused != ErrorCode::none) {
        turn.effects.reply(ticket, error_answer(request, refused));
        return;
    }
    Write write;
    protocol::OffsetDeleteResponse response;
    for (const auto& topic : request.topics) {
        auto& answer = response.topics.emplace_back();
        answer.name = topic.name;
        const bool is_read = reads_topic(request.group_id, topic.name);
        const ErrorCode code = is_read ? ErrorCode::group_subscribed_to_topic : ErrorCode::none;
        for (const auto& one : topic.partitions) {
            const int32_t index = one.partition_index;
            answer.partitions.push_back({index, wire_code(code)});
            const bool is_known = offsets_.find(request.group_id, topic.name, index) != nullptr ||
                                  offsets_.has_open(request.group_id, topic.name, index);
            if (!is_read && is_known) {
                write.records.push_back(offset_tombstone(request.group_id, topic.name, index));
            }
        }
    }
    if (write.records.empty()) {
        turn.effects.reply(ticket, std::move(response), offsets_.changed(request.group_id));
        return;
    }
    write.replies.push_back({ticket, Answer::of(std::move(response))});
    turn.effects.writes.push_back(std::move(write));
}

void Groups::remove_offsets(const std::string& group, std::vector<StateRecord>& tombstones) const {
    if (const GroupOffsets::ByTopic* topics = offsets_.of(group)) {
        for (const auto& [topic, partitions] : *topics) {
            for (const auto& [partition, offset] : partitions) {
                tombstones.push_back(offset_tombstone(group, topic, partition));
            }
        }
    }
    for (const auto& [topic, partition] : offsets_.open_partitions(group)) {
        if (offsets_.find(group, topic, partition) != nullptr) continue;
        tombstones.push_back(offset_tombstone(group, topic, partition));
    }
}

void Groups::topics_deleted(const std::set<std::string>& topics, Turn turn) {
    Write write{.atomic = false};
    for (const std::string& group : offsets_.readers_of(topics)) {
        std::vector<StateRecord> all;
        std::set<std::pair<std::string, int32_t>> gone = offsets_.open_partitions(group);
        if (const GroupOffsets::ByTopic* read = offsets_.of(group)) {
            for (const auto& [topic, partitions] : *read) {
                for (const auto& [partition, offset] : partitions) gone.emplace(topic, partition);
            }
        }
        for (const auto& [topic, partition] : gone) {
            if (!topics.contains(topic)) continue;
            write.records.push_back(offset_tombstone(group, topic, partition));
        }
    }
    if (!write.records.empty()) turn.effects.writes.push_back(std::move(write));
}

bool Groups::is_expired(const ClassicGroup& group,
                        const CommittedOffset& offset,
                        WallTime now) const {
    if (offset.expires_at) return now >= *offset.expires_at;
    WallTime since = offset.committed_at;
    // A group's offsets live as long as it is used, and then for the whole retention (KIP-211).
    if (group.protocol_type() && group.is(State::empty) && group.state_since() != kNoTimestamp) {
        since = group.state_since();
    }
    return now.value() - since.value() >= settings_.offsets_retention_ms;
}

bool Groups::is_expired(const ConsumerGroup&, const CommittedOffset& offset, WallTime now) const {
    if (offset.expires_at) return now >= *offset.expires_at;
    return now.value() - offset.committed_at.value() >= settings_.offsets_retention_ms;
}

namespace {

/// Of others it is not known what they read.
bool may_lose_offsets(const ClassicGroup& group) {
    using State = ClassicGroup::State;
    const bool is_subscribed =
        group.is(State::stable) && group.is_consumer_type() && group.knows_topics();
    return !group.protocol_type() || group.is(State::empty) || is_subscribed;
}
bool may_lose_offsets(const ConsumerGroup&) { return true; }

size_t count(const GroupOffsets::ByTopic* topics) {
    size_t offsets = 0;
    if (topics == nullptr) return offsets;
    for (const auto& [topic, partitions] : *topics) offsets += partitions.size();
    return offsets;
}

}  // namespace

template <class Group>
bool Groups::expire_offsets(const Group& group,
                            WallTime now,
                            std::vector<StateRecord>& tombstones) const {
    const GroupOffsets::ByTopic* topics = offsets_.of(group.id());
    const bool is_open = offsets_.has_open(group.id());
    if (topics == nullptr) return !is_open;
    if (!may_lose_offsets(group)) return false;
    bool all_gone = !is_open;
    for (const auto& [topic, partitions] : *topics) {
        const bool is_read = group.reads_topic(topic);
        for (const auto& [partition, offset] : partitions) {
            const bool goes = !is_read && is_expired(group, offset, now) &&
                              !offsets_.has_open(group.id(), topic, partition);
            if (goes) {
                tombstones.push_back(offset_tombstone(group.id(), topic, partition));
            } else {
                all_gone = false;
            }
        }
    }
    return all_gone;
}

void Groups::clean_up(Turn turn) {
    const Duration interval = interval_of(settings_.offsets_check_interval_ms);
    Write write{.atomic = false};
    const auto classic = [&](const std::string& id, const ClassicGroup& group) {
        const bool is_bare = expire_offsets(group, turn.moment.wall, write.records);
        // Who was given an id a moment ago is about to join.
        if (is_bare && group.is(State::empty) && !group.has_pending()) {
            write.records.push_back(group_tombstone(id));
        }
        return 1 + count(offsets_.of(id));
    };
    const auto consumer = [&](const std::string& id, const ConsumerGroup& group) {
        const bool is_bare = expire_offsets(group, turn.moment.wall, write.records);
        if (is_bare && group.members().empty()) add_group_tombstones(group, write.records);
        return 1 + count(offsets_.of(id));
    };
    classic_cleanup_.take_slice(turn.moment.now, interval, groups_, classic);
    consumer_cleanup_.take_slice(turn.moment.now, interval, consumers_.all(), consumer);
    if (write.records.empty()) return;
    turn.effects.notes.push_back(
        fmt::format("{} records of groups and offsets have expired", write.records.size()));
    turn.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::coordinator
