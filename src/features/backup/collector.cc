// SPDX-License-Identifier: Apache-2.0
#include "features/backup/collector.h"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <utility>

#include "base/settings/object_store.h"
#include "metadata/extensions.h"
#include "metadata/trash.h"
#include "ottla/fan_out.h"
#include "ottla/workers.h"
#include "remote/backup/packs.h"
#include "remote/backup/point_merge.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

constexpr size_t kPointReadsPerPass = 16;
constexpr size_t kErasuresPerPass = 128;

}  // namespace

Task<> Collector::add(const remote::RestorePoint& point) {
    auto add_point = [&] {
        history_.add(point);
        return true;
    };
    (void)co_await run_on_worker(store_.runtime(), add_point);
}

std::optional<std::map<remote::PartitionId, Offset>> Collector::log_starts(
    const remote::PointList& list) const {
    const auto is_known = [this](const auto& point) { return history_.knows(point.first); };
    if (!std::ranges::all_of(list.points, is_known)) return std::nullopt;
    return history_.log_starts();
}

bool Collector::is_purged(const std::string& key) const {
    return !purged_.empty() && purged_.contains(remote::topic_of_key(key).value_or(Uuid()));
}

Task<Result<bool>> Collector::run(remote::PointList& list,
                                  const remote::RestorePoint& newest,
                                  const Reports& reports,
                                  SegmentAudit audit,
                                  WallTime now) {
    auto note_audit = [&] {
        history_.set_missing_segments(audit.missing);
        return true;
    };
    (void)co_await run_on_worker(store_.runtime(), note_audit);
    CO_TRY(const bool knows_all, co_await read_points(list));
    if (!knows_all) co_return false;
    auto note_purges = [&, image = services_.metadata.image_pointer()] {
        auto purged = remote::purged_topics(*image);
        // The newest point has to say so first.
        std::erase_if(purged,
                      [&newest](const auto& one) { return one.second > newest.metadata.written; });
        purged.insert(newest.purged.begin(), newest.purged.end());
        if (!std::ranges::includes(purged_, purged)) erased_.clear();
        purged_ = std::move(purged);
        return true;
    };
    (void)co_await run_on_worker(store_.runtime(), note_purges);
    const Settings& settings = services_.metadata.settings();
    const int64_t retention_ms = settings.flag(setting::kOttlaRemoteRetentionPaused)
                                     ? INT64_MAX
                                     : settings.number(setting::kOttlaBackupRetentionMs);
    CO_TRY(std::vector<ObjectInfo> packs, co_await store_.list(remote::kPacksFolder));
    CO_TRY_STATUS(
        co_await expire_points(list, packs, retention_ms, std::min(audit.started_at, now)));
    auto find_unused = [&] {
        CHECK(log_starts(list).has_value(), "no pack is deleted before every point was read");
        history_.keep_only(list);
        return take_unused(packs, reports, now);
    };
    std::vector<std::string> unused = co_await run_on_worker(store_.runtime(), find_unused);
    CO_TRY_STATUS(co_await store_.remove(std::move(unused)));
    if (may_have_heads_) CO_TRY_STATUS(co_await remove_heads(list, retention_ms, now));
    co_return co_await erase_purged(packs);
}

Task<Result<bool>> Collector::read_points(const remote::PointList& list) {
    size_t reads = 0;
    for (const auto& [name, size] : list.points) {
        if (history_.knows(name)) continue;
        if (++reads > kPointReadsPerPass) co_return false;
        const auto point = co_await store_.read_point(name, size);
        if (!point && !remote::is_damage(point.error())) co_return std::unexpected(point.error());
        if (point) {
            co_await add(*point);
        } else {
            history_.add_corrupt(name);
        }
    }
    co_return true;
}

Task<Status> Collector::expire_points(remote::PointList& list,
                                      std::vector<ObjectInfo>& packs,
                                      int64_t retention_ms,
                                      WallTime audited_at) {
    auto decide = [&] {
        std::ranges::sort(packs, {}, &ObjectInfo::key);
        missing_ = history_.missing(packs);
        std::erase_if(missing_, [this](const std::string& key) { return is_purged(key); });
        return history_.expired(list, missing_, retention_ms, audited_at);
    };
    const std::vector<remote::BackupName> expired =
        co_await run_on_worker(store_.runtime(), decide);
    for (const remote::BackupName& name : expired) {
        CHECK(!list.held.contains(name) && name < list.points.rbegin()->first,
              "neither a held point nor the newest one expires");
    }
    std::vector<std::string> keys(expired.size());
    std::ranges::transform(expired, keys.begin(), &remote::point_key);
    CO_TRY_STATUS(co_await store_.remove(std::move(keys)));
    for (const remote::BackupName& name : expired) list.points.erase(name);
    co_return Status();
}

