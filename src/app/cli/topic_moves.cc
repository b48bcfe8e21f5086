// SPDX-License-Identifier: Apache-2.0
// ottla topic reassign|balance|moves|elect-leaders
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/move_progress.h"
#include "app/cli/moving.h"
#include "app/cli/topic_replicate.h"
#include "app/cli/topics.h"
#include "client/administration.h"
#include "ottla/settings.h"

namespace ottla::app {

namespace {

using TopicNames = std::set<std::string>;

/// Every name has to be that of a topic; without names all topics are meant.
Result<TopicNames> topics_among(const std::vector<PlacedPartition>& partitions,
                                const TopicNames& wanted) {
    TopicNames all;
    for (const PlacedPartition& partition : partitions) all.insert(partition.topic);
    if (wanted.empty()) return all;
    for (const std::string& name : wanted) {
        if (all.contains(name)) continue;
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("topic {} does not exist", name));
    }
    return wanted;
}

class ReassignTopic final : public Command {
public:
    TopicNames names;
    std::set<int32_t> brokers;
    std::optional<size_t> factor;
    MoveWish wish;

    Task<Status> run(Session session) override {
        CO_TRY(Placed placed, co_await ask_destinations(session));
        CO_TRY(const TopicNames topics, topics_among(placed.partitions, names));
        Placement placement(placed.places, std::move(placed.partitions));
        CO_TRY(auto moves, placement.put(topics, brokers, factor));
        co_return co_await show_and_move(session, std::move(moves), placement.left(), wish);
    }
};

/// Partitions that are on their way stay where they were. Their throttle ends with them.
class Cancel final : public Command {
public:
    TopicNames names;

    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        CO_TRY(auto under_way, co_await administration.reassignments(session.deadline()));
        Rows rows{.columns = {"cancelled", "partition"}, .rows = {}};
        std::erase_if(under_way, [this](const client::PartitionReplicas& one) {
            return !names.empty() && !names.contains(one.topic);
        });
        Reassignments cancelled;
        for (client::PartitionReplicas& one : under_way) {
            one.replicas.reset();
            cancelled[{one.topic, PartitionIndex{one.partition}}] = {};
            rows.rows.push_back({one.topic, int64_t{one.partition}});
        }
        if (!under_way.empty()) {
            CO_TRY_STATUS(
                co_await administration.reassign(std::move(under_way), session.deadline()));
        }
        print(render(rows, session.format));
        if (cancelled.empty()) co_return Status();
        const Status removed = co_await remove_throttle(session, std::move(cancelled));
        if (!removed) notice(fmt::format("cannot remove the throttle: {}", removed.error().detail));
        co_return Status();
    }

private:
    /// The throttles of other topics may be the operator's own, so they stay.
    static Task<Status> remove_throttle(Session session, Reassignments cancelled) {
        TopicNames topics;
        for (const auto& [partition, move] : cancelled) topics.insert(partition.topic);
        CO_TRY(ConfigEdits edits,
               co_await leftover_throttle_edits(session, cancelled, std::move(topics)));
        if (edits.empty()) co_return Status();
        CO_TRY(const Reassignments others, co_await list_reassignments(session));
        // The moves of other topics still need the brokers' rates.
        if (!others.empty()) {
            std::erase_if(
                edits, [](const auto& one) { return one.first.first == client::ConfigOf::broker; });
        }
        CO_TRY_STATUS(co_await apply_edits(session, std::move(edits)));
        notice(
            "the throttle is removed from these topics; `ottla topic moves --throttle off` removes "
            "all others");
        co_return Status();
    }
};

class Balance final : public Command {
public:
    TopicNames names;
    MoveWish wish;

    Task<Status> run(Session session) override {
        CO_TRY(Placed placed, co_await ask_destinations(session));
        CO_TRY(const TopicNames topics, topics_among(placed.partitions, names));
        Placement placement(placed.places, std::move(placed.partitions));
        auto moves = placement.level(topics);
        co_return co_await show_and_move(session, std::move(moves), placement.left(), wish);
    }
};

class Moves final : public Command {
public:
    std::optional<int64_t> throttle;
    bool removes_throttles = false;

    Task<Status> run(Session session) override {
        CO_TRY(const Reassignments active, co_await list_reassignments(session));
        if (throttle && active.empty())
            co_return fail(ErrorCode::no_reassignment_in_progress,
                           "no partition is being reassigned");
        if (throttle) CO_TRY_STATUS(co_await change_rate(session, active));
        if (removes_throttles) CO_TRY_STATUS(co_await remove_throttles(session));
        auto progress = co_await measure_copies(session, active);
        Rows rows{.columns = {"topic", "partition", "replicas", "adding", "removing",
                              "copied_bytes", "total_bytes", "waiting_for"},
                  .rows = {}};
        for (const auto& [partition, move] : active) {
            const std::set<int32_t>& awaited = progress[partition].waiting_for;
            rows.rows.push_back({partition.topic, int64_t{partition.partition.value()},
                                 number_list(move.replicas), number_list(move.adding),
                                 number_list(move.removing), progress[partition].copied_bytes,
                                 progress[partition].total_bytes,
                                 number_list(std::vector(awaited.begin(), awaited.end()))});
        }
        print(render(rows, session.format));
        co_return Status();
    }

private:
    /// Keeps the replicas that a running command has listed for its later moves.
    Task<Status> change_rate(Session session, const Reassignments& active) const {
        ConfigEdits edits = throttle_edits(active, *throttle);
        CO_TRY(const ConfigEdits before, co_await undo_edits(session, edits));
        for (const auto& [resource, old_values] : before) {
            for (size_t i = 0; resource.first == client::ConfigOf::topic && i < old_values.size();
                 ++i) {
                std::optional<std::string>& list = edits[resource][i].value;
                const std::vector<std::string> items =
                    split_list(*list + "," + old_values[i].value.value_or(""));
                const TopicNames merged(items.begin(), items.end());
                list = merged.contains("*") ? "*" : fmt::format("{}", fmt::join(merged, ","));
            }
        }
        co_return co_await apply_edits(session, std::move(edits));
    }

