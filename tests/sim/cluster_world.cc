// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/cluster_world.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/uuid.h"
#include "metadata/trash.h"
#include "protocol/codec.h"
#include "protocol/metadata_frame.h"
#include "raft/quorum_state.h"
#include "records/batch.h"
#include "records/records.h"
#include "tests/sim/rare_branches.h"
#include "tests/sim/workload.h"

namespace ottla::sim {

namespace {
// A disk that is too small: for the journals of all shards, or for what the clients write.
constexpr uint64_t kLeastSpace = uint64_t{3} << 20U;
constexpr uint64_t kMostSpace = uint64_t{24} << 20U;

constexpr uint16_t kClientPort = 9092;
constexpr int16_t kReplicas = 3;

std::string joined(const std::vector<std::string>& words) {
    return fmt::to_string(fmt::join(words, ","));
}

ClusterMood with_operator(ClusterMood mood, bool is_needed) {
    mood.has_operator = mood.has_operator || is_needed;
    return mood;
}

}  // namespace

ClusterWorld::ClusterWorld(const ClusterOptions& given)
    : world(WorldOptions{.seed = given.seed, .shuffle = true, .verbose = given.verbose}),
      random(world.random_for("scenario")),
      options(given),
      mood(with_operator(draw_mood(world.random_for("mood")), given.has_single_replicas)),
      only_reassigns(world.random_for("operator-kind").below(3) == 0) {
    const bool is_alone = given.layout.nodes == 1;
    for (int32_t id = 1; id <= static_cast<int32_t>(given.layout.nodes); ++id) {
        const std::string host = is_alone ? "broker" : fmt::format("broker-{}", id);
        nodes.push_back(std::make_unique<BrokerNode>(*this, id, host));
        nodes.back()->machine.clock().drift_per_million =
            static_cast<int64_t>(random.below(400)) - 200;
    }
    for (const auto& from : nodes) {
        for (const auto& to : nodes) {
            if (given.layout.rack_of(from->id) == given.layout.rack_of(to->id)) continue;
            world.network().set_distance(from->host, to->host, given.layout.between_racks);
        }
    }
}

Settings ClusterWorld::settings_of(const BrokerNode& node) const {
    Settings settings;
    const auto set = [&settings](std::string_view name, const std::string& value) {
        const Status done = settings.set(name, value, Settings::Source::file);
        CHECK(done.has_value(), "the setting exists");
    };
    const ClusterLayout& layout = options.layout;
    std::vector<std::string> controllers;
    for (const auto& one : std::span(nodes).first(layout.controllers)) {
        const std::string id = layout.has_dynamic_quorum ? "" : fmt::format("{}@", one->id);
        controllers.push_back(fmt::format("{}{}:{}", id, one->host, kControllerPort));
    }
    // A founder names no other controller; once the cluster exists it gets the same list as all others.
    if (layout.has_dynamic_quorum && node.id == 1 && metadata.end() == 0) controllers.resize(1);
    set(layout.has_dynamic_quorum ? "controller.quorum.bootstrap.servers"
                                  : "controller.quorum.voters",
        joined(controllers));
    std::vector<std::string> roles;
    std::vector<std::string> listeners;
    if (layout.is_broker(node.id)) {
        roles.emplace_back("broker");
        listeners.push_back(fmt::format("PLAINTEXT://{}:{}", node.host, kClientPort));
    }
    if (layout.is_controller(node.id)) {
        roles.emplace_back("controller");
        listeners.push_back(fmt::format("CONTROLLER://{}:{}", node.host, kControllerPort));
        if (layout.has_dynamic_quorum) set("controller.quorum.auto.join.enable", "true");
    }
    set("process.roles", joined(roles));
    // As the Helm chart does. An operator may leave a partition with one replica, which is not rebuilt.
    if (is_replicated() && options.seed % 3 == 1 && !mood.has_operator) {
        set("ottla.rebuild.lost.directories", "true");
        if (!layout.has_dynamic_quorum) set("ottla.new.cluster.requires.all.voters", "true");
    } else if (!node.lost_directories.empty()) {
        set("ottla.lost.directories", joined(node.lost_directories));
    }
    set("node.id", std::to_string(node.id));
    set("controller.listener.names", "CONTROLLER");
    set("listeners", joined(listeners));
    if (layout.racks > 1) set("broker.rack", fmt::format("rack-{}", layout.rack_of(node.id)));
    if (is_replicated()) {
        set("cluster.id", "4L6g3nShT-eMCtK--X86sw");
        set("inter.broker.listener.name", "PLAINTEXT");
        set("default.replication.factor", std::to_string(replicas()));
        set("min.insync.replicas", std::to_string(replicas() - 1));
        // A start opens each of their logs.
        set("offsets.topic.num.partitions", "3");
        set("transaction.state.log.num.partitions", "3");
    }
    // The workloads' batches are small. With a low threshold, each that crosses a block is written directly.
    if ((options.seed + static_cast<uint64_t>(node.id)) % 3 != 0)
        set("ottla.direct.write.min.bytes", "1");
    set("ottla.disk.reserve.bytes", std::to_string(kDiskReserve));
    // Sessions of the classic members are as short.
    for (const char* name :
         {"group.consumer.min.session.timeout.ms", "group.consumer.session.timeout.ms"}) {
        set(name, "6000");
    }
    for (const auto& [name, value] : mood.broker) set(name, value);
    for (const auto& [name, value] : options.wrong_settings) set(name, value);
    for (const auto& [name, value] : node.own_settings) set(name, value);
    return settings;
}

std::vector<Endpoint> ClusterWorld::bootstrap(const std::string& client) const {
    std::vector<Endpoint> all;
    for (const auto& node : brokers()) all.push_back({.host = node->host, .port = kClientPort});
    const auto first = static_cast<std::ptrdiff_t>(hash_of(client) % all.size());
    std::ranges::rotate(all, all.begin() + first);
    return all;
}

bool ClusterWorld::can_spare_a_disk() const {
    // An operator takes voters away; relaxed logs and failing disks have used the spare copy up.
    if (mood.has_operator && !only_reassigns) return false;
    if (!mood.power_may_fail || mood.disk_may_fail) return false;
    // Without its disk only an unclean election would give that partition a leader (ADR 93).
    if (has_lone_replica_ || options.has_single_replicas) return false;
    const raft::VoterSet* const voters = quorum_.voters();
    const bool has_grown = voters != nullptr && voters->voters.size() == options.layout.controllers;
    if (options.layout.has_dynamic_quorum && !has_grown) return false;
    return std::ranges::all_of(nodes, [](const auto& node) { return node->has_served; });
}

int16_t ClusterWorld::replicas() const {
    return std::min(static_cast<int16_t>(nodes.size()), kReplicas);
}

void ClusterWorld::begin_faults() {
    world.network().faults.reset = mood.reset;
    world.network().faults.stall = mood.stall;
    for (const auto& [name, value] : mood.broker)
        world.note("broker setting " + name + "=" + value);
    for (const auto& [name, value] : mood.topics) world.note("topic config " + name + "=" + value);
    Machine& machine = nodes.front()->machine;
    DiskFaults& disk = machine.disk().faults;
    if (random.below(6) == 0) disk.slow_operation = 1'000;
    if (!mood.disk_may_fail) return;
    static constexpr std::array kNames = {"syncs fail", "writes fail", "reads fail", "it is small"};
    const uint64_t which = random.below(kNames.size());
    world.note(fmt::format("disk: {}", kNames.at(which)));
    if (which == 0) disk.sync_error = 1'000;
    if (which == 1) disk.write_error = 1'000;
    if (which == 2) disk.read_error = 1'000;
    if (which == 3) machine.disk().set_capacity(random.between(kLeastSpace, kMostSpace));
}

void ClusterWorld::end_faults() {
    world.network().faults.reset = 0;
    BrokerNode& struck = *nodes.front();
    struck.machine.disk().faults = {};
    struck.machine.disk().set_capacity(kEnoughSpace);
    if (!mood.disk_may_fail) return;
    // What a disk fault took offline comes back with the next start.
    struck.process.kill();
    struck.start();
}

void ClusterWorld::leads_quorum(BrokerId node, LeaderEpoch epoch) {
    world.note(fmt::format("node {} leads the quorum in epoch {}", node.value(), epoch.value()));
    quorum_leader = node;
    const std::string wrong = metadata.led(node.value(), epoch.value());
    if (!wrong.empty()) history.fail(wrong);
}

void ClusterWorld::votes(BrokerId node, LeaderEpoch epoch, BrokerId candidate) {
    const SimDisk& disk = nodes.at(static_cast<size_t>(node.value() - 1))->machine.disk();
    for (const std::string& path : disk.files()) {
        if (!path.ends_with("/quorum-state")) continue;
        const auto kept = raft::parse_quorum_state(disk.durable_contents(path).value_or(""));
        if (kept && kept->epoch > epoch) return;
        if (kept && kept->epoch == epoch && kept->voted.id == candidate) return;
        // Who knows the leader of an epoch votes for nobody else in it.
        if (kept && kept->epoch == epoch && kept->leader != kNoBroker) return;
    }
    history.fail(fmt::format(
        "node {} votes for {} in epoch {}, and a power cut would make it forget that (invariant 1)",
        node.value(), candidate.value(), epoch.value()));
}

void ClusterWorld::note_lone_replica(const protocol::PartitionRecord& partition) {
    has_lone_replica_ = true;
    for (const auto& node : nodes) {
        if (node->id != partition.leader) continue;
        for (const Uuid& directory : partition.directories) {
            if (std::ranges::count(node->lost_directories, to_string(directory)) != 0)
                created_on_lost_disk.insert(partition.topic_id);
        }
    }
}

/// Each batch once, when the first node applies it.
void ClusterWorld::take_metadata(const BatchView& batch) {
    std::vector<protocol::MetadataRecord> all;
    RecordIterator records(batch, batch.payload());
    for (Record record; records.next(record);) {
        const auto read = protocol::decode_metadata_record(Buffer::copy_of(*record.value));
        if (!read) continue;
        all.push_back(read->record);
        const auto* const partition = std::get_if<protocol::PartitionRecord>(&read->record);
        if (partition != nullptr && partition->isr.size() == 1 &&
            !partition->eligible_leader_replicas)
            note_lone_replica(*partition);
        // The remote segments of a deleted topic are checked until it leaves the trash.
        if (const auto* const config = std::get_if<protocol::ConfigRecord>(&read->record);
            config != nullptr &&
            (config->name == metadata::kTrashExpired || config->name == metadata::kTrashPurged)) {
            tiered.topic_deleted(
                parse_uuid(config->resource_name.substr(metadata::kTrashPrefix.size())).value());
        }
        if (!world.verbose()) continue;
        const std::string text =
            std::visit([&read](const auto& one) { return protocol::to_json(read->version, one); },
                       read->record);
        world.note(fmt::format("metadata {}: {} {}",
                               batch.base_offset().value() + record.offset_delta,
                               protocol::name_of(read->record), text));
    }
    const std::string wrong = electable.metadata_committed(all);
    if (!wrong.empty()) history.fail(wrong);
    if (electable.has_unclean_election()) rare_branches.insert(kUncleanElection.name);
}

void ClusterWorld::forget_uncleanly_lost(const WitnessedReplica& replica) {
    replication.forget_before(
        replica, electable.first_valid_epoch({replica.topic_id, replica.name.partition}));
}

void ClusterWorld::metadata_committed(BrokerId node, std::span<const Buffer> batches) {
    for (const Buffer& batch : batches) {
        const BatchView view(batch.span());
        if (view.base_offset().value() >= metadata.end()) {
            if (!view.is_control()) take_metadata(view);
            if (on_metadata_committed) on_metadata_committed(view);
            if (view.is_control() && !quorum_.read(view))
                history.fail("a control record is unreadable");
        }
        const std::string wrong =
            metadata.committed(node.value(), view.base_offset().value(), view.offset_end().value(),
                               hash_of(batch.span()));
        if (!wrong.empty()) history.fail(wrong);
    }
}

void ClusterWorld::leads_partition(const WitnessedReplica& replica, Offset log_end) {
    forget_uncleanly_lost(replica);
    const std::string wrong = replication.led(replica, log_end);
    if (!wrong.empty()) history.fail(wrong);
}

void ClusterWorld::records_committed(const WitnessedReplica& replica,
                                     Offset end,
                                     LeaderEpoch last_epoch) {
    forget_uncleanly_lost(replica);
    std::string wrong = replication.committed(replica, end, last_epoch);
    if (wrong.empty()) wrong = electable.records_committed(replica, end, last_epoch);
    if (!wrong.empty()) history.fail(wrong);
}

void ClusterWorld::records_durable(const WitnessedReplica& replica,
                                   Offset end,
                                   LeaderEpoch last_epoch) {
    const std::string wrong = electable.records_durable(replica, end, last_epoch);
    if (!wrong.empty()) history.fail(wrong);
}

void ClusterWorld::tiered_log(BrokerId node, const storage::Log& log) {
    if (log.has_remote_part()) rare_branches.insert(kRemotePart.name);
    const std::string wrong = tiered.log_seen(node, log);
    if (!wrong.empty()) history.fail(wrong);
}

void ClusterWorld::remote_metadata_committed(const Buffer& value) {
    const std::string wrong = tiered.event_committed(value);
    if (!wrong.empty()) history.fail(wrong);
}

void ClusterWorld::start_brokers() {
    for (const auto& node : nodes) node->start();
}

bool ClusterWorld::step() {
    for (const auto& node : nodes) node->look();
    return world.step();
}

void ClusterWorld::run_events(uint64_t count) {
    for (uint64_t i = 0; i < count && goes_on(); ++i) {
        if (!step()) break;
    }
}

void ClusterWorld::run_for(Duration span) {
    const Duration end = world.now() + span;
    while (goes_on() && world.now() < end && step()) continue;
}

void ClusterWorld::start_clients() {
    for (uint32_t i = 0; i < options.producers; ++i) start_producer(*this, i);
    start_reader(*this);
    start_admin(*this);
    if (mood.has_vandal) start_vandal(*this);
}

void ClusterWorld::start_checker() { sim::start_checker(*this); }

bool ClusterWorld::run_to_end(Duration limit) {
    const Duration end = world.now() + limit;
    while (goes_on() && world.now() < end && step()) continue;
    return clients_running == 0 && failure().empty();
}

}  // namespace ottla::sim
