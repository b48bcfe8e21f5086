// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/direct_segment.h"

#include <algorithm>

#include "storage/segment/file_names.h"

namespace ottla::storage {

namespace {

/// In flush delays: when reserved room is given back, and when the segment is closed.
constexpr int kTrimAfter = 1;
constexpr int kCloseAfter = 30;
/// A reservation is made only where the disk could give this many more of them.
constexpr uint64_t kSpareReservations = 32;
/// A reservation is this many times what the burst has written so far.
constexpr uint64_t kReservationFactor = 4;

}  // namespace

bool DirectSegment::is_ready() const {
    return open_ != nullptr && open_->file.is_open() && open_->segment == log_.segments().back();
}

bool DirectSegment::is_idle_for(int flush_delays) const {
    return large_group_at_ == kNever || log_.directory().runtime().now() - large_group_at_ >=
                                            flush_delays * log_.directory().settings().flush_delay;
}

bool DirectSegment::note_large_group() {
    const bool is_recent = !is_idle_for(kCloseAfter);
    large_group_at_ = log_.directory().runtime().now();
    return is_recent;
}

bool DirectSegment::can_open() const {
    return is_requested_ && !is_ready() && log_.effects().empty() &&
           log_.segments().active().file().exists();
}

bool DirectSegment::expects_write() const {
    const DirectoryContext& directory = log_.directory();
    return covers_backlog_ && is_ready() && log_.effects().empty() &&
           directory.runtime().now() - large_group_at_ < directory.settings().flush_delay / 8;
}

bool DirectSegment::should_trim() const {
    return is_open() && open_->segment == log_.segments().back() &&
           open_->segment->file().has_tail() && !log_.config().preallocate &&
           is_idle_for(log_.directory().has_backlog() ? kCloseAfter : kTrimAfter);
}

bool DirectSegment::should_close() const {
    return is_open() && (open_->segment != log_.segments().back() || is_idle_for(kCloseAfter));
}

bool DirectSegment::needs_maintenance() const {
    return is_requested_ || should_trim() || should_close();
}

bool DirectSegment::is_announced(const JournalGroup& group, uint64_t durable_section) const {
    if (log_.directory().settings().faults.planted("direct-write-unannounced")) return true;
    return open_->announced_section == durable_section && open_->announced_group < group.sequence;
}

void DirectSegment::announce(uint64_t section) {
    if (!is_open() || log_.is_deleted() || open_->announced_section >= section) return;
    if (log_.directory().settings().faults.planted("direct-write-unannounced")) return;
    // Like an append it must not take the last file of a journal that may not grow. The next large group tries again.
    if (!log_.directory().journal().fits(0, JournalShare::reserve)) return;
    const JournalGroup& group = log_.add_entry(EntryKind::intent, log_.ends().end());
    open_->announced_section = group.section;
    open_->announced_group = group.sequence;
}

void DirectSegment::note_written(const JournalGroup& group) {
    CHECK(is_open(), "the segment stays open until its group is durable");
    if (open_->announced_section > group.section) return;
    open_->announced_section = group.section;
    open_->announced_group = group.sequence;
}

Task<Status> DirectSegment::maintain() {
    const bool is_requested = std::exchange(is_requested_, false);
    if (!log_.usable()) co_return Status();
    if (should_trim() && log_.effects().empty() && log_.flush().next() == nullptr) {
        const std::shared_ptr<Segment> segment = open_->segment;
        open_->burst_bytes = 0;
        CO_TRY_STATUS(co_await segment->trim());
    }
    if (should_close()) open_.reset();
    if (is_requested && !is_ready()) co_return co_await open();
    co_return Status();
}

Task<Status> DirectSegment::open() {
    CHECK(!is_ready(), "a segment is opened for direct writes once");
    DirectoryContext& directory = log_.directory();
    const std::shared_ptr<Segment> segment = log_.segments().back();
    // A log that has moved here gets its name in the journal before its folder does.
    const bool has_its_name =
        log_.identity().path == join_path(directory.path(), log_.identity().directory_name);
    if (!log_.effects().empty() || !segment->file().exists() || !has_its_name) co_return Status();
    const OpenOptions options{.write = true, .lane = IoLane::commit};
    auto opened = co_await directory.files().open(segment->log_path(), options);
    if (!opened) co_return Status();  // The journal takes its batches.
    if (!is_open() || open_->segment != segment) {
        if (!directory.settings().faults.planted("direct-write-before-name")) {
            CO_TRY_STATUS(co_await directory.syncs().sync_folder(log_.identity().path));
            CO_TRY_STATUS(co_await directory.sync_entries());
        }
        open_ = std::make_unique<Open>(segment, directory.open_files());
    }
    open_->file.keep(*std::move(opened));
    listener_.note_opened(log_.identity().instance, *this);
    co_return Status();
}

Task<Status> DirectSegment::write(std::shared_ptr<File> file, FlushRun run, Chain bytes) {
    if (can_reserve_ && run.end > open_->segment->file().reserved_end()) {
        CO_TRY_STATUS(co_await reserve_for(run, file));
    }
    open_->burst_bytes += run.size();
    SegmentFile& segment = open_->segment->file();
    DirectoryContext& directory = log_.directory();
    if (directory.settings().faults.planted("journal-outruns-segment"))
        co_return co_await segment.write(run.begin, std::move(bytes));
    co_return co_await segment.write_synced(directory.syncs(), file, run.begin, std::move(bytes));
}

Task<Status> DirectSegment::reserve_for(FlushRun run, std::shared_ptr<File> file) {
    CHECK(can_reserve_, "a file system without reservations is not asked again");
    DirectorySpace& space = log_.space();
    const auto segment_bytes = static_cast<uint64_t>(log_.config().segment_bytes);
    const uint64_t ahead = std::min({kReservationFactor * open_->burst_bytes,
                                     log_.directory().settings().direct_reserve_bytes,
                                     segment_bytes - std::min(segment_bytes, run.end)});
    if (ahead < run.size() || !space.spares(kSpareReservations * ahead)) {
        co_return Status();
    }
    space.claim(ahead);
    const Status reserved = co_await open_->segment->file().reserve_ahead(
        file, run.begin, round_up_to_block(run.end + ahead));
    space.release(ahead);
    can_reserve_ = reserved || reserved.error().code != ErrorCode::invalid_argument;
    co_return can_reserve_ ? reserved : Status();
}

}  // namespace ottla::storage
