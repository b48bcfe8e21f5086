// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/store_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include "base/interval.h"
#include "base/settings/remote_storage.h"
#include "base/time_slice.h"
#include "remote/format/segment_objects.h"

namespace ottla::tiering {

namespace {

constexpr int kObjectsPerSegment = 3;

/// By the folder of their keys and their id: how many objects are not listed yet.
using UnlistedObjects = std::map<std::string, std::map<Uuid, int>>;

Task<Result<UnlistedObjects>> expected_objects(const TieringContext& context,
                                               remote::RemotePartition name) {
    UnlistedObjects expected;
    TimeSlice slice(context.runtime);
    for (Offset from{0};;) {
        if (slice.is_over()) co_await slice.yield();
        CO_TRY(replication::Partition* const partition, context.partition(key_of(name)));
        const storage::Log& log = partition->log();
        const RemoteSegment* const segment =
            context.metadata.of(key_of(name))
                .covering(std::max(from, log.log_start()), lineage_of(log));
        if (segment == nullptr) co_return expected;
        from = segment->end;
        const std::string key = remote::keys_of(name, *segment).log;
        // Custom metadata may place a segment elsewhere.
        if (segment->custom_metadata.empty())
            expected[key.substr(0, key.rfind('/') + 1)][segment->id] = kObjectsPerSegment;
    }
}

Task<Status> audit_partition(const TieringContext& context, remote::RemotePartition name) {
    CO_TRY(UnlistedObjects expected, co_await expected_objects(context, name));
    TimeSlice slice(context.runtime);
    for (auto& [folder, unlisted] : expected) {
        ObjectPage page;
        do {
            CO_TRY(page, co_await context.store.list(folder, page.next,
                                                     store_deadline(context.runtime, 0)));
            for (const ObjectInfo& object : page.objects) {
                if (slice.is_over()) co_await slice.yield();
                const auto listed = remote::parse_segment_key(object.key);
                if (listed && --unlisted[listed->id] <= 0) unlisted.erase(listed->id);
            }
        } while (!page.next.empty());
        for (const auto& [id, count] : unlisted) {
            const RemoteSegment* const segment = context.metadata.of(key_of(name)).find(id);
            if (segment == nullptr || segment->state != SegmentState::copy_finished) continue;
            co_return fail(
                ErrorCode::corrupt,
                fmt::format("{} or another object of that segment is missing, so no new restore "
                            "point is whole; put it back, or delete the records before offset {}",
                            remote::keys_of(name, *segment).log, segment->end.value()));
        }
    }
    co_return Status();
}

}  // namespace

Task<> audit_store(const TieringContext& context) {
    const Duration interval = std::clamp<Duration>(
        interval_of(
            context.services.node.settings.number(setting::kRemoteLogManagerTaskIntervalMs)),
        std::chrono::seconds(2), std::chrono::seconds(30));
    PartitionKey last{};
    const auto is_audited = [&context](const auto& entry) {
        const auto partition = context.partition(entry.first);
        return !entry.second.segments().empty() && partition &&
               (*partition)->replicas().is_leading() && context.metadata.is_loaded(entry.first);
    };
    while (!context.background.is_stopped()) {
        (void)co_await context.background.sleep_for(interval);
        const Status owned = co_await context.guard->check_owner();
        if (!owned) continue;
        const auto& logs = context.metadata.all();
        auto next = std::find_if(logs.upper_bound(last), logs.end(), is_audited);
        if (next == logs.end()) next = std::ranges::find_if(logs, is_audited);
        if (next == logs.end()) continue;
        const remote::RemotePartition name = remote_name(**context.partition(next->first));
        const Status audited = co_await audit_partition(context, name);
        context.status.report(Operation::audit, label_of(name), audited);
        if (audited) last = key_of(name);
    }
}

}  // namespace ottla::tiering
