// SPDX-License-Identifier: Apache-2.0
#include "storage/disk/directory_space.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace ottla::storage {
namespace {

/// Between two looks at the disk, however urgent.
constexpr Duration kLeastBetweenLooks = std::chrono::milliseconds(2);
/// The journal takes large files only where there is room for a few.
constexpr uint64_t kRoomyFiles = 2;

}  // namespace

DirectorySpace::DirectorySpace(DirectoryContext& home, uint64_t sharing)
    : home_(home),
      disk_(home.settings().disk_reserve_bytes, sharing),
      used_(home.runtime()),
      urgent_(home.runtime()) {}

void DirectorySpace::start() { home_.runtime().spawn(run()); }

void DirectorySpace::wake() {
    used_.notify_all();
    urgent_.notify_all();
}

Error DirectorySpace::full_disk() const {
    return {ErrorCode::no_space,
            fmt::format("{}: the disk is full: {} bytes are free, of which {} are reserved "
                        "(ottla.disk.reserve.bytes); this shard may use {} of the rest, and needs "
                        "{} for records not yet flushed to segments",
                        home_.path(), disk_.free_bytes(), disk_.reserve_bytes(), disk_.share(),
                        disk_.claimed())};
}

// Appends.

DirectorySpace::Room DirectorySpace::admits(size_t bytes, uint64_t cost) {
    const size_t wanted = std::max(refused_bytes_, bytes);
    const uint64_t wanted_cost = std::max(refused_cost_, cost);
    const DiskRoom::Answer disk = disk_.ask(wanted_cost);
    if (disk == DiskRoom::Answer::full) {
        forget_refused();
        refused(full_disk());
        return Room::disk_full;
    }
    if (disk == DiskRoom::Answer::admitted && home_.journal().fits(wanted)) {
        forget_refused();
        return Room::yes;
    }
    refused_bytes_ = wanted;
    refused_cost_ = wanted_cost;
    home_.listener().on_pressure();
    return Room::wait;
}

bool DirectorySpace::admits_from_reserve(size_t bytes, uint64_t cost) {
    return disk_.ask(cost) == DiskRoom::Answer::admitted &&
           home_.journal().fits(bytes, JournalShare::reserve);
}

void DirectorySpace::forget_refused() {
    refused_bytes_ = 0;
    refused_cost_ = 0;
}

Task<> DirectorySpace::wait_for_room() {
    while (!has_room()) {
        home_.listener().on_pressure();
        const Status woken = co_await home_.capacity_changed().wait();
        if (!woken) co_return;
    }
    forget_refused();
}

bool DirectorySpace::has_room() {
    if (home_.error()) return true;
    const DiskRoom::Answer disk = disk_.ask(refused_cost_);
    if (disk == DiskRoom::Answer::wait) return false;
    return disk == DiskRoom::Answer::full || home_.journal().fits(refused_bytes_);
}

bool DirectorySpace::has_room_for_copy(size_t bytes) {
    const size_t wanted = std::max(refused_bytes_, bytes);
    const DiskRoom::Answer disk = disk_.ask(std::max(refused_cost_, disk_cost(bytes)));
    if (disk == DiskRoom::Answer::admitted) return home_.journal().fits(wanted);
    if (disk == DiskRoom::Answer::full) refused(full_disk());
    home_.listener().on_pressure();
    return false;
}

void DirectorySpace::claim(uint64_t cost) {
    disk_.claim(cost);
    used_.notify_all();
    if (disk_.is_sample_urgent()) urgent_.notify_all();
}

Task<Status> DirectorySpace::wait_and_claim(uint64_t cost) {
    DiskRoom::Answer answer = disk_.ask(cost);
    while (answer == DiskRoom::Answer::wait && !home_.error() && !home_.gate().is_closed()) {
        home_.listener().on_pressure();
        CO_TRY_STATUS(co_await home_.capacity_changed().wait());
        answer = disk_.ask(cost);
    }
    if (home_.error()) co_return std::unexpected(*home_.error());
    if (answer == DiskRoom::Answer::full) {
        refused(full_disk());
        co_return std::unexpected(full_disk());
    }
    if (answer == DiskRoom::Answer::wait) {
        co_return fail(ErrorCode::cancelled, "the log directory is closing");
    }
    claim(cost);
    co_return Status();
}

void DirectorySpace::note_pressure() {
    if (!disk_.is_sample_urgent()) return;
    // The worker may be idle: what was owed when it last looked is released since.
    wake();
}

// The disk.

Task<Status> DirectorySpace::look() {
    disk_.begin_sample();
    CO_TRY(const DiskSpace space, co_await home_.files().space(home_.path()));
    disk_.end_sample(space.free, space.size);
    syncs_all_at_once_ = space.syncs_all_at_once;
    home_.journal().may_grow(disk_.share() > kRoomyFiles * home_.settings().journal_file_bytes);
    const bool has_room_again = !disk_.is_full() && std::exchange(told_full_, false);
    if (has_room_again && home_.observer() != nullptr) {
        home_.observer()->directory_has_space(home_.path());
    }
    co_return Status();
}

/// Idle shards ask nothing; busy ones once an interval, more often when they promise much.
Task<> DirectorySpace::run() {
    const Gate::Pass pass = home_.gate().enter();
    while (pass && !home_.is_ending()) {
        if (!disk_.wants_sample()) {
            const Status woken = co_await used_.wait();
            if (!woken) co_return;
            continue;
        }
        // Should it fail, what was seen last is all there is; the writes will show.
        const Status measured = co_await look();
        home_.listener().on_space_measured();
        home_.capacity_changed().notify_all();
        static_cast<void>(co_await home_.runtime().sleep_for(kLeastBetweenLooks));
        disk_.set_stale(measured.has_value());
        if (disk_.is_sample_urgent() || home_.is_ending()) continue;
        auto sleep = home_.runtime().sleep_for(home_.settings().disk_interval);
        auto urgent = urgent_.wait();
        co_await when_any(sleep, urgent);
    }
    disk_.set_stale(false);
}

void DirectorySpace::refused(const Error& why) {
    disk_.refused_by_disk();
    used_.notify_all();
    if (std::exchange(told_full_, true) || home_.observer() == nullptr) return;
    home_.observer()->directory_full(home_.path(), why);
}

// Who waits for space.

Task<bool> DirectorySpace::becomes_durable(uint64_t group) {
    home_.journal().hurry(group);
    while (home_.journal().progress().durable_through < group && !home_.error()) {
        if (journal_stalled_) co_return false;
        const Status woken = co_await home_.capacity_changed().wait();
        if (!woken) co_return false;
    }
    co_return !home_.error();
}

void DirectorySpace::stall_journal(const Error& why) {
    if (!std::exchange(journal_stalled_, true)) disk_.stalled();
    refused(why);
}

void DirectorySpace::journal_goes_on() {
    if (std::exchange(journal_stalled_, false)) disk_.went_on();
}

}  // namespace ottla::storage
