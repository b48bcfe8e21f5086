// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/point_history.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <ranges>

namespace ottla::remote {

namespace {

constexpr size_t kUnthinnedPoints = 120;
constexpr int64_t kMaxErasureDelayMs = 86'400'000;

/// The slots are aligned powers of two, so the last point of a slot is that of the narrower slots too.
bool shares_time_slot(const BackupName& point,
                      const BackupName& next,
                      WallTime now,
                      int64_t retention_ms) {
    const auto age = static_cast<uint64_t>(std::max<int64_t>(now.value() - point.time.value(), 0));
    const auto max_width = static_cast<uint64_t>(std::max<int64_t>(retention_ms, 0)) / 64;
    const auto width = static_cast<int64_t>(std::bit_floor(1 + std::min(age / 8, max_width)));
    return point.generation == next.generation &&
           point.time.value() / width == next.time.value() / width;
}

template <class Spans, class Key>
void widen(Spans& spans, const Key& key, const BackupName& point) {
    auto& span = spans.try_emplace(key, typename Spans::mapped_type{point, point}).first->second;
    span = {std::min(span.first, point), std::max(span.last, point)};
}

uint32_t short_serial(uint64_t serial) {
    return static_cast<uint32_t>(std::min<uint64_t>(serial, UINT32_MAX));
}

}  // namespace

MissingSegments::const_iterator first_needed(const MissingSegments& missing,
                                             const RestorePoint& point) {
    return std::ranges::find_if(missing, [&point](const auto& one) {
        const PartitionBackupPtr backup = point.find(one.first);
        return backup && backup->kind == PartitionBackup::Kind::segments &&
               std::max(backup->log_start, one.second.start) <
                   std::min(backup->end, one.second.end);
    });
}

void PointHistory::set_missing_segments(const MissingSegments& missing) {
    if (missing == missing_segments_) return;
    *this = {};
    missing_segments_ = missing;
}

void PointHistory::add_extent(const Extent& extent, const BackupName& point, SharedExtent use) {
    widen(objects_, extent.key, point);
    if (key_suffix(extent.key) != kSharedPack) return;
    SharedPack& pack = shared_packs_[extent.key];
    use.position = extent.position;
    auto at = std::ranges::lower_bound(pack.extents, use.position, {}, &SharedExtent::position);
    if (at == pack.extents.end() || at->position != use.position) {
        at = pack.extents.insert(at, use);
        pack.known_bytes += extent.size + kPackIndexEntryBytes;
    }
    at->serial = std::max(at->serial, short_serial(point.serial));
}

void PointHistory::add_backup(const PartitionId& id,
                              const PartitionBackup& backup,
                              const BackupName& point) {
    SharedExtent use{.partition = removals_.number_of(id), .from = Offset{0}};
    const auto add_next = [&](const Extent& extent) {
        add_extent(extent, point, use);
        use.from = extent.end;
    };
    std::ranges::for_each(backup.extents, add_next);
    if (backup.tail) {
        use.from = backup.tail->start;
        std::ranges::for_each(backup.tail->parts, add_next, &TailPart::extent);
        std::ranges::for_each(backup.tail->recent, add_next);
    }
    for (const TailRoot& root : list_roots(backup)) widen(roots_, root, point);
    if (backup.kind == PartitionBackup::Kind::segments)
        widen(log_starts_, std::pair(id, backup.log_start), point);
}

bool PointHistory::add(const RestorePointPtr& point, TopicPoliciesPtr topics) {
    if (removals_.newest() && removals_.newest()->name >= point->name) {
        PointHistory empty;
        empty.missing_segments_ = std::move(missing_segments_);
        *this = std::move(empty);
        return false;
    }
    removals_.add(point, std::move(topics));
    points_[point->name] = first_needed(missing_segments_, *point) == missing_segments_.end()
                               ? State::has_segments
                               : State::lacks_segments;
    widen(objects_, point->metadata.key, point->name);
    for (const auto* backups :
         {&point->partitions, &point->safe_offsets, &point->awaited_offsets}) {
        for (const auto& [id, backup] : *backups) {
            if (!removals_.is_in_trash(id)) add_backup(id, *backup, point->name);
        }
    }
    return true;
}

void PointHistory::add_corrupt(const BackupName& name) { points_[name] = State::corrupt; }

void PointHistory::keep_only(const PointList& list) {
    std::erase_if(points_, [&list](const auto& one) { return !list.points.contains(one.first); });
    const auto is_unused = [this](const auto& one) {
        const auto point = points_.lower_bound(one.second.first);
        return point == points_.end() || point->first > one.second.last;
    };
    std::erase_if(objects_, is_unused);
    std::erase_if(log_starts_, is_unused);
    std::erase_if(roots_, is_unused);
    std::erase_if(shared_packs_, [this](const auto& one) { return !names(one.first); });
    // A held point may be far older than the others.
    const auto oldest = std::ranges::find_if(
        points_, [&list](const auto& one) { return !list.held.contains(one.first); });
    if (oldest != points_.end()) removals_.forget_before(oldest->first);
}

std::vector<TailRoot> PointHistory::roots() const {
    std::vector<TailRoot> lowest;
    for (const auto& [root, span] : roots_) {
        if (lowest.empty() || lowest.back().first != root.first) lowest.push_back(root);
    }
    return lowest;
}

std::optional<std::vector<uint32_t>> PointHistory::used_positions(const std::string& key,
                                                                  const PointList& list,
                                                                  uint64_t oldest) const {
    const auto uses = shared_packs_.find(key);
    if (uses == shared_packs_.end()) return std::nullopt;
    const Span& span = objects_.at(key);
    if (span.first.serial > oldest) return std::nullopt;
    for (const BackupName& held : list.held) {
        if (held >= span.first) oldest = std::min(oldest, held.serial);
    }
    std::vector<uint32_t> positions;
    for (const SharedExtent& extent : uses->second.extents) {
        if (extent.serial >= short_serial(oldest)) positions.push_back(extent.position);
    }
    return positions;
}

bool PointHistory::is_erasure_due(const ObjectInfo& pack,
                                  const std::vector<uint32_t>& kept,
                                  uint64_t oldest,
                                  WallTime now) {
    SharedPack& known = shared_packs_.at(pack.key);
    known.is_known = known.is_known || known.known_bytes == pack.size;
    if (!known.is_known) return true;
    const uint64_t first = objects_.at(pack.key).first.serial;
    for (const SharedExtent& extent : known.extents) {
        if (std::ranges::binary_search(kept, extent.position)) continue;
        if (!known.has_replaced_since) known.has_replaced_since = now;
        if (now.value() - known.has_replaced_since->value() >= kMaxErasureDelayMs ||
            removals_.has_removed(extent.partition, extent.from, first, oldest))
            return true;
    }
    return false;
}

void PointHistory::note_erasure(const std::string& key, const std::vector<uint32_t>& kept) {
    const auto found = shared_packs_.find(key);
    if (found == shared_packs_.end()) return;
    SharedPack& pack = found->second;
    std::erase_if(pack.extents, [&kept](const SharedExtent& extent) {
        return !std::ranges::binary_search(kept, extent.position);
    });
    // A report may name others.
    pack.is_known = std::ranges::includes(pack.extents, kept, {}, &SharedExtent::position);
    pack.has_replaced_since.reset();
}

std::map<PartitionId, Offset> PointHistory::log_starts() const {
    std::map<PartitionId, Offset> lowest;
    for (const auto& [start, span] : log_starts_) lowest.insert(lowest.end(), start);
    return lowest;
}

std::set<std::string> PointHistory::missing(const std::vector<ObjectInfo>& packs) const {
    std::set<std::string> keys;
    for (const auto& [key, span] : objects_) {
        if (key.starts_with(kPacksFolder) &&
            !std::ranges::binary_search(packs, key, {}, &ObjectInfo::key))
            keys.insert(key);
    }
    return keys;
}

std::vector<BackupName> PointHistory::expired(const PointList& list,
                                              const std::set<std::string>& missing,
                                              int64_t retention_ms,
                                              WallTime now,
                                              TestFaults faults) const {
    std::vector<BackupName> names;
    std::set<BackupName> thinned;
    std::set<BackupName> staying;
    std::set<BackupName> pinned = removals_.needed_for_undelete();
    pinned.insert(list.held.begin(), list.held.end());
    std::optional<BackupName> next_whole;
    std::optional<BackupName> next_with_packs;
    size_t newer = 0;
    for (const auto& [name, size] : std::views::reverse(list.points)) {
        CHECK(knows(name), "every point was read");
        ++newer;
        if (name.time > now) continue;
        const State state = points_.at(name);
        const auto& next = state == State::has_segments ? next_whole : next_with_packs;
        const bool is_thinned =
            newer > kUnthinnedPoints && next && shares_time_slot(name, *next, now, retention_ms);
        const bool is_old = next && now.value() - next->time.value() >= retention_ms;
        const bool stays = pinned.contains(name) || (!is_old && !is_thinned);
        if (!stays && is_old) names.push_back(name);
        if (!stays && !is_old) thinned.insert(name);
        const auto is_named = [&](const std::string& key) {
            const Span& span = objects_.at(key);
            return span.first <= name && name <= span.last;
        };
        if (state == State::corrupt || std::ranges::any_of(missing, is_named)) continue;
        next_with_packs = name;
        if (stays && !list.held.contains(name)) staying.insert(name);
        if (state == State::has_segments) next_whole = name;
    }
    if (!faults.planted("thin-removed-records")) removals_.protect(thinned, std::move(staying));
    names.insert(names.end(), thinned.begin(), thinned.end());
    std::ranges::sort(names);
    return names;
}

}  // namespace ottla::remote
