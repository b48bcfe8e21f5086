// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/iso_time.h"
#include "base/printable.h"
#include "base/settings/object_store.h"
#include "base/settings/remote_storage.h"
#include "metadata/extensions.h"

namespace ottla::remote {

namespace {

using FindingKind = BackupFinding::Kind;
using EvidenceSource = PartitionEvidence::Source;

constexpr size_t kNamesPerLine = 20;
constexpr size_t kMaxRepeatingGroups = 5;

/// In the order of the kinds.
constexpr std::array<std::string_view, 12> kKindLabels = {
    "later records", "later compacted records",
    "other history", "later segments",
    "not whole",     "behind",
    "lagging",       "left out",
    "held back",     "may skip",
    "held back",     "held back"};

int64_t age_at(WallTime now, WallTime since) {
    return now == kNoTimestamp || since == kNoTimestamp
               ? 0
               : std::max<int64_t>(now.value() - since.value(), 0);
}

BackupFinding& add_finding(FindingKind kind,
                           const PartitionEvidence& partition,
                           std::vector<BackupFinding>& findings) {
    return findings.emplace_back(BackupFinding{.kind = kind,
                                               .subject = partition.topic,
                                               .partition = partition.index,
                                               .from = partition.end,
                                               .end = partition.end});
}

void judge_stored_records(const PartitionEvidence& partition,
                          std::vector<BackupFinding>& findings) {
    const auto add = [&](FindingKind kind, Offset end, bool needs_choice, std::string reason = {}) {
        BackupFinding& finding = add_finding(kind, partition, findings);
        finding.end = std::max(end, finding.from);
        finding.needs_choice = needs_choice;
        finding.reason = std::move(reason);
    };
    const auto& [end, other_end] = partition.later;
    if (!partition.abandoned.empty())
        add(FindingKind::later_segments, end, true, partition.abandoned);
    if (!partition.missing.empty()) add(FindingKind::missing_part, end, true, partition.missing);
    if (partition.source == EvidenceSource::copy ||
        partition.coverage.topic == Coverage::Topic::compacted) {
        // Schemas are of the point's time, like settings.
        if (end > partition.end || other_end > Offset{0})
            add(FindingKind::later_compacted, end,
                !partition.reattaches && partition.topic != metadata::kSchemasTopic);
        return;
    }
    if (end > partition.end && partition.missing.empty())
        add(FindingKind::later_records, end, true);
    // Without a tail, `abandoned` has the segments of the other history that reach further.
    if (other_end > Offset{0})
        add(FindingKind::other_history, other_end, partition.source != EvidenceSource::segments);
}

void judge_age(const PartitionEvidence& partition,
               int64_t max_lag_ms,
               std::vector<BackupFinding>& findings) {
    const auto add = [&](FindingKind kind, WallTime since) -> BackupFinding& {
        BackupFinding& finding = add_finding(kind, partition, findings);
        finding.since = since;
        finding.age_ms = age_at(partition.expected, since);
        return finding;
    };
    if (partition.is_unfinished) {
        add(FindingKind::behind, partition.as_of).reason =
            "which were still being copied or behind an open transaction";
    } else if (age_at(partition.expected, partition.as_of) > max_lag_ms) {
        add(FindingKind::behind, partition.as_of);
    } else if (partition.later.end <= partition.end && partition.expected != kNoTimestamp) {
        if (partition.lacks_records) {
            add(FindingKind::lagging, partition.as_of).reason = "lacks records that were";
        } else if (partition.as_of < partition.confirmation_due) {
            add(FindingKind::lagging, partition.as_of).reason =
                "was not confirmed by their leaders, and may lack what was";
        }
    }
    if (age_at(partition.expected, partition.held_since) > max_lag_ms + kMaxOffsetHoldMs)
        add(FindingKind::held_offsets, partition.held_since);
}

std::string left_out_reason(const PartitionEvidence& partition) {
    std::string text = "come back empty";
    if (partition.source == EvidenceSource::segments)
        text = "come back only with their remote segments";
    if (partition.source == EvidenceSource::copy) text = "come back with an earlier copy";
    if (!partition.coverage.excluded_by.empty())
        text += fmt::format(", because of {}", partition.coverage.excluded_by);
    return text;
}

/// All findings of one kind and reason about one topic or group.
struct FindingSubject {
    std::string name;
    int64_t offsets = 0;
    int64_t age_ms = 0;
    WallTime since = kNoTimestamp;
    std::string detail;

