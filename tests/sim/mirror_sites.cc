// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/mirror_sites.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/properties.h"
#include "protocol/delete_records.h"
#include "records/batch.h"

namespace ottla::sim {

using namespace std::chrono_literals;

namespace {

/// In the first batch of "out".
void flip_a_bit(SimDisk& disk) {
    const std::string path = "/data/out-0/00000000000000000000.log";
    if (disk.contents(path).value_or("").size() > kBatchHeaderBytes)
        disk.flip_bit_and_evict(path, kBatchHeaderBytes, 1);
}

/// The operator confirms the loss, or the node would not start.
void lose_disk(RecoveryNode& node) {
    const std::string meta =
        node.process().machine().disk().contents("/data/meta.properties").value();
    node.set("ottla.lost.directories",
             trimmed_property(parse_properties(meta).value(), "directory.id"));
    node.replace_disk({});
}

}  // namespace

MirrorSites::MirrorSites(const ScenarioOptions& options)
    : world(WorldOptions{.seed = options.seed, .shuffle = true, .verbose = options.verbose}),
      random(world.random_for("operator")),
      laptop(world.add_machine("laptop").add_process("clients", 1)) {
    laptop.start();
    const Duration distance = static_cast<int64_t>(random.below(40)) * 1ms;
    const bool has_sessions = random.below(3) != 0;
    const bool has_gateways = random.below(3) == 0;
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
        if (is_source && has_gateways)
            gateways_.push_back(&one.process().machine().add_process("gateway", 1));
    }
    for (size_t i = 0; i < kNodes * kNodes; ++i) {
        world.network().set_distance(host(Site::source, i / kNodes),
                                     host(Site::destination, i % kNodes), distance);
        world.network().set_distance(host(Site::destination, i % kNodes),
                                     host(Site::source, i / kNodes), distance);
    }
}

MirrorSites::~MirrorSites() {
    laptop.kill();
    for (Process* const gateway : gateways_) gateway->kill();
}

std::string MirrorSites::host(Site site, size_t index) {
    return fmt::format("node-{}", (static_cast<size_t>(site) * kNodes) + index + 1);
}

std::string MirrorSites::address(Site site) {
    return fmt::format("{},{},{}", host(site, 0), host(site, 1), host(site, 2));
}

