// SPDX-License-Identifier: Apache-2.0
#include "features/backup/segment_audit.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "ottla/workers.h"
#include "remote/format/segment_objects.h"

namespace ottla::backup {

namespace {

class SegmentChecklist {
public:
    explicit SegmentChecklist(const std::vector<broker::StoredSegments>& expected) {
        for (const broker::StoredSegments& some : expected)
            std::ranges::copy(some, std::back_inserter(segments_));
        std::ranges::sort(segments_, {}, &broker::StoredSegment::id);
        listed_objects_.resize(segments_.size());
    }

    void tick_off(const ObjectInfo& object, ForgottenSegments& forgotten) {
        const auto name = remote::parse_segment_key(object.key);
        if (!name) return;
        const auto found =
            std::ranges::lower_bound(segments_, name->id, {}, &broker::StoredSegment::id);
        if (found == segments_.end() || found->id != name->id)
            return forgotten.consider(*name, object);
        if (!object.key.ends_with(".log") || !found->log_bytes || found->log_bytes == object.size)
            ++listed_objects_[static_cast<size_t>(found - segments_.begin())];
    }

    [[nodiscard]] broker::StoredSegments unlisted() const {
        constexpr uint8_t kObjectsPerSegment = 3;
        broker::StoredSegments found;
        for (size_t i = 0; i < segments_.size(); ++i) {
            if (listed_objects_[i] < kObjectsPerSegment) found.push_back(segments_[i]);
        }
        return found;
    }

private:
    std::vector<broker::StoredSegment> segments_;
    std::vector<uint8_t> listed_objects_;
};

}  // namespace

Task<Result<UnlistedSegments>> find_unlisted_segments(remote::BackupStore& store,
                                                      std::vector<broker::StoredSegments> expected,
                                                      ForgottenSegments& forgotten) {
    UnlistedSegments result;
    auto is_needless = [&] {
        return std::ranges::all_of(expected, [](const auto& some) { return some.empty(); }) &&
               !forgotten.may_exist();
    };
    const bool skips = co_await run_on_worker(store.runtime(), is_needless);
    if (skips) co_return result;
    auto make = [&expected] { return SegmentChecklist(std::exchange(expected, {})); };
    SegmentChecklist checklist = co_await run_on_worker(store.runtime(), make);
    ObjectPage page;
    auto compare = [&] {
        for (const ObjectInfo& object : page.objects) checklist.tick_off(object, forgotten);
        return page.next.empty() ? checklist.unlisted() : broker::StoredSegments();
    };
    do {
        CO_TRY(page, co_await store.list_page("", page.next));
        ++result.requests;
        result.segments = co_await run_on_worker(store.runtime(), compare);
    } while (!page.next.empty());
    co_return result;
}

remote::MissingSegments named_by_points(const broker::StoredSegments& unlisted,
                                        const remote::RestorePoint& newest) {
    remote::MissingSegments missing;
    for (const broker::StoredSegment& segment : unlisted) {
        const remote::PartitionId id{segment.partition.topic_id, segment.partition.index};
        if (segment.end <= newest.kept_start(id)) continue;
        remote::MissingRange& range =
            missing.try_emplace(id, segment.start, segment.end, segment.id).first->second;
        range.start = std::min(range.start, segment.start);
        if (segment.end > range.end) range = {range.start, segment.end, segment.id};
    }
    return missing;
}

}  // namespace ottla::backup
