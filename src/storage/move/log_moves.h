// SPDX-License-Identifier: Apache-2.0
// LogMoves: the moves between log directories (log_move.h) that run on one shard, and the logs that they leave behind.
//
// Invariant: a partition has at most one move.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ottla/sync.h"
#include "storage/move/log_move.h"

namespace ottla::storage {

class LogMoves {
public:
    explicit LogMoves(Runtime& runtime) : runtime_(runtime), ended_(runtime) {}

    void start(std::unique_ptr<LogMove> move);
    /// Returns when the partition has no move.
    Task<> cancel(TopicPartition name);
    /// Stops every move and keeps its copy for the next start. No observer is told.
    Task<Status> close();
    [[nodiscard]] bool is_closed() const { return is_closed_; }

    // These return null if there is none.
    [[nodiscard]] LogMove* find(const TopicPartition& name) const;
    [[nodiscard]] Log* copy_of(const TopicPartition& name) const;
    /// A move that holds the appends to its log in that directory.
    [[nodiscard]] LogMove* holding_appends(const std::string& log_dir) const;

    /// Of moves that ended without erasing: copies for the next start, and what a failed directory has.
    [[nodiscard]] const std::vector<std::unique_ptr<Log>>& rests() const { return rests_; }
    /// Their directories are closed.
    void drop_rests() { rests_.clear(); }

private:
    Task<> carry_out(LogMove& move);

    Runtime& runtime_;
    std::map<TopicPartition, std::unique_ptr<LogMove>> moves_;
    std::vector<std::unique_ptr<Log>> rests_;
    bool is_closed_ = false;
    Event ended_;
};

}  // namespace ottla::storage
