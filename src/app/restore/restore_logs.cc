// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_logs.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "app/restore/group_positions.h"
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

/// Occupies an offset whose record is gone, as compaction does.
Buffer empty_batch_at(Offset offset, LeaderEpoch epoch, WallTime time) {
    std::array<std::byte, kBatchHeaderBytes> bytes{};
    write_batch_header(bytes, {.base_offset = offset,
                               .leader_epoch = epoch,
                               .base_timestamp = time,
                               .max_timestamp = time});
    return Buffer::copy_of(bytes);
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
    CO_TRY_STATUS(co_await files.make_directory(folder));
    CO_TRY_STATUS(co_await files.put(storage::join_path(folder, storage::kPartitionMetadataFile),
                                     Buffer::copy_of(id)));
    LogWriter log(files, folder);
    for (const remote::RemoteSegment& segment : partition.segments) {
        for (const storage::EpochStart& epoch : segment.epochs)
            log.note_epoch(epoch.epoch, epoch.start);
    }
    if (partition.name.topic == remote::kMetadataTopic) {
        CO_TRY_STATUS(co_await write_events(partition, log));
    } else if (partition.is_copy()) {
        CO_TRY_STATUS(co_await download(partition, &log));
        if (log.end().value_or(head.log_start) < head.end)
            CO_TRY_STATUS(co_await append_copied(
                partition, empty_batch_at(head.end - 1, head.last_epoch, head.written), log));
    } else if (!partition.producer_snapshot.empty()) {
        const std::string name = storage::offset_file_name(head.end, storage::kSnapshotSuffix);
        CO_TRY_STATUS(
            co_await files.put(storage::join_path(folder, name), partition.producer_snapshot));
        CO_TRY_STATUS(co_await end_transactions(partition, log));
    }
    if (metadata::is_registry_topic(plan_.image, partition.name.topic)) {
        BatchBuilder builder(codecs_, {.base_offset = head.end, .leader_epoch = partition.epoch});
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
    if (partition.is_copy()) CO_TRY_STATUS(co_await download(partition, nullptr));
    context_.advance(1);
    co_return Status();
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

Task<Status> LogRestorer::download(RestoredPartition& partition, LogWriter* log) {
    remote::BackupStore& store = context_.store();
    const std::vector<remote::Extent>& parts = partition.head.extents;
    for (size_t first = 0; first < parts.size(); first += kParallelParts) {
        std::vector<Task<Result<Buffer>>> reads;
        for (size_t i = first; i < std::min(first + kParallelParts, parts.size()); ++i)
            reads.push_back(store.read_extent(parts[i]));
        const auto results = co_await when_all(store.runtime(), std::move(reads));
        for (const Result<Buffer>& batches : results) {
            if (batches) context_.advance(0, batches->size());
            if (batches && log != nullptr)
                CO_TRY_STATUS(co_await append_copied(partition, *batches, *log));
            if (batches) continue;
            partition.damage = batches.error().detail;
            CO_TRY_STATUS(context_.tolerate(partition.label(), batches.error()));
        }
    }
    co_return Status();
}

Task<Status> LogRestorer::append_copied(const RestoredPartition& partition,
                                        Buffer batches,
                                        LogWriter& log) {
    const std::string& topic = partition.name.topic;
    const bool has_positions = topic == broker::kGroupTopic || topic == broker::kShareStateTopic;
    const Offset start = partition.head.log_start;
    GrowingBuffer out;
    for (BatchCursor cursor(batches.span()); cursor.next() == BatchStep::batch;) {
        const BatchView& batch = cursor.batch();
        if (batch.offset_end() <= start) continue;
        Buffer kept = batches.slice(cursor.position(), batch.size());
        if (topic == metadata::kSchemasTopic) CO_TRY_STATUS(schema_ids_.note(batch, codecs_));
        if (has_positions && batch.record_count() > 0) {
            CO_TRY(kept, rewrite_positions(plan_, topic, batch, codecs_));
        }
        // The first segment must begin at the log start, or consumers there would be out of range.
        if (!kept.empty() && !log.end() && out.size() == 0 && batch.base_offset() > start)
            out.append(empty_batch_at(start, batch.leader_epoch(), batch.max_timestamp()).span());
        out.append(kept.span());
    }
    co_return co_await log.append(out.take());
}

}  // namespace ottla::app::restore
