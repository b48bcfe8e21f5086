// SPDX-License-Identifier: Apache-2.0
// ClassicGroup: one group of the classic protocol - its members, whose turn it is, and the rules
// that need nothing else. groups.h moves it; requests and timers are not known here.
//
//   empty --join--> preparing_rebalance --all have joined, or time is up--> completing_rebalance
//     ^                  ^      |                                                |
//     |                  |      +-- nobody is left --> empty          leader's assignment is
//     +------------------+                                            committed: stable
//                        +---- join, leave, expiry, new metadata <---------------+
//
// Invariants: the generation grows by one with each completed join and never otherwise; all members
// share a protocol type and at least one protocol; an instance id names one member; the first member
// becomes leader, and a leader that left is replaced at once, so that a group with members has one.
// Kafka's "Dead" is no state of a group here: one that is gone is gone, and one whose coordinator
// moved away is dropped with everything else.
// pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/machine.h"
#include "features/groups/rebalance_causes.h"
#include "protocol/group_records.h"

namespace ottla::coordinator {

struct ClassicProtocol {
    std::string name;
    Buffer metadata;
    bool operator==(const ClassicProtocol&) const = default;
};
/// In the order of the member's preference, each name once.
using ClassicProtocols = std::vector<ClassicProtocol>;

/// Of protocols as a request or a record lists them, the first of each name. They are copies,
/// because a member outlives the frame that it came in.
template <class Listed>
ClassicProtocols distinct_protocols(const Listed& listed) {
    ClassicProtocols protocols;
    std::set<std::string_view> names;
    for (const auto& protocol : listed) {
        if (!names.insert(protocol.name).second) continue;
        protocols.push_back({protocol.name, Buffer::copy_of(protocol.metadata.span())});
    }
    return protocols;
}

struct ClassicMember {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id;
    std::string client_host;
    int32_t rebalance_timeout_ms = 0;
    int32_t session_timeout_ms = 0;
    ClassicProtocols protocols;
    Buffer assignment;
    /// It has not been told about any generation yet.
    bool is_new = false;
    std::optional<Ticket> syncing;
    /// Only the group sets it: it counts who is joining.
    std::optional<Ticket> joining;

    [[nodiscard]] bool is_joining() const { return joining.has_value(); }
    /// What it said about itself for this protocol; empty for one that it does not know.
    [[nodiscard]] Buffer metadata_of(const std::string& protocol) const;
};

class ClassicGroup {
public:
    enum class State : uint8_t { empty, preparing_rebalance, completing_rebalance, stable };
    using Members = std::map<std::string, ClassicMember, std::less<>>;

    /// A group that nobody has joined: simple until somebody does.
    ClassicGroup(std::string id, WallTime since);
    ClassicGroup(std::string id, const protocol::GroupMetadataValue& stored);

    [[nodiscard]] const std::string& id() const { return id_; }
    [[nodiscard]] State state() const { return state_; }
    /// Where it came from: the first rebalance of an empty group waits for more members.
    [[nodiscard]] bool is(State state) const { return state_ == state; }
    [[nodiscard]] int32_t generation() const { return generation_; }
    [[nodiscard]] const std::optional<std::string>& protocol_type() const { return protocol_type_; }
    [[nodiscard]] const std::optional<std::string>& protocol() const { return protocol_; }
    [[nodiscard]] const std::optional<std::string>& leader() const { return leader_; }
    [[nodiscard]] WallTime state_since() const { return state_since_; }
    [[nodiscard]] const Members& members() const { return members_; }
    [[nodiscard]] bool is_leader(const std::string& member) const { return leader_ == member; }
    [[nodiscard]] bool is_consumer_type() const { return protocol_type_ == "consumer"; }

    /// Null when there is none of that id.
    [[nodiscard]] ClassicMember* find(const std::string& member);
    [[nodiscard]] const ClassicMember* find(const std::string& member) const;
    [[nodiscard]] std::optional<std::string> member_of_instance(const std::string& instance) const;
    /// none, unknown_member_id or fenced_instance_id.
    [[nodiscard]] ErrorCode check_member(const std::string& member,
                                         const std::optional<std::string>& instance) const;
    /// Could somebody with these protocols be a member?
    [[nodiscard]] bool supports(const std::string& type, const ClassicProtocols& protocols) const;

