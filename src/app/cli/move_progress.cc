// SPDX-License-Identifier: Apache-2.0
#include "app/cli/move_progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/cli/requests.h"
#include "base/java_text.h"
#include "base/numbers.h"
#include "ottla/settings.h"
#include "protocol/list_partition_reassignments.h"

namespace ottla::app {
namespace {

constexpr const char* kLeaderReplicas = "leader.replication.throttled.replicas";
constexpr const char* kFollowerReplicas = "follower.replication.throttled.replicas";
constexpr const char* kLeaderRate = "leader.replication.throttled.rate";
constexpr const char* kFollowerRate = "follower.replication.throttled.rate";

bool has_broker(const std::vector<int32_t>& brokers, int32_t broker) {
    return std::ranges::find(brokers, broker) != brokers.end();
}

Task<Result<ConfigEdits>> without_dead_brokers(Session session, ConfigEdits edits) {
    CO_TRY(const auto brokers, co_await session.client.brokers(session.deadline()));
    std::set<std::string> live;
    for (const BrokerId broker : brokers) live.insert(std::to_string(broker.value()));
    for (auto at = edits.begin(); at != edits.end();) {
        const bool is_dead =
            at->first.first == client::ConfigOf::broker && !live.contains(at->first.second);
        at = is_dead ? edits.erase(at) : std::next(at);
    }
    co_return edits;
}

}  // namespace

Reassignment Reassignment::between(const std::vector<int32_t>& from,
                                   const std::vector<int32_t>& to) {
    Reassignment move{to, {}, {}};
    for (const int32_t broker : to) {
        if (!has_broker(from, broker)) move.adding.push_back(broker);
    }
    for (const int32_t broker : from) {
        if (has_broker(to, broker)) continue;
        move.removing.push_back(broker);
        move.replicas.push_back(broker);
    }
    return move;
}

Task<Result<Reassignments>> list_reassignments(Session session) {
    CO_TRY(const auto response,
           co_await call_any(session, protocol::ListPartitionReassignmentsRequest()));
    CO_TRY_STATUS(check_response("cannot list the reassignments", response.error_code,
                                 response.error_message));
    Reassignments moves;
    for (const auto& topic : response.topics) {
        for (const auto& one : topic.partitions) {
            moves[{topic.name, PartitionIndex{one.partition_index}}] = {
                one.replicas, one.adding_replicas, one.removing_replicas};
        }
    }
    co_return moves;
}

Task<std::map<TopicPartition, CopyProgress>> measure_copies(Session session,
                                                            const Reassignments& moves) {
    session.timeout = std::min<Duration>(session.timeout, std::chrono::seconds(5));
    std::map<int32_t, std::vector<TopicPartition>> by_broker;
    for (const auto& [partition, move] : moves) {
        for (const int32_t broker : move.replicas) by_broker[broker].push_back(partition);
    }
    std::map<TopicPartition, CopyProgress> progress;
    std::set<int32_t> working;
    std::set<std::pair<TopicPartition, int32_t>> found;
    const auto live = co_await session.client.brokers(session.deadline());
    if (!live) co_return progress;
    for (const BrokerId broker : *live) {
        if (!by_broker.contains(broker.value())) continue;
        const auto directories =
            co_await describe_log_dirs(session, broker.value(), &by_broker[broker.value()]);
        const auto is_online = [](const auto& directory) { return directory.error_code == 0; };
        if (directories && std::ranges::all_of(*directories, is_online))
            working.insert(broker.value());
        for (const ReplicaLog& log : replica_logs(directories.value_or(LogDirs()))) {
            const auto move = moves.find(log.partition);
            if (move == moves.end() || log.is_future) continue;
            found.emplace(log.partition, broker.value());
            CopyProgress& one = progress[log.partition];
            one.total_bytes = std::max(one.total_bytes, log.size * std::ssize(move->second.adding));
            if (has_broker(move->second.adding, broker.value())) one.copied_bytes += log.size;
        }
    }
    for (const auto& [partition, move] : moves) {
        std::set<int32_t> lost_sources;
        for (const int32_t broker : move.replicas) {
            if (working.contains(broker) || found.contains({partition, broker})) continue;
            (has_broker(move.adding, broker) ? progress[partition].waiting_for : lost_sources)
                .insert(broker);
        }
        if (lost_sources.size() + move.adding.size() == move.replicas.size())
            progress[partition].waiting_for.merge(lost_sources);
    }
    co_return progress;
}

Result<int64_t> parse_rate(std::string_view text) {
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    const int64_t number = whole_number<int64_t>(text.substr(0, digits)).value_or(0);
    const std::string suffix = ascii_lower(text.substr(digits));
    int64_t unit = 1;
    for (const std::string prefix : {"", "k", "m", "g"}) {
        const bool matches = suffix == prefix || suffix == prefix + "b" || suffix == prefix + "ib";
        if (matches && number > 0 && number <= INT64_MAX / unit) return number * unit;
        unit *= 1024;
    }
    return usage_error(
        fmt::format("--throttle {}: must be bytes per second, such as 500000, 800K or 50M", text));
}

ConfigEdits throttle_edits(const Reassignments& moves, int64_t rate) {
    ConfigEdits edits;
    for (const auto& [partition, move] : moves) {
        auto& lists = edits[{client::ConfigOf::topic, partition.topic}];
        if (lists.empty()) lists = {{kLeaderReplicas, ""}, {kFollowerReplicas, ""}};
        for (const int32_t broker : move.replicas) {
            std::string& list = *lists[has_broker(move.adding, broker) ? 1 : 0].value;
            list += fmt::format("{}{}:{}", list.empty() ? "" : ",", partition.partition.value(),
                                broker);
            edits[{client::ConfigOf::broker, std::to_string(broker)}] = {
                {kLeaderRate, std::to_string(rate)}, {kFollowerRate, std::to_string(rate)}};
        }
    }
    return edits;
}

ConfigEdits unthrottle_edits(const std::set<std::string>& topics,
                             const std::set<int32_t>& brokers) {
    ConfigEdits edits;
    for (const std::string& topic : topics)
        edits[{client::ConfigOf::topic, topic}] = {{kLeaderReplicas, {}}, {kFollowerReplicas, {}}};
    for (const int32_t broker : brokers) {
        edits[{client::ConfigOf::broker, std::to_string(broker)}] = {
            {kLeaderRate, {}}, {kFollowerRate, {}}, {std::string(kLogDirThrottle), {}}};
    }
    return edits;
}

Task<Result<ConfigEdits>> leftover_throttle_edits(Session session,
                                                  const Reassignments& moves,
                                                  std::set<std::string> topics) {
    CO_TRY(const auto configs,
           co_await client::describe_topic_configs(
               session.client, std::vector(topics.begin(), topics.end()), session.deadline()));
    ConfigEdits edits;
    bool names_a_move = false;
    for (const auto& [topic, entries] : configs) {
        auto own = client::values_from(entries, client::ConfigSource::topic);
        for (const std::string& replica :
             split_list(own[kLeaderReplicas] + "," + own[kFollowerReplicas])) {
            const size_t colon = replica.find(':');
            const auto index = whole_number<int32_t>(replica.substr(0, colon));
            if (!index) continue;
            names_a_move = names_a_move || moves.contains({topic, PartitionIndex{*index}});
            edits[{client::ConfigOf::topic, topic}] = {{kLeaderReplicas, {}},
                                                       {kFollowerReplicas, {}}};
            edits[{client::ConfigOf::broker, replica.substr(colon + 1)}] = {{kLeaderRate, {}},
                                                                            {kFollowerRate, {}}};
        }
    }
    co_return names_a_move ? edits : ConfigEdits();
}

Task<bool> has_throttled_broker(Session session) {
    session.timeout = std::min<Duration>(session.timeout, std::chrono::seconds(2));
    const auto live = co_await session.client.brokers(session.deadline());
    for (const BrokerId broker : live.value_or(std::vector<BrokerId>())) {
        const auto entries =
            co_await client::describe_configs(session.client, client::ConfigOf::broker,
                                              std::to_string(broker.value()), session.deadline());
        if (entries && client::values_from(*entries, client::ConfigSource::this_broker)
                           .contains(kFollowerRate))
            co_return true;
    }
    co_return false;
}

Task<Result<ConfigEdits>> undo_edits(Session session, ConfigEdits edits) {
    CO_TRY(edits, co_await without_dead_brokers(session, std::move(edits)));
    for (auto& [resource, changes] : edits) {
        CO_TRY(const auto entries,
               co_await client::describe_configs(session.client, resource.first, resource.second,
                                                 session.deadline()));
        const auto own = client::values_from(entries, resource.first == client::ConfigOf::topic
                                                          ? client::ConfigSource::topic
                                                          : client::ConfigSource::this_broker);
        for (client::ConfigChange& change : changes) {
            change.value =
                own.contains(change.name) ? std::optional(own.at(change.name)) : std::nullopt;
        }
    }
    co_return edits;
}

Task<Status> apply_edits(Session session, ConfigEdits edits) {
    CO_TRY(edits, co_await without_dead_brokers(session, std::move(edits)));
    for (const auto& [resource, changes] : edits) {
        const Status done = co_await client::alter_configs(
            session.client, resource.first, resource.second, changes, session.deadline());
        if (!done && done.error().code != ErrorCode::unknown_topic_or_partition) co_return done;
    }
    co_return Status();
}

}  // namespace ottla::app
