// SPDX-License-Identifier: Apache-2.0
#include "features/groups/classic/classic_group.h"

#include <algorithm>

#include "ottla/check.h"
#include "protocol/codec.h"
#include "protocol/consumer_protocol.h"

namespace ottla::coordinator {

Buffer ClassicMember::metadata_of(const std::string& protocol) const {
    const auto found = std::ranges::find(protocols, protocol, &ClassicProtocol::name);
    return found == protocols.end() ? Buffer{} : found->metadata;
}

std::string_view name_of(ClassicGroup::State state) {
    switch (state) {
        case ClassicGroup::State::empty: return "Empty";
        case ClassicGroup::State::preparing_rebalance: return "PreparingRebalance";
        case ClassicGroup::State::completing_rebalance: return "CompletingRebalance";
        case ClassicGroup::State::stable: return "Stable";
    }
    return "Unknown";
}

ClassicGroup::ClassicGroup(std::string id, WallTime since)
    : id_(std::move(id)), state_since_(since) {}

ClassicGroup::ClassicGroup(std::string id, const protocol::GroupMetadataValue& stored)
    : id_(std::move(id)),
      state_since_(stored.current_state_timestamp),
      generation_(stored.generation) {
    if (!stored.protocol_type.empty()) protocol_type_ = stored.protocol_type;
    for (const auto& member : stored.members) {
        // Nothing in the log says twice who is who; a record that does was not written by a broker.
        if (members_.contains(member.member_id)) continue;
        if (member.group_instance_id && members_by_instance_.contains(*member.group_instance_id)) {
            continue;
        }
        const int32_t timeout =
            member.rebalance_timeout == -1 ? member.session_timeout : member.rebalance_timeout;
        add({.id = member.member_id,
             .instance_id = member.group_instance_id,
             .client_id = member.client_id,
             .client_host = member.client_host,
             .rebalance_timeout_ms = timeout,
             .session_timeout_ms = member.session_timeout,
             .protocols = {{stored.protocol.value_or(""),
                            Buffer::copy_of(member.subscription.span())}},
             .assignment = Buffer::copy_of(member.assignment.span())},
            stored.protocol_type, std::nullopt);
    }
    if (!members_.empty()) state_ = State::stable;
    protocol_ = stored.protocol;
    leader_ = stored.leader;
    if (leader_ && !members_.contains(*leader_)) leader_.reset();
    if (!leader_ && !members_.empty()) leader_ = members_.begin()->first;
    read_topics();
}

ClassicMember* ClassicGroup::find(const std::string& member) {
    const auto found = members_.find(member);
    return found == members_.end() ? nullptr : &found->second;
}

const ClassicMember* ClassicGroup::find(const std::string& member) const {
    const auto found = members_.find(member);
    return found == members_.end() ? nullptr : &found->second;
}

std::optional<std::string> ClassicGroup::member_of_instance(const std::string& instance) const {
    const auto found = members_by_instance_.find(instance);
    if (found == members_by_instance_.end()) return std::nullopt;
    return found->second;
}

ErrorCode ClassicGroup::check_member(const std::string& member,
                                     const std::optional<std::string>& instance) const {
    if (instance) {
        const auto known = members_by_instance_.find(*instance);
        if (known == members_by_instance_.end()) return ErrorCode::unknown_member_id;
        if (known->second != member) return ErrorCode::fenced_instance_id;
    }
    return members_.contains(member) ? ErrorCode::none : ErrorCode::unknown_member_id;
}

bool ClassicGroup::supports(const std::string& type, const ClassicProtocols& protocols) const {
    if (state_ == State::empty) return !type.empty() && !protocols.empty();
    if (protocol_type_ != type) return false;
    return std::ranges::any_of(protocols, [this](const ClassicProtocol& protocol) {
        const auto known = supporters_.find(protocol.name);
        return (known == supporters_.end() ? 0 : known->second) == members_.size();
    });
}

void ClassicGroup::count_protocols(const ClassicMember& member, int by) {
    for (const ClassicProtocol& protocol : member.protocols) {
        size_t& supporters = supporters_[protocol.name];
        supporters += static_cast<size_t>(by);
        if (supporters == 0) supporters_.erase(protocol.name);
    }
}

ClassicMember& ClassicGroup::add(ClassicMember member,
                                 const std::string& protocol_type,
                                 std::optional<Ticket> joining) {
    CHECK(!members_.contains(member.id), "a member joins once");
    if (members_.empty()) protocol_type_ = protocol_type;
    if (member.instance_id) {
        const bool is_new = members_by_instance_.emplace(*member.instance_id, member.id).second;
        CHECK(is_new, "an instance id names one member");
    }
    if (!leader_) leader_ = member.id;
    pending_.erase(member.id);
    count_protocols(member, 1);
    member.joining = joining;
    if (joining) ++joining_count_;
    const std::string id = member.id;
    return members_.emplace(id, std::move(member)).first->second;
}

std::optional<Ticket> ClassicGroup::take_joining(ClassicMember& member) {
    if (member.joining) --joining_count_;
    return std::exchange(member.joining, std::nullopt);
}

ClassicGroup::Removed ClassicGroup::remove(const std::string& member) {
    Removed tickets;
    // The argument may be the very key that goes.
    const std::string id = member;
    if (const auto found = members_.find(id); found != members_.end()) {
        count_protocols(found->second, -1);
        tickets.joining = take_joining(found->second);
        tickets.syncing = std::exchange(found->second.syncing, std::nullopt);
        if (found->second.instance_id) members_by_instance_.erase(*found->second.instance_id);
        members_.erase(found);
    }
    if (leader_ == id) {
        leader_.reset();
        if (!members_.empty()) leader_ = members_.begin()->first;
    }
    pending_.erase(id);
    awaiting_sync_.erase(id);
    return tickets;
}

std::optional<Ticket> ClassicGroup::update(ClassicMember& member,
                                           ClassicProtocols protocols,
                                           int32_t rebalance_timeout_ms,
                                           int32_t session_timeout_ms,
                                           std::optional<Ticket> joining) {
    count_protocols(member, -1);
    member.protocols = std::move(protocols);
    count_protocols(member, 1);
    member.rebalance_timeout_ms = rebalance_timeout_ms;
    member.session_timeout_ms = session_timeout_ms;
    const std::optional<Ticket> before = take_joining(member);
    member.joining = joining;
    if (joining) ++joining_count_;
    return before;
}

ClassicGroup::Replaced ClassicGroup::rename(const std::string& old_id, const std::string& new_id) {
    auto node = members_.extract(old_id);
    CHECK(!node.empty(), "only a member is replaced");
    ClassicMember& member = node.mapped();
    Removed tickets{take_joining(member), std::exchange(member.syncing, std::nullopt)};
    if (leader_ == member.id) leader_ = new_id;
    if (awaiting_sync_.erase(member.id) > 0) awaiting_sync_.insert(new_id);
    if (member.instance_id) members_by_instance_[*member.instance_id] = new_id;
    member.id = new_id;
    node.key() = new_id;
    return {&members_.insert(std::move(node)).position->second, tickets};
}

int32_t ClassicGroup::rebalance_timeout_ms() const {
    int32_t longest = 0;
    for (const auto& [id, member] : members_) {
        longest = std::max(longest, member.rebalance_timeout_ms);
    }
    return longest;
}

std::string ClassicGroup::select_protocol() const {
    std::map<std::string, size_t> votes;
    for (const auto& [id, member] : members_) {
        const auto choice = std::ranges::find_if(member.protocols, [this](const auto& protocol) {
            return supporters_.find(protocol.name)->second == members_.size();
        });
        CHECK(choice != member.protocols.end(), "members share a protocol");
        ++votes[choice->name];
    }
    CHECK(!votes.empty(), "an empty group has no protocol");
    const auto by_votes = [](const auto& a, const auto& b) { return a.second < b.second; };
    return std::ranges::max_element(votes, by_votes)->first;
}

bool ClassicGroup::elect_joined_leader() {
    if (!leader_) return false;
    if (members_.find(*leader_)->second.is_joining()) return true;
    const auto joined =
        std::ranges::find_if(members_, [](const auto& entry) { return entry.second.is_joining(); });
    if (joined == members_.end()) return false;
    leader_ = joined->first;
    return true;
}

void ClassicGroup::move_to(State state, WallTime now) {
    state_ = state;
    state_since_ = now;
}

void ClassicGroup::next_generation(WallTime now) {
    ++generation_;
    protocol_.reset();
    if (!members_.empty()) protocol_ = select_protocol();
    read_topics();
    move_to(members_.empty() ? State::empty : State::completing_rebalance, now);
    clear_sync();
}

protocol::GroupMetadataValue ClassicGroup::to_record(const Assignments* assignments) const {
    protocol::GroupMetadataValue value;
    value.protocol_type = protocol_type_.value_or("");
    value.generation = generation_;
    value.protocol = protocol_;
    value.leader = leader_;
    value.current_state_timestamp = state_since_.value();
    for (const auto& [id, member] : members_) {
        Buffer assignment = member.assignment;
        if (assignments != nullptr) {
            const auto given = assignments->find(id);
            assignment = given == assignments->end() ? Buffer{} : given->second;
        }
        value.members.push_back({.member_id = id,
                                 .group_instance_id = member.instance_id,
                                 .client_id = member.client_id,
                                 .client_host = member.client_host,
                                 .rebalance_timeout = member.rebalance_timeout_ms,
                                 .session_timeout = member.session_timeout_ms,
                                 .subscription = member.metadata_of(protocol_.value_or("")),
                                 .assignment = std::move(assignment)});
    }
    return value;
}

void ClassicGroup::read_topics() {
    topics_.reset();
    if (!is_consumer_type()) return;
    std::set<std::string> topics;
    for (const auto& [id, member] : members_) {
        // Later versions only add fields behind these.
        protocol::Reader in{member.metadata_of(protocol_.value_or(""))};
        (void)in.int16();
        protocol::ConsumerProtocolSubscription subscription;
        if (!in.status() || !protocol::decode(in, 0, subscription)) return;
        topics.insert(subscription.topics.begin(), subscription.topics.end());
    }
    topics_ = std::move(topics);
}

bool ClassicGroup::reads_topic(const std::string& topic) const {
    return topics_ ? topics_->contains(topic) : is_consumer_type();
}

}  // namespace ottla::coordinator
