// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/source.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "base/time_slice.h"
#include "client/access.h"
#include "client/offsets.h"
#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "features/mirroring/copy/batch_rules.h"
#include "ottla/fan_out.h"
#include "protocol/describe_share_group_offsets.h"
#include "protocol/find_coordinator.h"
#include "protocol/list_groups.h"
#include "protocol/offset_fetch.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr size_t kPipelined = 64;

Status check_source_code(int16_t code) {
    return code == 0 ? Status() : std::unexpected(source_error(code));
}

SourceTopic to_source_topic(const protocol::MetadataResponse::MetadataResponseTopic& listed) {
    SourceTopic topic{listed.topic_id, ErrorCode{listed.error_code}, listed.is_internal, {}};
    topic.partitions.resize(listed.partitions.size());
    for (const auto& one : listed.partitions) {
        if (const auto index = static_cast<size_t>(one.partition_index);
            index < topic.partitions.size())
            topic.partitions[index] = {BrokerId{one.leader_id}, LeaderEpoch{one.leader_epoch}};
        topic.replicas = std::max(topic.replicas, one.replica_nodes.size());
        for (const int32_t replica : one.isr_nodes) {
            if (replica != one.leader_id)
                topic.followers.emplace_back(PartitionIndex{one.partition_index},
                                             BrokerId{replica});
        }
    }
    return topic;
}

/// Other errors count as an empty log, because some products do not let a follower report its end.
Offset follower_end(const protocol::ListOffsetsResponse::ListOffsetsPartitionResponse& listed) {
    const ErrorCode code{listed.error_code};
    if (code == ErrorCode::offset_not_available) return kNoOffset;
    const Offset end{listed.offset};
    return code == ErrorCode::none && end > Offset{0} && end < kMaxSourceOffset ? end : Offset{0};
}

Task<Status> collect_group(Task<Result<SourceGroup>> reading, std::string id, SourceGroups& into) {
    Result<SourceGroup> group = co_await std::move(reading);
    if (group) {
        // One of the two is cut off, and has old offsets.
        if (!into.groups.insert_or_assign(id, *std::move(group)).second)
            into.status =
                fail(ErrorCode::not_coordinator,
                     fmt::format("two brokers of the source coordinate group {}", in_quotes(id)));
        co_return Status();
    }
    if (group.error().code == ErrorCode::group_id_not_found) co_return Status();
    into.status =
        fail(group.error().code, fmt::format("group {}: {}", in_quotes(id), group.error().detail));
    // Any other error would be the same for the remaining groups of that broker.
    co_return group.error().code == ErrorCode::group_authorization_failed ? Status() : into.status;
}

}  // namespace

Error source_error(int16_t code) {
    const ErrorCode known{code};
    switch (known) {
        case ErrorCode::unknown_topic_id:
        case ErrorCode::unknown_topic_or_partition: return {known, std::string(kNotAtSource)};
        case ErrorCode::topic_authorization_failed:
            return {known, "the source's user needs Read and DescribeConfigs on the topic"};
        case ErrorCode::group_authorization_failed:
            return {known, "the source's user needs Describe on the group"};
        default: return {known, fmt::format("the source returned {}", name_of(known))};
    }
}

Result<SourceLeader> SourceMetadata::leader_of(const TopicPartition& partition) const {
    const auto topic = topics.find(partition.topic);
    const auto index = static_cast<size_t>(partition.partition.value());
    if (topic == topics.end() || index >= topic->second.partitions.size()) {
        const bool has_error = topic != topics.end() && topic->second.error != ErrorCode::none;
        return std::unexpected(source_error(static_cast<int16_t>(
            has_error ? topic->second.error : ErrorCode::unknown_topic_or_partition)));
    }
    const SourceLeader& leader = topic->second.partitions[index];
    if (brokers.contains(leader.id)) return leader;
    return fail(ErrorCode::leader_not_available, "it has no leader at the source");
}

Source::Source(const broker::Services& services,
               const broker::NodeView& node,
               const Definition& definition)
    : runtime_(services.ports.runtime), node_(node) {
    status_ = configure(services, definition);
    if (!status_)
        status_.error().detail += fmt::format(" (on broker {})", services.node.id.value());
}

