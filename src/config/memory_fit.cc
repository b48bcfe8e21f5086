// SPDX-License-Identifier: Apache-2.0
#include "config/memory_fit.h"

#include <algorithm>

#include "base/settings/process.h"
#include "base/settings/remote_storage.h"
#include "base/settings/share_delivery.h"
#include "config/descriptors.h"
#include "config/http_listeners.h"
#include "config/store_connections.h"
#include "storage/journal/journal_sizes.h"

namespace ottla::broker {
namespace {

/// A limit is lowered by so many equal steps, down to a quarter.
constexpr uint64_t kFitSteps = 64;
constexpr uint64_t kMinStateBytes = 2ULL * 1024 * 1024;

uint64_t lower_state(uint64_t bytes, uint64_t steps) {
    return std::max(bytes / kFitSteps * steps, kMinStateBytes);
}

/// The directories are treated as if they were all on one file system.
std::map<std::string, uint64_t> plan_journals(std::map<std::string, uint64_t> directories,
                                              uint64_t allowed,
                                              uint32_t shards) {
    constexpr uint64_t kJournalFraction = 16;
    const auto or_unlimited = [](uint64_t bytes) { return bytes == 0 ? UINT64_MAX : bytes; };
    const uint64_t journals = directories.size() * std::max(shards, 1U);
    for (auto& [path, bytes] : directories) {
        const uint64_t usable = std::min(or_unlimited(allowed), or_unlimited(bytes));
        bytes = storage::journal_memory_bytes(usable / kJournalFraction / journals);
    }
    return directories;
}

}  // namespace

std::vector<MemoryPart> memory_parts(const MemoryPlan& plan,
                                     const Settings& settings,
                                     uint32_t shards) {
    const bool has_registry = has_listener(settings, kRegistryListener);
    const bool has_rest = has_listener(settings, kRestListener);
    const bool is_tiered = settings.flag(setting::kRemoteLogStorageSystemEnable);
    uint64_t journal_bytes = 0;
    for (const auto& [path, bytes] : plan.journal_memory_bytes) journal_bytes += bytes;
    std::vector<MemoryPart> parts = {
        {"recent records",
         std::min(plan.max_tail_bytes, plan.hot_tail_bytes * log_directory_count(settings))},
        {"journals on tmpfs", journal_bytes},
        {"requests", static_cast<uint64_t>(plan.request_bytes)},
        {"connections and responses", plan.client_bytes + plan.slow_client_bytes},
        {"decompression", plan.decompressed_bytes},
        {"read cache", plan.read_ahead_bytes},
        {"indexes", plan.index_cache_bytes},
        {"compaction", plan.cleaner_map_bytes},
        {"tiered storage", is_tiered ? plan.remote_bytes : 0},
        {"schema registry requests", has_registry ? plan.http_bytes : 0},
        {"records over HTTP", has_rest ? plan.http_bytes : 0},
        {"producer state", plan.producer_state_bytes},
        {"queues", plan.queue_bytes},
        {"groups", plan.coordinator_state_bytes},
        {"transactional ids", plan.coordinator_state_bytes}};
    for (MemoryPart& part : parts) part.bytes *= shards;
    if (is_tiered) parts.push_back({"backup", backup_upload_bytes(plan.remote_bytes, shards)});
    if (has_registry || has_rest) parts.push_back({"schemas", plan.schema_bytes});
    std::erase_if(parts, [](const MemoryPart& part) { return part.bytes == 0; });
    return parts;
}

uint64_t total_bytes(const std::vector<MemoryPart>& parts) {
    uint64_t total = 0;
    for (const MemoryPart& part : parts) total += std::min(part.bytes, UINT64_MAX - total);
    return total;
}

MemoryPlan fit_memory(const Settings& settings,
                      uint64_t allowed,
                      uint32_t shards,
                      const std::map<std::string, uint64_t>& directories_in_memory) {
    const int64_t budget = settings.number(setting::kOttlaMemoryBytes);
    auto queues = static_cast<uint64_t>(settings.number(setting::kOttlaShareWaitingBytes));
    if (allowed != 0 && !settings.is_set(setting::kOttlaShareWaitingBytes))
        queues = std::min(queues, allowed / 16);
    MemoryPlan plan = plan_memory(budget, allowed, shards);
    plan.queue_bytes = queues / std::max(shards, 1U);
    plan.journal_memory_bytes = plan_journals(directories_in_memory, allowed, shards);
    const MemoryPlan full = plan;
    const auto is_too_large = [&] {
        return allowed != 0 &&
               total_bytes(memory_parts(plan, settings, shards)) > plannable_bytes(allowed);
    };
    for (uint64_t steps = kFitSteps; steps >= kFitSteps / 4 && is_too_large(); --steps) {
        plan.coordinator_state_bytes = lower_state(full.coordinator_state_bytes, steps);
        plan.schema_bytes = lower_state(full.schema_bytes, steps);
    }
    for (uint64_t steps = kFitSteps; steps >= kFitSteps / 4 && is_too_large(); --steps) {
        MemoryPlan lower =
            plan_memory(budget, std::max<uint64_t>(allowed / kFitSteps * steps, 1), shards);
        // A batch that was accepted once has to stay readable.
        lower.decompressed_bytes = plan.decompressed_bytes;
        lower.max_decompressed_bytes = plan.max_decompressed_bytes;
        lower.coordinator_state_bytes = plan.coordinator_state_bytes;
        lower.schema_bytes = plan.schema_bytes;
        lower.queue_bytes = plan.queue_bytes;
        lower.journal_memory_bytes = plan.journal_memory_bytes;
        plan = lower;
    }
    return plan;
}

}  // namespace ottla::broker
