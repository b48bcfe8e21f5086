// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/orphans.h"

#include <algorithm>
#include <optional>
#include <string>

#include "base/numbers.h"
#include "base/uuid.h"
#include "remote/backup/layout.h"
#include "remote/format/segment_objects.h"

namespace ottla::remote {

namespace {

constexpr size_t kUuidLength = 22;
constexpr size_t kOffsetDigits = 20;

struct SegmentIds {
    Uuid topic;
    Uuid segment;
};

/// The inverse of keys_of.
std::optional<SegmentIds> parse_segment_key(std::string_view key) {
    const size_t first = key.find('/');
    const size_t last = key.rfind('/');
    if (first == last || first <= kUuidLength || key.size() - last < kOffsetDigits + kUuidLength)
        return std::nullopt;
    const RemotePartition partition{
        std::string(key.substr(0, first - kUuidLength - 1)),
        parse_uuid(key.substr(first - kUuidLength, kUuidLength)).value_or(Uuid()),
        PartitionIndex{whole_number<int32_t>(key.substr(first + 1, last - first - 1)).value_or(0)}};
    RemoteSegment segment;
    segment.start = Offset{whole_number<int64_t>(key.substr(last + 1, kOffsetDigits)).value_or(0)};
    segment.id = parse_uuid(key.substr(last + kOffsetDigits + 2, kUuidLength)).value_or(Uuid());
    const SegmentKeys keys = keys_of(partition, segment);
    if (key != keys.log && key != keys.indexes && key != keys.manifest) return std::nullopt;
    return SegmentIds{partition.topic_id, segment.id};
}

}  // namespace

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
        const auto topic =
            parse_uuid(key.substr(std::string_view(kPartitionsFolder).size(), kUuidLength));
        return topic && version_of(key) && !topics_.contains(*topic) ? Verdict::unknown_topic
                                                                     : Verdict::keep;
    }
    const auto ids = parse_segment_key(key);
    if (!ids) return Verdict::keep;
    if (const auto found = segments_.find(ids->segment); found != segments_.end())
        return is_temporary && found->second != SegmentState::copy_started ? Verdict::orphan
                                                                           : Verdict::keep;
    return topics_.contains(ids->topic) || topics_with_events_.contains(ids->topic)
               ? Verdict::orphan
               : Verdict::unknown_topic;
}

}  // namespace ottla::remote
