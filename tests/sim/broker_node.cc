// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/broker_node.h"

#include <fmt/format.h>

#include "tests/sim/cluster_world.h"
#include "tests/sim/rare_branches.h"

namespace ottla::sim {

namespace {

constexpr Duration kStopLimit = std::chrono::seconds(30);

/// As the program itself runs a broker: what cannot go on is stopped and ends.
class BrokerProgram final : public Program {
public:
    BrokerProgram(ClusterWorld& world, Process& process, BrokerNode& node)
        : world_(world), process_(process) {
        BrokerParts parts{.settings = world.settings_of(node),
                          .shards = process.broker_ports(),
                          .log = node,
                          .faults = world.options.bugs};
        // The console samples the traffic on a timer, which would only add events to every run.
        (void)parts.settings.set("ottla.console.enable", "false", Settings::Source::file);
        Random limits = world.world.random_for("descriptors of " + node.host);
        if (limits.below(4) == 0) node.machine.disk().descriptors.limit = limits.between(8, 24);
        parts.host_name = node.host;
        parts.witness = &world;
        for (size_t shard = 0; world.options.is_tiered && shard + 1 < parts.shards.size();
             ++shard) {
            stores_.push_back(std::make_unique<SimObjectStore>(
                world.bucket, parts.shards[shard].runtime, node.host));
            parts.object_stores.push_back(stores_.back().get());
        }
        Result<std::unique_ptr<Broker>> made = make_broker(std::move(parts));
        if (!made) {
            world.history.fail("the settings are refused: " + made.error().detail);
            return;
        }
        broker_ = *std::move(made);
        process.runtime(0).spawn(run());
    }

    [[nodiscard]] bool is_serving() const { return serving_; }
    [[nodiscard]] bool has_ended() const { return ended_; }
    [[nodiscard]] bool is_stopping() const { return stopping_; }
    void give_up_start() { broker_->give_up_start(); }
    void begin_stop() { process_.runtime(0).spawn(stop()); }

private:
    Task<> run() {
        const Status started = co_await broker_->start();
        if (started) {
            serving_ = true;
            const Error why = co_await broker_->failed();
            if (why.code == ErrorCode::cancelled) co_return;
            expected(world_.mood.disk_may_fail, "the broker fails: " + why.detail);
        } else {
            const bool alone = world_.nodes.size() == 1;
            const bool was_late = started.error().code == ErrorCode::request_timed_out;
            expected(world_.mood.disk_may_fail || (!alone && was_late),
                     "no start: " + started.error().detail);
        }
        co_await stop();
    }
    void expected(bool may_be, const std::string& what) {
        world_.world.note(what);
        if (!may_be) world_.history.fail(what);
    }
    Task<> stop() {
        if (std::exchange(stopping_, true)) co_return;
        (void)co_await broker_->stop();  // A disk that fails may keep it from a clean one.
        ended_ = true;
    }

    ClusterWorld& world_;
    Process& process_;
    std::vector<std::unique_ptr<SimObjectStore>> stores_;
    std::unique_ptr<Broker> broker_;
    bool serving_ = false;
    bool stopping_ = false;
    bool ended_ = false;
};

BrokerProgram* program_of(const Process& process) {
    return static_cast<BrokerProgram*>(process.program());
}

}  // namespace

BrokerNode::BrokerNode(ClusterWorld& cluster, int32_t id_given, std::string host_given)
    : id(id_given),
      host(std::move(host_given)),
      machine(cluster.world.add_machine(host)),
      process(machine.add_process("broker", 1)),
      cluster_(cluster) {}

void BrokerNode::start() {
    const auto shards = static_cast<uint32_t>(cluster_.random.between(1, 4));
    process.start(
        [this](Process& now) { return std::make_unique<BrokerProgram>(cluster_, now, *this); },
        shards);
}

void BrokerNode::replace_disk() {
    machine.power_cut();
    constexpr std::string_view kKey = "directory.id=";
    for (const std::string& path : machine.disk().files()) {
        if (!path.ends_with("/meta.properties")) continue;
        const std::string text = machine.disk().contents(path).value();
        const size_t begin = text.find(kKey) + kKey.size();
        lost_directories.push_back(text.substr(begin, text.find('\n', begin) - begin));
    }
    machine.disk().wipe("/data");
}

bool BrokerNode::is_serving() const {
    const BrokerProgram* program = program_of(process);
    return program != nullptr && program->is_serving() && !program->is_stopping();
}

bool BrokerNode::begin_stop() {
    BrokerProgram* program = program_of(process);
    if (program == nullptr || !program->is_serving()) return false;
    program->begin_stop();
    return true;
}

void BrokerNode::write(LogLevel level, std::string_view line) {
    cluster_.world.trace(hash_of(line));
    for (const RareBranch& branch : kRareBranches) {
        if (branch.logged.empty() || !line.contains(branch.logged)) continue;
        cluster_.rare_branches.insert(branch.name);
    }
    cluster_.world.note(fmt::format("{} log {}: {}", host, static_cast<int>(level), line));
}

void BrokerNode::stop() {
    if (!process.is_running()) return;
    BrokerProgram* const program = program_of(process);
    const Duration limit = cluster_.world.now() + kStopLimit;
    bool begun = false;
    while (!program->has_ended() && cluster_.world.now() < limit) {
        if (!begun) begun = begin_stop();
        // A start that waits for disk space ends only on request, as the program makes it at a signal.
        if (!begun && cluster_.world.now() > limit - (kStopLimit / 2)) {
            program->give_up_start();
            begun = true;
        }
        if (!cluster_.world.step()) break;
    }
    if (!program->has_ended()) {
        cluster_.history.fail("liveness: a clean stop does not come to its end");
    }
    process.kill();
}

void BrokerNode::look() {
    has_served = has_served || is_serving();
    const BrokerProgram* program = program_of(process);
    const bool is_stopping = program != nullptr && program->is_stopping();
    if (!is_stopping || process.is_paused()) stopping_since_ = cluster_.world.now();
    if (!is_stopping) return;
    if (!program->has_ended()) {
        if (cluster_.world.now() - stopping_since_ <= 2 * kStopLimit) return;
        return cluster_.history.fail(
            fmt::format("liveness: {} does not come to the end of its stop", host));
    }
    process.kill();
    const auto pause =
        std::chrono::milliseconds(static_cast<int64_t>(cluster_.random.between(1, 300)));
    cluster_.world.schedule_in(pause, EventKind::control, [this] {
        if (!process.is_running()) start();
    });
}

}  // namespace ottla::sim
