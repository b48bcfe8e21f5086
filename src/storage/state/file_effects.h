// SPDX-License-Identifier: Apache-2.0
// FileEffects: what memory has done to a log and its files do not show yet, in the order in which
// it happened. The lane (log_lane.h) carries the effects out one at a time, before any batch that
// came behind them is flushed.
//
// Invariants: an effect waits until its journal entry is durable, so that files never run ahead of
// what a crash leaves; a snapshot without an entry waits for the group that says why there is one;
// no snapshot waits that describes records which a truncation has cut.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "storage/journal/journal_memory.h"
#include "storage/segment/segment.h"

namespace ottla::storage {

/// Something to be done to the files of a log, behind what is in front of it.
struct FileEffect {
    enum class Kind : uint8_t {
        make_directory,  ///< and partition.metadata
        make_segment,    ///< the file of `segment`
        truncate,        ///< `segment` to `position`; `removed` and `snapshots` go
        snapshot,        ///< producer state at `offset`
        remove_head,     ///< segments wholly below `offset`
    };
    Kind kind = Kind::make_directory;
    Offset offset{0};
    uint64_t position = 0;
    Buffer bytes;
    /// The very segment, not the one of its name: after a truncation there may be another at the
    /// same base, and its file is made only when the lane has removed this one's.
    std::shared_ptr<Segment> segment;
    std::vector<std::shared_ptr<Segment>> removed;
    std::vector<Offset> snapshots;
    /// The entry it carries out; none for a snapshot.
    JournalGroup* group = nullptr;
    /// Not before this group is durable: a snapshot describes records that a crash must not take
    /// back, and whoever finds it without an entry of its log has to know it from a catalogue.
    uint64_t after = 0;
};

class FileEffects {
public:
    [[nodiscard]] bool empty() const { return effects_.empty(); }
    /// May the first one be carried out? `durable_through`: the journal's groups are durable up to
    /// there.
    [[nodiscard]] bool is_due(uint64_t durable_through) const;
    [[nodiscard]] bool has_truncation() const;
    /// Of the snapshots that will be written.
    [[nodiscard]] std::vector<Offset> snapshots() const;

    void add(FileEffect effect) { effects_.push_back(std::move(effect)); }
    /// Producer state at `offset`; it waits for snapshot_follows.
    void add_snapshot(Offset offset, Buffer bytes);
    /// `group` has the entry behind the last snapshot that was added; nothing if none waits for
    /// that.
    void snapshot_follows(const JournalGroup& group);
    void forget_snapshots_above(Offset boundary);

    [[nodiscard]] FileEffect& last() { return effects_.back(); }
    FileEffect take_first();
    /// To be done again, before all others.
    void put_back(FileEffect effect) { effects_.push_front(std::move(effect)); }
    std::deque<FileEffect> take_all() { return std::exchange(effects_, {}); }

private:
    std::deque<FileEffect> effects_;
};

}  // namespace ottla::storage
