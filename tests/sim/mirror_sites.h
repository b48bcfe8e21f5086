// SPDX-License-Identifier: Apache-2.0
// The two clusters of the scenario `mirror`, and their faults. Nodes 1 to 3 are the source, and
// 4 to 6 the destination. The clients share one machine, which no fault cuts off.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "client/client.h"
#include "tests/sim/mirror_gateway.h"
#include "tests/sim/recovery_node.h"
#include "tests/sim/scenario.h"

namespace ottla::sim {

enum class Site : uint8_t { source, destination };

class MirrorSites {
public:
    static constexpr size_t kNodes = 3;

    explicit MirrorSites(const ScenarioOptions& options);
    ~MirrorSites();
    MirrorSites(const MirrorSites&) = delete;
    MirrorSites& operator=(const MirrorSites&) = delete;

    static std::string host(Site site, size_t index);
    static std::string address(Site site);
    /// What the mirror is given. In some runs it leads to the gateways.
    [[nodiscard]] std::string source_address() const;
    RecoveryNode& node(Site site, size_t index) {
        return nodes_[(static_cast<size_t>(site) * kNodes) + index];
    }
    /// It lives as long as the run.
    client::Client& new_client(Site site);

    void wait(Duration span);
    /// Runs the world until the task ends. An error is a violation.
    void finish(Task<Status> task, const std::string& what);
    /// One fault, which ends by itself within 18 s.
    void strike(bool spares_destination);
    /// The first two nodes of a site run only one after the other, within 12 s.
    void provoke_unclean_election(Site site);
    /// From the other nodes of the source. Clients and the destination still reach it.
    void isolate_source_node(size_t index, Duration span);
    /// Isolates the source's leader of partition 0 for 5 s, and has it delete the records below `end`.
    /// `index` gets its index.
    Task<Status> delete_at_isolated_leader(std::string topic, Offset end, size_t& index);
    /// Between one node of the destination and the whole source.
    void cut_off(size_t index, Duration span);
    /// Waits until the faults have ended and all nodes serve.
    void settle();
    void violate(const std::string& what);

    World world;
    Random random;
    Process& laptop;
    std::string failure;
    bool has_stepped_clock = false;

private:
    struct Fault {
        std::string_view name;
        Site site;
        size_t index;
        Duration span;
    };
    void strike_process(const Fault& fault);
    void strike_disk(const Fault& fault);
    void strike_network(const Fault& fault);
    void undo_after(Duration span, std::function<void()> undo);
    void block(const std::string& from, const std::string& to, Duration span);
    void cut(const std::string& one, const std::string& other, Duration span);

    std::deque<RecoveryNode> nodes_;
    GatewayFaults gateway_faults_;
    std::vector<Process*> gateways_;
    /// By site. It gets one fault that can take a copy of acknowledged records away.
    std::array<bool, 2> has_lost_copy_{};
    std::deque<client::Client> clients_;
    std::multimap<Duration, std::function<void()>> undos_;
};

}  // namespace ottla::sim
