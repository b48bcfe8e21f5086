// SPDX-License-Identifier: Apache-2.0
// What happens to a cluster of several brokers: faults that begin at any moment, last a while, overlap and end by
// themselves. Which kinds may happen is drawn anew now and then; sometimes it is none. Every fault heals, so none
// of them excuses a broken promise: a broker that was killed or lost its power is started again on what its disk
// kept. Of the faults that destroy a copy, a run has one at most. Which kinds met in one run is counted (`pairs`).
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

enum class Fault : uint8_t {
    kill,
    kill_all,
    power_cut,
    power_cut_all,
    pause,
    deaf,        ///< nothing that other brokers say arrives, what it says does
    mute,        ///< the other way round
    isolate,     ///< from all other brokers, not from clients
    cut_pair,    ///< two brokers lose sight of each other; the others see both
    cut_client,  ///< a client and a broker
    slow_link,
    reset,
    step_clock,
    stop,
    rolling_restart,
    slow_disk,
    hung_disk,        ///< answers nothing that it is asked meanwhile
    disk_errors,      ///< of one broker, which is started again when they end
    disk_full,        ///< somebody else takes all free space, and gives it back
    lose_rack,        ///< all its nodes die at once
    cut_rack,         ///< from the other racks
    replace_disk,     ///< a node comes back with nothing
    flip_bit,         ///< in a segment of one replica
    misdirect_write,  ///< a piece of such a segment also lands at another place of it
    remove_segment,   ///< of one replica, while its node is down
    hold_connection,  ///< one connection delivers nothing while the others pass
    late_requests,    ///< of one API between nodes: they arrive after their senders have given up
};
inline constexpr size_t kFaults = 27;
std::string_view name_of(Fault fault);

class ClusterFaults {
public:
    explicit ClusterFaults(ClusterWorld& cluster);
    ClusterFaults(const ClusterFaults&) = delete;
    ClusterFaults& operator=(const ClusterFaults&) = delete;

    /// Draws the kinds that may happen from now on.
    void choose();
    /// Begins one of them, if there is any.
    void strike();
    /// One node is lost in one way or another until `end_all`, and another is restarted: the cluster has to go on.
    void strike_for_long();
    /// Begins a fault that outlasts every timeout; returns how long it lasts.
    Duration strike_past_timeouts();
    /// One broker is down, paused or cut off for `lasts`.
    void keep_away(Duration lasts);
    /// All end now: every broker runs, every link is whole.
    void end_all();

    /// Kinds that were active at the same time: "kill+pause".
    [[nodiscard]] const std::set<std::string>& pairs() const { return pairs_; }

private:
    void begin(Fault fault);
    void begin(Fault fault, BrokerNode& node, Duration lasts);
    void delay_requests(Duration lasts);
    void begin_at_node(Fault fault, BrokerNode& node, Duration lasts);
    void begin_in_network(Fault fault, BrokerNode& node, Duration lasts);
    void begin_at_rack(Fault fault, uint32_t rack, Duration lasts);
    void damage_segment(Fault fault, SimDisk& disk);
    void end_later(Fault fault, Duration after, std::function<void()> end);
    void revive(BrokerNode& node);
    void cut(const std::string& from, const std::string& to, Duration lasts);
    void roll(size_t next, uint64_t round);
    [[nodiscard]] bool may_happen(Fault fault) const;
    BrokerNode& any_node();
    BrokerNode& other_than(const BrokerNode& node);
    /// Mostly short, sometimes longer than every session.
    Duration draw_length();

    ClusterWorld& cluster_;
    Random random_;
    std::vector<Fault> allowed_;
    std::array<uint32_t, kFaults> active_{};
    std::set<std::string> pairs_;
    bool has_destroyed_ = false;
    uint64_t round_ = 0;  ///< what began in an earlier one has ended
};

}  // namespace ottla::sim
