// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_logs.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "config/internal_topic_names.h"
#include "metadata/extensions.h"
#include "ottla/sync.h"
#include "records/control.h"
#include "remote/format/metadata_events.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/file_names.h"
#include "storage/segment/producer_state.h"

namespace ottla::app::restore {

namespace {

constexpr size_t kSegmentsPerBatch = 200;
constexpr size_t kParallelParts = 4;

/// Occupies offsets whose records are gone, as compaction does.
Buffer empty_batch_at(Offset offset, LeaderEpoch epoch, WallTime time, int32_t count = 1) {
    std::array<std::byte, kBatchHeaderBytes> bytes{};
    write_batch_header(bytes, {.base_offset = offset,
                               .leader_epoch = epoch,
                               .last_offset_delta = count - 1,
                               .base_timestamp = time,
                               .max_timestamp = time});
    return Buffer::copy_of(bytes);
}

/// A log that is not compacted has no gaps, so empty batches stand for markers and aborted records.
class GapFiller {
public:
    GapFiller(Offset next, LeaderEpoch epoch, WallTime time)
        : next_(next), epoch_(epoch), time_(time) {}

    /// Leaves out the batches that the log has.
    Result<Buffer> fill(const Buffer& batches) {
        GrowingBuffer out(batches.size());
        for (BatchCursor cursor(batches.span()); cursor.next() == BatchStep::batch;) {
            const BatchView& batch = cursor.batch();
            if (batch.offset_end() <= next_) continue;
            epoch_ = batch.leader_epoch();
            time_ = batch.max_timestamp();
            TRY(const Buffer gap, fill_to(batch.base_offset()));
            out.append(gap.span());
            out.append(batch.bytes());
            next_ = batch.offset_end();
        }
        return out.take();
    }
    Result<Buffer> fill_to(Offset end) {
        constexpr int64_t kMaxGap = int64_t{1} << 40U;
        if (end > next_ && end - next_ > kMaxGap)
            return fail(ErrorCode::corrupt, "the backup has offsets that no log can reach");
        GrowingBuffer out;
        while (next_ < end) {
            const auto count = static_cast<int32_t>(std::min<int64_t>(end - next_, INT32_MAX / 2));
            out.append(empty_batch_at(next_, epoch_, time_, count).span());
            next_ = next_ + count;
        }
        return out.take();
    }

private:
    Offset next_;
    LeaderEpoch epoch_;
    WallTime time_;
};

Task<Status> append_to(LogWriter& log, Result<Buffer> batches) {
    CO_TRY_STATUS(batches);
    co_return co_await log.append(*std::move(batches));
}

}  // namespace

LogRestorer::LogRestorer(RestoreContext& context, const RestorePlan& plan)
    : context_(context), plan_(plan) {
    const auto count =
        static_cast<uint32_t>(plan.image.topic(remote::kMetadataTopic)->partitions.size());
    for (const RestoredPartition& partition : plan.partitions) {
        if (!partition.segments.empty())
            tiered_[remote::metadata_partition_of(partition.name.topic_id, partition.name.index,
                                                  count)]
                .push_back(&partition);
    }
}

Task<Result<Offset>> LogRestorer::write(RestoredPartition& partition,
                                        FileSystem& files,
                                        std::string folder) {
    const remote::PartitionBackup& head = partition.head;
    const std::string id =
        storage::partition_metadata_text(plan_.new_topic_id(partition.name.topic_id));
    const Status made = co_await files.make_directory(folder);
    if (!made && made.error().code != ErrorCode::already_exists)
        co_return std::unexpected(made.error());
    CO_TRY_STATUS(co_await files.put(storage::join_path(folder, storage::kPartitionMetadataFile),
                                     Buffer::copy_of(id)));
    LogWriter log(files, folder);
    if (head.tail) CO_TRY_STATUS(co_await log.resume());
    for (const remote::RemoteSegment& segment : partition.segments) {
        for (const storage::EpochStart& epoch : segment.epochs)
            log.note_epoch(epoch.epoch, epoch.start);
    }
    if (partition.name.topic == remote::kMetadataTopic) {
        CO_TRY_STATUS(co_await write_events(partition, log));
    } else if (partition.is_copy()) {
        CO_TRY_STATUS(co_await write_copy(partition, log));
    } else if (head.tail) {
        CO_TRY_STATUS(co_await write_tail(partition, log));
    }
    if (!partition.producer_snapshot.empty()) {
        const std::string name = storage::offset_file_name(head.end, storage::kSnapshotSuffix);
        CO_TRY_STATUS(
            co_await files.put(storage::join_path(folder, name), partition.producer_snapshot));
        CO_TRY_STATUS(co_await end_transactions(partition, log));
    }
    if (metadata::is_registry_topic(plan_.image, partition.name.topic)) {
        BatchBuilder builder(codecs_, {.base_offset = log.end().value_or(head.end),
                                       .leader_epoch = partition.epoch});
        schema_ids_.append_gaps(
            builder, plan_.time,
            std::max(plan_.last_point.generation, plan_.point.generation) - plan_.point.generation);
        CO_TRY(Buffer batch, builder.finish());
        CO_TRY_STATUS(co_await log.append(std::move(batch)));
    }
    CO_TRY(const Offset end, co_await log.finish(head.end));
    context_.advance(1);
    co_return end;
}

Task<Status> LogRestorer::verify(RestoredPartition& partition) {
    if (partition.is_copy())
        CO_TRY_STATUS(co_await download(partition, partition.head.extents, {}));
    CO_TRY_STATUS(co_await download(partition, partition.records, {}));
    context_.advance(1);
    co_return Status();
}

Task<Status> LogRestorer::write_copy(RestoredPartition& partition, LogWriter& log) {
    const remote::PartitionBackup& head = partition.head;
    PositionRewriter positions(plan_, partition, codecs_);
    const auto append = [&](Buffer batches) {
        return append_copied(partition, positions, std::move(batches), log);
    };
    CO_TRY_STATUS(co_await download(partition, head.extents, append));
    const auto append_later = [&](Buffer batches) {
        return append_copied(partition, positions, std::move(batches), log, head.end);
    };
    CO_TRY_STATUS(co_await download(partition, partition.records, append_later));
    if (log.end().value_or(head.log_start) >= partition.end()) co_return Status();
    const remote::PartitionBackup& last = partition.end() > head.end ? *partition.stored : head;
    co_return co_await append(empty_batch_at(last.end - 1, last.last_epoch, last.written));
}

Task<Status> LogRestorer::write_tail(RestoredPartition& partition, LogWriter& log) {
    const remote::PartitionBackup& head = partition.head;
    const Offset from = log.end().value_or(head.end);
    const auto first = std::ranges::upper_bound(partition.records, from, {}, &remote::Extent::end);
    GapFiller gaps(from, head.tail->last_epoch, head.written);
    const auto append = [&](const Buffer& batches) { return append_to(log, gaps.fill(batches)); };
    CO_TRY_STATUS(co_await download(partition, {first, partition.records.end()}, append));
    CO_TRY_STATUS(co_await append_to(log, gaps.fill_to(head.tail->end)));
    // So another attempt downloads nothing of it, and retention can delete the old records on their own.
    co_return co_await log.close_segment();
}

Task<Status> LogRestorer::end_transactions(const RestoredPartition& partition, LogWriter& log) {
    storage::ProducerState producers;
    CO_TRY_STATUS(producers.load_snapshot(partition.producer_snapshot.span()));
    for (const storage::ProducerFacts& producer : producers.facts()) {
        if (!producer.transaction_start) continue;
        const bool is_committed = std::ranges::count(partition.head.aborted, producer.id) == 0;
        const MarkerOptions marker{producer.id, producer.epoch, plan_.time,
                                   log.end().value_or(partition.head.end), partition.epoch};
        const EndTransaction outcome{is_committed, std::max(producer.coordinator_epoch, 0)};
        CO_TRY_STATUS(co_await log.append(build_end_transaction_batch(marker, outcome)));
    }
    co_return Status();
}

Task<Status> LogRestorer::write_events(const RestoredPartition& partition, LogWriter& log) {
    for (const RestoredPartition* tiered : tiered_[partition.name.index]) {
        for (size_t first = 0; first < tiered->segments.size(); first += kSegmentsPerBatch) {
            BatchBuilder builder(codecs_, {.base_offset = log.end().value_or(Offset{0}),
                                           .leader_epoch = partition.epoch});
            for (size_t i = first; i < std::min(first + kSegmentsPerBatch, tiered->segments.size());
                 ++i) {
                remote::MetadataEvent event{remote::MetadataEvent::Kind::add_segment, tiered->name,
                                            tiered->segments[i]};
                event.segment.state = remote::SegmentState::copy_started;
                builder.append(plan_.time, std::nullopt, remote::encode_event(event).span());
                event.kind = remote::MetadataEvent::Kind::update_segment;
                event.segment.state = remote::SegmentState::copy_finished;
                builder.append(plan_.time, std::nullopt, remote::encode_event(event).span());
            }
            CO_TRY(Buffer batch, builder.finish());
            CO_TRY_STATUS(co_await log.append(std::move(batch)));
        }
    }
    co_return Status();
}

Task<Status> LogRestorer::download(RestoredPartition& partition,
                                   std::span<const remote::Extent> extents,
                                   std::function<Task<Status>(Buffer)> take) {
    remote::BackupStore& store = context_.store();
    for (size_t first = 0; first < extents.size(); first += kParallelParts) {
        std::vector<Task<Result<Buffer>>> reads;
        for (size_t i = first; i < std::min(first + kParallelParts, extents.size()); ++i)
            reads.push_back(store.read_extent(extents[i]));
        const auto results = co_await when_all(store.runtime(), std::move(reads));
        for (const Result<Buffer>& batches : results) {
            if (batches) context_.advance(0, batches->size());
            if (batches && take) CO_TRY_STATUS(co_await take(*batches));
            if (batches) continue;
            partition.damage = batches.error().detail;
            CO_TRY_STATUS(context_.tolerate(partition.label(), batches.error()));
        }
    }
    co_return Status();
}

Task<Status> LogRestorer::append_copied(const RestoredPartition& partition,
                                        PositionRewriter& positions,
                                        Buffer batches,
                                        LogWriter& log,
                                        std::optional<Offset> later_from) {
    const std::string& topic = partition.name.topic;
    const bool has_positions = topic == broker::kGroupTopic || topic == broker::kShareStateTopic;
    const Offset start = partition.head.log_start;
    GrowingBuffer out;
    for (BatchCursor cursor(batches.span()); cursor.next() == BatchStep::batch;) {
        const BatchView& batch = cursor.batch();
        if (batch.offset_end() <= start || batch.base_offset() < later_from) continue;
        Buffer kept = batches.slice(cursor.position(), batch.size());
        if (topic == metadata::kSchemasTopic) CO_TRY_STATUS(schema_ids_.note(batch, codecs_));
        if (has_positions && batch.record_count() > 0) {
            CO_TRY(kept, positions.rewrite(batch, later_from.has_value()));
        }
        // The first segment must begin at the log start, or consumers there would be out of range.
        if (!kept.empty() && !log.end() && out.size() == 0 && batch.base_offset() > start)
            out.append(empty_batch_at(start, batch.leader_epoch(), batch.max_timestamp()).span());
        out.append(kept.span());
    }
    co_return co_await log.append(out.take());
}

}  // namespace ottla::app::restore
