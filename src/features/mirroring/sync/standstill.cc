// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/standstill.h"

#include <fmt/format.h>

#include "base/printable.h"

namespace ottla::mirroring {
namespace {

/// Names a partition or group that differs; empty if none does.
std::string what_moved(const MetadataImage& image,
                       const OffsetReading& before,
                       const OffsetReading& now) {
    if (before.ends.size() != now.ends.size() || before.groups.size() != now.groups.size())
        return "the topics and groups";
    for (const auto& [key, end] : now.ends) {
        if (before.ends.contains(key) && before.ends.at(key) == end) continue;
        const metadata::TopicPtr topic = image.topic(key.topic_id);
        return fmt::format("the records of {}-{}", topic ? topic->name : "", key.index.value());
    }
    const auto position = [](const broker::MirroredOffset& one) {
        return std::pair(one.partition, one.offset);
    };
    for (size_t i = 0; i < now.groups.size(); ++i) {
        if (before.groups[i].id != now.groups[i].id ||
            !std::ranges::equal(before.groups[i].offsets, now.groups[i].offsets, {}, position,
                                position))
            return "the offsets of group " + in_quotes(now.groups[i].id);
    }
    return {};
}

}  // namespace

void Standstill::observe(const MetadataImage& image, const OffsetReading& reading, Instant now) {
    std::string moved = what_moved(image, reading_, reading);
    if (moved.empty() && !moved_.empty()) return;
    reading_ = reading;
    moved_ = moved.empty() ? "the topics" : std::move(moved);
    since_ = now;
}

void Standstill::note_request(Instant arrived_at, Duration timeout) {
    constexpr Duration kMaxTransitTime = std::chrono::seconds(3);
    const Instant deadline = arrived_at + timeout;
    if (timeout >= timeout_ || std::chrono::abs(deadline - deadline_) > kMaxTransitTime)
        began_at_ = arrived_at;
    timeout_ = timeout;
    deadline_ = deadline;
}

}  // namespace ottla::mirroring
