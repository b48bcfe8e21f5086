// SPDX-License-Identifier: Apache-2.0
#include "storage/state/segment_list.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::storage {

size_t SegmentList::index_of(Offset offset) const {
    const auto above = std::upper_bound(
        segments_.begin(), segments_.end(), offset,
        [](Offset wanted, const Shared& segment) { return wanted < segment->base(); });
    return above == segments_.begin() ? 0 : static_cast<size_t>(above - segments_.begin()) - 1;
}

bool SegmentList::holds(const SegmentSource& segment) const {
    return segments_[index_of(segment.base())].get() == &segment;
}

std::vector<SegmentList::Shared> SegmentList::from(Offset offset) const {
    return {segments_.begin() + static_cast<ptrdiff_t>(index_of(offset)), segments_.end()};
}

uint64_t SegmentList::size_bytes() const {
    uint64_t bytes = 0;
    for (const Shared& segment : segments_) bytes += segment->size();
    return bytes;
}

void SegmentList::add(Shared segment) {
    CHECK(segments_.empty() || segments_.back()->base() < segment->base(),
          "bases of segments rise");
    if (!segments_.empty()) segments_.back()->set_sealed(true);
    segments_.push_back(std::move(segment));
    ++generation_;
}

SegmentList::Shared SegmentList::take_first() {
    ++generation_;
    Shared first = std::move(segments_.front());
    segments_.erase(segments_.begin());
    return first;
}

SegmentList::Shared SegmentList::take_last() {
    ++generation_;
    Shared last = std::move(segments_.back());
    segments_.pop_back();
    if (!segments_.empty()) segments_.back()->set_sealed(false);
    return last;
}

std::vector<SegmentList::Shared> SegmentList::cut_behind(const Segment& last) {
    CHECK(holds(last), "a log is cut in a segment that it has");
    ++cuts_;
    ++generation_;
    std::vector<Shared> removed;
    while (segments_.back().get() != &last) removed.push_back(take_last());
    return removed;
}

void SegmentList::replace(const std::vector<Shared>& old, Shared fresh) {
    ++generation_;
    const auto first = std::ranges::find(segments_, old.front());
    CHECK(static_cast<size_t>(segments_.end() - first) > old.size() &&
              std::equal(old.begin(), old.end(), first),
          "closed neighbours are replaced");
    fresh->set_sealed(true);
    *first = std::move(fresh);
    segments_.erase(std::next(first), first + static_cast<ptrdiff_t>(old.size()));
}

void SegmentList::clear() {
    ++generation_;
    segments_.clear();
}

}  // namespace ottla::storage
