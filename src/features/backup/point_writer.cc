// SPDX-License-Identifier: Apache-2.0
#include "features/backup/point_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <ranges>
#include <utility>

#include "base/iso_time.h"
#include "base/settings/object_store.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "metadata/trash.h"
#include "ottla/log.h"
#include "ottla/workers.h"
#include "remote/backup/coverage.h"
#include "remote/backup/metadata_changes.h"
#include "remote/backup/offset_barrier.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"
#include "security/sealed_box.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

/// Each update encodes everything, so a large cluster makes them less often.
Duration pause_after(size_t bytes) {
    constexpr size_t kBytesPerMillisecond = 200;
    constexpr size_t kMaxPauseMs = 15'000;
    return std::chrono::milliseconds(std::min(bytes / kBytesPerMillisecond, kMaxPauseMs));
}

/// The first points after a start from old disks still have the old records, but already the stale metadata.
remote::BackupName last_point_before(const remote::BackupLoss& loss,
                                     remote::BackupName newest,
                                     const remote::PointList& list,
                                     remote::BackupName writer) {
    constexpr int64_t kMaxUnnoticedLossMs = 600'000;
    for (const auto& [name, size] : std::views::reverse(list.points)) {
        if (name > newest) continue;
        if (name.generation != writer.generation || name.time < loss.written) break;
        if (name.writer != writer.writer) return name;
        if (newest.time.value() - name.time.value() > kMaxUnnoticedLossMs) break;
    }
    return newest;
}

}  // namespace

Task<Status> KnownPoints::refresh(remote::BackupStore& store) {
    CO_TRY(list, co_await store.list_points());
    if (newest && !list.points.empty() && list.points.rbegin()->first == newest->name)
        co_return Status();
    CO_TRY(newest, co_await store.read_newest_point(list));
    co_return Status();
}

Task<Status> PointWriter::read_reports(WallTime earliest) {
    CO_TRY(std::vector<ObjectInfo> objects, co_await store_.list(remote::kReportsFolder));
    std::ranges::sort(objects, std::greater(), &ObjectInfo::key);
    std::set<uint64_t> writers;
    old_reports_.clear();
    for (const ObjectInfo& object : objects) {
        const auto name = remote::backup_name(object.key);
        if (!name || object.key != remote::report_key(*name) || name->generation > generation())
            continue;
        const bool is_latest =
            name->generation == generation() && writers.insert(name->writer).second;
        const auto known = reports_.find(name->writer);
        if (is_latest && (known == reports_.end() || known->second.name < *name)) {
            auto report = co_await store_.read_report(*name, object.size);
            if (!report && !remote::is_damage(report.error()))
                co_return std::unexpected(report.error());
            if (report) reports_[name->writer] = *std::move(report);
            has_changes_ = true;
        }
        if (!is_latest || earliest.value() - object.modified.value() > kLeftoverAgeMs)
            old_reports_.push_back(object.key);
    }
    std::erase_if(reports_, [&writers](const auto& one) { return !writers.contains(one.first); });
    co_return Status();
}

Task<Status> PointWriter::store_metadata(metadata::ImagePtr image) {
    Runtime& runtime = store_.runtime();
    const bool is_stored = image_ && !collector_.missing_packs().contains(metadata_.key);
    if (is_stored && image_->end == image->end) co_return Status();
    const std::string password = backup_key();
    Buffer secrets;
    const uint64_t unique = runtime.random();
    const Uuid salt = make_uuid(unique, runtime.random());
    remote::ClusterHead head;
    head.cluster_id = services_.node.cluster_id;
    head.written = runtime.wall_time();
    uint64_t records_hash = 0;
    remote::Extent extent = metadata_;
    auto encode_if_changed = [&] {
        const remote::SavedMetadata saved = remote::save_metadata(*image);
        records_hash = remote::content_hash(saved.records) ^ remote::content_hash(saved.secrets);
        for (const auto& [id, topic] : image->topics_by_id) head.topics.push_back(id);
        for (const Uuid& id : metadata::TrashEntry::all_ids(*image)) {
            if (metadata::TrashEntry(*image, id).deleted()) head.topics.push_back(id);
        }
        // The records say nothing of the trash.
        records_hash += head.topics.size();
        for (const auto& [id, time] : remote::purged_topics(*image))
            records_hash += static_cast<uint64_t>(time.value()) << 20U;
        if (is_stored && records_hash == records_hash_) return Buffer();
        head.records = saved.records;
        head.secret_count = saved.secret_count;
        secrets = saved.secrets;
        if (!password.empty() && !saved.secrets.empty())
            head.secrets = Buffer::copy_of(security::seal(password, salt, saved.secrets.text()));
        Buffer encoded = remote::encode_head(head);
        extent = {remote::pack_key({generation(), 0, head.written, unique}, "metadata"),
                  0,
                  static_cast<uint32_t>(encoded.size()),
                  remote::content_hash(encoded),
                  image->end,
                  image->timestamp};
        return encoded;
    };
    const Buffer bytes = co_await run_on_worker(runtime, encode_if_changed);
    next_update_ = runtime.now() + pause_after(extent.size);
    if (!bytes.empty()) {
        CO_TRY_STATUS(co_await store_.write(extent.key, bytes));
        metadata_epoch_ = image->epoch;
        records_ = head.records;
        secrets_ = secrets;
        has_changes_ = true;
    }
    metadata_ = std::move(extent);
    records_hash_ = records_hash;
    // This may be the last owner of many topics.
    auto replace = [&] { return std::exchange(image_, image) != nullptr; };
    (void)co_await run_on_worker(runtime, replace);
    co_return Status();
}