std::vector<std::string> Collector::take_unused(std::vector<ObjectInfo>& packs,
                                                const Reports& reports,
                                                WallTime now) const {
    std::set<std::string_view> reported;
    for (const auto& [writer, report] : reports) {
        reported.insert(report.unfinished_packs.begin(), report.unfinished_packs.end());
        for (const auto& [id, backup] : report.partitions) {
            for (const remote::Extent& extent : backup->extents) reported.insert(extent.key);
        }
    }
    std::vector<std::string> unused;
    std::erase_if(packs, [&](const ObjectInfo& pack) {
        const auto name = remote::backup_name(pack.key);
        if (!name) return true;
        const auto report = reports.find(name->writer);
        const bool is_settled =
            (report != reports.end() && report->second.name.serial > name->serial) ||
            now.value() - pack.modified.value() > kLeftoverAgeMs;
        const bool is_unused = is_purged(pack.key) || (is_settled && !history_.names(pack.key) &&
                                                       !reported.contains(pack.key));
        if (is_unused) unused.push_back(pack.key);
        return is_unused;
    });
    return unused;
}

Task<Result<bool>> Collector::erase_purged(const std::vector<ObjectInfo>& packs) {
    if (purged_.empty()) co_return true;
    auto find_due = [&] {
        const WallTime last = std::ranges::max(std::views::values(purged_));
        std::vector<ObjectInfo> found;
        for (const ObjectInfo& pack : packs) {
            if (found.size() < kErasuresPerPass &&
                remote::key_suffix(pack.key) == remote::kSharedPack &&
                !erased_.contains(pack.key) &&
                remote::backup_name(pack.key)->time.value() - kLeftoverAgeMs < last.value())
                found.push_back(pack);
        }
        return found;
    };
    const std::vector<ObjectInfo> due = co_await run_on_worker(store_.runtime(), find_due);
    auto erase = [&](size_t i) { return erase_in(due[i]); };
    CO_TRY_STATUS(co_await fan_out(store_.runtime(), due.size(), 2, erase));
    co_return due.size() < kErasuresPerPass;
}

Task<Status> Collector::erase_in(ObjectInfo pack) {
    CO_TRY_STATUS(co_await remote::erase_in_pack(store_, pack, purged_));
    erased_.insert(pack.key);
    co_return Status();
}

/// The backup of version 0.3 expires like a point before the first, but only where even the oldest
/// point has replaced it.
Task<Status> Collector::remove_heads(const remote::PointList& list,
                                     int64_t retention_ms,
                                     WallTime now) {
    const metadata::ImagePtr image = services_.metadata.image_pointer();
    const bool is_upgraded = metadata::first_node_below(*image, metadata::kTrashLevel) == kNoBroker;
    const auto [name, size] = *list.points.begin();
    const bool has_expired = is_upgraded && now.value() - name.time.value() >= retention_ms;
    if (!has_expired && purged_.empty()) co_return Status();
    CO_TRY(const auto objects, co_await store_.list(remote::kPartitionsFolder));
    CO_TRY(const auto heads, co_await store_.list(remote::kClusterBackupFolder));
    may_have_heads_ = !objects.empty() || !heads.empty() || !is_upgraded;
    if (objects.empty() && heads.empty()) co_return Status();
    CO_TRY(const remote::RestorePoint oldest, co_await store_.read_point(name, size));
    auto find_unused = [&] {
        std::map<std::string, std::pair<uint32_t, uint32_t>> writers;
        for (const auto& [id, backup] : oldest.partitions)
            writers[remote::backup_folder(id.first, id.second)] = {backup->generation,
                                                                   backup->leader_epoch.value()};
        std::vector<std::string> keys;
        for (const ObjectInfo& head : heads) {
            if (has_expired && remote::version_of(head.key)) keys.push_back(head.key);
        }
        for (const ObjectInfo& object : objects) {
            const auto topic = remote::topic_of_key(object.key);
            if (!topic) continue;
            const bool is_replaced = remote::version_of(object.key)->writer() <
                                         writers[object.key.substr(0, object.key.rfind('/') + 1)] ||
                                     metadata::TrashEntry(*image, *topic).is_discarded();
            if (purged_.contains(*topic) ||
                (has_expired && is_replaced && !history_.names(object.key)))
                keys.push_back(object.key);
        }
        return keys;
    };
    std::vector<std::string> unused = co_await run_on_worker(store_.runtime(), find_unused);
    co_return co_await store_.remove(std::move(unused));
}

}  // namespace ottla::backup
