// SPDX-License-Identifier: Apache-2.0
#include "app/cli/moving.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/topics.h"
#include "client/administration.h"

namespace ottla::app {

namespace {

using client::PartitionReplicas;

constexpr Duration kBetweenLooks = std::chrono::milliseconds(500);
/// Looks that fail one after the other while brokers come and go.
constexpr int kMostFailedLooks = 10;

std::string joined(const std::vector<int32_t>& brokers) {
    return fmt::format("{}", fmt::join(brokers, ","));
}

std::string brokers_of(const PlacedPartition& partition) {
    if (partition.leaving.empty()) return joined(partition.replicas);
    return joined(partition.replicas) + "," + joined(partition.leaving);
}

Rows rows_of(const std::vector<Move>& moves) {
    Rows rows{.columns = {"topic", "partition", "replicas", "new_replicas", "copies"}, .rows = {}};
    for (const Move& move : moves) {
        rows.rows.push_back({move.from.topic, int64_t{move.from.index}, brokers_of(move.from),
                             joined(move.to), static_cast<int64_t>(move.copies())});
    }
    return rows;
}

/// How many of `wanted` are still under way.
Task<Result<size_t>> count_moving(Session session, std::vector<PartitionReplicas> wanted) {
    client::Administration administration(session.client);
    CO_TRY(const auto under_way, co_await administration.reassignments(session.deadline()));
    co_return static_cast<size_t>(
        std::ranges::count_if(wanted, [&under_way](const PartitionReplicas& one) {
            return std::ranges::any_of(under_way, [&one](const PartitionReplicas& other) {
                return other.topic == one.topic && other.partition == one.partition;
            });
        }));
}

/// Tells whenever another partition has arrived.
Task<Status> wait_for(Session session,
                      std::vector<PartitionReplicas> wanted,
                      size_t arrived,
                      size_t all) {
    int failed_looks = 0;
    size_t moving = wanted.size();
    while (moving > 0) {
        auto looking = count_moving(session, wanted);
        const Result<size_t> now = co_await std::move(looking);
        if (!now && ++failed_looks == kMostFailedLooks) co_return std::unexpected(now.error());
        if (now) failed_looks = 0;
        if (now && *now != moving) {
            moving = *now;
            print_error(fmt::format("ottla: {} of {} partitions are reassigned\n",
                                    arrived + wanted.size() - moving, all));
        }
        if (moving > 0) co_await session.client.runtime().sleep_for(kBetweenLooks);
    }
    co_return Status();
}

Task<Status> carry_out(Session session, std::vector<Move> moves, size_t at_once) {
    client::Administration administration(session.client);
    for (size_t begun = 0; begun < moves.size();) {
        std::vector<PartitionReplicas> some;
        for (size_t i = begun; i < std::min(begun + at_once, moves.size()); ++i) {
            some.push_back({moves[i].from.topic, moves[i].from.index, moves[i].to});
        }
        CO_TRY_STATUS(co_await administration.reassign(some, session.deadline()));
        const size_t count = some.size();
        CO_TRY_STATUS(co_await wait_for(session, std::move(some), begun, moves.size()));
        begun += count;
    }
    co_return Status();
}

}  // namespace

Result<MoveWish> take_move_wish(Arguments& arguments) {
    MoveWish wish;
    wish.execute = arguments.flag("--execute");
    TRY(const auto at_once, arguments.number("--at-once", 1, 10'000));
    if (at_once) wish.at_once = static_cast<size_t>(*at_once);
    return wish;
}

Task<Result<Placed>> ask_placement(Session session) {
    client::Administration administration(session.client);
    CO_TRY(const auto cluster, co_await administration.cluster(session.deadline()));
    CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
    Placed placed;
    for (const auto& broker : cluster.brokers) {
        placed.places.push_back({broker.broker_id, broker.rack.value_or(""), broker.is_fenced});
    }
    for (const auto& topic : metadata.topics) {
        for (const auto& partition : topic.partitions) {
            placed.partitions.push_back({.topic = topic.name.value_or(""),
                                         .index = partition.partition_index,
                                         .replicas = partition.replica_nodes,
                                         .has_leader = partition.leader_id >= 0});
        }
    }
    std::ranges::sort(placed.partitions);
    co_return placed;
}

Task<Result<Placed>> ask_destinations(Session session) {
    // Asked first: of a move that ends between the two answers, both then say the same.
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    protocol::ListPartitionReassignmentsRequest request;
    CO_TRY(const auto under_way, co_await connection->call(std::move(request), session.deadline()));
    if (under_way.error_code != 0) {
        const auto code = static_cast<ErrorCode>(under_way.error_code);
        co_return fail(code,
                       fmt::format("partition reassignment request failed: {}", name_of(code)));
    }
    CO_TRY(Placed placed, co_await ask_placement(session));
    for (PlacedPartition& partition : placed.partitions) {
        for (const auto& topic : under_way.topics) {
            if (topic.name != partition.topic) continue;
            for (const auto& moving : topic.partitions) {
                if (moving.partition_index != partition.index) continue;
                partition.replicas = moving.replicas;
                partition.leaving = moving.removing_replicas;
                for (const int32_t broker : partition.leaving)
                    std::erase(partition.replicas, broker);
            }
        }
    }
    co_return placed;
}

Task<Status> show_and_move(Session session,
                           std::vector<Move> moves,
                           std::vector<Left> left,
                           MoveWish wish) {
    if (!moves.empty() || session.format == OutputFormat::json) {
        print(render(rows_of(moves), session.format));
    }
    for (const auto& [partition, why] : left) {
        print_error(fmt::format("ottla: {}-{} stays on {}: {}\n", partition.topic, partition.index,
                                brokers_of(partition), why));
    }
    if (moves.empty()) {
        if (left.empty()) print_error("ottla: no partition needs to be reassigned\n");
    } else if (!wish.execute) {
        print_error("ottla: dry run, nothing was changed: add --execute to apply this plan\n");
    } else {
        CO_TRY_STATUS(co_await carry_out(session, std::move(moves), wish.at_once));
    }
    if (left.empty()) co_return Status();
    co_return fail(ErrorCode::leader_not_available,
                   fmt::format("{} partitions cannot be reassigned", left.size()));
}

}  // namespace ottla::app
