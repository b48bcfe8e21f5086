// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/balancer_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/configs.h"
#include "controller/placement.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

using metadata::BalancerMove;

class Decommissioner final : public WorkloadClient {
public:
    Decommissioner(ClusterWorld& world, Process& process) : WorkloadClient(world, process) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        const std::vector<client::ConfigChange> changes{{"ottla.balancer.decommission", "5"}};
        while (goes_on()) {
            const Status done = co_await client::alter_configs(client_, client::ConfigOf::broker,
                                                               "", changes, deadline());
            if (done) break;
            world_.world.note("the decommission failed: " + done.error().detail);
            co_await back_off();
        }
    }
};

}  // namespace

void BalancerWatch::configure(ClusterOptions& options) {
    options.layout.nodes = 6;
    options.layout.controllers = 3;
    options.layout.only_controllers = 0;
    const ClusterMood::Settings settings = {
        {"ottla.balancer.initial.mode", "full"},
        {"ottla.balancer.interval.ms", "300"},
        {"ottla.balancer.repair.delay.ms", std::to_string(kRepairDelay.count())},
        {"ottla.balancer.max.moves.per.broker", std::to_string(1 + options.seed % 4)},
        {"ottla.balancer.bytes.per.second", options.seed % 3 == 0 ? "50000000" : "300000"}};
    options.wrong_settings.insert(options.wrong_settings.end(), settings.begin(), settings.end());
}

BalancerWatch::BalancerWatch(ClusterWorld& cluster) : cluster_(cluster) {
    cluster.on_metadata_committed = [this](const BatchView& /*batch*/) { on_batch(); };
}

void BalancerWatch::on_batch() {
    const metadata::MetadataImage& after = cluster_.electable.image();
    for (const auto& [id, broker] : after.brokers) {
        down_since_.emplace(id, cluster_.world.now());
        if (controller::is_active(after, id)) down_since_.erase(id);
    }
    for (const BalancerMove& move : metadata::running_moves(after)) check_start(move, after);
    for (const BalancerMove& move : metadata::running_moves(image_)) check_end(move, after);
    if (!after.topics.is_same(image_.topics)) last_change_ = cluster_.world.now();
    image_ = after;
}

void BalancerWatch::check_start(const BalancerMove& move, const metadata::MetadataImage& after) {
    const metadata::Partition& before = *move.partition_in(image_);
    if (before.has_replica(move.to)) return;
    ++started_;
    const auto down = down_since_.find(move.from);
    // The fence may have been committed some seconds after the controller decided it.
    if (move.goal == metadata::BalancerGoal::repair && down != down_since_.end() &&
        cluster_.world.now() - down->second < kRepairDelay / 3)
        cluster_.history.fail("balancer: a replica is replaced before the repair delay");
    const auto neighbours = [&, &layout = cluster_.options.layout](BrokerId broker) {
        return std::ranges::count_if(before.replicas, [&](BrokerId one) {
            return one != move.from &&
                   layout.rack_of(one.value()) == layout.rack_of(broker.value());
        });
    };
    if (neighbours(move.to) > neighbours(move.from))
        cluster_.history.fail("balancer: a move worsens the spread over racks");
    if (!before.adding_replicas.empty() || !before.removing_replicas.empty() ||
        !after.is_alive(move.to))
        cluster_.history.fail("balancer: a move replaces another one, or goes to a fenced broker");
}

void BalancerWatch::check_end(const BalancerMove& move, const metadata::MetadataImage& after) {
    const metadata::Partition& before = *move.partition_in(image_);
    const metadata::Partition* const now = move.partition_in(after);
    // If the new replica was in sync already, the old one has left the ISR for a fault.
    if (now == nullptr || now->replicas.size() + 1 != before.replicas.size() ||
        before.in_isr(move.to))
        return;
    const std::string* min_isr = after.config_value(
        metadata::ResourceType::topic, after.topic(move.topic)->name, "min.insync.replicas");
    if (min_isr == nullptr)
        min_isr = after.config_value(metadata::ResourceType::broker, "", "min.insync.replicas");
    const int64_t live = std::ranges::count_if(
        before.isr, [&after](BrokerId one) { return controller::is_active(after, one); });
    if (std::ssize(now->isr) <
        std::min<int64_t>(live, min_isr != nullptr ? std::stoi(*min_isr) : 1))
        cluster_.history.fail("balancer: a move takes an ISR below its minimum");
}

template <class Condition>
void BalancerWatch::run_until(const char* what, Condition condition) {
    const Duration end = cluster_.world.now() + kMovesTimeout;
    ++cluster_.clients_running;
    while (cluster_.goes_on() && !condition()) {
        cluster_.run_for(std::chrono::milliseconds(10));
        if (cluster_.world.now() > end)
            cluster_.history.fail(fmt::format("balancer: still waiting until {}", what));
    }
    --cluster_.clients_running;
}

/// The end of the clients' traffic counts only after a hold, and may then move replicas. So a cluster
/// is at rest once the loads in its metadata have not changed for that long either.
void BalancerWatch::expect_rest() {
    // LoadHistory takes 9 + 30 intervals.
    static constexpr Duration kLongestFall = std::chrono::seconds(13);
    last_change_ = cluster_.world.now();
    auto configs = image_.configs;
    run_until("a quiet cluster stops moving", [this, &configs] {
        if (!std::exchange(configs, image_.configs).is_same(image_.configs))
            last_change_ = cluster_.world.now();
        return metadata::running_moves(image_).empty() &&
               cluster_.world.now() > last_change_ + kLongestFall;
    });
}

void BalancerWatch::restart_all() {
    const uint64_t before = started_;
    for (const auto& node : cluster_.nodes) {
        run_until("a node stops", [&] { return node->begin_stop(); });
        run_until("it has stopped", [&] { return !node->is_serving(); });
        run_until("it is back", [&] {
            return node->is_serving() && down_since_.empty() &&
                   cluster_.world.now() > last_change_ + std::chrono::seconds(1);
        });
    }
    expect_rest();
    if (started_ != before) cluster_.history.fail("balancer: a rolling restart moves replicas");
}

bool BalancerWatch::has_replicas(int32_t broker) const {
    for (const auto& [name, topic] : image_.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            if (partition->has_replica(BrokerId{broker})) return true;
        }
    }
    return false;
}

void BalancerWatch::shrink() {
    if (!cluster_.failure().empty() || !cluster_.created_on_lost_disk.empty()) return;
    if (!has_replicas(5) || !has_replicas(6))
        cluster_.history.fail("balancer: a broker is left empty");
    cluster_.nodes.at(5)->process.kill();
    run_until("a repair starts", [this, before = started_] { return started_ > before; });
    BrokerNode& controller =
        *cluster_.nodes.at(static_cast<size_t>(cluster_.quorum_leader.value() - 1));
    controller.process.kill();
    controller.start();
    cluster_.world.add_machine("decommissioner")
        .add_process("admin", 1)
        .start([this](Process& process) {
            return std::make_unique<Decommissioner>(cluster_, process);
        });
    run_until("both brokers are empty", [this] { return !has_replicas(5) && !has_replicas(6); });
    cluster_.nodes.at(4)->process.kill();
    run_until("the stopped one is unregistered", [this] {
        return image_.broker(BrokerId{5}) == nullptr &&
               metadata::decommissioned_brokers(image_).empty();
    });
}

}  // namespace ottla::sim
