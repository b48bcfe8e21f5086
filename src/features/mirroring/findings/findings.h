// SPDX-License-Identifier: Apache-2.0
// The one answer to "what changes if the clients switch now?". It compares a mirror with its source
// in records, group offsets, settings, ACLs and schemas. Every command, the health check and the
// console show this list, and `promote` and `--adopt` refuse by it.
//
// It does not cover users, quotas, the settings of brokers, positions that are stored outside the
// cluster, or the output of a group in topics that no mirror of this source copies.
// pure
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/mirroring/findings/view.h"

namespace ottla::mirroring {

/// A promotion requires that the source's ends and offsets have not changed for so long.
inline constexpr Duration kStandstill = std::chrono::seconds(5);

enum class Severity : uint8_t {
    /// A promotion waits until the cause is gone.
    obstacle,
    /// Records are lost or repeated. `promote` and `--adopt` need --accept-loss.
    loss,
    /// A promotion waits for the copy to catch up.
    lag,
    /// It stops no command.
    note,
};
std::string_view severity_name(Severity severity);
/// `note` for an unknown name.
Severity severity_named(std::string_view name);

/// The kinds that other code reads. docs/MIRRORING.md lists all.
namespace finding_kind {
inline constexpr const char* kLateRecords = "late_records";
inline constexpr const char* kGroupAhead = "group_ahead";
inline constexpr const char* kGroupMoved = "group_moved";
inline constexpr const char* kGroupBeforeStart = "group_before_start";
inline constexpr const char* kGroupBeyondCopy = "group_beyond_copy";
inline constexpr const char* kGroupNotCopied = "group_not_copied";
inline constexpr const char* kGroupStale = "group_stale";
inline constexpr const char* kGroupWithoutOffset = "group_without_offset";
}  // namespace finding_kind

struct Finding {
    Severity severity = Severity::note;
    std::string kind;
    std::string text;
    std::string cure{};
    /// What it is about, if that is one topic or group.
    std::string topic{};
    std::string group{};
    /// For what could not be compared: how old the last comparison is. -1 if there was none.
    int64_t age_ms = -1;

    /// The text and the cure.
    [[nodiscard]] std::string sentence() const { return cure.empty() ? text : text + ": " + cure; }
};
using Findings = std::vector<Finding>;

/// In the order of Severity. A topic has at most one finding of a kind.
Findings find_differences(const MirrorView& view);

/// The first finding that keeps `promote` or `--adopt` from going on; null if there is none.
const Finding* first_blocker(const Findings& findings, bool accepts_loss);

/// Whether `--adopt` makes a local ACL the mirror's, which then removes it when the source lacks it.
bool is_adopted_acl(const MirrorView& view, const LocalAcl& local);

}  // namespace ottla::mirroring
