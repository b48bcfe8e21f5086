// SPDX-License-Identifier: Apache-2.0
// What every shard knows about its own node: fixed once the log directories were opened, before
// anything is served. Read from all shards, written by none of them afterwards. pure
#pragma once

#include <string>
#include <vector>

#include "config/listener_protection.h"
#include "config/memory_plan.h"
#include "ottla/settings.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"
#include "ottla/witness.h"

namespace ottla {
class ObjectStore;
}  // namespace ottla

namespace ottla::broker {

/// One entry of `listeners`.
struct ListenerConfig {
    std::string name;
    std::string host;  ///< empty: all addresses
    uint16_t port = 0;
    bool operator==(const ListenerConfig&) const = default;
};

/// What this node shows to others when it connects.
struct PeerIdentity {
    std::shared_ptr<const TlsProfile> tls;  ///< null: plaintext
    security::SaslIdentity sasl;
};

struct NodeFacts {
    Settings settings;
    BrokerId id = kNoBroker;
    std::string cluster_id;
    /// Without those of controllers.
    std::vector<ListenerConfig> listeners;
    /// Of every listener, by name; without an entry it is PLAINTEXT.
    std::map<std::string, ListenerProtectionPtr, std::less<>> protections;
    PeerIdentity to_brokers;
    PeerIdentity to_controllers;
    ExternalAuth* external_auth = nullptr;  ///< not null where a listener needs it
    /// By data shard; empty without tiered storage.
    std::vector<ObjectStore*> object_stores;
    /// What clients are told about them, as configured.
    std::vector<ListenerConfig> advertised;
    /// Nothing is configured: clients are told the address that they dialled.
    bool auto_advertise = true;
    /// process.roles.
    bool is_broker = true;
    bool is_controller = true;
    /// A recovery has replaced this node's metadata log, so its logs may be newer than the metadata.
    bool has_replaced_metadata = false;
    /// Where this node's controller is asked, by other nodes and by administrators.
    std::vector<ListenerConfig> controller_listeners;
    /// The same as others reach it: addresses, none of them "everywhere".
    std::vector<ListenerConfig> controller_endpoints;
    /// Of this machine; empty: nobody knows.
    std::string host_name;
    uint32_t shard_count = 1;
    TestFaults faults;
    Witness* witness = nullptr;  ///< of the simulator
    /// Of each shard.
    MemoryPlan memory = plan_memory(0, 0, 1);
};

/// Kafka knows listeners by their names in capitals, however they are written.
std::string listener_name(std::string_view text);
/// "NAME://host:port, ..." with brackets around IPv6 literals. invalid_config names what is wrong.
Result<std::vector<ListenerConfig>> parse_listeners(std::string_view text);
/// The listeners on which nodes reach each other's brokers and controllers.
struct PeerListeners {
    std::string broker;
    std::string controller;
};
PeerListeners peer_listeners(const Settings& settings);
/// The listeners of `settings` that clients use.
Result<std::vector<ListenerConfig>> client_listeners(const Settings& settings);
Result<std::vector<ListenerConfig>> controller_listeners(const Settings& settings);
/// What others are told about those: as advertised.listeners says, else where the node listens, on all addresses by
/// the name of the machine.
Result<std::vector<ListenerConfig>> controller_endpoints(const Settings& settings,
                                                         const std::string& host_name);
/// advertised.listeners without those of controllers, which Kafka's own configurations name too.
/// invalid_config for one that is not in `listeners`, or whose address nobody can connect to.
Result<std::vector<ListenerConfig>> advertised_listeners(const Settings& settings);

}  // namespace ottla::broker