    [[nodiscard]] std::string text() const {
        constexpr size_t kMaxNameLength = 300;
        const std::string shown = printable(name, kMaxNameLength);
        if (!detail.empty()) return fmt::format("{} ({})", shown, detail);
        if (since != kNoTimestamp)
            return fmt::format("{} ({}, since {})", shown, age_text(age_ms),
                               format_date_time(since));
        return offsets > 0 ? fmt::format("{} ({} offsets)", shown, offsets) : shown;
    }
};

bool has_own_reason(FindingKind kind) {
    return kind == FindingKind::later_segments || kind == FindingKind::missing_part;
}

/// Nothing is known to be missing, and no confirmation is overdue.
bool is_silence(FindingKind kind, std::string_view reason) {
    return kind == FindingKind::lagging && reason.empty();
}

size_t max_names_of(FindingKind kind, std::string_view reason) {
    return kind == FindingKind::group_repeats && reason.empty() ? kMaxRepeatingGroups : SIZE_MAX;
}

std::string sentence_of(FindingKind kind, std::string_view reason, size_t count) {
    switch (kind) {
        case FindingKind::later_records:
            return fmt::format(
                "the store has later records of {} topic(s), which come back only with --reattach",
                count);
        case FindingKind::later_compacted:
            return fmt::format(
                "the store has later records of {} compacted topic(s), which stay as they were "
                "at the point",
                count);
        case FindingKind::other_history:
            return fmt::format(
                "the store has records of {} topic(s) that were written after a loss or another "
                "restore, and do not fit this point",
                count);
        case FindingKind::later_segments:
            return fmt::format("segments of {} partition(s) are not restored", count);
        case FindingKind::missing_part:
            return fmt::format("the later records of {} partition(s) are not whole", count);
        case FindingKind::behind:
            if (!reason.empty())
                return fmt::format("partitions of {} topic(s) lack their newest records, {}", count,
                                   reason);
            return fmt::format(
                "the backup of {} topic(s) is behind, and lacks what was written in that time",
                count);
        case FindingKind::lagging:
            if (is_silence(kind, reason))
                return fmt::format(
                    "{} topic(s) have no recent report, so anything that was written in that time "
                    "is missing (their leaders were idle or cut off)",
                    count);
            return fmt::format("the backup of {} topic(s) {} written in that time", count, reason);
        case FindingKind::left_out:
            return fmt::format("partitions of {} topic(s) {}", count, reason);
        case FindingKind::held_offsets:
            return "committed offsets still wait for the backup of a partition, so groups may "
                   "repeat or skip input";
        case FindingKind::group_may_skip:
            return fmt::format("{} group(s) may skip input whose output is missing, because {}",
                               count, reason);
        case FindingKind::group_held:
            return fmt::format("{} group(s) are held back {}", count, reason);
        case FindingKind::group_repeats:
            return fmt::format("{} group(s) are held back, and repeat their last input{}", count,
                               reason);
    }
    return {};
}

/// A healthy backup holds back every busy group, and a busy partition may lag by a round or two.
bool is_unusual(FindingKind kind, int64_t max_age_ms) {
    constexpr int64_t kMaxUsualLagMs = 60'000;
    return kind != FindingKind::group_repeats &&
           (kind != FindingKind::lagging || max_age_ms > kMaxUsualLagMs);
}

}  // namespace

int64_t backup_interval_ms(const Settings& settings) {
    // With the time for a report to reach a point, a restore lacks at most 30 s.
    constexpr int64_t kMaxDefaultMs = 20'000;
    const int64_t interval =
        settings.is_set(setting::kOttlaBackupIntervalMs)
            ? settings.number(setting::kOttlaBackupIntervalMs)
            : std::min(settings.number(setting::kRemoteLogManagerTaskIntervalMs), kMaxDefaultMs);
    return std::max<int64_t>(interval, 20);
}

int64_t confirmation_interval_ms(const Settings& settings) {
    return std::clamp<int64_t>(10 * backup_interval_ms(settings), 5'000, 300'000);
}

int64_t max_normal_lag_ms(const Settings& settings) {
    // A large point delays the next one by up to this time.
    constexpr int64_t kMaxPointPauseMs = 15'000;
    return confirmation_interval_ms(settings) + (5 * backup_interval_ms(settings)) +
           kMaxPointPauseMs;
}

WallTime last_due_confirmation(const Settings& settings, WallTime point) {
    const int64_t interval = confirmation_interval_ms(settings);
    const int64_t time = point.value() - (max_normal_lag_ms(settings) - interval);
    return WallTime{time - (time % interval)};
}

void judge_partition(const PartitionEvidence& partition,
                     int64_t max_lag_ms,
                     std::vector<BackupFinding>& findings) {
    const Coverage& coverage = partition.coverage;
    if (coverage.topic == Coverage::Topic::rebuilt) return;
    const bool is_state = coverage.topic == Coverage::Topic::state;
    if (!is_state) judge_stored_records(partition, findings);
    if (partition.is_later) return;
    if (partition.source == EvidenceSource::tail ||
        (partition.source == EvidenceSource::copy && coverage.is_copied())) {
        judge_age(partition, max_lag_ms, findings);
    } else if (!is_state || partition.expected != kNoTimestamp) {
        BackupFinding& finding = add_finding(FindingKind::left_out, partition, findings);
        finding.reason = left_out_reason(partition);
        if (partition.source != EvidenceSource::none || partition.expected == kNoTimestamp) return;
        finding.since = partition.as_of;
        finding.age_ms = age_at(partition.expected, partition.as_of);
    }
}

void judge_group(const std::string& name,
                 const GroupEvidence& group,
                 WallTime point,
                 std::vector<BackupFinding>& findings) {
    const auto add = [&](FindingKind kind, std::string reason, WallTime since = kNoTimestamp) {
        findings.push_back({.kind = kind,
                            .subject = name,
                            .since = since,
                            .age_ms = age_at(point, since),
                            .reason = std::move(reason)});
    };
    if (group.has_reached_bound) {
        add(FindingKind::group_may_skip,
            "their offsets have reached the bound of being held back for " +
                age_text(kMaxOffsetHoldMs));
    } else if (group.was_reset) {
        add(FindingKind::group_may_skip, "they were reset just before the point");
    }
    const std::string advice =
        group.may_be_reset
            ? " (if a tool has just reset them, repeat that with `ottla group reset-offsets`)"
            : "";
    if (group.is_at_log_start) {
        add(FindingKind::group_held,
            "to the log start, because they have no earlier offset" + advice);
    } else if (age_at(point, group.withheld_since) > kMaxOffsetHoldMs) {
        add(FindingKind::group_held, "beyond the bound, because they commit in transactions",
            group.withheld_since);
    } else if (group.withheld_since != kNoTimestamp) {
        add(FindingKind::group_repeats, advice, group.withheld_since);
    }
}

std::vector<FindingText> describe_findings(std::span<const BackupFinding> findings,
                                           size_t max_names,
                                           std::string_view more) {
    std::map<std::pair<FindingKind, std::string_view>, std::map<std::string, FindingSubject>> all;
    for (const BackupFinding& finding : findings) {
        const bool is_single = has_own_reason(finding.kind);
        const std::string name =
            is_single ? fmt::format("{}-{}", finding.subject, finding.partition.value())
                      : finding.subject;
        FindingSubject& subject =
            all[{finding.kind, is_single ? std::string_view() : finding.reason}][name];
        subject.name = name;
        if (is_single) subject.detail = finding.reason;
        if (finding.kind != FindingKind::other_history)
            subject.offsets += finding.end - finding.from;
        if (finding.age_ms < subject.age_ms) continue;
        subject.age_ms = finding.age_ms;
        subject.since = finding.since;
    }
    std::vector<FindingText> lines;
    for (const auto& [key, by_name] : all) {
        const auto& [kind, reason] = key;
        std::vector<const FindingSubject*> subjects;
        for (const auto& [name, subject] : by_name) subjects.push_back(&subject);
        std::ranges::sort(subjects, {}, [](const FindingSubject* one) {
            return std::tuple(-one->age_ms, -one->offsets, std::string_view(one->name));
        });
        const std::string sentence = sentence_of(kind, reason, subjects.size());
        const size_t shown = std::min({subjects.size(), max_names, max_names_of(kind, reason)});
        const bool is_silent = is_silence(kind, reason);
        const std::string_view label =
            is_silent ? "silent" : kKindLabels.at(std::to_underlying(kind));
        for (size_t first = 0; first < shown; first += kNamesPerLine) {
            const size_t end = std::min(first + kNamesPerLine, shown);
            std::vector<std::string> names;
            for (size_t i = first; i < end; ++i) names.push_back(subjects[i]->text());
            if (end == shown && shown < subjects.size()) names.emplace_back(more);
            const std::string list = fmt::format("{}", fmt::join(names, ", "));
            lines.push_back({fmt::format("{}: {}", sentence, list),
                             fmt::format("{}: {}", label, list),
                             !is_silent && is_unusual(kind, subjects[first]->age_ms)});
        }
    }
    return lines;
}

std::string age_text(int64_t ms) {
    const int64_t seconds = ms / 1000;
    const int64_t minutes = seconds / 60;
    if (minutes < 2) return fmt::format("{} s", seconds);
    if (minutes < 60) return fmt::format("{} min", minutes);
    return fmt::format("{} h {} min", minutes / 60, minutes % 60);
}

}  // namespace ottla::remote
