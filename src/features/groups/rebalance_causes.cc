// SPDX-License-Identifier: Apache-2.0
#include "features/groups/rebalance_causes.h"

#include <fmt/chrono.h>

#include "base/printable.h"

namespace ottla::coordinator {

namespace {

constexpr size_t kKept = 8;
/// Clients choose member ids and reasons, and one cause can name many members.
constexpr size_t kMaxTextBytes = 500;

}  // namespace

std::string_view name_of(RebalanceKind kind) {
    switch (kind) {
        case RebalanceKind::member_joined: return "member_joined";
        case RebalanceKind::member_rejoined: return "member_rejoined";
        case RebalanceKind::member_left: return "member_left";
        case RebalanceKind::session_timeout: return "session_timeout";
        case RebalanceKind::rebalance_timeout: return "rebalance_timeout";
        case RebalanceKind::subscription_changed: return "subscription_changed";
        case RebalanceKind::topics_changed: return "topics_changed";
        case RebalanceKind::coordinator: break;
    }
    return "coordinator";
}

void RebalanceCauses::add(const RebalanceCause& cause, WallTime when) {
    ++counts_[cause.kind];
    if (last_.size() == kKept) last_.erase(last_.begin());
    last_.push_back(fmt::format("{:%FT%TZ} {} {}", fmt::gmtime(when.value() / 1000),
                                name_of(cause.kind), printable(cause.text, kMaxTextBytes)));
}

}  // namespace ottla::coordinator
