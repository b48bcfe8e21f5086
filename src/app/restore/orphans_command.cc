// SPDX-License-Identifier: Apache-2.0
// ottla storage orphans: finds and deletes the objects of the remote store that a running cluster does not know.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/cli/cli.h"
#include "app/cli/date_time.h"
#include "app/cli/topics.h"
#include "app/daemon/node_configuration.h"
#include "app/daemon/object_stores.h"
#include "app/inspect/report.h"
#include "base/settings/object_store.h"
#include "client/consumer.h"
#include "client/offsets.h"
#include "metadata/effective_settings.h"
#include "remote/backup/backup_store.h"
#include "remote/backup/orphans.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/segment_objects.h"

namespace ottla::app {

namespace {

class RemoveOrphans final : public Command {
public:
    Settings settings;
    std::string older_than;
    bool is_dry_run = false;
    bool includes_unknown_topics = false;

    Task<Status> run(Session session) override {
        constexpr int kAttempts = 9;
        CO_TRY(max_modified_,
               parse_time_bound("--older-than", older_than, session.client.runtime().wall_time()));
        CO_TRY(const ObjectStores stores, open_object_stores(*session.backend, settings));
        remote::BackupStore store(session.client.runtime(), *stores.front(), kAttempts);
        CO_TRY(const client::Topic topic,
               co_await find_topic(session, std::string(remote::kMetadataTopic), false));
        CO_TRY(const auto owner, co_await store.read_owner());
        if (!owner || owner->id != topic.id)
            co_return fail(ErrorCode::policy_violation,
                           "the store does not belong to this cluster; check its settings and "
                           "--bootstrap-server");
        owner_ = topic.id;
        client::Consumer consumer(session.client, topic.name);
        std::map<int32_t, Offset> starts;
        for (const auto& [index, leader] : topic.leaders) starts[index] = Offset{0};
        consumer.assign(std::move(starts));
        // The first read keeps the list of suspects short. The second one clears what was written during the listing.
        CO_TRY_STATUS(co_await read_events(session, consumer));
        CO_TRY(std::vector<ObjectInfo> suspects, co_await list_suspects(store));
        CO_TRY_STATUS(co_await read_events(session, consumer));
        CO_TRY_STATUS(co_await read_topics(session, store));
        CO_TRY_STATUS(co_await read_points(store, suspects));
        co_return co_await remove(session, store, std::move(suspects));
    }

private:
    using Verdict = remote::OrphanFinder::Verdict;

    Task<Status> read_events(Session session, client::Consumer& consumer) {
        std::vector<TopicPartition> partitions;
        for (const auto& [index, position] : consumer.positions())
            partitions.push_back({std::string(remote::kMetadataTopic), PartitionIndex{index}});
        CO_TRY(const auto ends, co_await client::offsets_at(session.client, partitions,
                                                            client::kLogEnd, session.deadline()));
        const auto is_behind = [&](const auto& end) {
            return consumer.positions().at(end.first.partition.value()) < end.second;
        };
        for (Instant deadline = session.deadline(); std::ranges::any_of(ends, is_behind);) {
            CO_TRY(const auto records, co_await consumer.poll(std::chrono::milliseconds(50)));
            if (!consumer.take_gaps().empty())
                co_return fail(ErrorCode::policy_violation,
                               "records of __remote_log_metadata were deleted, so live segments "
                               "could look like orphans");
            if (!records.empty()) deadline = session.deadline();
            if (session.client.runtime().now() > deadline)
                co_return fail(ErrorCode::request_timed_out,
                               "failed to read __remote_log_metadata to its end");
            for (const client::ConsumedRecord& record : records) {
                if (!record.value) continue;
                const auto event = remote::decode_event(Buffer::copy_of(*record.value));
                if (!event)
                    co_return fail(
                        event.error().code,
                        fmt::format("__remote_log_metadata-{}, offset {}: {}", record.partition,
                                    record.offset.value(), event.error().detail));
                finder_.apply(*event);
            }
        }
        co_return Status();
    }

    /// The cluster hides the topics that the caller may not describe, so those of its backup count too.
    Task<Status> read_topics(Session session, remote::BackupStore& store) {
        CO_TRY(const auto metadata, co_await ask_metadata(session, std::vector<std::string>()));
        for (const auto& topic : metadata.topics) finder_.add_topic(topic.topic_id);
        CO_TRY(points_, co_await store.list_points());
        CO_TRY(const remote::RestorePointPtr point, co_await store.read_newest_point(points_));
        CO_TRY(const auto heads, co_await store.list(remote::kClusterBackupFolder));
        const ObjectInfo* const newest = remote::newest_head(heads);
        if (!point && newest == nullptr)
            co_return fail(ErrorCode::not_found, "the store has no backup of the metadata yet");
        if (point) purged_ = point->purged;
        const ObjectInfo object =
            point ? ObjectInfo{point->metadata.key, point->metadata.size, {}} : *newest;
        CO_TRY(const remote::ClusterHead head, co_await store.read_cluster_head(object));
        // The nodes that are still to be restored need the store as it is.
        if (std::ranges::count(head.topics, owner_) == 0)
            co_return fail(ErrorCode::policy_violation,
                           "the restore of this cluster is not complete yet");
        for (const Uuid& topic : head.topics) finder_.add_topic(topic);
        const metadata::MetadataImage empty;
        metadata::MetadataDelta saved(empty);
        CO_TRY_STATUS(remote::replay_saved_metadata(head.records, saved));
        is_paused_ = metadata::with_dynamic(
                         settings, saved.after().config(metadata::ResourceType::broker, ""))
                         .flag(setting::kOttlaRemoteRetentionPaused);
        co_return Status();
    }

