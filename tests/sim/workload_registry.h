// SPDX-License-Identifier: Apache-2.0
// Clients of the schema registry, each of which sends every request to a random broker. They register, read and delete
// schemas, and produce over HTTP to a topic with validation.
//
// Invariants: an id never names two schemas, even after a permanent delete. An acknowledged registration is never lost,
// and no broker denies it. A record is stored only with an id of its subject, and never refused with one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/cluster_world.h"

namespace ottla::sim {

struct RegistryHistory {
    struct Registration {
        std::string subject;
        int64_t version;
        int64_t id;
    };

    std::map<int64_t, std::string> schemas;
    /// Those that are never deleted.
    std::vector<Registration> registrations;
    uint64_t next_schema = 0;
};

void add_registry_settings(ClusterOptions& options);
void start_registry_clients(ClusterWorld& cluster, RegistryHistory& history);
/// Registers one more schema, and reads every registration.
void start_registry_checker(ClusterWorld& cluster, RegistryHistory& history);

}  // namespace ottla::sim
