// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/orphans.h"

#include <algorithm>
#include <optional>
#include <string>

#include "remote/backup/layout.h"
#include "remote/format/segment_objects.h"

namespace ottla::remote {

void OrphanFinder::apply(const MetadataEvent& event) {
    topics_with_events_.insert(event.partition.topic_id);
    if (event.kind == MetadataEvent::Kind::add_segment)
        segments_.emplace(event.segment.id, event.segment.state);
    const auto found = segments_.find(event.segment.id);
    if (event.kind != MetadataEvent::Kind::update_segment || found == segments_.end()) return;
    if (event.segment.state != SegmentState::delete_finished) {
        found->second = std::max(found->second, event.segment.state);
    } else if (found->second == SegmentState::delete_started) {
        segments_.erase(found);
    }
}

OrphanFinder::Verdict OrphanFinder::judge(std::string_view key) const {
    // A folder store writes KEY.<16 digits>.tmp first.
    constexpr size_t kTemporarySuffixLength = 21;
    const bool is_temporary = key.ends_with(".tmp") && key.size() > kTemporarySuffixLength;
    if (is_temporary) key.remove_suffix(kTemporarySuffixLength);
    if (key.starts_with(".ottla/") && is_temporary) return Verdict::orphan;
    if (key.starts_with(kPartitionsFolder)) {
        const auto topic = topic_of_key(key);
        return topic && !topics_.contains(*topic) ? Verdict::unknown_topic : Verdict::keep;
    }
    const auto ids = parse_segment_key(key);
    if (!ids) return Verdict::keep;
    if (const auto found = segments_.find(ids->id); found != segments_.end())
        return is_temporary && found->second != SegmentState::copy_started ? Verdict::orphan
                                                                           : Verdict::keep;
    return topics_.contains(ids->partition.topic_id) ||
                   topics_with_events_.contains(ids->partition.topic_id)
               ? Verdict::orphan
               : Verdict::unknown_topic;
}

}  // namespace ottla::remote
