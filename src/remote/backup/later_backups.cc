// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/later_backups.h"

#include <algorithm>
#include <ranges>

namespace ottla::remote {

namespace {

LeaderEpoch last_epoch_of(const PartitionBackup& backup) {
    return backup.tail ? backup.tail->last_epoch : backup.last_epoch;
}

bool has_any_records(const PartitionBackup& backup) {
    return backup.records_end() > backup.log_start;
}

/// `newer` and `older` together have all records of `middle`.
bool is_covered(const PartitionBackup& middle,
                const LaterBackups::Link& newer,
                const PartitionBackup& older) {
    return newer.is_whole && newer.backup->kind == middle.kind &&
           newer.backup->log_start <= older.records_end() &&
           newer.backup->records_end() >= middle.records_end();
}

}  // namespace

void LaterBackups::add(uint32_t generation,
                       const PartitionBackups& backups,
                       const std::set<PartitionId>& damaged) {
    for (const auto& [id, backup] : backups) {
        // Of a log that never had a record, the newest tail says how long that is known to be so.
        if (backup->records_end() == Offset{0} && (!backup->tail || histories_.contains(id)))
            continue;
        std::vector<History>& histories = histories_[id];
        if (histories.empty() || histories.back().generation != generation ||
            histories.back().links.back().backup->records_end() == Offset{0} ||
            histories.back().links.back().backup->history_start != backup->history_start)
            histories.push_back({generation, {}});
        std::vector<Link>& links = histories.back().links;
        if (!links.empty() && links.back().backup->version() == backup->version()) continue;
        if (links.size() > 1 && is_covered(*links.back().backup, links[links.size() - 2], *backup))
            links.pop_back();
        links.push_back({backup, !damaged.contains(id)});
    }
}

LaterBackups::Continuation LaterBackups::after(const PartitionId& id,
                                               uint32_t generation,
                                               const PartitionBackup* own) const {
    Continuation found;
    const auto histories = histories_.find(id);
    if (histories == histories_.end()) return found;
    const PartitionBackup* last = own != nullptr && own->records_end() > Offset{0} ? own : nullptr;
    for (const History& history : std::views::reverse(histories->second)) {
        const PartitionBackup& first = *history.links.back().backup;
        const PartitionBackup& newest = *history.links.front().backup;
        if (last != nullptr && newest.records_end() == Offset{0}) continue;
        const bool is_restored = history.generation != generation;
        // A restore that has given up nothing begins its generation with the same end.
        const bool continues =
            last == nullptr || (is_restored ? first.records_end() == last->records_end() &&
                                                  last_epoch_of(first) == last_epoch_of(*last)
                                            : first.history_start == last->history_start);
        if (continues && found.ends.other_end == Offset{0}) {
            found.links.insert(found.links.end(), history.links.rbegin(), history.links.rend());
            found.is_last = true;
            last = &newest;
            generation = history.generation;
            continue;
        }
        found.is_last = false;
        // After a loss, new records are of the epoch that has noticed it, or a later one. A restore raises all epochs.
        const bool is_prefix = newest.records_end() <= last->records_end() &&
                               last_epoch_of(newest) <= last_epoch_of(*last) &&
                               (is_restored || last_epoch_of(newest) < first.leader_epoch);
        for (const Link& link : history.links) {
            if (!is_prefix && has_any_records(*link.backup))
                found.ends.other_end = std::max(found.ends.other_end, link.backup->records_end());
        }
    }
    for (const Link& link : found.links) {
        if (has_any_records(*link.backup))
            found.ends.end = std::max(found.ends.end, link.backup->records_end());
    }
    return found;
}

}  // namespace ottla::remote
