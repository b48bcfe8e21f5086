// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/findings/summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/printable.h"

namespace ottla::mirroring {

Summary Summary::of(const MirrorView& view, const Findings& findings) {
    constexpr size_t kMaxOfKind = 5;
    constexpr int64_t kLateSeconds = 60;
    Summary made;
    bool is_late = false;
    for (const TopicView& topic : view.topics) {
        if (is_vendor_topic(topic.name)) continue;
        for (const PartitionView& one : topic.partitions) {
            if (topic.state == MirrorState::promoted)
                made.offsets_after_promotion += std::clamp<int64_t>(one.lag, 0, INT32_MAX);
            is_late = is_late || (one.state == "mirroring" && one.lag_seconds >= kLateSeconds);
        }
    }
    std::map<std::string_view, size_t> counts;
    for (const Finding& one : findings) {
        if (one.severity == Severity::loss) ++made.losses;
        // Another mirror of the source counts its own groups.
        if ((one.kind == finding_kind::kGroupAhead || one.kind == finding_kind::kGroupMoved) &&
            view.sync.groups.contains(one.group))
            ++made.groups;
        if (one.severity == Severity::lag && !is_late) continue;
        if (++counts[one.kind] > kMaxOfKind) {
            ++made.omitted;
        } else {
            made.shown.push_back(one);
        }
    }
    return made;
}

std::vector<health::Condition> warnings_of(const std::map<std::string, const Summary*>& summaries) {
    constexpr size_t kMaxWarnings = 30;
    constexpr size_t kMaxTextBytes = 1000;
    std::vector<health::Condition> warnings;
    size_t omitted = 0;
    std::multimap<Severity, std::pair<std::string_view, const Finding*>> by_severity;
    for (const auto& [mirror, summary] : summaries) {
        omitted += summary->omitted;
        for (const Finding& one : summary->shown)
            by_severity.emplace(one.severity, std::pair(std::string_view(mirror), &one));
    }
    for (const auto& [severity, found] : by_severity) {
        if (warnings.size() == kMaxWarnings) break;
        const auto& [mirror, one] = found;
        warnings.push_back(
            {.kind = "mirror",
             .text = fmt::format("mirror {}: {}", mirror, printable(one->text, kMaxTextBytes)),
             .advice = one->cure.empty() ? fmt::format("see `ottla mirror describe {}`", mirror)
                                         : one->cure});
    }
    omitted += by_severity.size() - warnings.size();
    if (omitted > 0)
        warnings.push_back({.kind = "mirror",
                            .text = fmt::format("the mirrors have {} more finding(s)", omitted),
                            .advice = "see `ottla mirror describe NAME --findings`"});
    return warnings;
}

}  // namespace ottla::mirroring
