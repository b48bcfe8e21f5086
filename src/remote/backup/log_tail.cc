// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/log_tail.h"

#include <algorithm>
#include <utility>

#include "ottla/check.h"
#include "remote/backup/heads.h"
#include "remote/backup/log_copy.h"

namespace ottla::remote {

void trim_tail(LogTail& tail, Offset from) {
    const auto is_below = [&](const Extent& extent) {
        if (extent.end <= from) tail.start = std::max(tail.start, extent.end);
        return extent.end <= from;
    };
    std::erase_if(tail.parts, [&](const TailPart& part) { return is_below(part.extent); });
    std::erase_if(tail.recent, is_below);
    if (tail.parts.empty() && tail.recent.empty()) tail.start = from;
    tail.end = std::max(tail.end, from);
}

void cut_at_missing_part(LogTail& tail, Offset from, const std::set<std::string>& missing) {
    const auto first = std::ranges::find_if(
        tail.parts, [&missing](const TailPart& part) { return missing.contains(part.extent.key); });
    if (first == tail.parts.end()) return;
    tail.parts.erase(first, tail.parts.end());
    tail.recent.clear();
    tail.end = tail.parts.empty() ? from : tail.parts.back().extent.end;
    tail.complete_at = kNoTimestamp;
    trim_tail(tail, from);
}

bool has_stale_extents(const PartitionBackup& backup, const RestorePoint& newest) {
    CHECK(backup.tail.has_value(), "only a tail has recent extents");
    const LogTail& tail = *backup.tail;
    if (tail.parts.empty() && !tail.recent.empty() && tail.start < backup.log_start) return true;
    return std::ranges::any_of(tail.recent, [&newest](const Extent& extent) {
        return newest.missing_packs.contains(extent.key) ||
               backup_name(extent.key).value_or(BackupName()).generation != newest.name.generation;
    });
}

TailStep next_tail_step(const PartitionBackup& backup, bool replaces_all, size_t large_bytes) {
    CHECK(backup.tail.has_value(), "only a tail is extended");
    const LogTail& tail = *backup.tail;
    TailStep step{replaces_all ? 0 : unmerged_extents(tail.recent, large_bytes), backup.end};
    if (step.kept > 0) {
        size_t bytes = 0;
        for (size_t i = 0; i < step.kept; ++i) bytes += tail.recent[i].size;
        step.max_bytes = large_bytes - std::min(bytes, large_bytes);
    }
    if (step.kept == tail.recent.size()) {
        step.from = tail.end;
    } else if (step.kept > 0) {
        step.from = tail.recent[step.kept - 1].end;
    } else if (!tail.parts.empty()) {
        step.from = tail.parts.back().extent.end;
    }
    step.from = std::max(step.from, backup.end);
    return step;
}

void extend_tail(LogTail& tail, const TailStep& step, Extent extent) {
    CHECK(step.kept <= tail.recent.size() && step.from <= tail.end, "a tail has no gap");
    CHECK(extent.end >= tail.end, "an extent has all that it replaces");
    tail.recent.resize(step.kept);
    if (tail.parts.empty() && tail.recent.empty()) tail.start = step.from;
    tail.end = extent.end;
    if (extent.size == 0) return;
    if (key_suffix(extent.key) == kSharedPack) return tail.recent.push_back(std::move(extent));
    CHECK(tail.recent.empty(), "only the end of a tail is in shared packs");
    tail.parts.push_back({std::move(extent), 0});
}

std::optional<Buffer> next_list(const LogTail& tail) {
    if (tail.parts.size() < kPartsPerList) return std::nullopt;
    const std::vector<TailPart> last(tail.parts.end() - kPartsPerList, tail.parts.end());
    const auto has_level = [&last](const TailPart& part) { return part.level == last[0].level; };
    if (!std::ranges::all_of(last, has_level)) return std::nullopt;
    return encode_part_list(last);
}

void replace_by_list(LogTail& tail, const Buffer& list, Extent stored) {
    CHECK(tail.parts.size() >= kPartsPerList, "a list is full");
    stored.hash = content_hash(list);
    stored.end = tail.parts.back().extent.end;
    const int32_t level = tail.parts.back().level + 1;
    tail.parts.resize(tail.parts.size() - kPartsPerList);
    tail.parts.push_back({std::move(stored), level});
}

}  // namespace ottla::remote
