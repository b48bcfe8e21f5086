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
    if (segments_.empty()) return 0;
    if (!sealed_bytes_) {
        sealed_bytes_ = 0;
        for (size_t i = 0; i + 1 < segments_.size(); ++i) *sealed_bytes_ += segments_[i]->size();
    }
    return *sealed_bytes_ + active().size();
}

std::shared_ptr<const std::vector<SegmentList::Shared>> SegmentList::with_aborts() const {
    if (with_aborts_ != nullptr) return with_aborts_;
    std::vector<Shared> found;
    for (const Shared& segment : segments_) {
        if (segment == back() || segment->has_aborts()) found.push_back(segment);
    }
    with_aborts_ = std::make_shared<const std::vector<Shared>>(std::move(found));
    return with_aborts_;
}

void SegmentList::begin_generation() {
    ++generation_;
    sealed_bytes_.reset();
    with_aborts_.reset();
}

void SegmentList::add(Shared segment) {
    CHECK(segments_.empty() || segments_.back()->base() < segment->base(),
          "bases of segments rise");
    if (!segments_.empty()) segments_.back()->set_sealed(true);
    segments_.push_back(std::move(segment));
    begin_generation();
}

SegmentList::Shared SegmentList::take_first() {
    begin_generation();
    Shared first = std::move(segments_.front());
    segments_.erase(segments_.begin());
    return first;
}

SegmentList::Shared SegmentList::take_last() {
    begin_generation();
    Shared last = std::move(segments_.back());
    segments_.pop_back();
    if (!segments_.empty()) segments_.back()->set_sealed(false);
    return last;
}

std::vector<SegmentList::Shared> SegmentList::cut_behind(const Segment& last) {
    CHECK(holds(last), "a log is cut in a segment that it has");
    ++cuts_;
    begin_generation();
    std::vector<Shared> removed;
    while (segments_.back().get() != &last) removed.push_back(take_last());
    return removed;
}

void SegmentList::replace(const std::vector<Shared>& old, Shared fresh) {
    begin_generation();
    const auto first = std::ranges::find(segments_, old.front());
    CHECK(static_cast<size_t>(segments_.end() - first) > old.size() &&
              std::equal(old.begin(), old.end(), first),
          "closed neighbours are replaced");
    fresh->set_sealed(true);
    *first = std::move(fresh);
    segments_.erase(std::next(first), first + static_cast<ptrdiff_t>(old.size()));
}

void SegmentList::clear() {
    begin_generation();
    segments_.clear();
}

}  // namespace ottla::storage
