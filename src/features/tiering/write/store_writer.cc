// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/write/store_writer.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/settings/remote_storage.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "features/tiering/state/decisions.h"
#include "features/tiering/state/segment_id.h"
#include "shard/metadata_view.h"
#include "storage/upkeep/segment_access.h"

namespace ottla::tiering {

namespace {

/// What Aiven's plugin downloads at a time.
constexpr uint32_t kManifestChunkBytes = 4U << 20U;
/// An upload holds its indexes and a few pieces of its segment.
constexpr size_t kBytesPerUpload = 4U << 20U;
/// A slot is a share of these, so that their number can change.
constexpr int64_t kSlotUnits = 1 << 20;

class SegmentBody final : public ObjectBody {
public:
    SegmentBody(const TieringContext& context,
                const OpenCopies& copies,
                storage::ClosedSegment segment)
        : context_(context), copies_(copies), segment_(segment) {}

    [[nodiscard]] uint64_t size() const override { return segment_.bytes; }
    Task<Result<Buffer>> read(uint64_t position) override {
        co_await context_.runtime.yield();  // Cached pieces are read without a wait.
        CO_TRY(replication::Partition* const partition,
               context_.leader(key_of(copies_.partition), copies_.epoch));
        const Gate::Pass inside = partition->enter();
        if (position == 0) next_ = segment_.base;
        CO_TRY(const storage::LogSlice piece,
               co_await storage::read_closed_segment(partition->log(), segment_, position, next_));
        next_ = piece.next;
        co_return piece.bytes.flatten();
    }

private:
    const TieringContext& context_;
    const OpenCopies& copies_;
    const storage::ClosedSegment segment_;
    Offset next_;
};

}  // namespace

StoreWriter::StoreWriter(const TieringContext& context)
    : context_(context),
      quota_(context.services,
             context.background,
             {setting::kRemoteLogManagerCopyMaxBytesPerSecond,
              setting::kRemoteLogManagerCopyQuotaWindowNum,
              setting::kRemoteLogManagerCopyQuotaWindowSizeSeconds}),
      slots_(context.runtime, kSlotUnits) {}

Task<Status> StoreWriter::in_slot(Task<Status> work) {
    const broker::NodeFacts& node = context_.services.node;
    const int64_t configured = context_.services.metadata.settings().number(
        setting::kRemoteLogManagerCopierThreadPoolSize);
    const auto affordable = static_cast<int64_t>(2 + node.memory.remote_bytes / kBytesPerUpload);
    const int64_t units =
        kSlotUnits / std::clamp<int64_t>(configured / node.shard_count, 1, affordable);
    CO_TRY_STATUS(co_await slots_.take(units));
    Status done = fail(ErrorCode::cancelled);
    if (!context_.background.is_stopped()) done = co_await std::move(work);
    slots_.give_back(units);
    co_return done;
}

Task<Status> StoreWriter::check_owner() {
    if (describer_ == nullptr) co_return Status();
    co_return co_await describer_->check_owner();
}

Task<Status> StoreWriter::describe(PartitionKey key) {
    if (describer_ == nullptr) co_return Status();
    co_return co_await in_slot(describer_->describe(key));
}

Task<Status> StoreWriter::copy(OpenCopies& copies, std::vector<storage::ClosedSegment> segments) {
    CHECK(!segments.empty() && segments.size() <= kMaxCopiesPerCall,
          "a partition takes turns with the others");
    CO_TRY_STATUS(co_await check_owner());
    copies.by_start.erase(copies.by_start.begin(),
                          copies.by_start.lower_bound(segments.front().base));
    std::vector<Task<Status>> uploads;
    uploads.reserve(segments.size());
    for (const storage::ClosedSegment& segment : segments)
        uploads.push_back(in_slot(store_segment(copies, segment)));
    const std::vector<Status> results = co_await when_all(context_.runtime, std::move(uploads));
    std::vector<RemoteSegment> stored;
    uint64_t bytes = 0;
    for (size_t i = 0; i < results.size() && results[i]; ++i) {
        stored.push_back(copies.by_start.at(segments[i].base).segment);
        bytes += segments[i].bytes;
    }
    CO_TRY_STATUS(
        co_await context_.metadata.write(copies.partition, stored, SegmentState::copy_finished));
    for (const RemoteSegment& segment : stored) copies.by_start.erase(segment.start);
    context_.status.uploaded_segments.add(stored.size());
    context_.status.uploaded_bytes.add(bytes);
    co_return stored.size() == results.size() ? Status() : results[stored.size()];
}

/// An earlier attempt is continued only with the same bytes, because its writes may still arrive.
Task<Result<remote::IndexFiles>> StoreWriter::prepare_copy(OpenCopies& copies,
                                                           storage::ClosedSegment local) {
    const PartitionKey key = key_of(copies.partition);
    CO_TRY(replication::Partition* const partition, context_.leader(key, copies.epoch));
    const Gate::Pass inside = partition->enter();
    CO_TRY(const auto side, co_await storage::read_side_files(partition->log(), local));
    CO_TRY_STATUS(context_.leader(key, copies.epoch));
    OpenCopies::Copy& open = copies.by_start[local.base];
    remote::IndexFiles files{side.indexes.offsets, side.indexes.times, side.producer_snapshot,
                             open.leader_epochs, side.indexes.transactions};
    const RemoteSegment* const started = context_.metadata.of(key).find(open.segment.id);
    if (started != nullptr && started->state <= SegmentState::copy_finished &&
        started->end == local.end && with_index_checksum(started->id, files) == started->id)
        co_return files;

    storage::LeaderEpochs epochs = partition->log().epochs();
    epochs.truncate_end(local.end);
    if (epochs.entries().empty())
        co_return fail(ErrorCode::corrupt, "the segment's records have no leader epoch");
    open = {};
    files.leader_epochs = open.leader_epochs = Buffer::copy_of(epochs.checkpoint());
    const uint64_t high = context_.runtime.random();
    open.segment = {.id = with_index_checksum(make_uuid(high, context_.runtime.random()), files),
                    .start = local.base,
                    .end = local.end,
                    .max_timestamp = local.largest_timestamp,
                    .event_time = context_.runtime.wall_time(),
                    .broker = context_.services.node.id,
                    .size = static_cast<uint32_t>(local.bytes),
                    .is_txn_index_empty = files.transactions.empty(),
                    .epochs = epochs_between(std::move(epochs), local.base, local.end),
                    .custom_metadata = {}};
    co_return files;
}

Task<Status> StoreWriter::store_segment(OpenCopies& copies, storage::ClosedSegment local) {
    CO_TRY(remote::IndexFiles files, co_await prepare_copy(copies, local));
    OpenCopies::Copy& open = copies.by_start.at(local.base);
    if (open.is_stored) co_return Status();
    const auto objects = remote::encode_objects(copies.partition, open.segment,
                                                std::exchange(files, {}), kManifestChunkBytes);
    CO_TRY_STATUS(co_await quota_.take(local.bytes));
    if (context_.metadata.of(key_of(copies.partition)).find(open.segment.id) == nullptr) {
        std::vector<RemoteSegment> one{open.segment};
        CO_TRY_STATUS(co_await context_.metadata.write(copies.partition, std::move(one),
                                                       SegmentState::copy_started));
    }
    const remote::SegmentKeys keys = remote::keys_of(copies.partition, open.segment);
    ObjectStore& store = context_.store;
    const Runtime& runtime = context_.runtime;
    SegmentBody body(context_, copies, local);
    const Status put = co_await store.put(keys.log, body, store_deadline(runtime, local.bytes));
    if (!put && !(context_.services.node.faults.planted("trust-timed-out-upload") &&
                  put.error().code == ErrorCode::request_timed_out))
        co_return put;
    CO_TRY_STATUS(co_await store.put_bytes(keys.indexes, objects.indexes,
                                           store_deadline(runtime, objects.indexes.size())));
    CO_TRY_STATUS(
        co_await store.put_bytes(keys.manifest, objects.manifest, store_deadline(runtime, 0)));
    open.is_stored = true;
    co_return Status();
}

Task<Status> StoreWriter::remove_objects(std::vector<std::string> keys) {
    const Instant deadline =
        store_deadline(context_.runtime, 0) + std::chrono::milliseconds(100 * keys.size());
    co_return co_await context_.store.remove(std::move(keys), deadline);
}

Task<Status> StoreWriter::remove(remote::RemotePartition partition,
                                 std::vector<RemoteSegment> segments) {
    CHECK(segments.size() <= kMaxRemovalsPerCall, "the keys fit into one request");
    CO_TRY_STATUS(co_await check_owner());
    std::vector<RemoteSegment> unmarked;
    std::vector<std::string> keys;
    for (const RemoteSegment& segment : segments) {
        if (segment.state != SegmentState::delete_started) unmarked.push_back(segment);
        const remote::SegmentKeys three = remote::keys_of(partition, segment);
        keys.insert(keys.end(), {three.manifest, three.indexes, three.log});
    }
    CO_TRY_STATUS(co_await context_.metadata.write(partition, std::move(unmarked),
                                                   SegmentState::delete_started));
    CO_TRY_STATUS(co_await in_slot(remove_objects(std::move(keys))));
    CO_TRY_STATUS(
        co_await context_.metadata.write(partition, segments, SegmentState::delete_finished));
    context_.status.deleted_segments.add(segments.size());
    co_return Status();
}

}  // namespace ottla::tiering