    /// A point may name segments that the cluster does not know, after an accident or the restore of an older one.
    Task<Status> read_points(remote::BackupStore& store, const std::vector<ObjectInfo>& suspects) {
        if (suspects.empty()) co_return Status();
        std::set<remote::PartitionId> partitions;
        for (const ObjectInfo& object : suspects) {
            if (const auto name = remote::parse_segment_key(object.key))
                partitions.emplace(name->partition.topic_id, name->partition.index);
        }
        std::set<remote::Extent> lists;
        for (const auto& [name, size] : points_.points) {
            const auto point = co_await store.read_point(name, size);
            if (!point && remote::is_damage(point.error())) continue;
            if (!point) co_return std::unexpected(point.error());
            for (const auto& [id, backup] : point->partitions) {
                if (purged_.contains(id.first)) continue;
                for (const remote::Extent& extent : backup->extents) named_keys_.insert(extent.key);
                if (partitions.contains(id) &&
                    backup->kind == remote::PartitionBackup::Kind::segments)
                    lists.insert(backup->extents.begin(), backup->extents.end());
            }
        }
        for (const remote::Extent& extent : lists) {
            const Result<Buffer> bytes = co_await store.read_extent(extent);
            if (!bytes && !remote::is_damage(bytes.error()))
                co_return std::unexpected(bytes.error());
            std::vector<remote::RemoteSegment> segments;
            CO_TRY_STATUS(remote::decode_segment_list(bytes.value_or(Buffer()), segments));
            for (const remote::RemoteSegment& segment : segments)
                named_segments_.insert(segment.id);
        }
        co_return Status();
    }

    /// Empty if the backup does not need the object.
    [[nodiscard]] std::string_view why_needed(const std::string& key) const {
        const auto segment = remote::parse_segment_key(key);
        if (segment && purged_.contains(segment->partition.topic_id)) return {};
        if (named_keys_.contains(key) || (segment && named_segments_.contains(segment->id)))
            return "kept: a restore point names it";
        if (!points_.held.empty()) return "kept: a restore point is held";
        return is_paused_ ? "kept: ottla.remote.retention.paused" : "";
    }

    Task<Result<std::vector<ObjectInfo>>> list_suspects(remote::BackupStore& store) const {
        std::vector<ObjectInfo> suspects;
        ObjectPage page;
        do {
            CO_TRY(page, co_await store.list_page("", page.next));
            for (ObjectInfo& object : page.objects) {
                if (finder_.judge(object.key) != Verdict::keep)
                    suspects.push_back(std::move(object));
            }
        } while (!page.next.empty());
        std::ranges::sort(suspects, {}, &ObjectInfo::key);
        co_return suspects;
    }

    Task<Status> remove(Session session,
                        remote::BackupStore& store,
                        std::vector<ObjectInfo> suspects) const {
        Rows rows{{"key", "bytes", "modified", "action"}, {}};
        std::vector<std::string> keys;
        int64_t bytes = 0;
        for (const ObjectInfo& object : suspects) {
            const Verdict verdict = finder_.judge(object.key);
            if (verdict == Verdict::keep) continue;
            std::string action = is_dry_run ? "would delete" : "deleted";
            if (const std::string_view why = why_needed(object.key); !why.empty()) {
                action = why;
            } else if (verdict == Verdict::unknown_topic && !includes_unknown_topics) {
                action = "kept: see --unknown-topics";
            } else if (object.modified.value() > max_modified_) {
                action = "kept: see --older-than";
            } else {
                keys.push_back(object.key);
                bytes += static_cast<int64_t>(object.size);
            }
            rows.rows.push_back({Shown{escaped(object.key), json_string(object.key)},
                                 number_cell(object.size), time_cell(object.modified.value()),
                                 action});
        }
        if (!is_dry_run) CO_TRY_STATUS(co_await store.remove(keys));
        print(render(rows, session.format));
        notice(fmt::format("{} {} orphaned object(s), {}", is_dry_run ? "would delete" : "deleted",
                           keys.size(), byte_size(bytes)));
        co_return Status();
    }

    remote::OrphanFinder finder_;
    remote::PointList points_;
    std::map<Uuid, WallTime> purged_;
    std::set<std::string> named_keys_;
    std::set<Uuid> named_segments_;
    bool is_paused_ = false;
    Uuid owner_;
    int64_t max_modified_ = 0;
};

Result<std::unique_ptr<Command>> read_orphans(Arguments& arguments) {
    auto command = std::make_unique<RemoveOrphans>();
    TRY(command->older_than, arguments.option_or("--older-than", "1h"));
    command->is_dry_run = arguments.flag("--dry-run");
    command->includes_unknown_topics = arguments.flag("--unknown-topics");
    TRY(command->settings, take_store_settings(arguments));
    return command;
}

}  // namespace

int orphans_command(Arguments arguments) { return run_parsed(std::move(arguments), read_orphans); }

}  // namespace ottla::app
