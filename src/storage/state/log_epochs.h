// SPDX-License-Identifier: Apache-2.0
// LogEpochs: which leader epoch wrote which part of one log, and whether its file,
// leader-epoch-checkpoint, says so.
//
// Invariant: whoever changes the epochs of a log that is served makes its file outdated; the next
// checkpoint writes it beside the old one and puts it in its place once it is synced. That file is
// Kafka's and has no checksum: epochs that come from it are not held against batches (`certain`), and
// those of segments that were not walked never are (EpochStart::unchecked, which the catalogue keeps).
// The same holds for all epochs up to missing records that no checkpoint has covered.
// pure
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "storage/segment/leader_epochs.h"

namespace ottla::storage {

/// Whether leader-epoch-checkpoint has the current epochs.
class EpochFileState {
public:
    [[nodiscard]] bool is_file_outdated() const { return outdated_; }
    /// Or a new one is there and not in its place yet.
    [[nodiscard]] bool is_file_due() const { return outdated_ || has_new_file_; }
    void file_outdated() { outdated_ = true; }
    /// The epochs as they are now are about to be written.
    void begin_write() { outdated_ = false; }
    void note_new_file(bool is_there) { has_new_file_ = is_there; }
    /// Is there a new one to be put in the place of the old one? Said once.
    [[nodiscard]] bool take_new_file() { return std::exchange(has_new_file_, false); }

private:
    bool outdated_ = false;
    bool has_new_file_ = false;
};

class LogEpochs : public EpochFileState {
public:
    [[nodiscard]] const LeaderEpochs& table() const { return table_; }
    /// What batches are held against; null if that may be what is wrong.
    [[nodiscard]] const LeaderEpochs* certain() const { return certain_ ? &table_ : nullptr; }

    /// `epoch` writes from `start` on.
    void assign(LeaderEpoch epoch, Offset start) { change().assign(epoch, start); }
    /// The leader's `epoch` is older than the latest entry, which therefore came from a corrupt batch.
    /// That entry goes, as in Kafka, and the rest is no longer used to reject batches.
    void correct(LeaderEpoch epoch, Offset start) {
        assign(epoch, start);
        table_.doubt_below(start + 1);
    }
    /// `epoch` leads here and has no record yet: only memory knows, until the next append or truncation,
    /// whoever leads then.
    void begin(LeaderEpoch epoch) {
        if (epoch > latest()) begun_ = epoch;
    }
    void end_begun() { begun_ = kNoLeaderEpoch; }
    [[nodiscard]] LeaderEpoch latest() const {
        const auto latest = table_.latest();
        return std::max(begun_, latest ? latest->epoch : kNoLeaderEpoch);
    }
    [[nodiscard]] EpochEnd end_of(LeaderEpoch epoch, Offset log_end) const {
        if (begun_ == kNoLeaderEpoch) return table_.end_of(epoch, log_end);
        LeaderEpochs with_begun = table_;
        with_begun.assign(begun_, log_end);
        return with_begun.end_of(epoch, log_end);
    }
    void truncate_end(Offset end) { change().truncate_end(end); }
    void truncate_start(Offset start) { change().truncate_start(start); }
    void replace(LeaderEpochs epochs) {
        change() = std::move(epochs);
        end_begun();
    }
    /// Those of another directory's instance of this log.
    void copy(const LogEpochs& from) {
        change() = from.table_;
        begun_ = from.begun_;
        certain_ = from.certain_;
    }

    /// While the log is loaded; whoever does that says file_outdated if the file says something
    /// else.
    LeaderEpochs& loading() { return table_; }
    void set_certain(bool certain) { certain_ = certain; }

private:
    LeaderEpochs& change() {
        file_outdated();
        return table_;
    }

    LeaderEpochs table_;
    LeaderEpoch begun_ = kNoLeaderEpoch;
    bool certain_ = true;
};

}  // namespace ottla::storage
