// SPDX-License-Identifier: Apache-2.0
#include "features/backup/collector.h"

#include <algorithm>
#include <chrono>
#include <iterator>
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
constexpr size_t kListReadsPerPass = 1024;
constexpr int64_t kListedPacksPerInterval = 32'000;
/// A pass starts reads of points for this long, and likewise reads of lists. The next pass continues them.
constexpr Duration kReadTimePerPass = std::chrono::seconds(2);

using ListState = remote::PartLists::State;

/// No point takes it any more, nor anything that its writer makes of it.
bool is_outdated(const remote::PartitionBackup& reported, const remote::PartitionBackup& merged) {
    if (reported.generation != merged.generation) return reported.generation < merged.generation;
    return reported.history_start == merged.history_start &&
           reported.leader_epoch < merged.leader_epoch;
}

}  // namespace

Collector::Reported::Reported(const Reports& reports, const remote::RestorePoint& newest) {
    for (const auto& [writer, report] : reports) {
        unfinished_packs.insert(report.unfinished_packs.begin(), report.unfinished_packs.end());
        for (const auto& [id, backup] : report.partitions) {
            const remote::PartitionBackupPtr merged = newest.find(id);
            if (merged && is_outdated(*backup, *merged)) continue;
            backup->for_each_extent([this](const remote::Extent& extent) {
                extents.emplace(extent.key, extent.position);
            });
            std::ranges::move(remote::list_roots(*backup), std::back_inserter(roots));
        }
    }
}

bool Collector::Reported::names(std::string_view key) const {
    const auto first = extents.lower_bound({key, 0});
    return (first != extents.end() && first->first == key) || unfinished_packs.contains(key);
}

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

Task<Result<bool>> Collector::plan(remote::PointList& list,
                                   const remote::RestorePoint& newest,
                                   const Reports& reports,
                                   SegmentAudit audit,
                                   WallTime now,
                                   Duration interval) {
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
    auto find_reported = [&] { return Reported(reports, newest); };
    const Reported reported = co_await run_on_worker(store_.runtime(), find_reported);
    CO_TRY(const bool has_lists, co_await read_lists(reported));
    if (!has_lists) co_return false;
    const Settings& settings = services_.metadata.settings();
    const int64_t retention_ms = settings.flag(setting::kOttlaRemoteRetentionPaused)
                                     ? INT64_MAX
                                     : settings.number(setting::kOttlaBackupRetentionMs);
    CO_TRY(std::vector<ObjectInfo> packs, co_await store_.list(remote::kPacksFolder));
    pace_ = 1 + (std::ssize(packs) / kListedPacksPerInterval);
    CO_TRY_STATUS(
        co_await expire_points(list, packs, retention_ms, std::min(audit.started_at, now)));
    auto find_unused = [&] {
        CHECK(log_starts(list).has_value(), "no pack is deleted before every point was read");
        history_.keep_only(list);
        return take_unused(packs, reports, reported, newest.name.generation, now);
    };
    planned_removals_ = co_await run_on_worker(store_.runtime(), find_unused);
    if (may_have_heads_) CO_TRY_STATUS(co_await plan_head_removals(list, retention_ms, now));
    advance_horizon(list, interval);
    auto find_due = [&] { return find_erasures(packs, list, reported); };
    planned_erasures_ = co_await run_on_worker(store_.runtime(), find_due);
    co_return planned_erasures_.size() < kErasuresPerPass;
}

Task<Status> Collector::delete_planned(DeletionGuard& guard) {
    std::vector<std::string> unused = std::exchange(planned_removals_, {});
    const std::vector<Erasure> due = std::exchange(planned_erasures_, {});
    CO_TRY_STATUS(co_await guard.admit_deletion());
    CO_TRY_STATUS(co_await store_.remove(std::move(unused)));
    Status first_damage;
    auto erase = [&](size_t i) { return erase_in(due[i], guard, first_damage); };
    CO_TRY_STATUS(co_await fan_out(store_.runtime(), due.size(), 2, erase));
    co_return first_damage;
}

std::vector<remote::TailRoot> Collector::all_roots(const Reported& reported) const {
    std::vector<remote::TailRoot> roots = history_.roots();
    roots.insert(roots.end(), reported.roots.begin(), reported.roots.end());
    std::erase_if(roots, [this](const auto& root) { return is_purged(root.first.extent.key); });
    return roots;
}

Task<Result<bool>> Collector::read_lists(const Reported& reported) {
    std::optional<Instant> deadline;
    for (size_t reads = 0; reads < kListReadsPerPass;) {
        auto find_unread = [&] {
            std::set<remote::TailPart> found;
            const auto add_unread = [&](const remote::TailPart& part, ListState state) {
                if (state == ListState::unread_list && reads + found.size() < kListReadsPerPass)
                    found.insert(part);
            };
            for (const auto& [root, from] : all_roots(reported))
                lists_.walk(root, from, add_unread);
            return std::vector(found.begin(), found.end());
        };
        const auto unread = co_await run_on_worker(store_.runtime(), find_unread);
        if (unread.empty()) co_return true;
        // The time counts from the first read, so each pass makes progress.
        if (!deadline) deadline = store_.runtime().now() + kReadTimePerPass;
        if (store_.runtime().now() >= *deadline) break;
        auto read = [&](size_t i) { return read_list(unread[i], *deadline); };
        CO_TRY_STATUS(co_await fan_out(store_.runtime(), unread.size(), 4, read));
        reads += unread.size();
    }
    co_return false;
}

Task<Status> Collector::read_list(remote::TailPart list, Instant deadline) {
    if (store_.runtime().now() >= deadline) co_return Status();
    co_return co_await store_.read_part_list(std::move(list), lists_);
}

