// SPDX-License-Identifier: Apache-2.0
#include "app/cli/moving.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/move_progress.h"
#include "app/cli/requests.h"
#include "app/cli/topics.h"
#include "base/backoff.h"
#include "client/administration.h"

namespace ottla::app {

namespace {

using client::PartitionReplicas;

constexpr Duration kBetweenLooks = std::chrono::milliseconds(500);
/// Looks that fail one after the other while brokers come and go.
constexpr int kMostFailedLooks = 10;

std::string broker_list(const std::vector<int32_t>& brokers) {
    return fmt::format("{}", fmt::join(brokers, ","));
}

/// Where the partition is until a move under way has ended.
std::vector<int32_t> sources_of(const PlacedPartition& partition) {
    std::vector<int32_t> sources = partition.replicas;
    for (const int32_t broker : partition.joining) std::erase(sources, broker);
    sources.insert(sources.end(), partition.leaving.begin(), partition.leaving.end());
    return sources;
}

std::string brokers_of(const PlacedPartition& partition) {
    return broker_list(sources_of(partition));
}

Rows move_rows(const std::vector<Move>& moves) {
    Rows rows{.columns = {"topic", "partition", "replicas", "new_replicas", "copies"}, .rows = {}};
    for (const Move& move : moves) {
        rows.rows.push_back({move.from.topic, int64_t{move.from.index}, brokers_of(move.from),
                             broker_list(move.to), static_cast<int64_t>(move.copies())});
    }
    return rows;
}

TopicPartition partition_of(const PlacedPartition& placed) {
    return {placed.topic, PartitionIndex{placed.index}};
}

Status check_arrival(const protocol::MetadataResponse& metadata,
                     const std::map<TopicPartition, std::vector<int32_t>>& targets) {
    for (const auto& topic : metadata.topics) {
        for (const auto& one : topic.partitions) {
            const auto target =
                targets.find({topic.name.value_or(""), PartitionIndex{one.partition_index}});
            if (target == targets.end() ||
                std::ranges::is_permutation(target->second, one.replica_nodes))
                continue;
            return fail(
                ErrorCode::no_reassignment_in_progress,
                fmt::format(
                    "the reassignment of {} was cancelled or replaced: it is on {}, not on {}",
                    partition_name(target->first), broker_list(one.replica_nodes),
                    broker_list(target->second)));
        }
    }
    return {};
}

/// Carries out a plan in groups, and reports on standard error when partitions arrive and at intervals.
class Mover {
public:
    Mover(Session session, std::vector<Move> moves) : session_(session), moves_(std::move(moves)) {
        // The moves under way come first, so that they count against --at-once.
        std::ranges::sort(moves_, {}, [](const Move& move) {
            return std::tuple(!move.from.is_moving(), std::string_view(move.from.topic),
                              move.from.index);
        });
        for (const Move& move : moves_) {
            const TopicPartition partition = partition_of(move.from);
            planned_[partition] = Reassignment::between(sources_of(move.from), move.to);
            if (move.from.is_moving()) resumed_[partition] = planned_[partition];
        }
    }

    Task<Status> execute(MoveWish wish) {
        ConfigEdits leftover;
        if (!resumed_.empty()) {
            std::set<std::string> topics;
            for (const Move& move : moves_) topics.insert(move.from.topic);
            const auto found =
                co_await leftover_throttle_edits(session_, resumed_, std::move(topics));
            leftover = found.value_or(ConfigEdits());
        }
        if (!leftover.empty() && !wish.throttle)
            notice(
                "the throttle of the earlier command still applies; `ottla topic moves --throttle "
                "RATE|off` changes it");
        auto moving =
            wish.throttle ? run_throttled(wish.at_once, *wish.throttle) : run(wish.at_once);
        CO_TRY_STATUS(co_await std::move(moving));
        if (leftover.empty()) co_return Status();
        CO_TRY(const Reassignments others, co_await list_reassignments(session_));
        if (others.empty()) CO_TRY_STATUS(co_await apply_edits(session_, std::move(leftover)));
        notice(others.empty() ? "the throttle of the earlier command is removed"
                              : "the throttle stays, because other moves are in progress");
        co_return Status();
    }

private:
    Task<Status> run_throttled(size_t at_once, int64_t rate) {
        // The lists of throttled replicas are replaced, so they must cover earlier moves too.
        CO_TRY(Reassignments all, co_await list_reassignments(session_));
        for (const auto& [partition, move] : planned_) all[partition] = move;
        const ConfigEdits edits = throttle_edits(all, rate);
        CO_TRY(const ConfigEdits undo, co_await undo_edits(session_, edits));
        notice(
            fmt::format("throttling to {}/s per broker until the moves end; `ottla topic moves "
                        "--throttle RATE|off` changes that, also if this command is interrupted",
                        byte_size(rate)));
        Status done = co_await apply_edits(session_, edits);
        if (done) done = co_await run(at_once);
        if (!done) {
            const auto left = co_await list_reassignments(session_);
            if (!left || !left->empty()) co_return done;
        }
        CO_TRY_STATUS(co_await apply_edits(session_, undo));
        notice("the throttle settings are as they were before");
        co_return done;
    }

