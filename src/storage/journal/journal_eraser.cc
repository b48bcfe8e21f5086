// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_eraser.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/segment/space_backoff.h"

namespace ottla::storage {
namespace {

// These are fractions of the erase interval.
constexpr int kGatherFraction = 6;
/// Between two pieces at most. That makes about 1 MB/s, unless the deadline needs more.
constexpr int kMaxPauseFraction = 480;

}  // namespace

JournalEraser::JournalEraser(Runtime& runtime,
                             const StorageSettings& settings,
                             Source& source,
                             Files files)
    : runtime_(runtime),
      settings_(settings),
      source_(source),
      files_(files),
      background_(runtime) {}

void JournalEraser::note_removal() {
    has_removal_ = true;
    if (!std::exchange(is_running_, true)) background_.spawn(run());
}

Task<> JournalEraser::run() {
    while (has_removal_ && !background_.is_stopped()) {
        const Status done = co_await run_pass();
        if (!done && done.error().code != ErrorCode::cancelled) source_.fail_with(done.error());
    }
    is_running_ = false;
}

Task<Status> JournalEraser::run_pass() {
    const Duration interval = settings_.erase_interval;
    CO_TRY_STATUS(co_await background_.sleep_for(interval / kGatherFraction));
    has_removal_ = false;
    const uint64_t group = source_.begin_section();
    std::optional<uint64_t> commit;
    if (source_.has_shared_commits()) commit = co_await files_.shared.next_commit();
    CO_TRY_STATUS(co_await background_.sleep_for(interval));
    CO_TRY_STATUS(co_await erase(Target::journal, group, 2 * interval));
    // By now `group` is durable, so the pieces of older groups are not needed either.
    CO_TRY_STATUS(co_await erase(Target::pending, group, interval / 2));
    if (commit) CO_TRY_STATUS(co_await erase(Target::shared, *commit, interval / 2));
    co_return Status();
}

Task<Status> JournalEraser::erase(Target target, uint64_t before, Duration within) {
    const Instant deadline = runtime_.now() + within;
    for (Backoff backoff = space_backoff(runtime_, settings_);;) {
        const Instant began = runtime_.now();
        const Result<size_t> left = co_await erase_piece(target, before);
        if (left && *left == 0) co_return Status();
        Duration pause = settings_.disk_interval;
        if (left) {
            backoff.reset();
            const Duration step = std::min((deadline - began) / static_cast<int64_t>(*left + 1),
                                           settings_.erase_interval / kMaxPauseFraction);
            pause = std::max(step - (runtime_.now() - began), Duration());
        } else if (left.error().code == ErrorCode::no_space) {
            // A file system that copies on write needs space even to overwrite, so that is tried again.
            pause = backoff.next();
        } else if (left.error().code != ErrorCode::would_block) {
            co_return std::unexpected(left.error());
        }
        CO_TRY_STATUS(co_await background_.sleep_for(pause));
    }
}

Task<Result<size_t>> JournalEraser::erase_piece(Target target, uint64_t before) {
    if (target == Target::pending) return files_.pending.erase_piece(before);
    if (target == Target::shared) return files_.shared.erase_piece(before);
    source_.request_group();
    return files_.journal.erase_piece(before);
}

}  // namespace ottla::storage
