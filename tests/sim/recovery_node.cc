// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/recovery_node.h"

#include <fmt/format.h>

#include <deque>
#include <memory>
#include <utility>

#include "ottla/broker.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "tests/sim/bugs.h"

namespace ottla::sim {
namespace {

struct NodeProgram final : Program {
    Task<> run(Logger& log) {
        const Status started = co_await broker->start();
        is_serving = started.has_value();
        if (!started) log.write(LogLevel::error, "failed to start: " + started.error().detail);
        if (started) (void)co_await broker->failed();
        co_await stop();
    }
    Task<> stop() {
        if (std::exchange(is_stopping, true)) co_return;
        is_serving = false;
        (void)co_await broker->stop();
        has_ended = true;
    }

    std::deque<SimObjectStore> stores;
    std::unique_ptr<Broker> broker;
    bool is_serving = false;
    bool is_stopping = false;
    bool has_ended = false;
};

NodeProgram* node_program(const Process& process) {
    return static_cast<NodeProgram*>(process.program());
}

Task<Status> run_recovery(Ports ports, broker::NodeFacts config, node::RecoveryOptions options) {
    node::QuorumRecovery recovery(ports, config, std::move(options));
    CO_TRY_STATUS(co_await recovery.lock());
    CO_TRY_STATUS(co_await recovery.compare());
    co_return co_await recovery.execute();
}

}  // namespace

RecoveryNode::RecoveryNode(World& world, int32_t id, bool is_controller, std::string_view bug)
    : machine_(world.add_machine(fmt::format("node-{}", id))),
      process_(machine_.add_process("node", 1)) {
    set("node.id", std::to_string(id));
    set("cluster.id", "4L6g3nShT-eMCtK--X86sw");
    set("log.dirs", "/data");
    set("process.roles", is_controller ? "controller" : "broker");
    set("controller.listener.names", "CONTROLLER");
    set("listeners", is_controller ? "CONTROLLER://:9093" : "PLAINTEXT://:9092");
    set("ottla.console.enable", "false");
    set_bug(config_.faults, bug);
    config_.id = BrokerId{id};
    config_.is_controller = is_controller;
    config_.host_name = machine_.name();
    if (is_controller)
        config_.controller_listeners = broker::controller_listeners(config_.settings).value();
}

void RecoveryNode::set(std::string_view name, const std::string& value) {
    const Status accepted = config_.settings.set(name, value, Settings::Source::file);
    CHECK(accepted, "the scenario's settings are valid");
}

void RecoveryNode::serve(uint32_t shards) {
    shards_ = shards;
    set("process.roles", "broker,controller");
    set("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
}

void RecoveryNode::serve_with_store(SimBucket& bucket, uint32_t shards) {
    bucket_ = &bucket;
    serve(shards);
    set("ottla.remote.storage", "s3://simulated");
}

void RecoveryNode::start() {
    is_supervised_ = true;
    if (is_running()) return;
    process_.start(
        [this](Process& self) {
            BrokerParts parts{config_.settings, self.broker_ports(), *this, config_.faults};
            parts.host_name = machine_.name();
            auto program = std::make_unique<NodeProgram>();
            for (uint32_t shard = 0; bucket_ != nullptr && shard < shards_; ++shard)
                parts.object_stores.push_back(&program->stores.emplace_back(
                    *bucket_, parts.shards[shard].runtime, machine_.name()));
            program->broker = make_broker(std::move(parts)).value();
            self.runtime(0).spawn(program->run(*this));
            return program;
        },
        shards_);
}

void RecoveryNode::supervise() {
    if (!is_running() || !node_program(process_)->has_ended) return;
    process_.kill();
    if (is_supervised_) start();
}

void RecoveryNode::kill() {
    write(LogLevel::info, "killed");
    process_.kill();
}

void RecoveryNode::cut_power() {
    write(LogLevel::info, "power cut");
    machine_.power_cut();
}

void RecoveryNode::stop() {
    is_supervised_ = false;
    if (is_serving()) process_.runtime(0).spawn(node_program(process_)->stop());
}

bool RecoveryNode::is_serving() const { return is_running() && node_program(process_)->is_serving; }

DiskCopy RecoveryNode::copy_disk(bool with_journals) const {
    constexpr std::string_view kRoot = "/data/";
    DiskCopy copy;
    for (const std::string& path : machine_.disk().files()) {
        const bool is_of_guard =
            path.contains(storage::kGuardFolder) || path.contains(storage::kBarrierFolder);
        if (path.starts_with(kRoot) && (with_journals || !is_of_guard))
            copy[path.substr(kRoot.size())] = machine_.disk().contents(path).value_or("");
    }
    return copy;
}

void RecoveryNode::put_disk(const DiskCopy& copy, const std::string& directory) {
    cut_power();
    SimDisk& disk = machine_.disk();
    disk.prepare_directory(directory);
    disk.wipe(directory);
    for (const auto& [name, content] : copy) {
        if (name != "meta.properties" && !name.starts_with("__cluster_metadata")) continue;
        const std::string path = fmt::format("{}/{}", directory, name);
        disk.prepare_directory(storage::parent_path(path));
        disk.put(path, content);
    }
}

std::optional<Status> RecoveryNode::recover(node::RecoveryOptions options, uint64_t max_events) {
    process_.kill();
    process_.start();
    auto done = try_run(machine_.world(), process_.runtime(0),
                        run_recovery(process_.ports(0), config_, std::move(options)), max_events);
    cut_power();
    return done;
}

void RecoveryNode::replace_disk(const DiskCopy& copy) {
    put_disk({});
    for (const auto& [name, content] : copy) {
        machine_.disk().prepare_directory(storage::parent_path("/data/" + name));
        machine_.disk().put("/data/" + name, content);
    }
}

Result<app::restore::RestorePlan> RecoveryNode::restore(app::restore::RestoreOptions options,
                                                        bool accepts_loss) {
    put_disk({});
    process_.start();
    Result<app::restore::RestorePlan> outcome;
    {
        SimObjectStore objects(*bucket_, process_.runtime(0), machine_.name());
        remote::BackupStore store(process_.runtime(0), objects, 8);
        app::restore::RestoreContext context(store, *this, accepts_loss);
        auto plan = run(
            machine_.world(), process_.runtime(0),
            app::restore::restore_node(process_.ports(0), context, config_, std::move(options)));
        if (!plan) outcome = std::unexpected(plan.error());
        if (plan && *plan) outcome = **std::move(plan);
    }
    cut_power();
    return outcome;
}

void RecoveryNode::write(LogLevel /*level*/, std::string_view line) {
    advises_recovery_ = advises_recovery_ || line.contains("run `ottla quorum recover` on it");
    machine_.world().trace(hash_of(line));
    machine_.world().note(fmt::format("{} log: {}", machine_.name(), line));
}

}  // namespace ottla::sim
