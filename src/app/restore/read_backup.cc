// SPDX-License-Identifier: Apache-2.0
#include "app/restore/read_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "ottla/fan_out.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"
#include "remote/format/segment_objects.h"
#include "security/sealed_box.h"
#include "storage/segment/producer_state.h"

namespace ottla::app::restore {

namespace {

constexpr size_t kParallelReads = 32;

Task<Result<remote::ClusterHead>> read_newest_metadata(RestoreContext& context, std::string& key) {
    CO_TRY(std::vector<ObjectInfo> objects,
           co_await context.store().list(remote::kClusterBackupFolder));
    while (const ObjectInfo* const newest = remote::newest_head(objects)) {
        key = newest->key;
        auto head = co_await context.store().read_cluster_head(*newest);
        if (head) co_return head;
        CO_TRY_STATUS(context.tolerate("the newest metadata", head.error()));
        objects.erase(objects.begin() + (newest - objects.data()));
    }
    co_return fail(
        ErrorCode::not_found,
        "it has no backup under .ottla/metadata; check the bucket and the prefix, or the folder");
}

Task<Status> read_metadata(RestoreContext& context, std::string password, RestorePlan& plan) {
    CO_TRY(const remote::ClusterHead head,
           co_await read_newest_metadata(context, plan.metadata_key));
    metadata::MetadataDelta delta(plan.image);
    CO_TRY_STATUS(remote::replay_saved_metadata(head.records, delta));
    if (const auto secrets = security::unseal(password, head.secrets.text())) {
        CO_TRY_STATUS(remote::replay_saved_metadata(Buffer::copy_of(*secrets), delta));
    } else {
        plan.lost_secrets = head.secret_count;
        const Error why{ErrorCode::corrupt,
                        password.empty() ? "ottla.backup.key is not set"
                                         : "ottla.backup.key is not the key that encrypted them"};
        if (!head.secrets.empty())
            CO_TRY_STATUS(context.tolerate("the SCRAM credentials and delegation tokens", why));
    }
    plan.cluster_id = head.cluster_id;
    plan.time = head.written;
    plan.image = delta.after();
    const metadata::TopicPtr events = plan.image.topic(remote::kMetadataTopic);
    if (!events || events->partitions.size() == 0)
        co_return fail(ErrorCode::corrupt, "the backup lacks __remote_log_metadata");
    co_return Status();
}

/// Reads the head of one partition, and for a tiered one its segments.
class HeadReader {
public:
    HeadReader(RestoreContext& context, RestoredPartition& partition)
        : context_(context), store_(context.store()), partition_(partition) {}

    Task<Status> read(ObjectInfo object) {
        partition_.head_key = object.key;
        partition_.head_size = object.size;
        auto head = co_await store_.read_partition_head(std::move(object));
        if (!head) co_return note_damage(head.error());
        partition_.head = *std::move(head);
        const Buffer tail = std::exchange(partition_.head.tail, Buffer());
        if (partition_.is_copy()) co_return Status();
        const std::string folder =
            remote::backup_folder(partition_.name.topic_id, partition_.name.index);
        for (const remote::BackupPart& part : partition_.head.parts) {
            const auto bytes = co_await store_.read_part(folder, part);
            CO_TRY_STATUS(bytes ? remote::decode_segment_list(*bytes, partition_.segments)
                                : note_damage(bytes.error()));
        }
        CO_TRY_STATUS(remote::decode_segment_list(tail, partition_.segments));
        CO_TRY_STATUS(co_await drop_missing_segments());
        while (!partition_.segments.empty()) {
            const Status loaded = co_await read_producer_snapshot();
            if (loaded) break;
            CO_TRY_STATUS(note_damage(loaded.error()));
            partition_.segments.pop_back();
        }
        const remote::PartitionHead listed = partition_.head;
        keep_last_contiguous_range();
        note_lost_offsets(listed.log_start, partition_.head.log_start);
        note_lost_offsets(partition_.head.end, listed.end);
        co_return Status();
    }

private:
    Status note_damage(const Error& error) {
        if (!partition_.damage.empty() && remote::is_damage(error)) return {};
        partition_.damage = error.detail;
        return context_.tolerate(
            fmt::format("{}-{}", partition_.name.topic, partition_.name.index.value()), error);
    }

    void note_lost_offsets(Offset from, Offset end) {
        if (from < end)
            partition_.damage +=
                fmt::format("{}offsets {} to {} are given up",
                            partition_.damage.empty() ? "" : "; ", from.value(), end.value() - 1);
    }

