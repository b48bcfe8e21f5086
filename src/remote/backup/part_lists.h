// SPDX-License-Identifier: Apache-2.0
// PartLists: the lists of tails that have been read, and which objects a tail consists of by them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "remote/backup/restore_point.h"

namespace ottla::remote {

/// A part that a point or a report names itself, and the offset from which it needs that.
using TailRoot = std::pair<TailPart, Offset>;
/// Of the backup's lists only.
std::vector<TailRoot> list_roots(const PartitionBackup& backup);

class PartLists {
public:
    enum class State : uint8_t { records, list, unread_list, damaged_list };

    /// Without parts, it is missing or corrupt.
    void add(const std::string& key, std::vector<TailPart> parts);
    /// Calls `visit(part, state)` for the root and all below it that end after `from`, in the order of their offsets.
    /// It visits no offsets twice, so lists that name each other many times take no more steps than they have parts.
    template <class Visit>
    void walk(const TailPart& root, Offset from, Visit visit) const {
        // The flag says that the part was visited.
        std::vector<std::pair<const TailPart*, bool>> stack{{&root, false}};
        while (!stack.empty()) {
            const TailPart& part = *stack.back().first;
            if (std::exchange(stack.back().second, true) || part.extent.end <= from) {
                from = std::max(from, part.extent.end);
                stack.pop_back();
                continue;
            }
            const State state = state_of(part);
            visit(part, state);
            if (state != State::list) continue;
            const std::vector<TailPart>& below = lists_.at(part.extent.key);
            for (size_t i = below.size(); i-- > 0;) stack.emplace_back(&below[i], false);
        }
    }
    /// Forgets all other lists, and the damaged ones. `keys` are sorted, and may point into the lists.
    void keep_only(const std::vector<std::string_view>& keys);

private:
    [[nodiscard]] State state_of(const TailPart& part) const;

    std::map<std::string, std::vector<TailPart>> lists_;
};

}  // namespace ottla::remote
