// SPDX-License-Identifier: Apache-2.0
#include "server/fetch_planner.h"

#include <algorithm>

#include "server/response_memory.h"
#include "shard/limit_log.h"

namespace ottla::broker {

Task<bool> FetchPlanner::run(FetchSet& set) {
    const Instant began = runtime_.now();
    Instant deadline = options_.limits.deadline;
    size_t missing = enough_bytes_;
    while (true) {
        if (!set.needs_read()) {
            const bool has_changed = co_await set.park(missing, deadline);
            if (!has_changed) co_return false;
        }
        const Instant read_began = runtime_.now();
        const bool has_read = co_await read_within_memory(set);
        read_time_ += runtime_.now() - read_began;
        const FetchProgress progress = set.progress();
        deadline = options_.limits.deadline;
        if (progress.remote_wait && progress.found_bytes == 0) {
            deadline = std::max(deadline, began + *progress.remote_wait);
            enough_bytes_ = std::max<size_t>(enough_bytes_, 1);
        }
        if (!has_read || is_done(progress, deadline)) co_return true;
        missing = enough_bytes_ - progress.available_bytes;
    }
}

bool FetchPlanner::is_done(const FetchProgress& progress, Instant deadline) const {
    return progress.is_complete || progress.available_bytes >= enough_bytes_ ||
           cancellation_.is_set || runtime_.now() >= deadline;
}

Task<bool> FetchPlanner::read_within_memory(FetchSet& set) {
    const FetchLimits& limits = options_.limits;
    const size_t wanted = set.wanted_bytes(limits.max_bytes);
    if (options_.may_read_small && !memory_.can_reserve(wanted)) {
        const bool has_read = co_await read_small(set);
        if (has_read) co_return true;
    }
    // A first batch comes whatever its size. If that is more than there is memory for, the fetch
    // waits for so much, and reads again.
    size_t needed = 0;
    while (true) {
        auto reserving = memory_.reserve(wanted, options_.memory_deadline, &cancellation_.is_set,
                                         &cancellation_.event, needed);
        const auto reservation = co_await std::move(reserving);
        if (!reservation || cancellation_.is_set) co_return false;
        const size_t reserved = reservation->bytes();
        const size_t kept = std::min(set.progress().found_bytes, limits.max_bytes);
        enough_bytes_ = std::min(limits.min_bytes, kept + reserved);
        const size_t left = limits.max_bytes - kept;
        set.set_reserved(reserved);
        const size_t max_bytes = reserved >= wanted ? left : std::min(left, reserved);
        co_await set.read(max_bytes, /*may_exceed=*/true);
        const size_t found = set.progress().found_bytes;
        const bool fits = found <= reserved || memory_.allows_excess(found - reserved);
        if (fits || needed != 0 || !set.discard()) co_return true;
        needed = found;
    }
}

Task<bool> FetchPlanner::read_small(FetchSet& set) {
    const auto reservation = memory_.try_reserve_small();
    if (!reservation) co_return false;
    limit_log_.reached(Limit::response_memory, memory_.limit());
    enough_bytes_ = std::min(options_.limits.min_bytes, reservation->bytes());
    set.set_reserved(reservation->bytes());
    co_await set.read(std::min(options_.limits.max_bytes, reservation->bytes()),
                      /*may_exceed=*/false);
    const FetchProgress progress = set.progress();
    co_return progress.found_bytes != 0 || !progress.has_backlog;
}

}  // namespace ottla::broker