/// A list stands for what it names, since the leaders do not read it.
void Collector::find_missing(const std::vector<ObjectInfo>& packs) {
    missing_ = history_.missing(packs);
    for (const remote::TailRoot& root : history_.roots()) {
        lists_.walk(root.first, root.second, [&](const remote::TailPart& part, ListState state) {
            if (state == ListState::damaged_list ||
                !std::ranges::binary_search(packs, part.extent.key, {}, &ObjectInfo::key))
                missing_.insert(root.first.extent.key);
        });
    }
    std::erase_if(missing_, [this](const std::string& key) { return is_purged(key); });
}

Task<Result<bool>> Collector::read_points(const remote::PointList& list) {
    const Instant deadline = store_.runtime().now() + kReadTimePerPass;
    size_t reads = 0;
    for (const auto& [name, size] : list.points) {
        if (history_.knows(name)) continue;
        if (++reads > kPointReadsPerPass || store_.runtime().now() >= deadline) co_return false;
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
        find_missing(packs);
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
                                                const Reported& reported,
                                                uint32_t generation,
                                                WallTime now) {
    const std::vector<remote::TailRoot> roots = all_roots(reported);
    std::vector<std::string_view> listed;
    // It is unknown which objects of these topics a list names, and it may be put back.
    std::set<std::string_view> unlisted_topics;
    const auto note = [&](const remote::TailPart& part, ListState state) {
        CHECK(state != ListState::unread_list, "no pack is deleted before every list was read");
        listed.emplace_back(part.extent.key);
        if (state == ListState::damaged_list)
            unlisted_topics.insert(remote::key_suffix(part.extent.key));
    };
    for (const auto& [root, from] : roots) lists_.walk(root, from, note);
    std::ranges::sort(listed);
    const auto is_named = [&](const std::string& key) {
        return history_.names(key) || reported.names(key) ||
               std::ranges::binary_search(listed, std::string_view(key)) ||
               unlisted_topics.contains(remote::key_suffix(key));
    };
    std::vector<std::string> unused;
    std::erase_if(packs, [&](const ObjectInfo& pack) {
        const auto name = remote::backup_name(pack.key);
        if (!name) return true;
        const auto report = reports.find(name->writer);
        const bool is_settled =
            name->generation < generation ||
            (report != reports.end() && report->second.name.serial > name->serial) ||
            now.value() - pack.modified.value() > kLeftoverAgeMs;
        const bool is_unused = is_purged(pack.key) || (is_settled && !is_named(pack.key));
        if (is_unused) unused.push_back(pack.key);
        return is_unused;
    });
    lists_.keep_only(listed);
    return unused;
}

void Collector::advance_horizon(const remote::PointList& list, Duration interval) {
    const Instant now = store_.runtime().now();
    uint64_t oldest = UINT64_MAX;
    for (const auto& [name, size] : list.points) {
        if (!list.held.contains(name) || name == list.points.rbegin()->first)
            oldest = std::min(oldest, name.serial);
    }
    if (now >= next_horizon_at_) {
        horizon_ = std::exchange(next_horizon_, oldest);
        next_horizon_at_ = now + interval;
    }
    // A hold may have been released.
    horizon_ = std::min(horizon_, oldest);
}

std::vector<Collector::Erasure> Collector::find_erasures(const std::vector<ObjectInfo>& packs,
                                                         const remote::PointList& list,
                                                         const Reported& reported) {
    std::erase_if(kept_counts_, [this](const auto& one) { return !history_.names(one.first); });
    const WallTime purged_at =
        purged_.empty() ? kNoTimestamp : std::ranges::max(std::views::values(purged_));
    std::vector<Erasure> due;
    for (const ObjectInfo& pack : packs) {
        if (due.size() == kErasuresPerPass) break;
        if (remote::key_suffix(pack.key) != remote::kSharedPack) continue;
        auto kept = history_.used_positions(pack.key, list, horizon_);
        if (reported.unfinished_packs.contains(pack.key)) kept.reset();
        if (kept) {
            for (auto at = reported.extents.lower_bound({pack.key, 0});
                 at != reported.extents.end() && at->first == pack.key; ++at)
                kept->push_back(at->second);
            std::ranges::sort(*kept);
            kept->erase(std::ranges::unique(*kept).begin(), kept->end());
        }
        const auto count = kept_counts_.find(pack.key);
        const bool has_unused =
            kept && (count == kept_counts_.end() || count->second > kept->size());
        const bool may_have_purged =
            !purged_.empty() && !erased_.contains(pack.key) &&
            remote::backup_name(pack.key)->time.value() - kLeftoverAgeMs < purged_at.value();
        if (has_unused || may_have_purged) due.push_back({pack, std::move(kept)});
    }
    return due;
}

/// A corrupt pack holds up no other.
Task<Status> Collector::erase_in(const Erasure& erasure,
                                 DeletionGuard& guard,
                                 Status& first_damage) {
    CO_TRY_STATUS(co_await guard.admit_deletion());
    const Status erased =
        co_await remote::erase_in_pack(store_, erasure.pack, {purged_, erasure.kept});
    if (!erased && !remote::is_damage(erased.error())) co_return erased;
    if (first_damage) first_damage = erased;
    if (erased && !purged_.empty()) erased_.insert(erasure.pack.key);
    if (erased && erasure.kept) kept_counts_[erasure.pack.key] = erasure.kept->size();
    co_return Status();
}

/// The backup of version 0.3 expires like a point before the first, but only where even the oldest
/// point has replaced it.
Task<Status> Collector::plan_head_removals(const remote::PointList& list,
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
    std::ranges::move(unused, std::back_inserter(planned_removals_));
    co_return Status();
}

}  // namespace ottla::backup
