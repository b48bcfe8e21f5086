// SPDX-License-Identifier: Apache-2.0
// ReplayPlan: what a replay does to the files of one log, decided from its journal entries (journaled_log.h) and its
// catalogue entry. LogReplay carries it out.
//
// The catalogue's snapshot of the log stays valid if no later entry takes back or exchanges what it shows. The replay
// then only adds to it (`grown`), and the log is loaded without a scan. Otherwise the log is loaded from its files,
// and the replay removes the index files and producer snapshots that it cannot vouch for.
// pure
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/directory/journaled_log.h"
#include "storage/directory/known_logs.h"

namespace ottla::storage {

/// What a replay has found out about one log.
struct ReplayedLog {
    Uuid topic_id;
    /// The journal has its creation, so what the checkpoint files say about its name is older.
    bool created = false;
    /// Its catalogue entry, or null. It is `whole` only if it is still valid, with `grown`.
    KnownLogs::Entry known;
    /// If the entry is not whole: its leader epochs below every truncation.
    std::optional<std::vector<EpochStart>> epochs;
    /// The local start, and the start of both tiers. kNoOffset: the journal does not tell.
    Offset log_start = kNoOffset;
    Offset tiered_start = kNoOffset;
    /// The log end, if the journal or the catalogue tells it.
    std::optional<Offset> end;
    /// The lowest end of a truncation that `known` does not reflect. A recovery point above it is void.
    std::optional<Offset> cut;
    /// The bases of the segments whose files are gone, and of which the journal has only a part.
    std::vector<Offset> absent_segments;
};

class ReplayPlan {
public:
    /// `is_guarded`: the guard was in place, so no other program has written to the directory.
    ReplayPlan(JournaledLog log, const KnownLogs& known, bool is_guarded);

    [[nodiscard]] const JournaledLog& log() const { return log_; }
    /// The log exists after the replay: it is neither deleted nor the copy of a move.
    [[nodiscard]] bool is_live() const;
    /// Its folder is needed, or has to be renamed.
    [[nodiscard]] bool touches_folder() const;
    /// What has to be written of an entry. Its log is live.
    [[nodiscard]] std::optional<SegmentWrite> write_of(const JournalEntry& entry,
                                                       uint64_t ordinal) const;
    /// Whether bytes behind the end of a segment have to be explained.
    [[nodiscard]] bool checks_tails() const;

    /// The folder may hold files that have to go.
    [[nodiscard]] bool needs_listing() const;
    /// Those among the names of its files. `first_written`: the first segment that the replay has written to.
    [[nodiscard]] std::vector<std::string> outdated_files(
        std::span<const std::string> listing, std::optional<Offset> first_written) const;
    /// A segment behind the log's end that is not outdated: another program has written it.
    [[nodiscard]] bool is_foreign(Offset base) const;
    /// The sizes that segments must get. It leaves out the segments that retention has deleted.
    [[nodiscard]] std::vector<SegmentPosition> segment_ends() const;
    /// The segment has its size already, unless the replay has written to it.
    [[nodiscard]] bool was_closed(Offset base) const;

    [[nodiscard]] ReplayedLog result() const;

private:
    [[nodiscard]] bool is_snapshot_valid(const CatalogueEntry& entry) const;
    [[nodiscard]] Offset local_start() const;
    [[nodiscard]] Offset lowest_cut() const;
    [[nodiscard]] bool is_below_start(Offset base) const;
    [[nodiscard]] bool was_truncated_away(Offset base) const;
    [[nodiscard]] Offset first_kept() const;
    [[nodiscard]] Offset first_unindexed(std::span<const std::string> listing,
                                         std::optional<Offset> first_written) const;
    /// `first` is first_kept if the snapshot is valid, and else first_unindexed.
    [[nodiscard]] bool is_outdated(const std::string& name, Offset first) const;

    JournaledLog log_;
    bool is_guarded_;
    KnownLogs::Entry known_;
    bool has_valid_snapshot_ = false;
};

}  // namespace ottla::storage
