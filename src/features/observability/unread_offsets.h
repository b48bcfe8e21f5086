// SPDX-License-Identifier: Apache-2.0
// UnreadOffsets: for the positions of the groups in one partition, what was found of their first unread record
// (client/first_unread.h). It saves reading the log again while a group stands still.
//
// Invariant: beyond a few entries for each group, it keeps only those that were used since the last call of `prune`.
// pure
#pragma once

#include <map>

#include "client/first_unread.h"

namespace ottla::admin {

class UnreadOffsets {
public:
    using State = client::FirstUnread::State;
    struct Known {
        /// The state is `none` for a position that has not been examined.
        State state = State::none;
        Offset offset;
    };

    Known at(Offset position) {
        const auto found = entries_.find(position);
        if (found == entries_.end()) return {State::none, position};
        found->second.is_used = true;
        return found->second.known;
    }
    void set(Offset position, Known known) { entries_[position] = {known}; }
    /// `groups` read the partition. If `end` is lower than before, the log may have been truncated.
    void prune(Offset end, size_t groups) {
        constexpr size_t kSpareEntries = 4;
        if (end < end_) entries_.clear();
        end_ = end;
        if (entries_.size() > groups + kSpareEntries)
            std::erase_if(entries_, [](const auto& entry) { return !entry.second.is_used; });
        for (auto& [position, entry] : entries_) entry.is_used = false;
    }

private:
    struct Entry {
        Known known;
        bool is_used = true;
    };
    std::map<Offset, Entry> entries_;
    Offset end_{0};
};

}  // namespace ottla::admin