    Task<Status> run(size_t at_once) {
        client::Administration administration(session_.client);
        (void)co_await measure({});
        began_ = reported_at_;
        for (size_t begun = 0; begun < moves_.size();) {
            const size_t end = std::min(begun + at_once, moves_.size());
            std::vector<PartitionReplicas> some;
            for (size_t i = begun; i < end; ++i)
                some.push_back({moves_[i].from.topic, moves_[i].from.index, moves_[i].to});
            const Status begins =
                co_await administration.reassign(std::move(some), session_.deadline());
            // A topic may be deleted meanwhile. `verify` finds any other move that has not begun.
            if (!begins && begins.error().code != ErrorCode::unknown_topic_or_partition)
                co_return begins;
            CO_TRY_STATUS(co_await wait_for(begun, end));
            begun = end;
        }
        co_return Status();
    }

    /// A move also leaves the list of reassignments when it is cancelled or replaced.
    Task<Status> verify(std::span<const Move> moves) {
        protocol::MetadataRequest request;
        request.allow_auto_topic_creation = false;
        std::map<TopicPartition, std::vector<int32_t>> targets;
        for (const Move& move : moves) targets[partition_of(move.from)] = move.to;
        auto& topics = request.topics.emplace();
        for (const auto& [partition, target] : targets) {
            if (topics.empty() || topics.back().name != partition.topic)
                topics.push_back({.name = partition.topic});
        }
        // A broker's metadata can be behind the controller's.
        Runtime& runtime = session_.client.runtime();
        Backoff backoff(runtime, {kDefaultBackoff.first, kBetweenLooks});
        for (Duration paused{};;) {
            const auto metadata = co_await call_any(session_, request);
            const Status arrived =
                metadata ? check_arrival(*metadata, targets) : std::unexpected(metadata.error());
            if (arrived || paused >= kMostFailedLooks * kBetweenLooks) co_return arrived;
            const Duration pause = backoff.next();
            CO_TRY_STATUS(co_await runtime.sleep_for(pause));
            paused += pause;
        }
    }

    Task<std::string> measure(Reassignments active) {
        CopyProgress sum;
        const auto all = co_await measure_copies(session_, planned_);
        for (const auto& [partition, one] : all) {
            sum.total_bytes += one.total_bytes;
            sum.copied_bytes += one.copied_bytes;
            if (active.contains(partition))
                sum.waiting_for.insert(one.waiting_for.begin(), one.waiting_for.end());
        }
        reported_at_ = session_.client.runtime().now();
        co_return meter_.describe(sum, reported_at_);
    }

    Task<Status> wait_for(size_t begin, size_t end) {
        Runtime& runtime = session_.client.runtime();
        size_t arrived = begin;
        for (int failures = 0; arrived < end;) {
            const auto active = co_await list_reassignments(session_);
            failures = active ? 0 : failures + 1;
            if (failures == kMostFailedLooks) co_return std::unexpected(active.error());
            size_t now = active ? end : arrived;
            for (size_t i = begin; active && i < end; ++i)
                now -= active->count(partition_of(moves_[i].from));
            // Every 2 s at first, and every 30 s in a long move.
            const Duration interval = std::clamp<Duration>(
                (runtime.now() - began_) / 20, std::chrono::seconds(2), std::chrono::seconds(30));
            if (std::exchange(arrived, now) != now || runtime.now() - reported_at_ >= interval) {
                if (arrived == end)
                    CO_TRY_STATUS(co_await verify(std::span(moves_).subspan(begin, end - begin)));
                const std::string progress = co_await measure(active.value_or(Reassignments()));
                notice(fmt::format("{} of {} partitions are reassigned, {}", arrived, moves_.size(),
                                   progress));
            }
            if (arrived < end) (void)co_await runtime.sleep_for(kBetweenLooks);
        }
        co_return Status();
    }

