// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/removal_history.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <ranges>

#include "ottla/check.h"
#include "remote/backup/saved_metadata.h"

namespace ottla::remote {

namespace {

constexpr size_t kMaxEndSamples = 12;
/// The points on both sides of these removals stay, so one restore undoes each, and its records leave on time.
constexpr size_t kLargestRemovals = 64;

using EndSamples = std::vector<std::pair<BackupName, Offset>>;

bool has_topic(const TopicPoliciesPtr& topics, const PartitionId& id) {
    return !topics || topics->contains(id.first);
}

void add_sample(EndSamples& ends, const BackupName& point, const PartitionBackup& backup) {
    std::erase_if(ends, [&backup](const auto& one) { return one.second <= backup.log_start; });
    if (!ends.empty() && ends.back().second >= backup.records_end()) return;
    ends.emplace_back(point, backup.records_end());
    if (ends.size() <= kMaxEndSamples) return;
    // The sample goes whose neighbors are closest, relative to their age.
    const auto age = [&](size_t i) {
        return 1 + std::max<int64_t>(point.time.value() - ends[i].first.time.value(), 0);
    };
    const auto spread = [&](size_t i) { return 16 * age(i - 1) / age(i + 1); };
    const size_t densest = std::ranges::min(std::views::iota(1UZ, ends.size() - 1), {}, spread);
    ends.erase(ends.begin() + static_cast<ptrdiff_t>(densest));
}

bool continues_backup(const PartitionBackup& before, const PartitionBackupPtr& next) {
    return next && next->has_form_of(before) && next->history_start == before.history_start &&
           next->records_end() >= before.records_end();
}

/// Whether the leader has read the log again for one of the copy's first `count` extents.
bool has_rewritten(const PartitionBackup& before, const PartitionBackup& next, size_t count) {
    if (before.kind != PartitionBackup::Kind::batches) return false;
    const auto first = std::ranges::upper_bound(before.extents, next.log_start, {}, &Extent::end);
    const auto compared = std::ranges::subrange(first, before.extents.end()) |
                          std::views::take(static_cast<ptrdiff_t>(count));
    return std::ranges::mismatch(compared, next.extents).in1 != compared.end();
}

}  // namespace

void RemovalHistory::add(RestorePointPtr point, TopicPoliciesPtr topics) {
    if (newest_) {
        CHECK(newest_->name < point->name, "points are added in their order");
        Step step{.before = newest_->name, .after = point->name};
        compare_settings(*point, topics, step);
        for (const auto& [id, backup] : newest_->partitions) {
            if (has_topic(topics_, id))
                compare_backups(id, has_topic(topics, id) ? point->find(id) : nullptr, step);
        }
        if (step.first || step.is_decision) steps_.push_back(step);
    }
    for (const auto& [id, backup] : point->partitions) {
        Partition& partition = partitions_[id];
        if (!partition.backup) {
            partition.number = ++last_number_;
            removals_[partition.number];
        } else if (!has_topic(topics, id) && partition.backup->version() == backup->version()) {
            continue;
        }
        partition.named_by = point->name;
        partition.backup = backup;
        if (has_topic(topics, id)) add_sample(partition.ends, point->name, *backup);
    }
    newest_ = std::move(point);
    topics_ = std::move(topics);
}

void RemovalHistory::compare_settings(const RestorePoint& point,
                                      const TopicPoliciesPtr& topics,
                                      Step& step) {
    const auto compare = [&](const Uuid& id, CleanupPolicy before, CleanupPolicy after) {
        step.is_decision = step.is_decision || before != after;
        if (before.compaction != after.compaction) compaction_changes_[id] = step.before;
    };
    if (point.retention != newest_->retention)
        compare(Uuid(), cleanup_policy(longest_retention(newest_->retention)),
                cleanup_policy(longest_retention(point.retention)));
    if (!topics || !topics_ || topics == topics_) return;
    for (const auto& [id, policy] : *topics) {
        if (const auto before = topics_->find(id); before != topics_->end())
            compare(id, before->second, policy);
    }
}

void RemovalHistory::compare_backups(const PartitionId& id,
                                     const PartitionBackupPtr& next,
                                     Step& step) {
    Partition& partition = partitions_.at(id);
    const PartitionBackup& before = *partition.backup;
    const auto note_removal = [&](Offset end) {
        removals_.at(partition.number).emplace_back(step.after.serial, end);
    };
    const auto require = [&](const BackupName& first, Offset end) {
        step.first = std::max(step.first.value_or(first), first);
        if (!partition.ends.empty())
            step.unchanged_since = std::max(step.unchanged_since, partition.ends.back().first);
        step.offsets += static_cast<uint64_t>(end - before.log_start);
    };
    const Offset end = before.records_end();
    if (!continues_backup(before, next)) {
        partition.ends.clear();
        note_removal(end);
        step.is_decision = step.is_decision || end > before.log_start;
        return;
    }
    if (const Offset start = std::min(next->log_start, end); start > before.log_start) {
        note_removal(start);
        const auto sample =
            std::ranges::lower_bound(partition.ends, start, {}, &EndSamples::value_type::second);
        require(sample == partition.ends.end() ? step.before : sample->first, start);
    }
    // A merge of small extents leaves the first one (log_copy.h), but may lose compacted values too.
    const bool has_new_settings =
        compaction_changes_.contains(id.first) || compaction_changes_.contains(Uuid());
    if (!has_rewritten(before, *next, has_new_settings ? before.extents.size() : 1)) return;
    note_removal(end);
    if (has_new_settings) require(step.before, end);
}

void RemovalHistory::forget_before(const BackupName& oldest) {
    std::erase_if(steps_, [&oldest](const Step& step) { return step.after < oldest; });
    std::erase_if(compaction_changes_, [&oldest](const auto& one) { return one.second < oldest; });
    std::erase_if(partitions_, [&](const auto& one) {
        const bool is_gone = one.second.named_by < oldest && !newest_->find(one.first);
        if (is_gone) removals_.erase(one.second.number);
        return is_gone;
    });
    // An extent may still wait for its erasure, so the old removals become one.
    for (auto& [number, removals] : removals_) {
        size_t old = 0;
        while (old + 1 < removals.size() && removals[old + 1].first < oldest.serial) {
            ++old;
            removals[old].second = std::max(removals[old].second, removals[old - 1].second);
        }
        removals.erase(removals.begin(), removals.begin() + static_cast<ptrdiff_t>(old));
    }
}

bool RemovalHistory::is_in_trash(const PartitionId& id) const {
    const auto found = partitions_.find(id);
    return found != partitions_.end() && found->second.named_by != newest_->name &&
           newest_->find(id);
}

std::set<BackupName> RemovalHistory::needed_for_undelete() const {
    std::set<BackupName> needed;
    for (const auto& [id, partition] : partitions_) {
        if (is_in_trash(id)) needed.insert(partition.named_by);
    }
    return needed;
}

void RemovalHistory::protect(std::set<BackupName>& thinned, std::set<BackupName> staying) const {
    std::vector<const Step*> removals;
    const auto keep_both = [&](const Step& step) {
        staying.insert(thinned.extract(step.before));
        staying.insert(thinned.extract(step.after));
        // `before` may be later than the mistake, if another broker's report has come first.
        staying.insert(thinned.extract(step.unchanged_since));
    };
    for (const Step& step : steps_) {
        if (step.is_decision) keep_both(step);
        // Other steps span points that were thinned before this history began.
        if (!step.is_decision && step.after.serial <= step.before.serial + 1)
            removals.push_back(&step);
    }
    std::ranges::sort(removals, std::greater(),
                      [](const Step* step) { return std::pair(step->offsets, step->before); });
    for (const Step* step : removals | std::views::take(kLargestRemovals)) keep_both(*step);
    for (const Step& step : steps_) {
        if (!step.first) continue;
        const auto stays = staying.lower_bound(*step.first);
        if (stays != staying.end() && *stays <= step.before) continue;
        // The latest one serves the most of the later steps.
        const auto later = thinned.upper_bound(step.before);
        if (later != thinned.begin() && *std::prev(later) >= *step.first)
            staying.insert(thinned.extract(std::prev(later)));
    }
}

uint32_t RemovalHistory::number_of(const PartitionId& id) const {
    const auto found = partitions_.find(id);
    return found == partitions_.end() ? 0 : found->second.number;
}

bool RemovalHistory::has_removed(uint32_t partition,
                                 Offset from,
                                 uint64_t after,
                                 uint64_t last) const {
    const auto found = removals_.find(partition);
    if (found == removals_.end()) return true;
    const auto& removals = found->second;
    const auto first = std::ranges::upper_bound(removals, std::pair(after, Offset{INT64_MAX}));
    for (auto at = first; at != removals.end() && at->first <= last; ++at) {
        if (from < at->second) return true;
    }
    return false;
}

}  // namespace ottla::remote