std::string MirrorSites::source_address() const {
    if (gateways_.empty()) return address(Site::source);
    return fmt::format("node-1:{0},node-2:{0},node-3:{0}", kGatewayPort);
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
        for (Process* const gateway : gateways_) {
            if (!gateway->is_running() && gateway->machine().has_power())
                start_gateway(*gateway, gateway_faults_);
        }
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

void MirrorSites::block(const std::string& from, const std::string& to, Duration span) {
    if (from == to) return;
    world.network().block(from, to);
    undo_after(span, [this, from, to] { world.network().unblock(from, to); });
}

void MirrorSites::cut(const std::string& one, const std::string& other, Duration span) {
    block(one, other, span);
    block(other, one, span);
}

void MirrorSites::isolate_source_node(size_t index, Duration span) {
    world.note("fault: isolation of the leader " + host(Site::source, index));
    strike_network({"isolation", Site::source, index, span});
}

Task<Status> MirrorSites::delete_at_isolated_leader(std::string topic, Offset end, size_t& index) {
    client::Client& client = new_client(Site::source);
    const Instant deadline = client.runtime().now() + 10s;
    CO_TRY(client::Connection* const connection, co_await client.leader(topic, 0, deadline));
    CO_TRY(const auto known, co_await client.topic(topic, false, deadline));
    index = static_cast<size_t>(known.leaders.at(0).value() - 1);
    isolate_source_node(index, 5s);
    protocol::DeleteRecordsRequest request;
    request.topics.push_back({topic, {{0, end.value()}}});
    // It times out, because no follower learns of it.
    (void)co_await connection->call(std::move(request), deadline);
    co_return Status();
}

void MirrorSites::cut_off(size_t index, Duration span) {
    for (size_t i = 0; i < kNodes; ++i)
        cut(host(Site::destination, index), host(Site::source, i), span);
}

void MirrorSites::strike(bool spares_destination) {
    constexpr std::string_view kFaults[] = {
        "kill",       "power cut",          "blackout",      "pause",     "stop",
        "clock step", "slow disk",          "hung disk",     "full disk", "disk errors",
        "lost disk",  "flipped bit",        "isolation",     "deafness",  "muteness",
        "reset",      "held connection",    "late requests", "cut link",  "cut link",
        "slow link",  "truncated responses"};
    const Site site = spares_destination || random.below(2) == 0 ? Site::source : Site::destination;
    const Fault fault{kFaults[random.below(std::size(kFaults))], site, random.below(kNodes),
                      static_cast<int64_t>(random.between(50, 12'000)) * 1ms};
    const bool loses_copy =
        fault.name == "disk errors" || fault.name == "lost disk" || fault.name == "flipped bit";
    if (loses_copy && std::exchange(has_lost_copy_.at(static_cast<size_t>(site)), true)) return;
    world.note(fmt::format("fault: {} of {} for {} ms", fault.name, host(site, fault.index),
                           fault.span / 1ms));
    strike_disk(fault);
    strike_network(fault);
    strike_process(fault);
}

void MirrorSites::strike_process(const Fault& fault) {
    RecoveryNode& target = node(fault.site, fault.index);
    Process& process = target.process();
    const bool is_awake = process.is_running() && !process.is_paused();
    if (fault.name == "kill") target.kill();
    if (fault.name == "power cut") target.cut_power();
    if (fault.name == "pause" && is_awake) process.pause();
    if (fault.name == "stop" && is_awake) target.stop();
    if (fault.name == "clock step") {
        process.machine().clock().stepped_milliseconds +=
            static_cast<int64_t>(random.below(120'000)) - 60'000;
        has_stepped_clock = true;
    }
    for (size_t i = 0; i < kNodes && fault.name == "blackout"; ++i) node(fault.site, i).cut_power();
    undo_after(fault.span, [this, fault, &process] {
        if (process.is_paused()) process.resume();
        for (size_t i = 0; i < kNodes; ++i) {
            if (i == fault.index || fault.name == "blackout") node(fault.site, i).start();
        }
    });
}

void MirrorSites::strike_disk(const Fault& fault) {
    RecoveryNode& target = node(fault.site, fault.index);
    SimDisk& disk = target.process().machine().disk();
    if (fault.name == "slow disk") disk.faults.slow_operation = 300'000;
    if (fault.name == "hung disk") disk.faults = {.slow_by = fault.span / 2, .slow_under = "/data"};
    // `settle` waits for the last slow operation, because until then the node may be a stale leader.
    if (fault.name == "hung disk") undo_after(fault.span + disk.faults.slow_by, [] {});
    if (fault.name == "full disk") disk.set_capacity(0);
    if (fault.name == "disk errors")
        disk.faults = {.write_error = 5'000, .read_error = 5'000, .sync_error = 20'000};
    if (fault.name == "lost disk") lose_disk(target);
    if (fault.name == "flipped bit") flip_a_bit(disk);
    undo_after(fault.span, [fault, &target, &disk] {
        disk.faults = {};
        disk.set_capacity(uint64_t{1} << 40U);
        // A directory that went offline comes back with the next start.
        if (fault.name == "disk errors") target.kill();
    });
}

void MirrorSites::strike_network(const Fault& fault) {
    Network& network = world.network();
    const std::string target = host(fault.site, fault.index);
    if (fault.name == "reset") network.reset_connections(target);
    if (fault.name == "held connection") network.hold_a_connection(target, fault.span);
    if (fault.name == "cut link") cut_off(fault.index, fault.span);
    if (fault.name == "truncated responses") gateway_faults_.truncates = true;
    if (fault.name == "late requests") {
        // The first two carry a mirror's changes, and its surveys and commits.
        constexpr std::array kKeys{protocol::ApiKey::incremental_alter_configs,
                                   protocol::ApiKey::describe_cluster,
                                   protocol::ApiKey::alter_partition};
        network.faults.late = {
            .api_key = static_cast<int16_t>(kKeys.at(random.below(kKeys.size()))),
            .chance = 600'000,
            .max_delay = fault.span,
            .reset = 500'000,
            .sender = target};
    }
    for (size_t i = 0; i < kNodes; ++i) {
        const std::string peer = host(fault.site, i);
        if (fault.name == "isolation" || fault.name == "muteness") block(target, peer, fault.span);
        if (fault.name == "isolation" || fault.name == "deafness") block(peer, target, fault.span);
        if (fault.name == "slow link")
            network.slow(host(Site::source, fault.index), host(Site::destination, i),
                         fault.span / 4);
    }
    undo_after(fault.span, [this, fault, &network] {
        if (fault.name == "truncated responses") gateway_faults_.truncates = false;
        if (fault.name == "late requests") network.faults.late = {};
        for (size_t i = 0; i < kNodes; ++i)
            network.slow(host(Site::source, fault.index), host(Site::destination, i), {});
    });
}

void MirrorSites::provoke_unclean_election(Site site) {
    const size_t index = random.below(2);
    world.note("fault: unclean election of " + host(site, index));
    RecoveryNode& behind = node(site, index);
    RecoveryNode& ahead = node(site, 1 - index);
    behind.kill();
    undo_after(5s, [&behind, &ahead] {
        ahead.kill();
        behind.start();
    });
    undo_after(12s, [&ahead] { ahead.start(); });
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
