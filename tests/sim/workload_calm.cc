// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "protocol/metadata.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

/// Asks until every partition of the cluster has a leader and all its replicas in sync, as it must be some time
/// after the last fault (invariant 7).
class CalmProgram final : public WorkloadClient {
public:
    CalmProgram(ClusterWorld& world, Process& process) : WorkloadClient(world, process) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        while (goes_on()) {
            protocol::MetadataRequest request;
            request.topics.reset();
            const auto answer = co_await ask(std::move(request), soon());
            if (!answer) expect_retriable(answer.error(), "metadata of all topics");
            if (answer && is_calm(*answer)) {
                const bool is_confirmed = co_await all_brokers_confirm(*answer);
                if (is_confirmed) break;
            }
            client_.forget({});  // Another broker next time.
            co_await back_off();
        }
        --world_.clients_running;
    }

    /// A broker that was cut off still has its old metadata, in which it is live and in sync.
    Task<bool> all_brokers_confirm(protocol::MetadataResponse first) {
        for (const auto& broker : first.brokers) {
            const Instant until = deadline();
            Endpoint address{broker.host, static_cast<uint16_t>(broker.port)};
            const auto connection = co_await client_.at(std::move(address), until);
            if (!connection) co_return false;
            protocol::MetadataRequest request;
            request.topics.reset();
            const auto own = co_await (*connection)->call(std::move(request), until);
            if (!own || !is_calm(*own) || topic_ids(*own) != topic_ids(first)) co_return false;
        }
        co_return true;
    }

    static std::set<Uuid> topic_ids(const protocol::MetadataResponse& metadata) {
        std::set<Uuid> ids;
        for (const auto& topic : metadata.topics) ids.insert(topic.topic_id);
        return ids;
    }

    [[nodiscard]] bool is_calm(const protocol::MetadataResponse& metadata) const {
        if (metadata.brokers.size() != world_.brokers().size() || metadata.topics.empty())
            return false;
        // Those that come back are in sync on paper until the controller hears that they were away.
        const auto serves = [](const auto& node) { return node->is_serving(); };
        if (!std::ranges::all_of(world_.nodes, serves)) return false;
        for (const auto& topic : metadata.topics) {
            if (world_.created_on_lost_disk.contains(topic.topic_id)) continue;
            for (const auto& partition : topic.partitions) {
                const bool is_whole = partition.isr_nodes.size() == partition.replica_nodes.size();
                if (partition.leader_id >= 0 && is_whole) continue;
                world_.world.note(fmt::format("not calm: {}-{} has leader {} and the ISR {}",
                                              *topic.name, partition.partition_index,
                                              partition.leader_id,
                                              fmt::join(partition.isr_nodes, ", ")));
                return false;
            }
        }
        return true;
    }
};

}  // namespace

void start_calm_watch(ClusterWorld& world) {
    ++world.clients_running;
    const std::string name = fmt::format("watch-{}", world.world.machines().size());
    world.world.add_machine(name).add_process("watch", 1).start([&world](Process& process) {
        return std::make_unique<CalmProgram>(world, process);
    });
}

}  // namespace ottla::sim
