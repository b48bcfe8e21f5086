// SPDX-License-Identifier: Apache-2.0
#include "features/backup/collector.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/settings/object_store.h"
#include "config/node_facts.h"
#include "metadata/extensions.h"
#include "metadata/trash.h"
#include "ottla/fan_out.h"
#include "ottla/workers.h"
#include "remote/backup/packs.h"
#include "remote/backup/point_merge.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

constexpr size_t kMaxRememberedPoints = 32;
/// The next restore point waits for their removal.
constexpr size_t kExpiriesPerPass = 250;
constexpr size_t kErasuresPerPass = 128;
constexpr size_t kParallelListReads = 16;
constexpr int64_t kListedPacksPerInterval = 32'000;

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

void Collector::note_written(const remote::RestorePointPtr& point, const Buffer& records) {
    if (written_.size() < kMaxRememberedPoints) written_.try_emplace(point->name, point, records);
}

bool Collector::is_purged(const std::string& key) const {
    return !purged_.empty() && purged_.contains(remote::topic_of_key(key).value_or(Uuid()));
}

int64_t Collector::retention_ms() const {
    const Settings& settings = services_.metadata.settings();
    return settings.flag(setting::kOttlaRemoteRetentionPaused)
               ? INT64_MAX
               : settings.number(setting::kOttlaBackupRetentionMs);
}

Task<Result<std::vector<remote::BackupName>>> Collector::find_expired(CollectionPass pass) {
    auto begin = [&] {
        pass_ = std::move(pass);
        reported_ = Reported(pass_.reports, *pass_.newest);
        history_.set_missing_segments(pass_.audit.missing);
        return true;
    };
    (void)co_await run_on_worker(store_.runtime(), begin);
    CO_TRY_STATUS(co_await read_points(pass_.list));
    written_.erase(written_.begin(), written_.upper_bound(pass_.newest->name));
    co_await note_purges();
    CO_TRY_STATUS(co_await read_lists());
    CO_TRY(packs_, co_await store_.list(remote::kPacksFolder));
    pause_ = pass_.interval * (1 + (std::ssize(packs_) / kListedPacksPerInterval));
    auto decide = [this, retention = retention_ms()] {
        std::ranges::sort(packs_, {}, &ObjectInfo::key);
        find_missing();
        return history_.expired(pass_.list, missing_, retention,
                                std::min(pass_.audit.started_at, pass_.now), services_.node.faults);
    };
    std::vector<remote::BackupName> expired = co_await run_on_worker(store_.runtime(), decide);
    if (expired.size() > kExpiriesPerPass) {
        expired.resize(kExpiriesPerPass);
        pause_ = {};
    }
    for (const remote::BackupName& name : expired) {
        CHECK(!pass_.list.held.contains(name) && name < pass_.list.points.rbegin()->first,
              "neither a held point nor the newest one expires");
    }
    co_return expired;
}

Task<Result<CollectorFindings>> Collector::plan(std::vector<remote::BackupName> removed,
                                                const remote::PointList& latest) {
    constexpr int kMaxCatchUps = 3;
    for (const remote::BackupName& name : removed) pass_.list.points.erase(name);
    pass_.list.held.insert(latest.held.begin(), latest.held.end());
    advance_horizon();
    auto decide =
        [this, retention = services_.metadata.settings().number(setting::kOttlaBackupRetentionMs)] {
            const auto is_known = [this](const auto& point) { return history_.knows(point.first); };
            CHECK(std::ranges::all_of(pass_.list.points, is_known),
                  "no pack is deleted before every point was read");
            history_.keep_only(pass_.list);
            planned_removals_ = take_unused(retention);
            planned_erasures_ = find_erasures();
            packs_ = std::vector<ObjectInfo>();
            return true;
        };
    (void)co_await run_on_worker(store_.runtime(), decide);
    if (planned_erasures_.size() == kErasuresPerPass) pause_ = {};
    if (may_have_heads_) CO_TRY_STATUS(co_await plan_head_removals());
    // The log starts are of use only to the point that follows the last one here.
    auto& points = pass_.list.points;
    for (int i = 0; i < kMaxCatchUps; ++i) {
        const auto later = latest.points.upper_bound(points.rbegin()->first);
        if (later == latest.points.end()) break;
        points.insert(later, latest.points.end());
        CO_TRY_STATUS(co_await read_points(pass_.list));
    }
    auto find = [&] {
        return CollectorFindings{std::move(missing_), history_.log_starts(),
                                 points.rbegin()->first};
    };
    co_return co_await run_on_worker(store_.runtime(), find);
}

