// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in process.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kBrokerId{"broker.id"};
inline constexpr TextKey kBrokerRack{"broker.rack"};
inline constexpr NumberKey kNodeId{"node.id"};
inline constexpr FlagKey kOttlaCoreDumps{"ottla.core.dumps"};
inline constexpr FlagKey kOttlaEnvironmentEnable{"ottla.environment.enable"};
inline constexpr NumberKey kOttlaMemoryBytes{"ottla.memory.bytes"};
inline constexpr NumberKey kOttlaOpenFiles{"ottla.open.files"};
inline constexpr NumberKey kOttlaShardTimeoutMs{"ottla.shard.timeout.ms"};
inline constexpr NumberKey kOttlaShards{"ottla.shards"};
inline constexpr ListKey kProcessRoles{"process.roles"};

}  // namespace ottla::setting
