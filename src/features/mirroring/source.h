// SPDX-License-Identifier: Apache-2.0
// Source: the requests that a mirror sends to its source cluster. None of them changes anything there.
// They have no deadline, because a link may be slow: a connection fails when it stalls.
//
// Invariant: every connection was checked to reach the cluster whose id the definition pins.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/configs.h"
#include "client/mirrors.h"
#include "contracts/node_view.h"
#include "features/mirroring/definition.h"
#include "features/mirroring/source_state.h"
#include "protocol/list_offsets.h"
#include "shard/services.h"

namespace ottla::mirroring {

struct SourceMetadata {
    /// Null unless it exists and may be described.
    [[nodiscard]] const SourceTopic* find(const std::string& name) const {
        const auto found = topics.find(name);
        return found == topics.end() || found->second.partitions.empty() ? nullptr : &found->second;
    }
    /// One that is among `brokers`. The error is a sentence for the operator.
    [[nodiscard]] Result<SourceLeader> leader_of(const TopicPartition& partition) const;

    std::string cluster_id;
    std::map<BrokerId, Endpoint> brokers;
    std::map<std::string, SourceTopic> topics;
};

struct FollowerEnds {
    /// The highest log end among each partition's in-sync followers; kNoOffset if one is unreachable.
    std::map<TopicPartition, Offset> highest;
    /// Names one that is unreachable.
    Status status;
};

class Source {
public:
    /// Without a usable login or address, every request fails with the reason.
    Source(const broker::Services& services,
           const broker::NodeView& node,
           const Definition& definition);

    /// Of all topics, or of those named. Each call goes to another broker, because any one may be cut off.
    Task<Result<SourceMetadata>> metadata(std::optional<std::vector<std::string>> topics = {});
    /// client::kLogStart or client::kLogEnd of those partitions whose leader responds. For a time, the
    /// first offset from then on, or kNoOffset if all records are older.
    Task<std::map<TopicPartition, Offset>> offsets(const SourceMetadata& cluster,
                                                   const std::vector<TopicPartition>& partitions,
                                                   int64_t which);
    /// A leader that was replaced without knowing it reports an old end, but its successor is among these.
    Task<FollowerEnds> follower_ends(const SourceMetadata& cluster,
                                     const std::vector<std::string>& topics);
    Task<Result<std::map<std::string, Result<SourceConfig>>>> configs(
        std::span<const std::string> names, client::ConfigOf what = client::ConfigOf::topic);
    /// With `requires_stable`, it also finds the offsets in open transactions. It asks for the `known`
    /// groups by name if they are not listed, because Event Hubs lists only those with members.
    Task<SourceGroups> groups(const SourceMetadata& cluster,
                              NameFilter filter,
                              std::set<std::string> known,
                              bool requires_stable);
    Task<Result<SourceGroup>> read_offsets(Endpoint coordinator,
                                           std::string id,
                                           bool requires_stable);
    Task<Result<std::vector<security::Acl>>> acls();

    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> call(Endpoint broker,
                                            M request,
                                            int16_t max_version = M::kMaxVersion) {
        CO_TRY_STATUS(status_);
        CO_TRY(client::Connection* const connection,
               co_await client_->at(std::move(broker), kNever));
        co_return co_await connection->call(std::move(request), kNever, max_version);
    }

    [[nodiscard]] const client::MirrorLogin& login() const { return login_; }
    /// On shard 0. Those of `login`, or their renewals if it is in the node's configuration.
    [[nodiscard]] broker::MirrorKeys current_keys() const;
    /// Set from when another cluster has responded until the right one does.
    [[nodiscard]] const std::string& other_cluster() const { return other_cluster_; }
    /// Fails the requests in progress, and later ones.
    Task<> close();

private:
    Status configure(const broker::Services& services, const Definition& definition);
    Task<Result<client::Connection*>> any();
    Task<Status> read_follower(Endpoint broker,
                               protocol::ListOffsetsRequest request,
                               std::map<TopicPartition, Offset>& highest);
    Task<Result<SourceGroup>> read_share_group(Endpoint coordinator, std::string id);
    Task<Result<SourceGroup>> read_unlisted(std::string id, bool requires_stable);
    Task<Status> read_groups_of(Endpoint broker,
                                const NameFilter& filter,
                                bool requires_stable,
                                SourceGroups& into);

    Runtime& runtime_;
    const broker::NodeView& node_;
    /// The mirror's name if its login is in the node's configuration.
    std::optional<std::string> configured_as_;
    Status status_;
    client::MirrorLogin login_;
    std::optional<client::Client> client_;
    std::map<BrokerId, Endpoint> brokers_;
    std::string other_cluster_;
};

}  // namespace ottla::mirroring