Status Source::configure(const broker::Services& services, const Definition& definition) {
    TRY(const SourceAccess access, definition.access(services.node.settings));
    TRY(auto bootstrap, client::parse_bootstrap(access.address));
    TRY(login_, client::MirrorLogin::decode(access.login));
    if (login_.uses_own_identity() && !definition.text(key::kSource).empty())
        return fail(ErrorCode::invalid_config,
                    fmt::format("a broker's own AWS identity serves only a source in its "
                                "configuration: put these properties there as ottla.mirror.{}.*, "
                                "or name the keys with awsProfileName or awsRoleAccessKeyId",
                                definition.name));
    if (definition.text(key::kSource).empty()) {
        configured_as_ = definition.name;
        if (TlsProfilePtr renewed = node_.mirror_profile(definition.name))
            login_.connection.tls = std::move(renewed);
    }
    login_.connection.sasl.external = services.node.external_auth;
    // Shorter timeouts would end a fetch that is still waiting for records.
    login_.connection.setup = {std::max<Duration>(login_.setup_timeout, 10s),
                               std::max<Duration>(login_.setup_timeout, 2min)};
    login_.connection.stall_timeout = std::max<Duration>(login_.request_timeout, 15s);
    login_.connection.cluster_id = definition.text(key::kSourceClusterId);
    client_.emplace(services.ports, std::move(bootstrap), login_.connection);
    return {};
}

broker::MirrorKeys Source::current_keys() const {
    if (configured_as_) return node_.mirror_keys(*configured_as_);
    return {login_.connection.tls, login_.registry.tls};
}

Task<> Source::close() {
    const Status before =
        std::exchange(status_, fail(ErrorCode::cancelled, "the mirror is stopping on this broker"));
    if (before) co_await client_->close();
}

Task<Result<client::Connection*>> Source::any() {
    CO_TRY_STATUS(status_);
    Result<client::Connection*> connection = co_await client_->any(kNever);
    if (connection) {
        other_cluster_.clear();
    } else if (const Error& error = connection.error();
               error.code == ErrorCode::inconsistent_cluster_id) {
        other_cluster_ = "another cluster is at the source's address" +
                         error.detail.substr(error.detail.find("): ") + 1);
        co_return fail(error.code, other_cluster_);
    }
    co_return connection;
}

Task<Result<SourceMetadata>> Source::metadata(std::optional<std::vector<std::string>> topics) {
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics.reset();
    if (topics) {
        request.topics.emplace();
        for (std::string& name : *topics) request.topics->push_back({.name = std::move(name)});
    }
    if (client_) client_->forget({});
    CO_TRY(client::Connection* const connection, co_await any());
    // That also rules out the versions of Metadata that create a topic.
    if (!connection->version_of(protocol::ApiKey::fetch))
        co_return fail(ErrorCode::invalid_config, "the source is older than Kafka 0.11");
    CO_TRY(const auto response, co_await connection->call(std::move(request), kNever));
    CO_TRY_STATUS(check_source_code(response.error_code));
    SourceMetadata cluster{response.cluster_id.value_or(""), {}, {}};
    for (const auto& one : response.brokers)
        cluster.brokers[BrokerId{one.node_id}] = {one.host, static_cast<uint16_t>(one.port)};
    if (cluster.brokers.empty())
        co_return fail(ErrorCode::broker_not_available, "the source has no running broker");
    TimeSlice slice(runtime_);
    for (const auto& topic : response.topics) {
        if (topic.name) cluster.topics[*topic.name] = to_source_topic(topic);
        if (slice.is_over()) co_await slice.yield();
    }
    // The client then also tries these when the bootstrap servers are gone.
    if (std::exchange(brokers_, cluster.brokers) != cluster.brokers)
        (void)co_await client_->brokers(kNever);
    co_return cluster;
}

Task<std::map<TopicPartition, Offset>> Source::offsets(
    const SourceMetadata& cluster, const std::vector<TopicPartition>& partitions, int64_t which) {
    std::map<BrokerId, protocol::ListOffsetsRequest> requests;
    for (const TopicPartition& one : partitions) {
        const Result<SourceLeader> leader = cluster.leader_of(one);
        if (!leader) continue;
        auto& topics = requests[leader->id].topics;
        if (topics.empty() || topics.back().name != one.topic) topics.push_back({one.topic, {}});
        topics.back().partitions.push_back({one.partition.value(), leader->epoch.value(), which});
    }
    std::vector<Task<Result<protocol::ListOffsetsResponse>>> calls;
    for (auto& [leader, request] : requests) {
        request.replica_id = kNoBroker.value();
        calls.push_back(call(cluster.brokers.at(leader), std::move(request)));
    }
    const auto responses = co_await when_all(runtime_, std::move(calls));
    std::map<TopicPartition, Offset> found;
    for (const auto& response : responses) {
        if (!response) continue;
        for (const auto& topic : response->topics) {
            for (const auto& one : topic.partitions) {
                if (one.error_code == 0 && one.offset >= (which < 0 ? 0 : -1) &&
                    Offset{one.offset} < kMaxSourceOffset)
                    found[{topic.name, PartitionIndex{one.partition_index}}] = Offset{one.offset};
            }
        }
    }
    co_return found;
}