    Session session_;
    std::vector<Move> moves_;
    Reassignments planned_;
    /// Those that were under way already.
    Reassignments resumed_;
    CopyMeter meter_;
    Instant began_;
    Instant reported_at_;
};

Task<bool> is_cordoned(Session session, int32_t broker) {
    session.timeout = std::min<Duration>(session.timeout, std::chrono::seconds(2));
    const std::vector<TopicPartition> none;
    const auto directories = co_await describe_log_dirs(session, broker, &none);
    co_return directories && !directories->empty() &&
        std::ranges::all_of(*directories, &LogDirs::value_type::is_cordoned);
}

}  // namespace

Result<MoveWish> take_move_wish(Arguments& arguments) {
    MoveWish wish;
    wish.execute = arguments.flag("--execute");
    TRY(const auto at_once, arguments.number("--at-once", 1, 10'000));
    if (at_once) wish.at_once = static_cast<size_t>(*at_once);
    TRY(const auto throttle, arguments.option("--throttle"));
    if (throttle) {
        TRY(wish.throttle, parse_rate(*throttle));
    }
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
    CO_TRY(const Reassignments active, co_await list_reassignments(session));
    CO_TRY(Placed placed, co_await ask_placement(session));
    for (PlacedPartition& partition : placed.partitions) {
        const auto move = active.find(partition_of(partition));
        if (move == active.end()) continue;
        partition.replicas = move->second.replicas;
        partition.leaving = move->second.removing;
        partition.joining = move->second.adding;
        for (const int32_t broker : partition.leaving) std::erase(partition.replicas, broker);
    }
    CO_TRY_STATUS(co_await session.client.brokers(session.deadline()));
    for (Place& place : placed.places) {
        if (!place.is_fenced) place.is_fenced = co_await is_cordoned(session, place.broker);
    }
    co_return placed;
}

Task<Status> set_cordoned(Session session, int32_t broker, bool is_cordoned) {
    std::vector<client::ConfigChange> changes{{"cordoned.log.dirs", std::nullopt}};
    if (is_cordoned) changes.front().value = "*";
    co_return co_await client::alter_configs(session.client, client::ConfigOf::broker,
                                             std::to_string(broker), std::move(changes),
                                             session.deadline());
}

Task<Status> move_replicas(Session session, std::vector<Move> moves, MoveWish wish) {
    Mover mover(session, std::move(moves));
    co_return co_await mover.execute(wish);
}

Task<Status> show_and_move(Session session,
                           std::vector<Move> moves,
                           std::vector<Left> left,
                           MoveWish wish) {
    if (!moves.empty() || session.format == OutputFormat::json) {
        print(render(move_rows(moves), session.format));
    }
    for (const auto& [partition, why] : left) {
        print_error(fmt::format("ottla: {}-{} stays on {}: {}\n", partition.topic, partition.index,
                                brokers_of(partition), why));
    }
    const auto running =
        std::ranges::count_if(moves, [](const Move& move) { return move.from.is_moving(); });
    if (running > 0)
        notice(fmt::format("the reassignment of {} of these partitions is already in progress",
                           running));
    if (moves.empty()) {
        const bool is_throttled = co_await has_throttled_broker(session);
        if (is_throttled)
            notice("a replication throttle is set; `ottla topic moves --throttle off` removes it");
        if (left.empty()) print_error("ottla: no partition needs to be reassigned\n");
    } else if (!wish.execute) {
        print_error("ottla: dry run, nothing was changed: add --execute to apply this plan\n");
    } else {
        CO_TRY_STATUS(co_await move_replicas(session, std::move(moves), wish));
    }
    if (left.empty()) co_return Status();
    co_return fail(ErrorCode::leader_not_available,
                   fmt::format("{} partitions cannot be reassigned", left.size()));
}

}  // namespace ottla::app
