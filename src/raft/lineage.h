// SPDX-License-Identifier: Apache-2.0
// Lineage: the terms that wrote a metadata log, also those that a snapshot has replaced. Raft tells
// two logs apart by epochs and offsets, which a quorum repeats when it starts from older disks. The
// timestamp of a term's first batch is not repeated (docs/adr/0201).
//
// A history is the run of terms from one recovery to the next. The LeaderChange record of a
// recovery lists no granting voters, and its timestamp is the id of the history.
//
// Invariants: epochs and start offsets increase, and no term is missing between the first one and
// the end of the log. `recovery` is committed, and never goes back.
// pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/snapshot.h"

namespace ottla::raft {

/// Where a log ends, and the epoch of its last record. The greater one wins an election.
struct LogEnd {
    LeaderEpoch epoch{0};
    Offset end{0};
    auto operator<=>(const LogEnd&) const = default;
};

/// A later history has a greater id.
using HistoryId = int64_t;
inline constexpr HistoryId kUnknownHistory = 0;
inline constexpr HistoryId kFirstHistory = 1;
/// The end of the year 9999.
inline constexpr HistoryId kMaxHistory = 253'402'300'799'999;

struct Term {
    LeaderEpoch epoch{0};
    Offset start{0};
    int64_t timestamp = kFirstHistory;
    bool is_recovery = false;
    bool operator==(const Term&) const = default;
};

struct Agreement {
    /// The logs differ from this offset on, at the latest.
    Offset end{0};
    /// They share a term, so they are equal below `end`.
    bool is_exact = false;
};

class Lineage {
public:
    static constexpr size_t kMaxEntries = 512;

    /// Takes the control batches of the log in order.
    void read(const BatchView& batch);
    void truncate_end(Offset end);
    void commit(Offset end);
    /// Takes the terms that `snapshot` has replaced from `other`, if it has them, and its recovery.
    void inherit(const Lineage& other, const SnapshotId& snapshot);
    void adopt_recovery(const Term& recovery);

    /// The latest recovery that is known to be committed. A default Term if there is none.
    [[nodiscard]] const Term& recovery() const { return recovery_; }
    /// The latest recovery, committed or not.
    [[nodiscard]] Term latest_recovery() const;
    /// Whether a log that ends at `log` may have a term of `epoch` that is not listed here.
    [[nodiscard]] bool may_hide(LeaderEpoch epoch, const LogEnd& log) const;
    /// How much of this log, which ends at `log`, the other log has or continues.
    [[nodiscard]] Agreement agreement(const LogEnd& log, const Lineage& other) const;
    /// False if the epochs prove that a log which ends at `log` is no prefix of this one.
    [[nodiscard]] bool may_continue(const LogEnd& log) const;

    /// Four numbers for each term, the first of which is `recovery` (docs/FORMATS.md).
    [[nodiscard]] std::string to_text() const;
    static std::optional<Lineage> parse(std::string_view text);
    bool operator==(const Lineage&) const = default;

private:
    /// False if the term does not follow the last one.
    bool add(const Term& term);
    [[nodiscard]] bool has(const Term& term) const;

    std::vector<Term> entries_;
    Term recovery_;
};

}  // namespace ottla::raft
