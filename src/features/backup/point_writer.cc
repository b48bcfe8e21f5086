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

/// A broker that writes a report wakes the others itself.
bool concerns_all_brokers(const remote::RestorePoint& point, const remote::RestorePoint& before) {
    return point.metadata.key != before.metadata.key || point.barrier != before.barrier ||
           point.purged != before.purged || point.kept_starts != before.kept_starts ||
           point.missing_packs != before.missing_packs;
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
    const bool is_stored = image_ && !findings_->missing_packs.contains(metadata_.key);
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
                              const remote::RestorePoint& before,
                              const CollectorFindings& findings) const {
    const auto& points = known_.list.points;
    if (may_purge_) point.purged = remote::purged_topics(*image_);
    point.purged.insert(before.purged.begin(), before.purged.end());
    std::erase_if(point.purged, [&](const auto& one) {
        return metadata::is_live_or_in_trash(*image_, one.first) ||
               (!points.empty() &&
                one.second.value() < points.begin()->first.time.value() - kLeftoverAgeMs);
    });
    std::map<remote::PartitionId, Offset> starts = findings.log_starts;
    if (findings.last_point != before.name) {
        starts = before.kept_starts;
        for (const auto& [id, backup] : before.partitions)
            starts.emplace(id, before.kept_start(id));
    }
    for (const auto& [id, start] : starts) {
        if (start < point.kept_start(id) && !point.purged.contains(id.first))
            point.kept_starts.emplace(id, start);
    }
    for (const auto& [id, backup] : point.partitions) {
        if (findings.missing_packs.empty() || !image_->topic(id.first)) continue;
        backup->for_each_extent([&](const remote::Extent& extent) {
            if (findings.missing_packs.contains(extent.key)) point.missing_packs.insert(extent.key);
        });
    }
}

PointWriter::Draft PointWriter::draft(const remote::RestorePoint& before,
                                      DraftOptions options) const {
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
    remote::drop_topics_deleted_before(point, *image_, options.deleted_before);
    if (!options.is_continuous) remote::drop_tails_of_deleted_topics(point, *image_);
    point.retention[services_.node.id] = std::move(options.retention);
    // A generation begins with the offsets that its restore has taken.
    const remote::RestorePoint none;
    remote::advance_barrier(point, before.name.generation == generation() ? before : none, *image_,
                            reports_, (writer_.writer + before.name.serial) | (1ULL << 63U));
    add_history(point, before, *options.findings);
    next.bytes = remote::encode_point(point);
    if (!options.is_due && next.bytes == remote::encode_point(before)) next = {};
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

Task<Result<bool>> PointWriter::update(bool is_due,
                                       bool may_purge,
                                       WallTime time,
                                       Instant measured) {
    if (std::exchange(may_purge_, may_purge) != may_purge) has_changes_ = true;
    if (std::exchange(has_new_findings_, false)) has_changes_ = true;
    if (store_.runtime().now() < next_update_) co_return false;
    CO_TRY_STATUS(co_await store_metadata(services_.metadata.image_pointer()));
    if (!has_changes_ && !is_due) co_return false;
    CO_TRY_STATUS(co_await points_mutex_.take(1));
    const Result<bool> wakes_brokers = co_await write_point(is_due, time, measured);
    points_mutex_.give_back(1);
    if (wakes_brokers) has_changes_ = false;
    co_return wakes_brokers;
}

Task<Result<bool>> PointWriter::write_point(bool is_due, WallTime time, Instant measured) {
    Runtime& runtime = store_.runtime();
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
    const Settings& settings = services_.metadata.settings();
    // The last point before the deletion then still has half of its time.
    const int64_t max_trash_age_ms = settings.number(setting::kOttlaBackupRetentionMs) / 2;
    DraftOptions options{remote::retention_settings(settings),
                         remote::is_continuous(*image_, settings), is_due,
                         WallTime{time.value() - max_trash_age_ms}, findings_};
    auto make = [&] { return draft(*before, std::move(options)); };
    Draft next = co_await run_on_worker(runtime, make);
    if (next.loss && continues) CO_TRY_STATUS(co_await hold(before->name, *next.loss));
    if (next.bytes.empty()) co_return false;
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
    if (next.point.purged != before->purged) has_new_purges_ = true;
    next_update_ = std::max(next_update_, runtime.now() + pause_after(next.bytes.size()));
    points.emplace(next.point.name, next.bytes.size());
    known_.newest = std::make_shared<const remote::RestorePoint>(std::move(next.point));
    collector_.note_written(known_.newest, records_);
    co_return concerns_all_brokers(*known_.newest, *before);
}

Task<Status> PointWriter::collect(Duration interval,
                                  SegmentAudit audit,
                                  WallTime earliest,
                                  DeletionGuard& guard) {
    has_new_purges_ = false;
    CollectionPass pass{reports_, {}, nullptr, std::move(audit), earliest, interval};
    const Result<Duration> pause = co_await run_pass(std::move(pass), guard);
    if (pause) collection_backoff_.reset();
    // Each attempt may list all packs.
    next_collection_ =
        store_.runtime().now() + (pause ? *pause : (interval / 4) + collection_backoff_.next());
    CO_TRY_STATUS(pause);
    co_return Status();
}

Task<Result<Duration>> PointWriter::run_pass(CollectionPass pass, DeletionGuard& guard) {
    std::vector<std::string> old_reports = std::exchange(old_reports_, {});
    KnownPoints current{{}, known_.newest};
    CO_TRY_STATUS(co_await current.refresh(store_));
    if (!current.newest || current.newest->name.writer != writer_.writer)
        co_return pass.interval / 4;
    pass.list = std::move(current.list);
    pass.newest = std::move(current.newest);
    CO_TRY(std::vector<remote::BackupName> expired,
           co_await collector_.find_expired(std::move(pass)));
    if (!expired.empty()) {
        CO_TRY_STATUS(co_await guard.admit_deletion());
        CO_TRY_STATUS(co_await points_mutex_.take(1));
        const Status removed = co_await remove_points(expired);
        points_mutex_.give_back(1);
        CO_TRY_STATUS(removed);
    }
    CO_TRY(CollectorFindings findings, co_await collector_.plan(expired, known_.list));
    // The next point tells the brokers what is kept and what is missing.
    has_new_findings_ = has_new_findings_ || findings.missing_packs != findings_->missing_packs ||
                        findings.log_starts != findings_->log_starts;
    findings_ = std::make_shared<const CollectorFindings>(std::move(findings));
    CO_TRY(const Duration pause, co_await collector_.delete_planned(guard));
    if (!old_reports.empty()) CO_TRY_STATUS(co_await guard.admit_deletion());
    CO_TRY_STATUS(co_await store_.remove(std::move(old_reports)));
    co_return pause;
}

Task<Status> PointWriter::remove_points(std::vector<remote::BackupName>& names) {
    CO_TRY(const remote::PointList list, co_await store_.list_points());
    known_.list.held.insert(list.held.begin(), list.held.end());
    std::erase_if(names, [&list](const auto& name) { return list.held.contains(name); });
    std::vector<std::string> keys(names.size());
    std::ranges::transform(names, keys.begin(), &remote::point_key);
    CO_TRY_STATUS(co_await store_.remove(std::move(keys)));
    for (const remote::BackupName& name : names) known_.list.points.erase(name);
    co_return Status();
}

}  // namespace ottla::backup