/// Within one process the metadata only goes forward, so whatever vanishes from it was deleted.
Task<Result<std::optional<remote::BackupLoss>>> PointWriter::compare_metadata(
    const remote::RestorePoint& before) {
    if (before.name.writer == writer_.writer) co_return std::nullopt;
    const ObjectInfo object{before.metadata.key, before.metadata.size, {}};
    const auto head = co_await store_.read_cluster_head(object);
    if (!head && !remote::is_damage(head.error())) co_return std::unexpected(head.error());
    point_records_ = head ? head->records : Buffer();
    auto compare = [&] {
        const auto secrets = head && !head->secrets.empty()
                                 ? security::unseal(backup_key(), head->secrets.text())
                                 : std::nullopt;
        point_secrets_ = Buffer::copy_of(secrets.value_or(""));
        return remote::find_lost_metadata(*image_, before,
                                          head ? head->topics : std::vector<Uuid>());
    };
    co_return co_await run_on_worker(store_.runtime(), compare);
}

std::string PointWriter::backup_key() const {
    return services_.node.settings.find(setting::kOttlaBackupKey).value_or("");
}

std::vector<std::string> PointWriter::changes_since(const remote::RestorePoint& before) const {
    if (metadata_.key == before.metadata.key) return before.changes;
    std::vector<std::string> changes = remote::describe_metadata_changes(point_records_, records_);
    const std::string password = backup_key();
    if (password.empty() || point_records_.empty()) return changes;
    std::string of_users = remote::describe_secret_changes(point_secrets_, secrets_, password,
                                                           before.metadata.key + metadata_.key);
    if (!of_users.empty()) changes.push_back(std::move(of_users));
    return changes;
}

void PointWriter::add_history(remote::RestorePoint& point,
                              const remote::RestorePoint& before) const {
    const auto& points = known_.list.points;
    if (may_purge_) point.purged = remote::purged_topics(*image_);
    point.purged.insert(before.purged.begin(), before.purged.end());
    std::erase_if(point.purged, [&](const auto& one) {
        return metadata::is_live_or_in_trash(*image_, one.first) ||
               (!points.empty() &&
                one.second.value() < points.begin()->first.time.value() - kLeftoverAgeMs);
    });
    auto starts = collector_.log_starts(known_.list);
    if (!starts) {
        starts = before.kept_starts;
        for (const auto& [id, backup] : before.partitions)
            starts->emplace(id, before.kept_start(id));
    }
    for (const auto& [id, start] : *starts) {
        if (start < point.kept_start(id) && !point.purged.contains(id.first))
            point.kept_starts.emplace(id, start);
    }
    for (const auto& [id, backup] : point.partitions) {
        if (collector_.missing_packs().empty() || !image_->topic(id.first)) continue;
        backup->for_each_extent([&](const remote::Extent& extent) {
            if (collector_.missing_packs().contains(extent.key))
                point.missing_packs.insert(extent.key);
        });
    }
}

PointWriter::Draft PointWriter::draft(const remote::RestorePoint& before,
                                      metadata::ConfigValues retention,
                                      bool is_continuous,
                                      bool is_due) const {
    Draft next;
    remote::RestorePoint& point = next.point;
    point.owner = image_->topic(remote::kMetadataTopic)->id;
    point.metadata = metadata_;
    point.metadata_epoch = metadata_epoch_;
    if (before.name.generation == generation()) {
        point.partitions = before.partitions;
        point.retention = before.retention;
        point.changes = changes_since(before);
    }
    next.loss = remote::merge_reports(point, *image_, reports_);
    if (!remote::can_read_tails(*image_)) remote::drop_tails(point);
    if (!is_continuous) remote::drop_tails_of_deleted_topics(point, *image_);
    point.retention[services_.node.id] = std::move(retention);
    // A generation begins with the offsets that its restore has taken.
    const remote::RestorePoint none;
    remote::advance_barrier(point, before.name.generation == generation() ? before : none, *image_,
                            reports_, (writer_.writer + before.name.serial) | (1ULL << 63U));
    add_history(point, before);
    next.bytes = remote::encode_point(point);
    if (!is_due && next.bytes == remote::encode_point(before)) next = {};
    return next;
}

