// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/tiering.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/interval.h"
#include "base/settings/remote_storage.h"
#include "config/log_dirs.h"
#include "config/node_facts.h"
#include "features/tiering/read/pending_reads.h"
#include "features/tiering/read/replica_starter.h"
#include "features/tiering/write/deleted_topics.h"
#include "features/tiering/write/tiered_replicas.h"
#include "health/backup.h"
#include "shard/metadata_view.h"
#include "shard/topic_creator.h"

namespace ottla::tiering {

namespace {

/// The control shard constructs every feature, but does not run this one.
ObjectStore& store_of_shard(const broker::Services& services) {
    const std::vector<ObjectStore*>& stores = services.node.object_stores;
    return *stores[services.ports.runtime.shard().value() % stores.size()];
}

class Tiering final : public broker::Feature,
                      public broker::RemoteLogs,
                      private replication::RemoteTier {
public:
    explicit Tiering(const broker::Services& services)
        : Feature(services), services_(services), status_(services), client_(services) {
        services.partitions.surroundings().remote = this;
    }

    void on_serving() override {
        background_.spawn(on_all_shards(&Tiering::start));
        background_.spawn(probe_store());
    }
    void on_metadata(const metadata::MetadataImage& /*image*/) override {
        client_.abort_fenced();
        metadata_.on_metadata();
    }
    void on_partition_open(const PartitionKey& key) override { metadata_.mark_stale(key); }
    /// Requests that wait for the store must not delay the shutdown.
    Task<> drain() override { return on_all_shards(&Tiering::cancel_work); }
    Task<> resign() override {
        (void)co_await cancel_work();
        co_await client_.close();
    }
    Task<> stop() override { return background_.close(); }

    void set_guard(broker::StoreGuard& guard) override { context_.guard = &guard; }
    Task<Result<broker::LiveSegments>> live_segments(PartitionKey key, Offset from) override {
        CO_TRY(replication::Partition* const partition, context_.partition(key));
        storage::Log& log = partition->log();
        broker::LiveSegments live;
        const RemoteLog& remote = metadata_.of(key);
        while (const RemoteSegment* const next = remote.covering(from, lineage_of(log))) {
            live.segments.push_back(*next);
            from = next->end;
        }
        if (!metadata_.is_loaded(key) || from < log.local_log_start() ||
            from > log.last_stable_offset())
            co_return fail(ErrorCode::would_block);
        if (live.segments.empty()) co_return live;
        const Gate::Pass inside = partition->enter();
        CO_TRY(live.aborted, co_await aborted_across(log, from));
        co_return live;
    }
    Task<Offset> covered_end(PartitionKey key,
                             Offset from,
                             Offset log_end,
                             std::vector<storage::EpochStart> epochs) override {
        storage::LeaderEpochs table;
        table.restore(epochs);
        co_return metadata_.of(key).covered_end(from, {table, log_end});
    }
    Task<broker::StoredSegments> stored_segments() override { return metadata_.stored_segments(); }
    Task<bool> has_segments(Uuid topic) override { co_return metadata_.has_segments(topic); }
    Task<broker::StoreUse> store_use() override { return metadata_.store_use(); }
    Duration charge_upload(uint64_t bytes) override { return writer_.quota().charge(bytes); }
    Task<Status> record_claim() override { return metadata_.record_claim(); }

private:
    Task<> on_all_shards(Task<Status> (Tiering::*step)()) {
        for (uint32_t shard = 0; shard < router().count(); ++shard) {
            auto work = [step](Tiering& there) { return (there.*step)(); };
            (void)co_await on(ShardIndex{shard}, work);
        }
    }
    Task<Status> start() {
        background_.spawn(replicas_.run());
        background_.spawn(clean_up());
        co_return Status();
    }
    Task<Status> cancel_work() {
        background_.stop();
        context_.store.close();
        co_return Status();
    }
    /// Not beside logs that lost metadata has left: they list the segments, and their id owns the store.
    Task<Status> create_metadata_topic() {
        const std::string topic(remote::kMetadataTopic);
        if (services_.metadata.image().topic(topic)) co_return Status();
        const auto is_its_log = [&topic](const DirectoryEntry& entry) {
            return entry.name.starts_with(topic + '-') && !entry.name.ends_with("-delete");
        };
        const std::vector<std::string> paths = broker::configured_log_dirs(services_.node.settings);
        for (const std::string& path : paths) {
            const auto entries = co_await services_.ports.files.list(path);
            if (services_.metadata.image().topic(topic)) co_return Status();
            if (entries && std::ranges::any_of(*entries, is_its_log))
                co_return fail(ErrorCode::invalid_config,
                               fmt::format("the metadata has lost {0}: run `ottla topic undelete "
                                           "{0}` to read the remote segments again",
                                           topic));
        }
        services_.topic_creator.create(topic, "for tiered storage");
        co_return Status();
    }
    /// So that a wrong setting shows in the node's health before any topic is tiered.
    Task<> probe_store() {
        while (!background_.is_stopped()) {
            Status usable = co_await create_metadata_topic();
            if (usable) usable = co_await context_.guard->probe();
            status_.report(Operation::access, {}, usable);
            (void)co_await background_.sleep_for(std::chrono::seconds(1));
        }
    }
    Task<> clean_up() {
        const Duration interval =
            interval_of(services_.node.settings.number(setting::kRemoteLogManagerTaskIntervalMs));
        while (!background_.is_stopped()) {
            reader_.drop_idle();
            co_await deleted_.check();
            (void)co_await background_.sleep_for(
                std::min<Duration>(interval, std::chrono::seconds(5)));
        }
    }

    // RemoteTier
    Result<storage::CommittedSlice> read(replication::Partition& partition,
                                         const storage::Wanted& wanted,
                                         bool is_committed) override {
        return reads_.read(partition, wanted, is_committed);
    }
    [[nodiscard]] Duration max_fetch_wait() const override {
        return interval_of(services_.metadata.settings().number(setting::kRemoteFetchMaxWaitMs));
    }
    std::shared_ptr<const replication::RemoteSearch> search(replication::Partition& partition,
                                                            WallTime at) override {
        return reads_.search(partition, at);
    }
    Task<Result<std::vector<storage::AbortedTransaction>>> aborted_transactions(
        replication::Partition& partition, Offset from, Offset to) override {
        return reader_.aborted_transactions(key_of(partition), from, to);
    }
    [[nodiscard]] Offset uploaded_end(replication::Partition& partition) const override {
        const storage::Log& log = partition.log();
        const RemoteLog& remote = metadata_.of(key_of(partition));
        const Offset end = remote.covered_end(log.local_log_start(), lineage_of(log));
        if (end > log.log_start()) return remote.segments().empty() ? kNoOffset : end;
        return remote.deleted_end() <= end ? remote.deleted_end() : kNoOffset;
    }
    void skip_remote_part(replication::Partition& partition) override { starter_.start(partition); }
    [[nodiscard]] replication::RemoteUsage usage(
        const replication::Partition& partition) const override {
        return replicas_.usage(key_of(partition));
    }
    [[nodiscard]] std::vector<std::string> problems() const override {
        std::vector<std::string> found = status_.problems();
        if (found.empty() && context_.guard->awaits_acceptance())
            found.emplace_back(health::kStoreNotAccepted);
        std::ranges::move(context_.guard->problems(), std::back_inserter(found));
        return found;
    }

    const broker::Services& services_;
    Background background_{runtime()};
    TieringStatus status_;
    broker::TopicClient client_;
    RemoteMetadata metadata_{services_, client_, background_, status_};
    TieringContext context_{services_,   runtime(), store_of_shard(services_),
                            background_, status_,   metadata_};
    StoreWriter writer_{context_};
    TieredReplicas replicas_{context_, writer_};
    DeletedTopics deleted_{context_, writer_};
    RemoteReader reader_{context_};
    PendingReads reads_{context_, reader_};
    ReplicaStarter starter_{context_, client_, reader_};
};

}  // namespace

TieringFeature make_tiering(const broker::Services& services) {
    auto tiering = std::make_unique<Tiering>(services);
    broker::RemoteLogs& logs = *tiering;
    return {std::move(tiering), logs};
}

}  // namespace ottla::tiering
