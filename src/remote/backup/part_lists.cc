// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/part_lists.h"

#include <algorithm>
#include <set>
#include <utility>

namespace ottla::remote {

std::vector<TailRoot> list_roots(const PartitionBackup& backup) {
    std::vector<TailRoot> roots;
    if (!backup.tail) return roots;
    // Only the first one can begin below the backup's end, so the others are the same in every point.
    Offset from = backup.end;
    for (const TailPart& part : backup.tail->parts) {
        if (part.level > 0) roots.emplace_back(part, from);
        from = Offset{0};
    }
    return roots;
}

void PartLists::add(const std::string& key, std::vector<TailPart> parts) {
    lists_[key] = std::move(parts);
}

PartLists::State PartLists::state_of(const TailPart& part) const {
    if (part.level == 0) return State::records;
    const auto list = lists_.find(part.extent.key);
    if (list == lists_.end()) return State::unread_list;
    // A list that was read as one of another level could name itself.
    const auto& below = list->second;
    return below.empty() || below.front().level + 1 != part.level ? State::damaged_list
                                                                  : State::list;
}

void PartLists::keep_only(const std::vector<std::string_view>& keys) {
    std::set<std::string> unused;
    for (const auto& [key, parts] : lists_) {
        if (parts.empty() || !std::ranges::binary_search(keys, std::string_view(key)))
            unused.insert(key);
    }
    for (const std::string& key : unused) lists_.erase(key);
}

}  // namespace ottla::remote
