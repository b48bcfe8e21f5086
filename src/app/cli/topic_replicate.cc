// SPDX-License-Identifier: Apache-2.0
#include "app/cli/topic_replicate.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/cli/move_progress.h"
#include "app/cli/moving.h"
#include "client/configs.h"

namespace ottla::app {

namespace {

class ReplicateTopics final : public Command {
public:
    std::optional<int64_t> given_factor;
    MoveWish options;

    Task<Status> run(Session session) override {
        CO_TRY(Placed placed, co_await ask_destinations(session));
        const auto factor = static_cast<size_t>(
            given_factor.value_or(std::min<int64_t>(3, std::ssize(placed.places))));
        const auto live = std::ranges::find(placed.places, false, &Place::is_fenced);
        if (factor < 2 || live == placed.places.end())
            co_return fail(ErrorCode::invalid_replication_factor,
                           "no broker can take more replicas: add brokers first");
        const auto lacks_replicas = [factor](const PlacedPartition& one) {
            return one.replicas.size() <= factor &&
                   one.replicas.size() - one.joining.size() < factor;
        };
        std::set<std::string> all;
        std::set<std::string> growing;
        for (const PlacedPartition& partition : placed.partitions) {
            all.insert(partition.topic);
            if (lacks_replicas(partition)) growing.insert(partition.topic);
        }
        Placement placement(placed.places, std::move(placed.partitions));
        CO_TRY(auto moves, placement.put(growing, {}, factor));
        std::erase_if(moves, [&](const Move& move) { return !lacks_replicas(move.from); });

        CO_TRY(const auto defaults,
               co_await client::describe_configs(session.client, client::ConfigOf::broker,
                                                 std::to_string(live->broker), session.deadline()));
        CO_TRY_STATUS(co_await show_and_move(session, std::move(moves), placement.left(), options));
        // Only now, because acks=all would be rejected while the new replicas catch up.
        if (factor >= 3)
            CO_TRY_STATUS(co_await raise_min_isr(session, all, is_one(defaults, kMinIsr)));
        if (is_one(defaults, "default.replication.factor"))
            notice(
                fmt::format("new topics still get one replica: set default.replication.factor={} "
                            "in the file of every node",
                            factor));
        co_return Status();
    }

private:
    static constexpr const char* kMinIsr = "min.insync.replicas";

    static bool is_one(const std::vector<client::ConfigEntry>& entries, std::string_view name) {
        return std::ranges::any_of(
            entries, [name](const auto& one) { return one.name == name && one.value == "1"; });
    }

    Task<Status> raise_min_isr(Session session,
                               const std::set<std::string>& topics,
                               bool raises_default) const {
        CO_TRY(const auto configs,
               co_await client::describe_topic_configs(
                   session.client, std::vector(topics.begin(), topics.end()), session.deadline()));
        ConfigEdits edits;
        for (const auto& [topic, entries] : configs) {
            if (client::values_from(entries, client::ConfigSource::topic)[kMinIsr] == "1")
                edits[{client::ConfigOf::topic, topic}].push_back({kMinIsr, "2"});
        }
        const auto report = [this](const std::string& scope) {
            notice(fmt::format("{} min.insync.replicas from 1 to 2 for {}",
                               options.execute ? "raised" : "--execute raises", scope));
        };
        if (raises_default) {
            std::vector<client::ConfigChange> change{{kMinIsr, "2"}};
            CO_TRY_STATUS(co_await client::alter_configs(session.client, client::ConfigOf::broker,
                                                         "", std::move(change), session.deadline(),
                                                         !options.execute));
            report("the cluster");
        }
        if (options.execute) CO_TRY_STATUS(co_await apply_edits(session, edits));
        for (const auto& [resource, changes] : edits) report("topic " + resource.second);
        co_return Status();
    }
};

}  // namespace

Result<std::unique_ptr<Command>> read_replicate(Arguments& arguments) {
    auto command = std::make_unique<ReplicateTopics>();
    TRY(command->given_factor, arguments.number("--replication-factor", 2, 1000));
    TRY(command->options, take_move_wish(arguments));
    return command;
}

}  // namespace ottla::app
