// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/replay_plan.h"

#include <algorithm>
#include <utility>

#include "records/batch.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

/// The sizes of the segments of a catalogue entry, with what earlier replays have added.
std::map<Offset, uint64_t> sizes_in(const CatalogueEntry& entry) {
    std::map<Offset, uint64_t> sizes;
    for (const SegmentEntry& one : entry.segments) sizes[one.base] = one.bytes;
    for (const GrownSegment& one : entry.grown) sizes[one.base] = one.bytes;
    return sizes;
}

}  // namespace

ReplayPlan::ReplayPlan(JournaledLog log, const KnownLogs& known, bool is_guarded)
    : log_(std::move(log)), is_guarded_(is_guarded) {
    if (!is_live()) return;
    const JournaledLog::Identity& identity = log_.identity();
    known_ = known.of_declared({.name = identity.name,
                                .topic_id = identity.topic_id,
                                .instance = identity.instance,
                                .journal_id = identity.journal_id,
                                .created = identity.was_created});
    has_valid_snapshot_ = is_guarded_ && known_ && is_snapshot_valid(*known_);
}

bool ReplayPlan::is_live() const {
    return log_.deletion() == JournaledLog::Deletion::none && !log_.identity().is_copy;
}

bool ReplayPlan::touches_folder() const {
    return log_.has_end() || log_.has_moved_start() || !log_.identity().former_folder.empty();
}

/// The journal must have all that the snapshot shows, and nothing later may take that back.
bool ReplayPlan::is_snapshot_valid(const CatalogueEntry& entry) const {
    if (!entry.whole || log_.rewrites().newest_group >= entry.group) return false;
    const std::map<Offset, uint64_t> shown = sizes_in(entry);
    const Offset last = shown.rbegin()->first;
    for (const auto& [base, segment] : log_.segments()) {
        if (base < shown.begin()->first) continue;  // It lies below the log start.
        const auto at = shown.find(base);
        if (at == shown.end() ? base < last : segment.size() < at->second) return false;
        if (base < last && segment.size() != at->second) return false;
    }
    return !log_.has_end() || log_.shape().tail().base >= last;
}

/// The catalogue may know a start that the journal has lost, because on a full disk it does not wait for the journal.
Offset ReplayPlan::local_start() const {
    return std::max(log_.shape().local_start(), known_ ? known_->log_start : kNoOffset);
}

Offset ReplayPlan::lowest_cut() const {
    return log_.rewrites().lowest_end.value_or(Offset{INT64_MAX});
}

bool ReplayPlan::is_below_start(Offset base) const {
    const auto next = log_.segments().upper_bound(base);
    return next != log_.segments().end() && next->first <= local_start();
}

std::optional<SegmentWrite> ReplayPlan::write_of(const JournalEntry& entry,
                                                 uint64_t ordinal) const {
    const std::optional<SegmentWrite> write = log_.surviving(entry, ordinal);
    if (!write || is_below_start(entry.segment_base)) return std::nullopt;
    const Offset end =
        entry.kind == EntryKind::direct ? entry.offset : BatchView(entry.batch).offset_end();
    const bool is_synced = has_valid_snapshot_ && end <= known_->recovery_point;
    return is_synced ? std::nullopt : write;
}

bool ReplayPlan::checks_tails() const {
    return !is_guarded_ || (!log_.rewrites().lowest_end && !log_.writes_direct());
}

/// A valid snapshot knows every file, except those of what is younger or on its way out.
bool ReplayPlan::needs_listing() const {
    if (!has_valid_snapshot_) return log_.has_end();
    const bool has_rolled =
        log_.has_end() && log_.shape().tail().base > known_->segments.back().base;
    // The end of a move writes a producer snapshot.
    const bool has_moved = !log_.identity().former_folder.empty();
    return has_rolled || has_moved || log_.rewrites().lowest_end || log_.has_moved_start();
}

/// A power cut may bring back the name of such a segment.
bool ReplayPlan::was_truncated_away(Offset base) const {
    const std::optional<Offset> from = log_.rewrites().removed_from;
    return is_guarded_ && from && base >= *from && !log_.segments().contains(base);
}

bool ReplayPlan::is_foreign(Offset base) const {
    return log_.has_end() && base > log_.shape().tail().base && !was_truncated_away(base);
}

/// The base of the segment that holds the local start.
Offset ReplayPlan::first_kept() const {
    Offset first = known_->segments.front().base;
    const auto consider = [&first, start = local_start()](Offset base) {
        if (base <= start) first = std::max(first, base);
    };
    for (const auto& [base, size] : sizes_in(*known_)) consider(base);
    for (const auto& [base, segment] : log_.segments()) consider(base);
    return first;
}