Task<FollowerEnds> Source::follower_ends(const SourceMetadata& cluster,
                                         const std::vector<std::string>& topics) {
    std::map<BrokerId, protocol::ListOffsetsRequest> requests;
    for (const std::string& name : topics) {
        for (const auto& [index, follower] : cluster.topics.at(name).followers) {
            if (!cluster.brokers.contains(follower)) continue;
            auto& wanted = requests[follower].topics;
            if (wanted.empty() || wanted.back().name != name) wanted.push_back({name, {}});
            wanted.back().partitions.push_back(
                {index.value(), kNoLeaderEpoch.value(), client::kLogEnd});
        }
    }
    FollowerEnds ends;
    std::vector<Task<Status>> calls;
    calls.reserve(requests.size());
    for (auto& [follower, request] : requests)
        calls.push_back(
            read_follower(cluster.brokers.at(follower), std::move(request), ends.highest));
    const std::vector<Status> results = co_await when_all(runtime_, std::move(calls));
    for (const Status& one : results) {
        if (!one) ends.status = one;
    }
    co_return ends;
}

Task<Status> Source::read_follower(Endpoint broker,
                                   protocol::ListOffsetsRequest request,
                                   std::map<TopicPartition, Offset>& highest) {
    constexpr int32_t kDebuggingReplicaId = -2;
    request.replica_id = kDebuggingReplicaId;
    const auto response = co_await call(broker, request);
    const auto note = [&highest](const auto& topics, auto end_of) {
        for (const auto& topic : topics) {
            for (const auto& one : topic.partitions) {
                const TopicPartition name{topic.name, PartitionIndex{one.partition_index}};
                Offset& end = highest.try_emplace(name, Offset{0}).first->second;
                end = higher_end(end, end_of(one));
            }
        }
    };
    if (response) {
        note(response->topics, follower_end);
        co_return Status();
    }
    note(request.topics, [](const auto&) { return kNoOffset; });
    co_return fail(
        response.error().code,
        fmt::format(
            "the in-sync replicas on {} are unreachable, so the lag may be higher than shown",
            to_string(broker)));
}

Task<Result<std::map<std::string, Result<SourceConfig>>>> Source::configs(
    std::span<const std::string> names, client::ConfigOf what) {
    protocol::DescribeConfigsRequest request;
    std::map<std::string, Result<SourceConfig>> found;
    for (const std::string& name : names) {
        request.resources.push_back({static_cast<int8_t>(what), name, std::nullopt});
        found.emplace(name, fail(ErrorCode::malformed, "the source did not describe its settings"));
    }
    CO_TRY(client::Connection* const connection, co_await any());
    CO_TRY(auto response, co_await connection->call(std::move(request), kNever));
    for (auto& result : response.results) {
        const auto wanted = found.find(result.resource_name);
        if (wanted == found.end()) continue;
        wanted->second = std::move(result.configs);
        if (result.error_code != 0)
            wanted->second = std::unexpected(source_error(result.error_code));
    }
    co_return found;
}

Task<Result<SourceGroup>> Source::read_offsets(Endpoint coordinator,
                                               std::string id,
                                               bool requires_stable) {
    constexpr int16_t kLastWithOneGroup = 7;
    protocol::OffsetFetchRequest request;
    request.group_id = std::move(id);
    request.topics.reset();
    request.require_stable = requires_stable;
    CO_TRY(const auto response,
           co_await call(std::move(coordinator), std::move(request), kLastWithOneGroup));
    CO_TRY_STATUS(check_source_code(response.error_code));
    SourceGroup group;
    for (const auto& topic : response.topics) {
        for (const auto& one : topic.partitions) {
            if (ErrorCode{one.error_code} == ErrorCode::unstable_offset_commit) {
                group.unstable_topics.push_back(topic.name);
                continue;
            }
            CO_TRY_STATUS(check_source_code(one.error_code));
            if (one.committed_offset >= 0)
                group.offsets.push_back({{topic.name, PartitionIndex{one.partition_index}},
                                         Offset{one.committed_offset},
                                         one.metadata.value_or("")});
        }
    }
    co_return group;
}

