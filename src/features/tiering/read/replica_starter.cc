// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/read/replica_starter.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/settings/remote_storage.h"
#include "ottla/log.h"
#include "shard/metadata_view.h"

namespace ottla::tiering {

void ReplicaStarter::start(replication::Partition& partition) {
    if (running_.insert(key_of(partition)).second)
        context_.background.spawn(run(remote_name(partition), partition.leadership().epoch));
}

Task<> ReplicaStarter::run(remote::RemotePartition partition, LeaderEpoch epoch) {
    (void)co_await slots_.take(1);
    const Status restarted = co_await restart(key_of(partition), epoch);
    slots_.give_back(1);
    context_.status.report(Operation::replicate, label_of(partition), restarted);
    running_.erase(key_of(partition));
}

Task<Result<Offset>> ReplicaStarter::first_offset_to_fetch(PartitionKey key) {
    CO_TRY(replication::Partition* const partition, context_.partition(key));
    if (partition->log().size_bytes() == 0 &&
        context_.services.metadata.settings().flag(setting::kFollowerFetchLastTieredOffsetEnable)) {
        // An older leader does not know this query.
        const Result<Offset> pending =
            co_await client_.list_offset(key, broker::OffsetSpec::earliest_pending_upload);
        if (pending && *pending != kNoOffset) co_return pending;
    }
    co_return co_await client_.list_offset(key, broker::OffsetSpec::earliest_local);
}

Task<Result<RemoteSegment>> ReplicaStarter::segment_reaching(PartitionKey key, Offset offset) {
    constexpr size_t kMaxCandidates = 16;
    CO_TRY_STATUS(co_await context_.metadata.sync(key));
    std::vector<RemoteSegment> candidates;
    const auto& all = context_.metadata.of(key).segments();
    for (auto at = all.lower_bound({offset, {}});
         at != all.end() && candidates.size() < kMaxCandidates; ++at) {
        if (at->second.state == SegmentState::copy_finished && at->second.start <= offset)
            candidates.push_back(at->second);
    }
    for (const RemoteSegment& segment : candidates) {
        const auto after =
            std::ranges::lower_bound(segment.epochs, segment.end, {}, &storage::EpochStart::start);
        if (after == segment.epochs.begin()) continue;
        // Two logs that have the same record agree on all before it.
        const LeaderEpoch last = std::prev(after)->epoch;
        CO_TRY(const storage::EpochEnd leaders, co_await client_.end_of_epoch(key, last));
        if (leaders.epoch == last && leaders.end >= segment.end) co_return segment;
    }
    co_return fail(
        ErrorCode::not_found,
        fmt::format("no remote segment of the leader reaches offset {}", offset.value()));
}

Task<Status> ReplicaStarter::restart(PartitionKey key, LeaderEpoch epoch) {
    CO_TRY(const Offset offset, co_await first_offset_to_fetch(key));
    CO_TRY(const Offset log_start, co_await client_.list_offset(key, broker::OffsetSpec::earliest));
    if (log_start < Offset{0} || log_start >= offset)
        co_return fail(ErrorCode::would_block, "the leader has no remote part any more");
    CO_TRY(const RemoteSegment segment, co_await segment_reaching(key, offset));
    CO_TRY(replication::Partition * partition, context_.partition(key));
    const RemoteSourcePtr source = reader_.source_of(*partition, segment);
    CO_TRY(remote::IndexFiles files, co_await source->read_index_files());
    Result<storage::LeaderEpochs> epochs = storage::LeaderEpochs::parse(files.leader_epochs.text());
    if (!epochs || epochs->entries().empty() || !Lineage{*epochs, segment.end}.contains(segment))
        co_return source->corrupt("its leader epochs do not match its metadata");
    storage::RemoteState base{log_start, segment.end, *std::move(epochs),
                              Buffer::copy_of(files.producer_snapshot.span())};
    files = {};
    CO_TRY(partition, context_.partition(key));
    if (partition->remote_tier() == nullptr || partition->log().log_end() >= offset)
        co_return fail(ErrorCode::would_block);
    const std::string path = partition->log().path();
    CO_TRY_STATUS(co_await partition->restart_behind_remote(epoch, std::move(base)));
    context_.services.log.write(
        LogLevel::info,
        fmt::format("restarted {} at offset {}: the earlier records are in the remote store", path,
                    segment.end.value()));
    co_return Status();
}

}  // namespace ottla::tiering
