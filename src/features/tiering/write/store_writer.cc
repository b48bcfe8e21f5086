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
#include "ottla/workers.h"
#include "shard/metadata_view.h"
#include "storage/segment/producer_state.h"
#include "storage/upkeep/segment_access.h"

namespace ottla::tiering {

namespace {

/// What Aiven's plugin downloads at a time.
constexpr uint32_t kManifestChunkBytes = 4U << 20U;
/// An upload holds its indexes and a few pieces of its segment.
constexpr size_t kBytesPerUpload = 4U << 20U;
/// A slot is a share of these, so that their number can change.
constexpr int64_t kSlotUnits = 1 << 20;

using Stage = OpenCopies::Copy::Stage;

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

Task<Result<std::vector<ProducerId>>> aborted_across(storage::Log& log, Offset offset) {
    CO_TRY(const auto aborted, co_await log.aborted_transactions(offset - 1, offset));
    std::vector<ProducerId> producers;
    for (const storage::AbortedTransaction& transaction : aborted) {
        if (transaction.last >= offset) producers.push_back(transaction.producer);
    }
    co_return producers;
}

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
    const int64_t limit =
        std::clamp<int64_t>(std::min(configured / node.shard_count, max_uploads_), 1, affordable);
    const int64_t units = kSlotUnits / limit;
    CO_TRY_STATUS(co_await slots_.take(units));
    Status done = fail(ErrorCode::cancelled);
    if (!context_.background.is_stopped()) done = co_await std::move(work);
    slots_.give_back(units);
    if (done) {
        ++max_uploads_;
    } else if (done.error().code == ErrorCode::request_timed_out ||
               done.error().code == ErrorCode::throttling_quota_exceeded) {
        max_uploads_ = std::max<int64_t>(limit / 2, 1);
    }
    co_return done;
}

Task<Status> StoreWriter::copy(OpenCopies& copies, std::vector<storage::ClosedSegment> segments) {
    CHECK(!segments.empty() && segments.size() <= kMaxCopiesPerCall,
          "a partition takes turns with the others");
    CO_TRY_STATUS(co_await context_.guard->check_owner());
    copies.by_start.erase(copies.by_start.begin(),
                          copies.by_start.lower_bound(segments.front().base));
    std::vector<Task<Status>> uploads;
    uploads.reserve(segments.size());
    Order order{Event(context_.runtime)};
    for (const storage::ClosedSegment& segment : segments)
        uploads.push_back(copy_in_order(copies, segment, order, uploads.size()));
    (void)co_await when_all(context_.runtime, std::move(uploads));
    co_return order.outcome;
}

Task<Status> StoreWriter::copy_in_order(OpenCopies& copies,
                                        storage::ClosedSegment local,
                                        Order& order,
                                        size_t place) {
    const Status stored = co_await in_slot(store_segment(copies, local));
    while (order.next != place) (void)co_await order.advanced.wait();
    if (order.outcome) order.outcome = stored;
    if (order.outcome) order.outcome = co_await finish_copy(copies, local.base);
    ++order.next;
    order.advanced.notify_all();
    co_return order.outcome;
}

Task<Status> StoreWriter::finish_copy(OpenCopies& copies, Offset start) {
    OpenCopies::Copy& open = copies.by_start.at(start);
    if (open.stage < Stage::is_linked) {
        const PartitionKey key = key_of(copies.partition);
        CO_TRY(replication::Partition* const partition, context_.partition(key));
        if (const auto* previous =
                context_.metadata.of(key).covering(start - 1, lineage_of(partition->log())))
            open.manifest = remote::with_previous_segment(open.manifest, previous->id);
        open.stage = Stage::is_linked;
    }
    if (open.stage < Stage::has_manifest) {
        // The upload may have taken long, and a restore may have taken the store meanwhile.
        CO_TRY_STATUS(co_await context_.guard->check_owner());
        CO_TRY_STATUS(co_await context_.store.put_bytes(
            remote::keys_of(copies.partition, open.segment).manifest, open.manifest,
            store_deadline(context_.runtime, 0)));
        open.stage = Stage::has_manifest;
    }
    std::vector<RemoteSegment> one{open.segment};
    CO_TRY_STATUS(co_await context_.metadata.write(copies.partition, std::move(one),
                                                   SegmentState::copy_finished));
    context_.status.uploaded_segments.add();
    context_.status.uploaded_bytes.add(open.segment.size);
    copies.by_start.erase(start);
    co_return Status();
}

/// For a restore that ends with this segment. Empty if no transaction is open there.
Task<Result<Buffer>> StoreWriter::transaction_outcomes(const OpenCopies& copies,
                                                       Offset end,
                                                       Buffer snapshot) {
    constexpr size_t kMaxInlineBytes = 16U << 10U;
    auto find_open = [&snapshot] {
        storage::ProducerState producers;
        return producers.load_snapshot(snapshot.span()) &&
               std::ranges::any_of(producers.facts(), [](const auto& one) {
                   return one.transaction_start.has_value();
               });
    };
    const bool has_open =
        co_await run_on_worker(context_.runtime, find_open, snapshot.size() > kMaxInlineBytes);
    if (!has_open) co_return Buffer();
    CO_TRY(replication::Partition* const partition,
           context_.leader(key_of(copies.partition), copies.epoch));
    const Gate::Pass inside = partition->enter();
    CO_TRY(const auto aborted, co_await aborted_across(partition->log(), end));
    co_return remote::encode_aborted_producers(aborted);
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
    if (open.stage >= Stage::has_indexes) co_return Status();
    CO_TRY(Buffer outcomes,
           co_await transaction_outcomes(copies, local.end, files.producer_snapshot));
    const auto objects = remote::encode_objects(copies.partition, open.segment,
                                                std::exchange(files, {}), kManifestChunkBytes);
    if (open.stage < Stage::within_quota) {
        CO_TRY_STATUS(co_await quota_.take(local.bytes));
        open.stage = Stage::within_quota;
    }
    if (context_.metadata.of(key_of(copies.partition)).find(open.segment.id) == nullptr) {
        std::vector<RemoteSegment> one{open.segment};
        CO_TRY_STATUS(co_await context_.metadata.write(copies.partition, std::move(one),
                                                       SegmentState::copy_started));
    }
    const remote::SegmentKeys keys = remote::keys_of(copies.partition, open.segment);
    ObjectStore& store = context_.store;
    const Runtime& runtime = context_.runtime;
    if (open.stage < Stage::has_log) {
        SegmentBody body(context_, copies, local);
        const Status put = co_await store.put(keys.log, body, store_deadline(runtime, local.bytes));
        if (!put && !(context_.services.node.faults.planted("trust-timed-out-upload") &&
                      put.error().code == ErrorCode::request_timed_out)) {
            if (put.error().code != ErrorCode::throttling_quota_exceeded)
                open.stage = Stage::started;
            co_return put;
        }
        open.stage = Stage::has_log;
    }
    Chain indexes = objects.indexes;
    indexes.append(std::move(outcomes));
    CO_TRY_STATUS(co_await store.put_bytes(keys.indexes, indexes.flatten(),
                                           store_deadline(runtime, indexes.size())));
    open.manifest = objects.manifest;
    open.stage = Stage::has_indexes;
    co_return Status();
}

Task<Status> StoreWriter::remove_objects(std::vector<std::string> keys) {
    CO_TRY_STATUS(co_await removals_.take(1));
    const Instant deadline =
        store_deadline(context_.runtime, 0) + std::chrono::milliseconds(100 * keys.size());
    const Status removed = co_await context_.store.remove(std::move(keys), deadline);
    removals_.give_back(1);
    co_return removed;
}

Task<Status> StoreWriter::remove(remote::RemotePartition partition,
                                 std::vector<RemoteSegment> segments) {
    CHECK(segments.size() <= kMaxRemovalsPerCall, "the keys fit into one request");
    CO_TRY_STATUS(co_await context_.guard->check_owner());
    std::vector<RemoteSegment> unmarked = segments;
    std::erase_if(unmarked,
                  [](const auto& one) { return one.state == SegmentState::delete_started; });
    CO_TRY_STATUS(co_await context_.metadata.write(partition, std::move(unmarked),
                                                   SegmentState::delete_started));
    const RemoteLog& log = context_.metadata.of(key_of(partition));
    const remote::KeptSegments kept = context_.guard->kept_segments(key_of(partition));
    std::erase_if(segments, [&](const RemoteSegment& segment) {
        const RemoteSegment* const marked = log.find(segment.id);
        return marked == nullptr || log.is_kept(*marked, kept);
    });
    if (segments.empty()) co_return Status();
    std::vector<std::string> keys;
    for (const RemoteSegment& segment : segments) {
        const remote::SegmentKeys three = remote::keys_of(partition, segment);
        keys.insert(keys.end(), {three.manifest, three.indexes, three.log});
    }
    CO_TRY_STATUS(co_await remove_objects(std::move(keys)));
    CO_TRY_STATUS(
        co_await context_.metadata.write(partition, segments, SegmentState::delete_finished));
    context_.status.deleted_segments.add(segments.size());
    co_return Status();
}

}  // namespace ottla::tiering