Task<Result<SourceGroup>> Source::read_share_group(Endpoint coordinator, std::string id) {
    protocol::DescribeShareGroupOffsetsRequest request;
    request.groups.push_back({std::move(id), std::nullopt});
    CO_TRY(const auto response, co_await call(std::move(coordinator), std::move(request)));
    if (response.groups.size() != 1)
        co_return fail(ErrorCode::malformed, "the source did not describe it");
    CO_TRY_STATUS(check_source_code(response.groups.front().error_code));
    SourceGroup group{.is_share = true};
    for (const auto& topic : response.groups.front().topics) {
        for (const auto& one : topic.partitions) {
            CO_TRY_STATUS(check_source_code(one.error_code));
            if (one.start_offset >= 0)
                group.offsets.push_back({{topic.topic_name, PartitionIndex{one.partition_index}},
                                         Offset{one.start_offset}});
        }
    }
    co_return group;
}

Task<Result<SourceGroup>> Source::read_unlisted(std::string id, bool requires_stable) {
    constexpr int16_t kLastWithOneKey = 3;
    protocol::FindCoordinatorRequest request;
    request.key = id;
    CO_TRY(client::Connection* const connection, co_await any());
    CO_TRY(const auto found,
           co_await connection->call(std::move(request), kNever, kLastWithOneKey));
    CO_TRY_STATUS(check_source_code(found.error_code));
    const Endpoint coordinator{found.host, static_cast<uint16_t>(found.port)};
    CO_TRY(SourceGroup group, co_await read_offsets(coordinator, std::move(id), requires_stable));
    if (group.offsets.empty() && group.unstable_topics.empty())
        co_return fail(ErrorCode::group_id_not_found);
    co_return group;
}

Task<Status> Source::read_groups_of(Endpoint broker,
                                    const NameFilter& filter,
                                    bool requires_stable,
                                    SourceGroups& into) {
    CO_TRY(auto listed, co_await call(broker, protocol::ListGroupsRequest()));
    CO_TRY_STATUS(check_source_code(listed.error_code));
    std::erase_if(listed.groups,
                  [&filter](const auto& one) { return !filter.matches(one.group_id); });
    auto read = [&](size_t i) {
        const auto& one = listed.groups[i];
        return collect_group(one.protocol_type == "share"
                                 ? read_share_group(broker, one.group_id)
                                 : read_offsets(broker, one.group_id, requires_stable),
                             one.group_id, into);
    };
    CO_TRY_STATUS(co_await fan_out(runtime_, listed.groups.size(), kPipelined, read));
    if (listed.ottla_failed_partitions.empty()) co_return Status();
    co_return fail(ErrorCode::coordinator_not_available,
                   fmt::format("the source's coordinator of __consumer_offsets-{} cannot load",
                               listed.ottla_failed_partitions.front()));
}

Task<SourceGroups> Source::groups(const SourceMetadata& cluster,
                                  NameFilter filter,
                                  std::set<std::string> known,
                                  bool requires_stable) {
    SourceGroups found;
    if (!filter.include) co_return found;
    std::vector<Task<Status>> calls;
    calls.reserve(cluster.brokers.size());
    for (const auto& [id, endpoint] : cluster.brokers)
        calls.push_back(read_groups_of(endpoint, filter, requires_stable, found));
    const std::vector<Status> results = co_await when_all(runtime_, std::move(calls));
    for (const Status& one : results) {
        if (!one) found.status = one;
    }
    std::vector<std::string> unlisted;
    std::ranges::copy_if(known, std::back_inserter(unlisted), [&](const std::string& id) {
        return found.status && filter.matches(id) && !found.groups.contains(id);
    });
    auto read = [&](size_t i) {
        return collect_group(read_unlisted(unlisted[i], requires_stable), unlisted[i], found);
    };
    (void)co_await fan_out(runtime_, unlisted.size(), kPipelined, read);
    // No broker lists the groups of a partition without a leader.
    const SourceTopic* const offsets = cluster.find(std::string(broker::kGroupTopic));
    const auto is_down = [&cluster](const SourceLeader& one) {
        return !cluster.brokers.contains(one.id);
    };
    if (offsets != nullptr && std::ranges::any_of(offsets->partitions, is_down))
        found.status =
            fail(ErrorCode::coordinator_not_available, "a group coordinator of the source is down");
    co_return found;
}

Task<Result<std::vector<security::Acl>>> Source::acls() {
    CO_TRY_STATUS(status_);
    client::Acls acls(*client_);
    auto found = co_await acls.list(security::AclFilter(), kNever);
    if (!found && found.error().code == ErrorCode::cluster_authorization_failed)
        found.error().detail = "the source's user needs Describe on the cluster";
    co_return found;
}

}  // namespace ottla::mirroring
