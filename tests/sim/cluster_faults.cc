// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/cluster_faults.h"

#include <fmt/format.h>

#include <bitset>

#include "protocol/api_key.h"
#include "records/batch.h"
#include "tests/sim/rare_branches.h"
#include "tests/sim/workload.h"

namespace ottla::sim {

namespace {

constexpr std::array<std::string_view, kFaults> kNames = {"kill",
                                                          "kill-all",
                                                          "power-cut",
                                                          "power-cut-all",
                                                          "pause",
                                                          "deaf",
                                                          "mute",
                                                          "isolate",
                                                          "cut-pair",
                                                          "cut-client",
                                                          "slow-link",
                                                          "reset",
                                                          "step-clock",
                                                          "stop",
                                                          "rolling-restart",
                                                          "slow-disk",
                                                          "hung-disk",
                                                          "disk-errors",
                                                          "disk-full",
                                                          "lose-rack",
                                                          "cut-rack",
                                                          "replace-disk",
                                                          "flip-bit",
                                                          "misdirect-write",
                                                          "remove-segment",
                                                          "hold-connection",
                                                          "late-requests"};

/// Each takes one copy of acknowledged records away. A new disk counts twice: it asks the most.
constexpr std::array kDestroying = {Fault::replace_disk, Fault::replace_disk, Fault::flip_bit,
                                    Fault::misdirect_write, Fault::remove_segment};

std::chrono::milliseconds in_ms(uint64_t count) {
    return std::chrono::milliseconds(static_cast<int64_t>(count));
}

}  // namespace

std::string_view name_of(Fault fault) { return kNames.at(static_cast<size_t>(fault)); }

ClusterFaults::ClusterFaults(ClusterWorld& cluster)
    : cluster_(cluster), random_(cluster.world.random_for("faults")) {
    choose();
}

bool ClusterFaults::may_happen(Fault fault) const {
    const ClusterMood& mood = cluster_.mood;
    const bool takes_power = fault == Fault::power_cut || fault == Fault::power_cut_all;
    if (takes_power) return mood.power_may_fail;
    if (fault == Fault::disk_errors || fault == Fault::disk_full) return mood.disk_may_fail;
    if (fault == Fault::lose_rack || fault == Fault::cut_rack)
        return cluster_.options.layout.racks > 1;
    return std::ranges::count(kDestroying, fault) == 0;
}

void ClusterFaults::choose() {
    allowed_.clear();
    const uint64_t share = random_.below(4);  // None, few, half, most.
    for (size_t i = 0; i < kFaults; ++i) {
        const bool is_in = random_.below(4) < share;
        const auto fault = static_cast<Fault>(i);
        if (is_in && may_happen(fault)) allowed_.push_back(fault);
    }
}

void ClusterFaults::strike() {
    if (allowed_.empty()) return;
    begin(allowed_.at(random_.below(allowed_.size())));
    if (has_destroyed_ || !cluster_.can_spare_a_disk() || random_.below(4) != 0) return;
    has_destroyed_ = true;
    if (cluster_.mood.has_operator) return begin(Fault::replace_disk);
    begin(kDestroying.at(random_.below(kDestroying.size())));
}

void ClusterFaults::strike_for_long() {
    constexpr Duration kLong = std::chrono::hours(1);
    // What a disk has begun takes its time even after the fault has ended.
    constexpr Duration kLongHang = std::chrono::seconds(40);
    constexpr std::array kWays = {Fault::kill, Fault::pause, Fault::isolate,
                                  Fault::deaf, Fault::mute,  Fault::hung_disk};
    BrokerNode& node = any_node();
    SimDisk& disk = node.machine.disk();
    const Fault fault = kWays.at(random_.below(kWays.size()));
    if (!cluster_.mood.disk_may_fail) {
        cluster_.world.note(fmt::format("for long: {} at {}", name_of(fault), node.host));
        begin_at_node(fault, node, fault == Fault::hung_disk ? kLongHang : kLong);
        begin_in_network(fault, node, kLong);
    } else if (random_.below(2) == 0) {
        cluster_.world.note(fmt::format("for long: only the reserve is free at {}", node.host));
        disk.set_capacity(disk.capacity() - disk.free_space() + kDiskReserve);
    } else {
        disk.faults.only_under = disk.exists("/data/second") ? "/data/second" : "/data";
        disk.faults.sync_error = 1'000'000;
        cluster_.world.note(
            fmt::format("for long: {} fails at {}", disk.faults.only_under, node.host));
    }
    BrokerNode& other = other_than(node);
    end_later(Fault::stop, draw_length(), [&other] { (void)other.begin_stop(); });
}

Duration ClusterFaults::strike_past_timeouts() {
    constexpr std::array kKinds = {Fault::kill,     Fault::kill_all,       Fault::pause,
                                   Fault::isolate,  Fault::deaf,           Fault::mute,
                                   Fault::cut_pair, Fault::hold_connection};
    const Fault fault = kKinds.at(random_.below(kKinds.size()));
    BrokerNode& node = any_node();
    const Duration lasts = in_ms(random_.between(35'000, 130'000));
    begin(fault, node, lasts);
    return lasts;
}

void ClusterFaults::keep_away(Duration lasts) {
    constexpr std::array kWays = {Fault::kill, Fault::kill, Fault::pause, Fault::isolate};
    const Fault fault = kWays.at(random_.below(kWays.size()));
    begin(fault, *cluster_.brokers()[random_.below(cluster_.brokers().size())], lasts);
}

void ClusterFaults::delay_requests(Duration lasts) {
    using protocol::ApiKey;
    // AlterPartition several times: a late one matters only together with other faults.
    constexpr std::array kKeys = {ApiKey::alter_partition,
                                  ApiKey::alter_partition,
                                  ApiKey::alter_partition,
                                  ApiKey::alter_partition,
                                  ApiKey::assign_replicas_to_dirs,
                                  ApiKey::broker_registration,
                                  ApiKey::broker_heartbeat,
                                  ApiKey::vote,
                                  ApiKey::begin_quorum_epoch,
                                  ApiKey::write_txn_markers,
                                  ApiKey::fetch};
    const ApiKey key = kKeys.at(random_.below(kKeys.size()));
    const bool is_frequent = key == ApiKey::fetch || key == ApiKey::broker_heartbeat;
    LateRequests& late = cluster_.world.network().faults.late;
    late = {.api_key = static_cast<int16_t>(key),
            .chance = is_frequent ? 20'000U : 600'000U,
            .max_delay = draw_length() + in_ms(2000),
            .reset = 500'000};
    end_later(Fault::late_requests, lasts + in_ms(10'000), [&late] { late = {}; });
}

Duration ClusterFaults::draw_length() {
    const uint64_t kind = random_.below(8);
    if (kind < 4) return in_ms(random_.between(1, 400));
    if (kind < 7) return in_ms(random_.between(400, 4'000));
    return in_ms(random_.between(4'000, 20'000));
}

BrokerNode& ClusterFaults::any_node() {
    return *cluster_.nodes.at(random_.below(cluster_.nodes.size()));
}

BrokerNode& ClusterFaults::other_than(const BrokerNode& node) {
    const uint64_t steps = random_.between(1, cluster_.nodes.size() - 1);
    return *cluster_.nodes.at((static_cast<size_t>(node.id - 1) + steps) % cluster_.nodes.size());
}

void ClusterFaults::begin(Fault fault) {
    BrokerNode& node = any_node();
    const Duration lasts = draw_length();
    begin(fault, node, lasts);
}

void ClusterFaults::begin(Fault fault, BrokerNode& node, Duration lasts) {
    for (size_t i = 0; i < kFaults; ++i) {
        if (active_[i] == 0) continue;
        const auto other = static_cast<Fault>(i);
        pairs_.insert(
            fmt::format("{}+{}", name_of(std::min(fault, other)), name_of(std::max(fault, other))));
    }
    cluster_.world.note(fmt::format("fault: {} at {} for {} ms", name_of(fault), node.host,
                                    lasts / std::chrono::milliseconds(1)));
    begin_at_node(fault, node, lasts);
    begin_in_network(fault, node, lasts);
    begin_at_rack(fault, cluster_.options.layout.rack_of(node.id), lasts);
}

void ClusterFaults::end_later(Fault fault, Duration after, std::function<void()> end) {
    ++active_[static_cast<size_t>(fault)];
    cluster_.world.schedule_in(after, EventKind::fault,
                               [this, fault, round = round_, end = std::move(end)] {
                                   if (round != round_) return;
                                   --active_[static_cast<size_t>(fault)];
                                   end();
                               });
}

void ClusterFaults::revive(BrokerNode& node) {
    node.process.resume();
    if (!node.process.is_running()) node.start();
}

void ClusterFaults::begin_at_node(Fault fault, BrokerNode& node, Duration lasts) {
    const auto revive_later = [&](BrokerNode& one, Duration after) {
        end_later(fault, after, [this, &one] { revive(one); });
    };
    DiskFaults& disk = node.machine.disk().faults;
    switch (fault) {
        case Fault::kill: node.process.kill(); return revive_later(node, lasts);
        case Fault::power_cut: node.machine.power_cut(); return revive_later(node, lasts);
        case Fault::pause: node.process.pause(); return revive_later(node, lasts);
        case Fault::replace_disk:
            if (cluster_.electable.is_reassigning(BrokerId{node.id})) {
                cluster_.rare_branches.insert(kDiskLostInReassignment.name);
            }
            node.replace_disk();
            return revive_later(node, lasts);
        case Fault::remove_segment:
            node.process.kill();
            revive_later(node, lasts);
            [[fallthrough]];
        case Fault::flip_bit:
        case Fault::misdirect_write:
            cluster_.electable.disk_damaged(BrokerId{node.id});
            return damage_segment(fault, node.machine.disk());
        case Fault::kill_all:
        case Fault::power_cut_all:
            // They come back one after the other.
            for (const auto& one : cluster_.nodes) {
                if (fault == Fault::kill_all) one->process.kill();
                if (fault == Fault::power_cut_all) one->machine.power_cut();
                const Duration after = draw_length();
                revive_later(*one, after);
            }
            return;
        case Fault::step_clock:
            node.machine.clock().stepped_milliseconds +=
                static_cast<int64_t>(random_.below(120'000)) - 60'000;
            return;
        case Fault::stop: (void)node.begin_stop(); return end_later(fault, lasts, [] {});
        case Fault::rolling_restart:
            if (active_[static_cast<size_t>(fault)] == 0) roll(0, round_);
            return;
        case Fault::slow_disk:
            disk.slow_operation = 50'000;
            return end_later(fault, lasts, [&disk] { disk.slow_operation = 0; });
        case Fault::hung_disk:
            disk.slow_under = "/data";
            disk.slow_by = lasts;
            return end_later(fault, lasts, [&disk] {
                disk.slow_under.clear();
                disk.slow_by = DiskFaults().slow_by;
            });
        case Fault::disk_errors:
            disk.read_error = random_.below(2) == 0 ? 5'000 : 0;
            disk.sync_error = 20'000;
            disk.write_error = 5'000;
            // What went offline comes back with the next start.
            return end_later(fault, lasts, [this, &node, &disk] {
                disk = {};
                node.process.kill();
                revive(node);
            });
        case Fault::disk_full: {
            SimDisk& full = node.machine.disk();
            full.set_capacity(full.capacity() - full.free_space());
            return end_later(fault, lasts, [&full] { full.set_capacity(kEnoughSpace); });
        }
        default: return;
    }
}

/// Within what the checksum of one batch covers: the scenario `damage` has the rest.
void ClusterFaults::damage_segment(Fault fault, SimDisk& disk) {
    std::vector<std::string> segments = disk.files();
    std::erase_if(segments, [](const std::string& path) {
        // A topic with two replicas is not repaired.
        return !path.ends_with(".log") || path.contains("__cluster_metadata") ||
               path.contains(kUncleanTopic);
    });
    if (segments.empty()) return;
    const std::string& path = segments[random_.below(segments.size())];
    const std::string bytes = disk.contents(path).value();
    std::vector<std::pair<uint64_t, uint64_t>> batches;
    BatchCursor cursor(as_bytes(bytes));
    while (cursor.next() == BatchStep::batch) {
        batches.emplace_back(cursor.position(), cursor.position() + cursor.batch().size());
    }
    if (batches.empty()) return;
    if (fault == Fault::remove_segment) {
        cluster_.world.note(fmt::format("{} is removed", path));
        CHECK(disk.unlink(path).has_value(), "the segment was listed");
        return;
    }
    const auto [begin, end] = batches[random_.below(batches.size())];
    const uint64_t at = random_.between(begin + batch_layout::kAttributes, end - 1);
    cluster_.world.note(fmt::format("{} is damaged at byte {}", path, at));
    if (fault == Fault::flip_bit) {
        disk.flip_bit_and_evict(path, at, static_cast<unsigned>(random_.below(8)));
        return;
    }
    for (uint64_t i = at; i < end; ++i) {
        const std::bitset<8> differs(static_cast<uint8_t>(bytes[i] ^ bytes[i - at]));
        for (unsigned bit = 0; bit < differs.size(); ++bit) {
            if (differs[bit]) disk.flip_bit_and_evict(path, i, bit);
        }
    }
}

void ClusterFaults::begin_at_rack(Fault fault, uint32_t rack, Duration lasts) {
    if (fault != Fault::lose_rack && fault != Fault::cut_rack) return;
    const ClusterLayout& layout = cluster_.options.layout;
    for (const auto& node : cluster_.nodes) {
        if (layout.rack_of(node->id) != rack) continue;
        if (fault == Fault::lose_rack) {
            begin_at_node(cluster_.mood.power_may_fail ? Fault::power_cut : Fault::kill, *node,
                          lasts);
            continue;
        }
        for (const auto& other : cluster_.nodes) {
            if (layout.rack_of(other->id) == rack) continue;
            cut(node->host, other->host, lasts);
            cut(other->host, node->host, lasts);
        }
    }
    end_later(fault, lasts, [] {});
}

void ClusterFaults::cut(const std::string& from, const std::string& to, Duration lasts) {
    cluster_.world.network().block(from, to);
    cluster_.world.schedule_in(lasts, EventKind::fault, [this, from, to, round = round_] {
        if (round == round_) cluster_.world.network().unblock(from, to);
    });
}

void ClusterFaults::begin_in_network(Fault fault, BrokerNode& node, Duration lasts) {
    Network& network = cluster_.world.network();
    const bool is_deaf = fault == Fault::deaf || fault == Fault::isolate;
    const bool is_mute = fault == Fault::mute || fault == Fault::isolate;
    for (const auto& other : cluster_.nodes) {
        if (other.get() == &node) continue;
        if (is_deaf) cut(other->host, node.host, lasts);
        if (is_mute) cut(node.host, other->host, lasts);
    }
    if (is_deaf || is_mute) return end_later(fault, lasts, [] {});
    if (fault == Fault::reset) return network.reset_connections(node.host);
    if (fault == Fault::late_requests) return delay_requests(lasts);
    if (fault == Fault::hold_connection) {
        network.hold_a_connection(node.host, lasts);
        return end_later(fault, lasts, [] {});
    }
    const std::string client = random_.below(2) == 0 ? "client-0" : "reader";
    if (fault == Fault::cut_pair || fault == Fault::cut_client) {
        const std::string other = fault == Fault::cut_pair ? other_than(node).host : client;
        cut(node.host, other, lasts);
        cut(other, node.host, lasts);
        end_later(fault, lasts, [] {});
    }
    if (fault == Fault::slow_link) {
        const std::string other = other_than(node).host;
        const Duration by = in_ms(random_.between(5, 300));
        network.slow(node.host, other, by);
        end_later(fault, lasts,
                  [&network, from = node.host, other] { network.slow(from, other, Duration{}); });
    }
}

/// As a person does it: the next one only when all serve.
void ClusterFaults::roll(size_t next, uint64_t round) {
    if (round != round_ || next == cluster_.nodes.size()) return;
    bool all_serve = true;
    for (const auto& node : cluster_.nodes) all_serve = all_serve && node->is_serving();
    const bool stops = all_serve && cluster_.nodes[next]->begin_stop();
    end_later(Fault::rolling_restart, in_ms(50),
              [this, next, stops, round] { roll(next + (stops ? 1 : 0), round); });
}

void ClusterFaults::end_all() {
    ++round_;
    active_ = {};
    cluster_.world.note("all faults end");
    cluster_.world.network().heal_all();
    cluster_.world.network().faults.late = {};
    for (const auto& node : cluster_.nodes) {
        const bool was_hurt = node->machine.disk().faults.sync_error != 0;
        node->machine.disk().faults = {};
        node->machine.disk().set_capacity(kEnoughSpace);
        if (was_hurt) node->process.kill();
        revive(*node);
    }
}

}  // namespace ottla::sim
