// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/mirror_sites.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::sim {

using namespace std::chrono_literals;

MirrorSites::MirrorSites(const ScenarioOptions& options)
    : world(WorldOptions{.seed = options.seed, .shuffle = true, .verbose = options.verbose}),
      random(world.random_for("operator")),
      laptop(world.add_machine("laptop").add_process("clients", 1)) {
    laptop.start();
    const Duration distance = static_cast<int64_t>(random.below(40)) * 1ms;
    const bool has_sessions = random.below(3) != 0;
    for (size_t i = 0; i < 2 * kNodes; ++i) {
        RecoveryNode& one =
            nodes_.emplace_back(world, static_cast<int32_t>(i + 1), true, options.bug);
        const bool is_source = i < kNodes;
        one.serve(static_cast<uint32_t>(random.between(1, 2)));
        one.set("controller.quorum.voters", is_source
                                                ? "1@node-1:9093,2@node-2:9093,3@node-3:9093"
                                                : "4@node-4:9093,5@node-5:9093,6@node-6:9093");
        one.set("advertised.listeners", fmt::format("PLAINTEXT://node-{}:9092", i + 1));
        if (is_source) one.set("cluster.id", "0tt1aC1usterInTheEastA");
        if (is_source && !has_sessions) one.set("max.incremental.fetch.session.cache.slots", "0");
        one.set("default.replication.factor", "3");
        one.set("min.insync.replicas", "2");
        one.set("offsets.topic.num.partitions", "1");
        one.set("transaction.state.log.num.partitions", "1");
        one.set("replica.lag.time.max.ms", "5000");
        one.set("log.cleaner.backoff.ms", "500");
        one.set("log.cleaner.dedupe.buffer.size", "4194304");
        one.start();
    }
    for (size_t i = 0; i < kNodes * kNodes; ++i) {
        world.network().set_distance(host(Site::source, i / kNodes),
                                     host(Site::destination, i % kNodes), distance);
        world.network().set_distance(host(Site::destination, i % kNodes),
                                     host(Site::source, i / kNodes), distance);
    }
}

std::string MirrorSites::host(Site site, size_t index) {
    return fmt::format("node-{}", (static_cast<size_t>(site) * kNodes) + index + 1);
}

std::string MirrorSites::address(Site site) {
    return fmt::format("{},{},{}", host(site, 0), host(site, 1), host(site, 2));
}

client::Client& MirrorSites::new_client(Site site) {
    return clients_.emplace_back(laptop.ports(0), client::parse_bootstrap(address(site)).value());
}

void MirrorSites::violate(const std::string& what) {
    if (failure.empty()) failure = what;
}

void MirrorSites::wait(Duration span) {
    for (const Duration end = world.now() + span; world.now() < end && failure.empty();) {
        world.run_for(std::min<Duration>(100ms, end - world.now()));
        for (RecoveryNode& one : nodes_) one.supervise();
        while (!undos_.empty() && undos_.begin()->first <= world.now())
            undos_.extract(undos_.begin()).mapped()();
    }
}

void MirrorSites::finish(Task<Status> task, const std::string& what) {
    if (!failure.empty()) return;
    world.note(what);
    const auto result = std::make_shared<std::optional<Status>>();
    laptop.runtime(0).spawn(detail::keep_result(std::move(task), result));
    for (const Duration end = world.now() + 3min; !*result && failure.empty() && world.now() < end;)
        wait(100ms);
    if (!*result) return violate("liveness: " + what + " does not end");
    if (const Status& status = **result; !status)
        violate(
            fmt::format("{}: {} {}", what, name_of(status.error().code), status.error().detail));
}

void MirrorSites::undo_after(Duration span, std::function<void()> undo) {
    undos_.emplace(world.now() + span, std::move(undo));
}

void MirrorSites::cut(const std::string& one, const std::string& other, Duration span) {
    if (one == other) return;
    world.network().block_both(one, other);
    undo_after(span, [this, one, other] {
        world.network().unblock(one, other);
        world.network().unblock(other, one);
    });
}

void MirrorSites::cut_off(size_t index, Duration span) {
    for (size_t i = 0; i < kNodes; ++i)
        cut(host(Site::destination, index), host(Site::source, i), span);
}

void MirrorSites::strike(bool spares_destination) {
    constexpr std::array<std::string_view, 10> kFaults{
        "kill",  "power cut", "blackout",  "pause",    "isolation",
        "reset", "slow disk", "full disk", "cut link", "slow link"};
    const Site site = spares_destination || random.below(2) == 0 ? Site::source : Site::destination;
    const size_t index = random.below(kNodes);
    const Duration span = static_cast<int64_t>(random.between(50, 12'000)) * 1ms;
    const std::string_view fault = kFaults.at(random.below(kFaults.size()));
    world.note(fmt::format("fault: {} of {} for {} ms", fault, host(site, index), span / 1ms));
    Process& process = node(site, index).process();
    SimDisk& disk = process.machine().disk();
    if (fault == "kill") node(site, index).kill();
    if (fault == "pause" && process.is_running() && !process.is_paused()) process.pause();
    if (fault == "reset") world.network().reset_connections(host(site, index));
    if (fault == "slow disk") disk.faults.slow_operation = 300'000;
    if (fault == "full disk") disk.set_capacity(0);
    if (fault == "cut link") cut_off(index, span);
    for (size_t i = 0; i < kNodes; ++i) {
        if (fault == "blackout" || (fault == "power cut" && i == index)) node(site, i).cut_power();
        if (fault == "isolation") cut(host(site, index), host(site, i), span);
        if (fault == "slow link")
            world.network().slow(host(Site::source, index), host(Site::destination, i), span / 4);
    }
    undo_after(span, [this, site, index, &process, &disk] {
        if (process.is_paused()) process.resume();
        disk.faults.slow_operation = 0;
        disk.set_capacity(uint64_t{1} << 40U);
        for (size_t i = 0; i < kNodes; ++i) {
            node(site, i).start();
            world.network().slow(host(Site::source, index), host(Site::destination, i), {});
        }
    });
}

void MirrorSites::settle() {
    for (int seconds = 0; seconds < 120 && failure.empty(); ++seconds) {
        wait(1s);
        if (undos_.empty() && std::ranges::all_of(nodes_, &RecoveryNode::is_serving))
            return wait(3s);
    }
    violate("liveness: not all nodes serve after the faults");
}

}  // namespace ottla::sim