/// The first segment that loses its index files is the first one that the journal has written to, but none that ends
/// below the recovery point and every truncation. Such a segment was indexed and synced with the same bytes.
Offset ReplayPlan::first_unindexed(std::span<const std::string> listing,
                                   std::optional<Offset> first_written) const {
    const Offset last = log_.shape().tail().base;
    Offset first = std::min(first_written.value_or(last), last);
    if (log_.writes_direct() && !log_.segments().empty())
        first = std::min(first, log_.segments().begin()->first);
    if (!known_) return first;
    const Offset synced_end = std::min(known_->recovery_point, lowest_cut());
    for (const std::string& name : listing) {
        const auto base = parse_offset_file(name, kLogSuffix);
        if (base && *base < synced_end) first = std::max(first, *base);
    }
    return first;
}

bool ReplayPlan::is_outdated(const std::string& name, Offset first) const {
    if (const auto base = parse_offset_file(name, kLogSuffix))
        return was_truncated_away(*base) || (has_valid_snapshot_ && *base < first);
    if (const auto offset = parse_offset_file(name, kSnapshotSuffix)) {
        // Nothing else knows the producers of a remote part. A restart of the log drops both.
        const Offset known_start =
            known_ ? known_->tiered_start.value_or(known_->log_start) : kNoOffset;
        const bool is_tiered = std::max(log_.shape().log_start(), known_start) < local_start();
        if (is_tiered && *offset == local_start()) return false;
        // Above a truncation it may be the one from before, whose name a power cut has brought back.
        if (*offset > lowest_cut()) return true;
        return has_valid_snapshot_ &&
               (*offset < first || !std::ranges::binary_search(known_->snapshots, *offset));
    }
    for (const std::string_view suffix :
         {kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix}) {
        const auto base = parse_offset_file(name, suffix);
        if (!base) continue;
        if (!has_valid_snapshot_) return *base >= first;
        const auto shown = std::ranges::find(known_->segments, *base, &SegmentEntry::base);
        return *base < first || shown == known_->segments.end() ||
               (suffix == kTransactionIndexSuffix && !shown->finished);
    }
    return false;
}

std::vector<std::string> ReplayPlan::outdated_files(std::span<const std::string> listing,
                                                    std::optional<Offset> first_written) const {
    const Offset first =
        has_valid_snapshot_ ? first_kept() : first_unindexed(listing, first_written);
    std::vector<std::string> names;
    for (const std::string& name : listing) {
        if (is_outdated(name, first)) names.push_back(name);
    }
    return names;
}

std::vector<SegmentPosition> ReplayPlan::segment_ends() const {
    std::vector<SegmentPosition> ends;
    for (const auto& [base, segment] : log_.segments()) {
        if (!is_below_start(base)) ends.push_back({base, segment.size()});
    }
    return ends;
}

bool ReplayPlan::was_closed(Offset base) const {
    return has_valid_snapshot_ && !log_.rewrites().lowest_end &&
           base < known_->segments.back().base;
}

ReplayedLog ReplayPlan::result() const {
    ReplayedLog found{.topic_id = log_.identity().topic_id,
                      .created = log_.identity().was_created,
                      .log_start = log_.shape().local_start(),
                      .tiered_start = log_.shape().log_start()};
    if (known_) found.end = known_->known_end();
    if (log_.has_end()) found.end = log_.shape().end();
    if (!has_valid_snapshot_) found.cut = log_.rewrites().lowest_end;
    if (!known_) return found;
    const Offset cut = lowest_cut();
    CatalogueEntry entry = *known_;
    entry.whole = has_valid_snapshot_;
    entry.log_end.reset();
    if ((known_->whole && !has_valid_snapshot_) || known_->epochs_known) {
        found.epochs = entry.epochs;
        std::erase_if(*found.epochs, [cut](const EpochStart& one) { return one.start >= cut; });
    }
    std::erase_if(entry.snapshots, [cut](Offset one) { return one > cut; });
    const Offset last = entry.segments.empty() ? Offset{0} : entry.segments.back().base;
    std::map<Offset, uint64_t> grown;
    for (const GrownSegment& one : entry.grown) grown[one.base] = one.bytes;
    for (const auto& [base, segment] : log_.segments()) {
        if (base >= last) grown[base] = segment.size();
    }
    entry.grown.clear();
    for (const auto& [base, bytes] : grown) entry.grown.push_back({base, bytes});
    found.known = std::make_shared<const CatalogueEntry>(std::move(entry));
    return found;
}

}  // namespace ottla::storage