    /// CHECKs what check_member and supports tell beforehand. The first member brings the type.
    ClassicMember& add(ClassicMember member,
                       const std::string& protocol_type,
                       std::optional<Ticket> joining);
    /// A member, or one that only has an id yet. Gives back its unanswered tickets.
    struct Removed {
        std::optional<Ticket> joining;
        std::optional<Ticket> syncing;
    };
    Removed remove(const std::string& member);
    /// New terms of a member, which waits for the next generation if it brought a ticket. Gives back
    /// the ticket of an earlier join that it replaces.
    std::optional<Ticket> update(ClassicMember& member,
                                 ClassicProtocols protocols,
                                 int32_t rebalance_timeout_ms,
                                 int32_t session_timeout_ms,
                                 std::optional<Ticket> joining);
    /// The same member under another id (a static one that came back).
    struct Replaced {
        ClassicMember* member;
        Removed tickets;
    };
    Replaced rename(const std::string& old_id, const std::string& new_id);
    /// The ticket of its join, which is answered now.
    std::optional<Ticket> take_joining(ClassicMember& member);

    // Who got an id and has not joined yet (KIP-394).
    void add_pending(const std::string& member) { pending_.insert(member); }
    [[nodiscard]] bool is_pending(const std::string& member) const {
        return pending_.contains(member);
    }
    [[nodiscard]] const std::set<std::string>& pending() const { return pending_; }
    [[nodiscard]] bool has_pending() const { return !pending_.empty(); }

    // Who was told about the generation and has not asked for its assignment yet.
    void expect_sync(const std::string& member) { awaiting_sync_.insert(member); }
    void synced(const std::string& member) { awaiting_sync_.erase(member); }
    void clear_sync() { awaiting_sync_.clear(); }
    [[nodiscard]] const std::set<std::string>& awaiting_sync() const { return awaiting_sync_; }

    [[nodiscard]] size_t joining_count() const { return joining_count_; }
    [[nodiscard]] bool all_joined() const {
        return joining_count_ == members_.size() && pending_.empty();
    }
    /// The longest that a member asked for.
    [[nodiscard]] int32_t rebalance_timeout_ms() const;
    /// Each member votes for the first protocol on its list that all know; a tie goes to the name
    /// that comes first.
    [[nodiscard]] std::string select_protocol() const;
    /// False: the leader has not joined and nobody else has either.
    bool elect_joined_leader();

    void move_to(State state, WallTime now);
    /// Everybody who stays has joined: completing_rebalance, or empty if that is nobody.
    void next_generation(WallTime now);

    /// What `__consumer_offsets` keeps, with the assignments given or those that members have.
    using Assignments = std::map<std::string, Buffer, std::less<>>;
    [[nodiscard]] protocol::GroupMetadataValue to_record(const Assignments* assignments) const;

    /// Do its members read this topic, as far as their subscriptions tell? A consumer group whose
    /// subscriptions cannot be read may read anything.
    [[nodiscard]] bool reads_topic(const std::string& topic) const;
    [[nodiscard]] bool knows_topics() const { return topics_.has_value(); }

    /// While the first rebalance waits for more members.
    struct InitialDelay {
        bool is_on = false;
        int32_t delay_ms = 0;
        int32_t left_ms = 0;
        bool somebody_came = false;
    };
    InitialDelay initial_delay;
    RebalanceCauses causes;

private:
    void count_protocols(const ClassicMember& member, int by);
    void read_topics();

    std::string id_;
    State state_ = State::empty;
    WallTime state_since_;
    int32_t generation_ = 0;
    std::optional<std::string> protocol_type_;
    std::optional<std::string> protocol_;
    std::optional<std::string> leader_;
    Members members_;
    std::map<std::string, std::string, std::less<>> members_by_instance_;
    std::map<std::string, size_t, std::less<>> supporters_;  // by protocol
    std::set<std::string> pending_;
    std::set<std::string> awaiting_sync_;
    size_t joining_count_ = 0;
    std::optional<std::set<std::string>> topics_;
};

/// As DescribeGroups and ListGroups say it.
std::string_view name_of(ClassicGroup::State state);

}  // namespace ottla::coordinator
