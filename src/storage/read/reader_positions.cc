// SPDX-License-Identifier: Apache-2.0
#include "storage/read/reader_positions.h"

#include <iterator>

namespace ottla::storage {

// A fetch that is repeated leaves two entries. The newer one continues, and the older one expires.
std::optional<ReaderRole> ReaderPositions::find(ReadPosition at) const {
    const auto [first, end] = readers_.equal_range(at);
    if (first == end) return std::nullopt;
    return std::prev(end)->second.role;
}

void ReaderPositions::add(ReadPosition at, ReaderRole role, Instant now) {
    if (readers_.size() < kMaxReaders) readers_.emplace(at, Reader{role, now});
}

void ReaderPositions::remove(ReadPosition at) {
    const auto [first, end] = readers_.equal_range(at);
    if (first != end) readers_.erase(std::prev(end));
}

void ReaderPositions::expire(Instant now, Duration lifetime) {
    std::erase_if(readers_,
                  [&](const auto& entry) { return now - entry.second.since >= lifetime; });
}

bool ReaderPositions::has_reader_after(ReadPosition at) const {
    const auto next = readers_.upper_bound(at);
    return next != readers_.end() && next->first.instance == at.instance;
}

std::optional<Offset> ReaderPositions::first_needed(uint64_t instance, Instant now) const {
    for (auto at = readers_.lower_bound({instance, Offset{0}});
         at != readers_.end() && at->first.instance == instance; ++at) {
        const auto& [position, reader] = *at;
        if (reader.role == ReaderRole::trailing && now - reader.since < kMaxPause)
            return position.offset;
    }
    return std::nullopt;
}

void ReaderPositions::leave_behind(ReadPosition end) {
    for (auto at = readers_.lower_bound({end.instance, Offset{0}});
         at != readers_.end() && at->first < end; ++at) {
        if (at->second.role == ReaderRole::trailing) at->second.role = ReaderRole::distant;
    }
}

}  // namespace ottla::storage
