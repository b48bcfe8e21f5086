// SPDX-License-Identifier: Apache-2.0
// How far groups have read: committed, told, forgotten.
#include <fmt/format.h>

#include "base/interval.h"
#include "coordinator/java_string.h"
#include "features/groups/cluster_facts.h"
#include "features/groups/group_records.h"
#include "features/groups/group_requests.h"
#include "features/groups/group_settings.h"
#include "features/groups/group_type.h"
#include "features/groups/groups.h"
#include "features/groups/offsets/group_offsets.h"

namespace ottla::coordinator {

namespace {

/// From this version of TxnOffsetCommit on, clients know GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319).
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
    if (settings_.faults.planted("commit-old-generation")) return {};
    return type_of(who.group).check_commit(who, version);
}

CommitRule Groups::transaction_rule(const Committer& who, int16_t version) const {
    CommitRule rule = type_of(who.group).check_transactional_commit(who);
    if (version >= kFirstTransactionalWithOwnCodes) return rule;
    const bool is_newer_code =
        rule.error == ErrorCode::stale_member_epoch || rule.error == ErrorCode::group_id_not_found;
    if (is_newer_code) rule.error = ErrorCode::illegal_generation;
    if (rule.stale != ErrorCode::none) rule.stale = ErrorCode::illegal_generation;
    return rule;
}

bool Groups::fits(const std::optional<std::string>& metadata) const {
    return !metadata || utf16_length(*metadata) <= settings_.offset_metadata_max_bytes;
}

/// A commit that only replaces offsets is never refused for the budget.
template <class Request>
ErrorCode Groups::check_growth(const Request& request, Instant now) const {
    if (const ErrorCode code = check_size(request); code != ErrorCode::none) return code;
    const GroupOffsets::ByTopic no_topics;
    const GroupOffsets::ByTopic* const stored = offsets_.of(request.group_id);
    const GroupOffsets::ByTopic& topics = stored == nullptr ? no_topics : *stored;
    size_t bytes = 0;
    for (const auto& topic : request.topics) {
        const auto known = topics.find(topic.name);
        for (const auto& one : topic.partitions) {
            if (known != topics.end() && known->second.contains(one.partition_index)) continue;
            bytes += GroupOffsets::kOffsetBytes +
                     (one.committed_metadata ? one.committed_metadata->size() : 0);
        }
    }
    if (bytes > 0 && stored == nullptr)
        bytes += 3 * map_entry_bytes<GroupOffsets::ByTopic>(request.group_id);
    const Status admitted = admit(request.group_id, bytes, now);
    return admitted ? ErrorCode::none : admitted.error().code;
}

/// Each partition's answer and, if it may be committed, its record.
template <class Response, class Request>
Response Groups::record(const Request& request,
                        const Committer& who,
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
            const bool is_owner =
                rule.stale == ErrorCode::none ||
                type_of(who.group).owned_since(who, topic.name, one.partition_index);
            ErrorCode code = is_owner ? ErrorCode::none : rule.stale;
            if (!fits(one.committed_metadata)) code = ErrorCode::offset_metadata_too_large;
            answer.partitions.push_back({one.partition_index, wire_code(code)});
            if (code != ErrorCode::none) continue;
            const CommittedOffset offset{one.committed_offset,
                                         one.committed_leader_epoch,
                                         false,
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
    const ErrorCode code =
        rule.error == ErrorCode::none ? check_growth(request, turn.moment.now) : rule.error;
    if (code != ErrorCode::none) {
        turn.effects.reply(ticket, error_answer(request, code));
        return;
    }
    type_of(who.group).committed(who, turn);
    const WallTime now = turn.moment.wall;
    std::optional<WallTime> expires_at;
    if (request.retention_time_ms != -1) {
        const int64_t most = std::numeric_limits<int64_t>::max() - now.value();
        expires_at = WallTime{now.value() + std::min(request.retention_time_ms, most)};
    }
    Write write;
    auto response =
        record<protocol::OffsetCommitResponse>(request, who, rule, now, expires_at, write);
    finish(ticket, std::move(response), std::move(write), turn);
}

void Groups::commit_mirrored(Ticket ticket,
                             const protocol::OffsetCommitRequest& request,
                             const std::vector<WallTime>& adopted_at,
                             bool ignores_members,
                             Turn step) {
    const std::string& group = request.group_id;
    const Committer nobody{group, request.member_id, request.group_instance_id, -1};
    const ErrorCode rule = commit_rule(nobody, request.kMaxVersion).error;
    const bool has_members = rule == ErrorCode::unknown_member_id;
    ErrorCode code = rule == ErrorCode::none || has_members ? check_growth(request, step.moment.now)
                                                            : ErrorCode::non_empty_group;
    if (code != ErrorCode::none) return step.effects.reply(ticket, code);
    Write write{.atomic = false};
    for (size_t i = 0; i < request.topics.size(); ++i) {
        const auto& topic = request.topics[i];
        if (has_members && !ignores_members && type_of(group).reads_topic(group, topic.name)) {
            code = ErrorCode::non_empty_group;
            continue;
        }
        for (const auto& one : topic.partitions) {
            const CommittedOffset* old = offsets_.find(group, topic.name, one.partition_index);
            if (old != nullptr && old->is_of_other_topic(topic.topic_id)) old = nullptr;
            const bool is_clients =
                offsets_.has_open(group, topic.name, one.partition_index) ||
                (old != nullptr && !old->is_mirrored && old->committed_at >= adopted_at.at(i));
            if (is_clients && !settings_.faults.planted("mirror-over-commits")) {
                code = ErrorCode::non_empty_group;
                continue;
            }
            if (one.committed_offset < 0) {
                write.records.push_back(offset_tombstone(group, topic.name, one.partition_index));
                continue;
            }
            // The source's leader epochs mean nothing here.
            const CommittedOffset offset{.offset = one.committed_offset,
                                         .is_mirrored = true,
                                         .metadata = one.committed_metadata.value_or(""),
                                         .committed_at = step.moment.wall,
                                         .topic_id = topic.topic_id};
            // One that does not change is written again long before it would expire.
            const bool is_current = old != nullptr && old->is_mirrored &&
                                    old->offset == offset.offset &&
                                    old->metadata == offset.metadata &&
                                    offset.committed_at.value() - old->committed_at.value() <
                                        settings_.offsets_retention_ms / 8;
            if (!is_current)
                write.records.push_back(
                    offset_record(group, topic.name, one.partition_index, offset));
        }
    }
    if (write.records.empty()) return step.effects.reply(ticket, code, offsets_.changed(group));
    finish(ticket, code, std::move(write), step);
}

void Groups::commit_in_transaction(Ticket ticket,
                                   int16_t version,
                                   const protocol::TxnOffsetCommitRequest& request,
                                   Turn turn) {
    const Committer who{request.group_id, request.member_id, request.group_instance_id,
                        request.generation_id_or_member_epoch};
    const CommitRule rule = transaction_rule(who, version);
    const ErrorCode code =
        rule.error == ErrorCode::none ? check_growth(request, turn.moment.now) : rule.error;
    if (code != ErrorCode::none) {
        turn.effects.reply(ticket, error_answer(request, code));
        return;
    }
    Write write{.transaction = ProducerId{request.producer_id},
                .transaction_epoch = ProducerEpoch{request.producer_epoch}};
    const WallTime now = turn.moment.wall;
    auto response =
        record<protocol::TxnOffsetCommitResponse>(request, who, rule, now, std::nullopt, write);
    finish(ticket, std::move(response), std::move(write), turn);
}

void Groups::fetch(Ticket ticket, const OffsetsAsked& asked, Turn turn) const {
    OffsetFetchResponse::OffsetFetchResponseGroup response;
    response.group_id = asked.group;
    const FetchCheck check =
        type_of(asked.group).check_fetch(asked.group, asked.member, asked.member_epoch);
    if (check.error != ErrorCode::none) {
        response.error_code = wire_code(check.error);
        turn.effects.reply(ticket, std::move(response), check.as_of);
        return;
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

void Groups::delete_offsets(Ticket ticket,
                            const protocol::OffsetDeleteRequest& request,
                            Turn turn) {
    const GroupType& type = type_of(request.group_id);
    ErrorCode refused = type.check_offset_delete(request.group_id);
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
        const bool is_read = type.reads_topic(request.group_id, topic.name);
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

struct Groups::DeletedTopics {
    std::set<std::string> names;
    /// Those that still have offsets of them.
    std::set<std::string> groups;
};

void Groups::topics_deleted(const std::set<std::string>& topics, Turn turn) {
    forget_deleted_share_topics(turn);
    remove_offsets_of(std::make_unique<DeletedTopics>(topics, offsets_.readers_of(topics)), turn);
}

/// In a chain of small writes, with no other input in between.
void Groups::remove_offsets_of(std::unique_ptr<DeletedTopics> deleted, Turn step) const {
    const std::set<std::string>& topics = deleted->names;
    Write write{.atomic = false};
    while (!deleted->groups.empty() && write.records.size() < PeriodicWalk::kSlice) {
        const std::string group = deleted->groups.extract(deleted->groups.begin()).value();
        std::set<std::pair<std::string, int32_t>> gone = offsets_.open_partitions(group);
        if (const GroupOffsets::ByTopic* read = offsets_.of(group)) {
            for (const auto& [topic, partitions] : *read) {
                if (!topics.contains(topic)) continue;
                for (const auto& [partition, offset] : partitions) gone.emplace(topic, partition);
            }
        }
        for (const auto& [topic, partition] : gone) {
            if (!topics.contains(topic)) continue;
            write.records.push_back(offset_tombstone(group, topic, partition));
        }
    }
    if (!deleted->groups.empty()) {
        write.next =
            follow_up([this, rest = std::move(deleted)](const Status& appended, Turn next) mutable {
                if (appended) remove_offsets_of(std::move(rest), next);
            });
    }
    if (!write.records.empty()) step.effects.writes.push_back(std::move(write));
}

/// Writes tombstones for the expired offsets of each group that it visits, and for the group with its last one.
class Groups::Expiry final : public GroupVisitor {
public:
    Expiry(const Groups& groups,
           const GroupType& type,
           WallTime now,
           std::vector<StateRecord>& tombstones)
        : offsets_(groups.offsets_),
          retention_ms_(groups.settings_.offsets_retention_ms),
          type_(type),
          now_(now),
          tombstones_(tombstones) {}

    size_t visit(const std::string& group, const OffsetRetention& retention) override {
        size_t visited = 1;
        bool has_offsets = offsets_.has_open(group);
        const GroupOffsets::ByTopic none;
        const GroupOffsets::ByTopic* topics = offsets_.of(group);
        GroupOffsets::UnreadSince unread;
        for (const auto& [topic, partitions] : topics == nullptr ? none : *topics) {
            visited += partitions.size();
            if (!retention.may_expire || type_.reads_topic(group, topic)) {
                has_offsets = true;
                continue;
            }
            // While the group has members, its rebalances must not restart the time of a topic that it gave up.
            WallTime since = retention.changed_at;
            if (!retention.is_empty) {
                since = offsets_.unread_since(group).try_emplace(topic, since).first->second;
                unread.emplace(topic, since);
            }
            for (const auto& [partition, offset] : partitions) {
                if (is_expired(offset, since) && !offsets_.has_open(group, topic, partition)) {
                    tombstones_.push_back(offset_tombstone(group, topic, partition));
                } else {
                    has_offsets = true;
                }
            }
        }
        if (topics != nullptr && retention.may_expire)
            offsets_.unread_since(group) = std::move(unread);
        if (!has_offsets && retention.is_removable) type_.add_tombstones(group, tombstones_);
        return visited;
    }

private:
    [[nodiscard]] bool is_expired(const CommittedOffset& offset, WallTime unread_since) const {
        if (offset.expires_at) return now_ >= *offset.expires_at;
        const WallTime since = std::max(unread_since, offset.committed_at);
        return now_.value() - since.value() >= retention_ms_;
    }

    GroupOffsets& offsets_;
    const int64_t retention_ms_;
    const GroupType& type_;
    const WallTime now_;
    std::vector<StateRecord>& tombstones_;
};

void Groups::clean_up(Turn turn) {
    const Duration interval = interval_of(settings_.offsets_check_interval_ms);
    Write write{.atomic = false};
    for (Type& type : types_) {
        Expiry expiry(*this, *type.groups, turn.moment.wall, write.records);
        type.groups->visit_slice(type.expiry, turn.moment.now, interval, expiry);
    }
    if (write.records.empty()) return;
    turn.effects.notes.push_back(
        fmt::format("removed {} expired group and offset records", write.records.size()));
    turn.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::coordinator