    Task<Status> drop_missing_segments() {
        if (partition_.segments.empty()) co_return Status();
        std::string folder = remote::keys_of(partition_.name, {}).log;
        folder.erase(folder.rfind('/') + 1);
        CO_TRY(std::vector<ObjectInfo> objects, co_await store_.list(folder));
        std::ranges::sort(objects, {}, &ObjectInfo::key);
        std::string missing;
        const auto is_missing = [&](const std::string& key) {
            // Keys from a segment's custom metadata lie outside the listing.
            if (!key.starts_with(folder) ||
                std::ranges::binary_search(objects, key, {}, &ObjectInfo::key))
                return false;
            missing = key;
            return true;
        };
        const size_t count =
            std::erase_if(partition_.segments, [&](const remote::RemoteSegment& segment) {
                const remote::SegmentKeys keys = remote::keys_of(partition_.name, segment);
                return is_missing(keys.log) || is_missing(keys.indexes) ||
                       is_missing(keys.manifest);
            });
        if (count == 0) co_return Status();
        co_return note_damage(
            {ErrorCode::not_found,
             fmt::format("{} segment(s) lack an object, such as {}", count, missing)});
    }

    Task<Status> read_producer_snapshot() {
        const remote::SegmentKeys keys =
            remote::keys_of(partition_.name, partition_.segments.back());
        CO_TRY(const Buffer json,
               co_await store_.read(keys.manifest, {0, remote::kMaxManifestBytes}));
        const auto manifest = remote::parse_manifest(json.text());
        if (!manifest)
            co_return fail(manifest.error().code, keys.manifest + ": " + manifest.error().detail);
        const remote::IndexPart part = manifest->producer_snapshot;
        if (part.size == 0) co_return Status();
        CO_TRY(Buffer snapshot, co_await store_.read(keys.indexes, {part.position, part.size}));
        const Status loaded = storage::ProducerState().load_snapshot(snapshot.span());
        if (!loaded)
            co_return fail(ErrorCode::corrupt, keys.indexes + ": " + loaded.error().detail);
        partition_.producer_snapshot = std::move(snapshot);
        co_return Status();
    }

    /// A log has no holes, so what lies before a lost segment is lost too.
    void keep_last_contiguous_range() {
        std::vector<remote::RemoteSegment>& segments = partition_.segments;
        remote::PartitionHead& head = partition_.head;
        if (segments.empty()) {
            head.log_start = head.end;
            return;
        }
        auto first = segments.end() - 1;
        while (first != segments.begin() && std::prev(first)->end >= first->start) --first;
        segments.erase(segments.begin(), first);
        partition_.has_lost_end = head.end != segments.back().end;
        head.end = segments.back().end;
        head.log_start = std::min(std::max(head.log_start, segments.front().start), head.end);
    }

    RestoreContext& context_;
    remote::BackupStore& store_;
    RestoredPartition& partition_;
};

/// During a dry run the cluster may replace a head, and delete the objects that it listed.
Task<Status> read_partition(RestoreContext& context,
                            RestoredPartition& partition,
                            std::vector<ObjectInfo> heads) {
    constexpr int kMaxAttempts = 5;
    const RestoredPartition blank = partition;
    for (int attempt = 1; remote::newest_head(heads) != nullptr; ++attempt) {
        HeadReader reader(context, partition);
        const Status read = co_await reader.read(*remote::newest_head(heads));
        if (read) break;
        CO_TRY(heads, co_await context.store().list(
                          remote::backup_folder(blank.name.topic_id, blank.name.index)));
        const ObjectInfo* const newest = remote::newest_head(heads);
        if (newest == nullptr || newest->key == partition.head_key || attempt == kMaxAttempts)
            co_return read;
        partition = blank;
    }
    context.advance(1);
    co_return Status();
}

}  // namespace

Task<Result<RestorePlan>> read_backup(RestoreContext& context, std::string password) {
    RestorePlan plan;
    CO_TRY_STATUS(co_await read_metadata(context, std::move(password), plan));
    for (const auto& [name, topic] : plan.image.topics) {
        for (const auto& [index, ignored] : topic->partitions)
            plan.partitions.emplace_back().name = {name, topic->id, index};
    }
    CO_TRY(std::vector<ObjectInfo> objects,
           co_await context.store().list(remote::kPartitionsFolder));
    std::map<std::string, std::vector<ObjectInfo>> folders;
    for (const ObjectInfo& object : objects) {
        if (object.key.ends_with(".head"))
            folders[object.key.substr(0, object.key.rfind('/') + 1)].push_back(object);
    }
    context.begin_phase("reading the backup", plan.partitions.size());
    auto read = [&](size_t i) {
        RestoredPartition& partition = plan.partitions[i];
        return read_partition(
            context, partition,
            folders[remote::backup_folder(partition.name.topic_id, partition.name.index)]);
    };
    CO_TRY_STATUS(
        co_await fan_out(context.store().runtime(), plan.partitions.size(), kParallelReads, read));
    co_return plan;
}

}  // namespace ottla::app::restore
