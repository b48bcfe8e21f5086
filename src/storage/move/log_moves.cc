// SPDX-License-Identifier: Apache-2.0
#include "storage/move/log_moves.h"

#include <utility>

namespace ottla::storage {

void LogMoves::start(std::unique_ptr<LogMove> move) {
    LogMove& started = *move;
    const bool is_new = moves_.emplace(started.log().name(), std::move(move)).second;
    CHECK(is_new && !is_closed_, "a partition has one move, and only while the store is open");
    runtime_.spawn(carry_out(started));
}

Task<> LogMoves::carry_out(LogMove& move) {
    const Status how = co_await move.run();
    const std::unique_ptr<LogMove> held = std::move(moves_.extract(move.log().name()).mapped());
    if (auto rest = held->take_rest()) rests_.push_back(std::move(rest));
    const bool told = held->observer() != nullptr && !is_closed_;
    if (told) held->observer()->move_ended(held->log(), held->target(), how);
    ended_.notify_all();
}

Task<> LogMoves::cancel(TopicPartition name) {
    while (LogMove* const move = find(name)) {
        move->stop(LogMove::Stop::cancel);
        const Status woken = co_await ended_.wait();
        if (!woken) co_return;
    }
}

Task<Status> LogMoves::close() {
    is_closed_ = true;
    while (!moves_.empty()) {
        for (auto& [name, move] : moves_) move->stop(LogMove::Stop::leave);
        CO_TRY_STATUS(co_await ended_.wait());
    }
    co_return Status();
}

LogMove* LogMoves::find(const TopicPartition& name) const {
    const auto at = moves_.find(name);
    return at == moves_.end() ? nullptr : at->second.get();
}

Log* LogMoves::copy_of(const TopicPartition& name) const {
    LogMove* const move = find(name);
    return move == nullptr ? nullptr : move->copy();
}

LogMove* LogMoves::holding_appends(const std::string& log_dir) const {
    for (const auto& [name, move] : moves_) {
        if (move->holds() && move->holds_in() == log_dir) return move.get();
    }
    return nullptr;
}

}  // namespace ottla::storage