Task<Result<Duration>> Collector::delete_planned(DeletionGuard& guard) {
    std::vector<std::string> unused = std::exchange(planned_removals_, {});
    const std::vector<Erasure> due = std::exchange(planned_erasures_, {});
    if (!unused.empty()) CO_TRY_STATUS(co_await guard.admit_deletion());
    CO_TRY_STATUS(co_await store_.remove(std::move(unused)));
    Status first_damage;
    auto erase = [&](size_t i) { return erase_in(due[i], guard, first_damage); };
    CO_TRY_STATUS(co_await fan_out(store_.runtime(), due.size(), 2, erase));
    CO_TRY_STATUS(first_damage);
    co_return pause_;
}

Task<Status> Collector::read_points(remote::PointList list) {
    for (auto at = list.points.begin(); at != list.points.end();) {
        bool is_added = true;
        if (!history_.knows(at->first)) {
            CO_TRY(is_added, co_await read_point(at->first, at->second));
        }
        at = is_added ? std::next(at) : list.points.begin();
    }
    co_return Status();
}

Task<Result<bool>> Collector::read_point(remote::BackupName name, uint64_t size) {
    remote::RestorePointPtr point;
    Buffer records;
    if (const auto own = written_.extract(name)) std::tie(point, records) = own.mapped();
    if (!point) {
        auto stored = co_await store_.read_point(name, size);
        if (!stored && !remote::is_damage(stored.error()))
            co_return std::unexpected(stored.error());
        if (!stored) {
            history_.add_corrupt(name);
            co_return true;
        }
        point = std::make_shared<const remote::RestorePoint>(*std::move(stored));
    }
    CO_TRY_STATUS(co_await read_topics(point->metadata, std::move(records)));
    auto add = [&] { return history_.add(point, topics_); };
    co_return co_await run_on_worker(store_.runtime(), add);
}

Task<Status> Collector::read_topics(const remote::Extent& metadata, Buffer records) {
    if (metadata.key == topics_key_) co_return Status();
    if (records.empty()) {
        const ObjectInfo object{metadata.key, metadata.size, {}};
        const auto head = co_await store_.read_cluster_head(object);
        if (!head && !remote::is_damage(head.error())) co_return std::unexpected(head.error());
        if (head) records = head->records;
    }
    auto decode = [&records] { return remote::topic_policies(records); };
    topics_ = co_await run_on_worker(store_.runtime(), decode);
    topics_key_ = metadata.key;
    co_return Status();
}

Task<> Collector::note_purges() {
    auto note = [this, image = services_.metadata.image_pointer()] {
        const remote::RestorePoint& newest = *pass_.newest;
        auto purged = remote::purged_topics(*image);
        // The newest point has to say so first.
        std::erase_if(purged,
                      [&newest](const auto& one) { return one.second > newest.metadata.written; });
        purged.insert(newest.purged.begin(), newest.purged.end());
        if (!std::ranges::includes(purged_, purged)) erased_.clear();
        purged_ = std::move(purged);
        return true;
    };
    (void)co_await run_on_worker(store_.runtime(), note);
}

std::vector<remote::TailRoot> Collector::all_roots() const {
    std::vector<remote::TailRoot> roots = history_.roots();
    roots.insert(roots.end(), reported_.roots.begin(), reported_.roots.end());
    std::erase_if(roots, [this](const auto& root) { return is_purged(root.first.extent.key); });
    return roots;
}

Task<Status> Collector::read_lists() {
    auto find_unread = [this] {
        std::set<remote::TailPart> found;
        const auto add_unread = [&found](const remote::TailPart& part, ListState state) {
            if (state == ListState::unread_list) found.insert(part);
        };
        for (const auto& [root, from] : all_roots()) lists_.walk(root, from, add_unread);
        return std::vector(found.begin(), found.end());
    };
    while (true) {
        const auto unread = co_await run_on_worker(store_.runtime(), find_unread);
        if (unread.empty()) co_return Status();
        auto read = [&](size_t i) { return store_.read_part_list(unread[i], lists_); };
        CO_TRY_STATUS(co_await fan_out(store_.runtime(), unread.size(), kParallelListReads, read));
    }
}

