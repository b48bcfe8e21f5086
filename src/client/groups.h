// SPDX-License-Identifier: Apache-2.0
// What an administrator asks of groups: which there are, who is in them, how far they have read, and that
// they be set to other offsets or deleted. Each question goes to the group's coordinator; classic groups and
// those of the new protocol (KIP-848) look the same here. Errors name the group.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"

namespace ottla::client {

/// `consumer` stands for the classic protocol too.
enum class GroupKind : uint8_t { consumer, share, streams };

struct ListedGroup {
    std::string id;
    std::string
        protocol_type;  ///< "consumer" for groups that read topics; empty: only offsets so far
    std::string type;   ///< "classic", "consumer", "share", "streams"; empty: the broker is older
    std::string state;  ///< in Kafka's words: "Stable", "Empty", ...
    auto operator<=>(const ListedGroup&) const = default;
    /// Whether it reads topics and commits offsets: what `kafka-consumer-groups` is about.
    [[nodiscard]] bool is_of_consumers() const;
};

struct DescribedGroup {
    struct Member {
        std::string id;
        std::optional<std::string> instance_id;
        std::string client_id;
        std::string host;
        std::vector<TopicPartition> assigned;
        std::vector<TopicPartition> target;  ///< new protocol only
        std::optional<int32_t> epoch;        ///< new protocol only
        std::optional<bool>
            is_of_new_kind;  ///< whether it speaks the new protocol; unknown in old versions
        // In a streams group. Tasks are written as in "ACTIVE: 0:[1,2]; STANDBY: 0:[0]; ".
        std::string process{};
        std::string tasks{};
        std::string target_tasks{};
    };
    std::string id;
    std::string state;
    std::string assignor;
    BrokerId coordinator = kNoBroker;
    Endpoint endpoint;                    ///< of the coordinator
    std::optional<int32_t> epoch;         ///< new protocol only
    std::optional<int32_t> target_epoch;  ///< new protocol only
    std::vector<Member> members;
    /// Oldest first, each as "time kind text". Apache Kafka sends none.
    std::vector<std::string> rebalance_causes;
    GroupKind kind = GroupKind::consumer;
    // Of a streams group.
    int32_t topology_epoch = 0;
    std::vector<std::string> internal_topics{};
    /// Nobody reads in its name, so its offsets may be set.
    [[nodiscard]] bool is_inactive() const { return state == "Empty" || state == "Dead"; }
};

/// In whose name offsets are committed: an administrator's by default, who may while nobody is in the group.
struct CommitAs {
    std::string member_id;
    int32_t generation = -1;
    /// Stored with each offset.
    std::string metadata{};
};

/// What was committed together with the offsets.
struct CommitDetails {
    std::map<TopicPartition, int32_t> epochs;
    std::map<TopicPartition, std::string> metadata;
};

using GroupOffsets = std::map<TopicPartition, Offset>;

/// The error code of a response, as an error that names the group.
Status check_group(const std::string& group,
                   int16_t wire,
                   const std::optional<std::string>& why = {});

class Groups {
public:
    explicit Groups(Client& client) : client_(client) {}

    /// All groups of all brokers, by name. For `completeness`, see CoordinatorLeaders::list_all.
    Task<Result<std::vector<ListedGroup>>> list(Instant deadline, Status* completeness = nullptr);
    /// group_id_not_found when there is none.
    Task<Result<DescribedGroup>> describe(std::string group, Instant deadline);
    /// What the group has committed; empty for a group that is not there.
    Task<Result<GroupOffsets>> committed(std::string group,
                                         Instant deadline,
                                         CommitDetails* details = nullptr);
    Task<Status> commit(std::string group,
                        GroupOffsets offsets,
                        Instant deadline,
                        CommitAs as = {});
    /// non_empty_group while somebody is in it.
    Task<Status> remove(std::string group, Instant deadline);
    /// What became of each partition: group_subscribed_to_topic while a member reads the topic.
    Task<Result<std::map<TopicPartition, ErrorCode>>> forget_offsets(
        std::string group, std::vector<TopicPartition> which, Instant deadline);

private:
    Task<Result<std::optional<DescribedGroup>>> describe_new_kind(std::string group,
                                                                  Instant deadline);
    Task<Result<DescribedGroup>> describe_classic(std::string group, Instant deadline);

    Client& client_;
};

}  // namespace ottla::client
