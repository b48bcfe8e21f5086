// SPDX-License-Identifier: Apache-2.0
// The memory plan of a node, lowered until all of its parts can be full at the same time. An eighth of the memory is left
// for the program, its partitions and connections, and the kernel.
//
// The limits on groups, transactional ids and schemas give way first, down to a quarter. They only refuse growth, so
// stored state still loads. Then the buffers give way, unless ottla.memory.bytes is set.
//
// Journals on a tmpfs get a sixteenth of the memory, or of that file system if it is smaller. The rest is for records.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/memory_plan.h"
#include "ottla/settings.h"

namespace ottla::broker {

struct MemoryPart {
    std::string_view name;
    /// Of all shards.
    uint64_t bytes = 0;
};

/// Those that the settings enable.
std::vector<MemoryPart> memory_parts(const MemoryPlan& plan,
                                     const Settings& settings,
                                     uint32_t shards);
uint64_t total_bytes(const std::vector<MemoryPart>& parts);
/// What the parts may take of the `allowed` memory.
constexpr uint64_t plannable_bytes(uint64_t allowed) { return allowed / 8 * 7; }

/// `allowed` is 0 if it is unknown. Every part has a minimum, so the result may not fit into very little memory.
/// `directories_in_memory` is that of BrokerParts.
MemoryPlan fit_memory(const Settings& settings,
                      uint64_t allowed,
                      uint32_t shards,
                      const std::map<std::string, uint64_t>& directories_in_memory = {});

}  // namespace ottla::broker