/// A list stands for what it names, since the leaders do not read it.
void Collector::find_missing() {
    missing_ = history_.missing(packs_);
    for (const remote::TailRoot& root : history_.roots()) {
        lists_.walk(root.first, root.second, [&](const remote::TailPart& part, ListState state) {
            if (state == ListState::damaged_list ||
                !std::ranges::binary_search(packs_, part.extent.key, {}, &ObjectInfo::key))
                missing_.insert(root.first.extent.key);
        });
    }
    std::erase_if(missing_, [this](const std::string& key) { return is_purged(key); });
}

std::vector<std::string> Collector::take_unused(int64_t min_age_ms) {
    const std::vector<remote::TailRoot> roots = all_roots();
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
        return history_.names(key) || reported_.names(key) ||
               std::ranges::binary_search(listed, std::string_view(key)) ||
               unlisted_topics.contains(remote::key_suffix(key));
    };
    std::vector<std::string> unused;
    std::erase_if(packs_, [&](const ObjectInfo& pack) {
        const auto name = remote::backup_name(pack.key);
        if (!name) return true;
        const auto report = pass_.reports.find(name->writer);
        const bool is_settled =
            name->generation < pass_.newest->name.generation ||
            (report != pass_.reports.end() && report->second.name.serial > name->serial) ||
            pass_.now.value() - pack.modified.value() > kLeftoverAgeMs;
        const bool is_old = std::min(name->time, pack.modified).value() <=
                            std::max<int64_t>(pass_.now.value(), 0) - min_age_ms;
        const bool is_unused = is_purged(pack.key) || (is_settled && is_old && !is_named(pack.key));
        if (is_unused) unused.push_back(pack.key);
        return is_unused;
    });
    lists_.keep_only(listed);
    return unused;
}

void Collector::advance_horizon() {
    const Instant now = store_.runtime().now();
    const remote::PointList& list = pass_.list;
    uint64_t oldest = UINT64_MAX;
    for (const auto& [name, size] : list.points) {
        if (!list.held.contains(name) || name == list.points.rbegin()->first)
            oldest = std::min(oldest, name.serial);
    }
    if (now >= next_horizon_at_) {
        horizon_ = std::exchange(next_horizon_, oldest);
        next_horizon_at_ = now + pass_.interval;
    }
    // A hold may have been released.
    horizon_ = std::min(horizon_, oldest);
}

std::vector<Collector::Erasure> Collector::find_erasures() {
    const WallTime purged_at =
        purged_.empty() ? kNoTimestamp : std::ranges::max(std::views::values(purged_));
    std::vector<Erasure> due;
    for (const ObjectInfo& pack : packs_) {
        if (due.size() == kErasuresPerPass) break;
        if (remote::key_suffix(pack.key) != remote::kSharedPack) continue;
        auto kept = history_.used_positions(pack.key, pass_.list, horizon_);
        if (reported_.unfinished_packs.contains(pack.key)) kept.reset();
        if (kept) {
            for (auto at = reported_.extents.lower_bound({pack.key, 0});
                 at != reported_.extents.end() && at->first == pack.key; ++at)
                kept->push_back(at->second);
            std::ranges::sort(*kept);
            kept->erase(std::ranges::unique(*kept).begin(), kept->end());
        }
        const bool has_removed = kept && history_.is_erasure_due(pack, *kept, horizon_, pass_.now);
        const bool may_have_purged =
            !purged_.empty() && !erased_.contains(pack.key) &&
            remote::backup_name(pack.key)->time.value() - kLeftoverAgeMs < purged_at.value();
        if (has_removed || may_have_purged) due.push_back({pack, std::move(kept)});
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
    if (erased && erasure.kept) history_.note_erasure(erasure.pack.key, *erasure.kept);
    co_return Status();
}

/// The backup of version 0.3 expires like a point before the first, but only where even the oldest
/// point has replaced it.
Task<Status> Collector::plan_head_removals() {
    const metadata::ImagePtr image = services_.metadata.image_pointer();
    const bool is_upgraded = metadata::first_node_below(*image, metadata::kTrashLevel) == kNoBroker;
    const auto [name, size] = *pass_.list.points.begin();
    const bool has_expired = is_upgraded && pass_.now.value() - name.time.value() >= retention_ms();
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