Task<Status> PointWriter::hold(remote::BackupName point, remote::BackupLoss loss) {
    point = last_point_before(loss, point, known_.list, writer_);
    // One accident shows in several steps, and the point before the first has it all.
    const auto has_it = [&](const remote::BackupName& held) {
        return held.generation == point.generation && held.time >= loss.written;
    };
    if (std::ranges::any_of(known_.list.held, has_it) ||
        services_.node.faults.planted("backup-follows-loss"))
        co_return Status();
    CO_TRY_STATUS(co_await store_.write(remote::hold_key(point), Buffer::copy_of(loss.what)));
    known_.list.held.insert(point);
    services_.log.write(
        LogLevel::warning,
        fmt::format(
            "backup: {}, so the restore point of {} is held until `ottla restore --release`",
            loss.what, format_date_time(point.time)));
    co_return Status();
}

Task<Status> PointWriter::update(bool is_due, bool may_purge, WallTime time, Instant measured) {
    if (std::exchange(may_purge_, may_purge) != may_purge) has_changes_ = true;
    Runtime& runtime = store_.runtime();
    if (runtime.now() < next_update_) co_return Status();
    CO_TRY_STATUS(co_await store_metadata(services_.metadata.image_pointer()));
    if (!has_changes_ && !is_due) co_return Status();
    CO_TRY_STATUS(co_await known_.refresh(store_));
    const remote::RestorePointPtr before =
        known_.newest ? known_.newest : std::make_shared<const remote::RestorePoint>();
    const bool continues = known_.newest && before->name.generation == generation();
    if (before->name.generation > generation() ||
        (continues && remote::is_behind(*image_, *before)) ||
        !image_->topic(remote::kMetadataTopic))
        co_return fail(ErrorCode::would_block);
    if (continues) {
        CO_TRY(const auto loss, co_await compare_metadata(*before));
        if (loss) CO_TRY_STATUS(co_await hold(before->name, *loss));
    }
    const bool is_continuous = remote::is_continuous(*image_, services_.metadata.settings());
    auto make = [&, retention = remote::retention_settings(services_.metadata.settings())] {
        return draft(*before, retention, is_continuous, is_due);
    };
    Draft next = co_await run_on_worker(runtime, make);
    if (next.loss && continues) CO_TRY_STATUS(co_await hold(before->name, *next.loss));
    if (!next.bytes.empty()) {
        // A restore may have taken the store since the last check, and needs it unchanged.
        CO_TRY(const auto owner, co_await store_.read_owner());
        if (!owner || owner->id != next.point.owner) co_return fail(ErrorCode::would_block);
        auto& points = known_.list.points;
        const int64_t elapsed_ms = (runtime.now() - measured) / std::chrono::milliseconds(1);
        next.point.name = {generation(), points.empty() ? 1 : points.rbegin()->first.serial + 1,
                           WallTime{time.value() + elapsed_ms}, writer_.writer};
        CHECK(!next.point.metadata.key.empty(), "a point is written after its metadata");
        CO_TRY_STATUS(co_await store_.write(remote::point_key(next.point.name), next.bytes));
        point_records_ = records_;
        point_secrets_ = secrets_;
        co_await collector_.add(next.point);
        if (next.point.purged != before->purged) has_new_purges_ = true;
        next_update_ = std::max(next_update_, runtime.now() + pause_after(next.bytes.size()));
        points.emplace(next.point.name, next.bytes.size());
        known_.newest = std::make_shared<const remote::RestorePoint>(std::move(next.point));
    }
    has_changes_ = false;
    co_return Status();
}

Task<CollectionPlan> PointWriter::plan_collection(Duration interval,
                                                  SegmentAudit audit,
                                                  WallTime earliest) {
    has_new_purges_ = false;
    next_collection_ = store_.runtime().now() + (interval / 4);
    CollectionPlan plan{.pause = interval / 4};
    plan.outcome = co_await known_.refresh(store_);
    if (!plan.outcome) co_return plan;
    has_changes_ = true;  // The next point tells the brokers what is kept and what is missing.
    const remote::RestorePointPtr newest = known_.newest;
    if (!newest || newest->name.writer != writer_.writer) co_return plan;
    const Result<bool> is_complete = co_await collector_.plan(known_.list, *newest, reports_,
                                                              std::move(audit), earliest, interval);
    if (!is_complete) co_return CollectionPlan{std::unexpected(is_complete.error())};
    plan.old_reports = std::exchange(old_reports_, {});
    plan.pause = *is_complete ? interval * collector_.pace() : Duration::zero();
    co_return plan;
}

Task<Status> PointWriter::finish_collection(CollectionPlan plan, DeletionGuard& guard) {
    const Status deleted = co_await collector_.delete_planned(guard);
    CO_TRY_STATUS(plan.outcome);
    CO_TRY_STATUS(deleted);
    CO_TRY_STATUS(co_await store_.remove(std::move(plan.old_reports)));
    next_collection_ = store_.runtime().now() + plan.pause;
    co_return Status();
}

}  // namespace ottla::backup
