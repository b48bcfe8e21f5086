// SPDX-License-Identifier: Apache-2.0
// A World with real brokers (ottla/broker.h), each on a simulated machine, and clients on others that speak the
// real protocol through src/client. One broker is a cluster of its own; several have the settings that a stock
// compose file of three nodes gives them. Brokers are killed, lose power, stop cleanly, pause, are cut off; what
// clients were told goes into the History, what nodes took for committed into the MetadataHistory and ReplicaHistory.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "ottla/broker.h"
#include "raft/quorum_history.h"
#include "tests/sim/broker_node.h"
#include "tests/sim/cluster_layout.h"
#include "tests/sim/cluster_mood.h"
#include "tests/sim/electable_history.h"
#include "tests/sim/history.h"
#include "tests/sim/machine.h"
#include "tests/sim/metadata_history.h"
#include "tests/sim/network.h"
#include "tests/sim/replica_history.h"
#include "tests/sim/tiered_history.h"

namespace ottla::sim {

inline constexpr uint16_t kControllerPort = 9093;
/// Bytes of a disk that no run fills.
inline constexpr uint64_t kEnoughSpace = uint64_t{1} << 40U;
/// Of disks that may have a few mebibytes more.
inline constexpr uint64_t kDiskReserve = uint64_t{2} << 20U;

struct ClusterOptions {
    uint64_t seed = 1;
    ClusterLayout layout;
    uint32_t producers = 3;
    uint32_t partitions = 2;     ///< of each producer's topic
    uint32_t batches = 120;      ///< of each lane
    uint32_t transactions = 40;  ///< of each chain, committed or aborted
    Duration rest{};  ///< most of it between two turns of a lane; none: it always has work
    TestFaults bugs;
    ClusterMood::Settings wrong_settings;  ///< that act whatever the mood says
    bool verbose = false;
    /// The nodes have a remote store, and every topic that can be tiered is.
    bool is_tiered = false;
    /// There is an operator, who also leaves partitions with one replica. So no disk is lost.
    bool has_single_replicas = false;
};

class ClusterWorld final : public Witness {
public:
    explicit ClusterWorld(const ClusterOptions& options);

    /// Network and disk begin to fail as the mood says.
    void begin_faults();
    /// They end, and a broker that lost a disk to them is started again.
    void end_faults();
    void start_brokers();
    /// Clients and topics; brokers need not run yet.
    void start_clients();
    void start_checker();
    /// Runs until all clients have finished; false after `limit` of simulated time or a failure.
    bool run_to_end(Duration limit);
    /// Runs `count` events, or fewer when the clients finish or an invariant fails.
    void run_events(uint64_t count);
    /// The same for a time.
    void run_for(Duration span);

    [[nodiscard]] const std::string& failure() const { return history.failure(); }
    [[nodiscard]] bool goes_on() const { return clients_running != 0 && failure().empty(); }
    [[nodiscard]] Settings settings_of(const BrokerNode& node) const;
    /// What clients know of the brokers; each begins with another one.
    [[nodiscard]] std::vector<Endpoint> bootstrap(const std::string& client) const;
    [[nodiscard]] std::span<const std::unique_ptr<BrokerNode>> brokers() const {
        return std::span(nodes).subspan(options.layout.only_controllers);
    }
    /// Whatever was promised so far is on two disks at least, and the quorum can spare a voter.
    [[nodiscard]] bool can_spare_a_disk() const;
    /// Of every topic.
    [[nodiscard]] int16_t replicas() const;
    /// What one replica alone has acknowledged may go with it.
    [[nodiscard]] bool is_replicated() const { return nodes.size() > 1; }

    // Witness
    void leads_quorum(BrokerId node, LeaderEpoch epoch) override;
    void votes(BrokerId node, LeaderEpoch epoch, BrokerId candidate) override;
    void metadata_committed(BrokerId node, std::span<const Buffer> batches) override;
    void leads_partition(const WitnessedReplica& replica, Offset log_end) override;
    void records_committed(const WitnessedReplica& replica,
                           Offset end,
                           LeaderEpoch last_epoch) override;
    void records_durable(const WitnessedReplica& replica,
                         Offset end,
                         LeaderEpoch last_epoch) override;
    void tiered_log(BrokerId node, const storage::Log& log) override;
    void remote_metadata_committed(const Buffer& value) override;

    World world;
    SimBucket bucket{world};
    TieredHistory tiered{bucket};
    std::vector<std::unique_ptr<BrokerNode>> nodes;
    Random random;
    History history;
    MetadataHistory metadata;
    ReplicaHistory replication;
    ElectableHistory electable;
    const ClusterOptions options;
    const ClusterMood mood;
    /// The operator keeps three replicas, min ISR and the voters, so that a disk can be lost meanwhile.
    const bool only_reassigns;
    /// Hears each batch of the metadata log once. May be empty.
    std::function<void(const BatchView&)> on_metadata_committed;
    BrokerId quorum_leader = kNoBroker;  ///< the last one that was elected
    uint32_t clients_running = 0;
    std::set<std::string_view> rare_branches;  ///< that were reached, by name
    /// Topics whose only in-sync replica was gone before they existed. They need an unclean election.
    std::set<Uuid> created_on_lost_disk;

private:
    bool step();
    void take_metadata(const BatchView& batch);
    void note_lone_replica(const protocol::PartitionRecord& partition);
    void forget_uncleanly_lost(const WitnessedReplica& replica);

    raft::QuorumHistory quorum_;  ///< as it is committed
    bool has_lone_replica_ = false;
};

}  // namespace ottla::sim