    static Task<Status> remove_throttles(Session session) {
        CO_TRY(const Placed placed, co_await ask_placement(session));
        CO_TRY(const TopicNames all, topics_among(placed.partitions, {}));
        CO_TRY(const auto configs,
               co_await client::describe_topic_configs(
                   session.client, std::vector(all.begin(), all.end()), session.deadline()));
        TopicNames topics;
        for (const auto& [topic, entries] : configs) {
            for (const auto& [name, value] :
                 client::values_from(entries, client::ConfigSource::topic)) {
                if (name.ends_with(".throttled.replicas")) topics.insert(topic);
            }
        }
        std::set<int32_t> brokers;
        for (const Place& place : placed.places) brokers.insert(place.broker);
        co_return co_await apply_edits(session, unthrottle_edits(topics, brokers));
    }
};

class Elect final : public Command {
public:
    TopicNames names;
    client::ElectionType type = client::ElectionType::preferred;

    Task<Status> run(Session session) override {
        CO_TRY(const Placed placed, co_await ask_placement(session));
        CO_TRY(const TopicNames topics, topics_among(placed.partitions, names));
        std::vector<client::PartitionReplicas> partitions;
        for (const PlacedPartition& one : placed.partitions) {
            if (topics.contains(one.topic)) partitions.push_back({one.topic, one.index, {}});
        }
        client::Administration administration(session.client);
        auto electing = administration.elect(type, std::move(partitions), session.deadline());
        CO_TRY(const auto elections, co_await std::move(electing));
        Rows rows{.columns = {"topic", "partition", "result"}, .rows = {}};
        size_t failed = 0;
        for (const client::Election& one : elections) {
            const bool is_done = one.error == ErrorCode::none;
            failed += is_done ? 0 : 1;
            const std::string why = error_text({one.error, one.why});
            rows.rows.push_back({one.topic, int64_t{one.partition}, is_done ? "elected" : why});
        }
        print(render(rows, session.format));
        if (failed == 0) co_return Status();
        co_return fail(ErrorCode::leader_not_available,
                       fmt::format("leader election failed for {} partitions", failed));
    }
};

Result<std::set<int32_t>> read_brokers(const std::string& text) {
    std::set<int32_t> brokers;
    for (const std::string& word : split_list(text)) {
        const auto id = parse_node_id(word);
        if (!id) {
            return fail(
                ErrorCode::invalid_argument,
                fmt::format("--brokers {}: must be a comma-separated list of broker ids", text));
        }
        brokers.insert(*id);
    }
    return brokers;
}

/// What is left when the options are taken.
TopicNames take_topic_names(Arguments& arguments) {
    TopicNames names;
    while (auto word = arguments.word()) names.insert(*std::move(word));
    return names;
}

Result<std::unique_ptr<Command>> read_reassign_topic(Arguments& arguments) {
    if (arguments.flag("--cancel")) {
        auto cancel = std::make_unique<Cancel>();
        cancel->names = take_topic_names(arguments);
        return cancel;
    }
    auto reassign = std::make_unique<ReassignTopic>();
    TRY(const auto brokers, arguments.option("--brokers"));
    if (brokers) {
        TRY(reassign->brokers, read_brokers(*brokers));
    }
    TRY(const auto factor, arguments.number("--replication-factor", 1, 1000));
    if (factor) reassign->factor = static_cast<size_t>(*factor);
    TRY(reassign->wish, take_move_wish(arguments));
    reassign->names = take_topic_names(arguments);
    if (reassign->names.empty()) {
        return fail(ErrorCode::invalid_argument, "topic reassign requires a topic name");
    }
    if (reassign->brokers.empty() && !factor) {
        return fail(ErrorCode::invalid_argument,
                    "specify the target: --brokers 1,2,3 or --replication-factor N");
    }
    return reassign;
}

Result<std::unique_ptr<Command>> read_balance(Arguments& arguments) {
    auto balance = std::make_unique<Balance>();
    TRY(balance->wish, take_move_wish(arguments));
    balance->names = take_topic_names(arguments);
    return balance;
}

Result<std::unique_ptr<Command>> read_moves(Arguments& arguments) {
    auto moves = std::make_unique<Moves>();
    TRY(const auto throttle, arguments.option("--throttle"));
    moves->removes_throttles = throttle == "off";
    if (throttle && !moves->removes_throttles) {
        TRY(moves->throttle, parse_rate(*throttle));
    }
    return moves;
}

Result<std::unique_ptr<Command>> read_elect(Arguments& arguments) {
    auto elect = std::make_unique<Elect>();
    if (arguments.flag("--unclean")) elect->type = client::ElectionType::unclean;
    elect->names = take_topic_names(arguments);
    // Records are lost by it: nobody does that to all topics by a word too few.
    if (elect->type == client::ElectionType::unclean && elect->names.empty()) {
        return fail(ErrorCode::invalid_argument, "--unclean requires explicit topic names");
    }
    return elect;
}

}  // namespace

Result<std::unique_ptr<Command>> read_moving(std::string_view verb, Arguments& arguments) {
    if (verb == "reassign") return read_reassign_topic(arguments);
    if (verb == "replicate") return read_replicate(arguments);
    if (verb == "balance") return read_balance(arguments);
    if (verb == "moves") return read_moves(arguments);
    if (verb == "elect-leaders") return read_elect(arguments);
    return nullptr;
}

}  // namespace ottla::app
