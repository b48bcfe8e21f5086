// SPDX-License-Identifier: Apache-2.0
// What the simulations of the backup share: a cluster with its store, node 9 with a copy of that store for
// restores, and an operator's client.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"
#include "client/producer.h"
#include "tests/sim/recovery_node.h"
#include "tests/sim/scenario.h"

namespace ottla::sim {

class BackupSite {
public:
    using Values = std::map<std::string, std::string>;
    /// The values of a topic by their offsets.
    using Log = std::map<Offset, std::string>;
    /// A plain function that calls a coroutine.
    using Request = std::function<Task<Status>(client::Client&)>;

    static constexpr int32_t kDrillNode = 9;

    explicit BackupSite(const ScenarioOptions& options);

    /// `settings` are those of the cluster's nodes. Without `shards`, each node gets one or two.
    void found_cluster(int32_t count, const Values& settings, std::optional<uint32_t> shards = {});
    void violate(const std::string& what);
    [[nodiscard]] ScenarioOutcome outcome() const;
    /// It restarts the nodes that are down.
    void wait(Duration span);
    [[nodiscard]] WallTime wall_time() const { return laptop.runtime(0).wall_time(); }
    [[nodiscard]] Instant deadline() const;

    Status attempt(const Request& request, const std::vector<Endpoint>& to);
    /// A request about `subject` that keeps failing is a violation.
    void insist(const std::string& subject,
                const Request& request,
                const std::vector<Endpoint>& to);
    /// With a replica on each node.
    void create_topic(const std::string& topic, const Values& config, int32_t partitions = 1);
    /// Without a topic, that of all brokers. An empty value removes the setting.
    void alter(const std::string& topic, const std::string& name, const std::string& value);
    Task<Result<Offset>> append(client::Client& client,
                                TopicPartition partition,
                                std::vector<client::RecordToSend> records) const;
    /// Of partition 0, without the records whose key is "padding".
    Task<Status> read(client::Client& client,
                      std::string topic,
                      Log& into,
                      bool is_committed) const;

    /// Restores node 9 from `copy` and starts it.
    Result<app::restore::RestorePlan> start_drill(app::restore::PointChoice point);
    /// The newest first. Objects that cannot be decoded are left out.
    [[nodiscard]] std::vector<remote::RestorePoint> points(size_t max_count) const;

    const std::string bug;
    World world;
    Random random;
    Process& laptop;
    SimBucket store{world};
    SimBucket copy{world};
    RecoveryNode drill;
    const std::vector<Endpoint> drill_brokers{{"node-9", 9092}};
    std::deque<RecoveryNode> nodes;
    std::vector<Endpoint> brokers;
    std::string failure;

private:
    Task<Status> connect_and(Request request, std::vector<Endpoint> to);
    Task<Status> create(client::Client& client,
                        std::string topic,
                        Values config,
                        int32_t partitions) const;
};

}  // namespace ottla::sim
