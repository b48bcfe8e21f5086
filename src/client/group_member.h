// SPDX-License-Identifier: Apache-2.0
// One member of a classic group that reads some topics: joins, says that it is alive, joins again when the group
// changes, commits, leaves. The caller reads between two calls of `keep_up`, and commits what it is done with
// before the next one: then no other member gets it again, but for what a crash or an eviction leaves
// uncommitted.
//
// Errors that pass (the coordinator restarts) are returned as well; the next call tries again.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/classic_protocol.h"
#include "client/client.h"
#include "protocol/join_group.h"

namespace ottla::client {

struct MemberOptions {
    /// Makes it a static member, which keeps its partitions for a session after it stops (KIP-345).
    std::optional<std::string> instance_id;
    Duration session_timeout = std::chrono::seconds(45);
};

class GroupMember {
public:
    GroupMember(Client& client,
                std::string group,
                std::vector<std::string> topics,
                MemberOptions options = {})
        : client_(client),
          group_(std::move(group)),
          topics_(std::move(topics)),
          options_(std::move(options)) {}

    /// To be called at least once in a few seconds. True: the partitions are new, and may be others. Joining
    /// waits for the other members, which may take as long as they need to finish their work.
    Task<Result<bool>> keep_up();
    [[nodiscard]] const std::vector<TopicPartition>& partitions() const { return partitions_; }
    [[nodiscard]] bool is_joining() const { return is_joining_; }

    /// What the group has committed of these partitions.
    Task<Result<std::map<TopicPartition, Offset>>> committed();
    /// False: the group has gone on without this member, and others get those records again.
    Task<Result<bool>> commit(std::map<TopicPartition, Offset> offsets);
    /// The others need not wait for the session to end.
    Task<> leave();

private:
    /// Whether it is still in the group.
    Task<Result<bool>> heartbeat();
    Task<Status> join();
    Task<Result<protocol::JoinGroupResponse>> ask_to_join();
    Task<Result<ErrorCode>> synchronise(protocol::JoinGroupResponse joined);
    Task<std::map<std::string, std::vector<TopicPartition>>> assign(
        protocol::JoinGroupResponse joined);
    void drop_out(AfterError next);
    /// As the leader: whether a topic of the group has got other partitions since they were assigned.
    Task<bool> is_assignment_old();
    Task<std::map<std::string, int32_t>> count_partitions(std::map<std::string, int32_t> topics);

    Client& client_;
    std::string group_;
    std::vector<std::string> topics_;
    MemberOptions options_;
    std::string id_;
    int32_t generation_ = -1;
    bool is_member_ = false;
    bool is_joining_ = false;
    Instant next_heartbeat_;
    Instant next_look_;
    std::map<std::string, int32_t>
        counts_;  ///< of partitions that it has assigned; empty: not the leader
    std::vector<TopicPartition> partitions_;
};

}  // namespace ottla::client
