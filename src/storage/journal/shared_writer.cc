// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/shared_writer.h"

#include <algorithm>
#include <utility>

#include "storage/journal/journal_format.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

SharedWriter::SharedWriter(Ports ports,
                           std::string path,
                           std::shared_ptr<SyncState> sync_state,
                           const StorageSettings& settings,
                           Gate& gate)
    : ports_(ports),
      path_(std::move(path)),
      faults_(settings.faults),
      syncs_(ports.files, std::move(sync_state)),
      ring_bytes_(std::min(settings.shared_commit_file_bytes, kMaxSharedFileBytes) -
                  kJournalBlockBytes),
      file_id_(ports.runtime.random()),
      gate_(gate),
      changed_(ports.runtime),
      eraser_(ports.runtime) {}

Task<bool> SharedWriter::open() {
    const Gate::Pass pass = gate_.enter();
    while (pass && is_busy_ && file_ == nullptr) (void)co_await changed_.wait();
    if (!pass || file_ != nullptr) co_return file_ != nullptr;
    is_busy_ = true;
    const Status created = co_await create();
    if (!created && created.error().code != ErrorCode::already_exists)
        (void)co_await remove_file(ports_.files, path_);
    is_busy_ = false;
    changed_.notify_all();
    co_return created.has_value();
}

Task<Status> SharedWriter::create() {
    const OpenOptions options{
        .write = true, .create = true, .exclusive = true, .direct = true, .lane = IoLane::journal};
    CO_TRY(std::unique_ptr<File> file, co_await ports_.files.open(path_, options));
    CO_TRY_STATUS(co_await file->allocate(0, kJournalBlockBytes + ring_bytes_));
    const Buffer header = encode_shared_file_header(file_id_, kJournalBlockBytes + ring_bytes_);
    CO_TRY_STATUS(co_await file->write(0, header));
    for (uint64_t at = 0; at < ring_bytes_; at += kZeroPieceBytes) {
        const Chain piece = zero_blocks(std::min(kZeroPieceBytes, ring_bytes_ - at));
        CO_TRY_STATUS(co_await file->write(kJournalBlockBytes + at, piece));
    }
    CO_TRY_STATUS(co_await syncs_.sync_file(*file));
    if (!faults_.planted("share-before-name"))
        CO_TRY_STATUS(co_await syncs_.sync_folder(parent_path(path_)));
    file_ = std::move(file);
    co_return Status();
}

/// A commit starts at most half a ring after the oldest needed one, and takes at most an eighth. So the commit after
/// it still ends before that one, also if the end of the ring is skipped.
bool SharedWriter::has_capacity(size_t bytes) const {
    if (round_up_to_block(kSharedHeaderBytes + next_pieces_.size() + bytes) > ring_bytes_ / 8)
        return false;
    return needed_.empty() || next_.position - needed_.front().position <= ring_bytes_ / 2;
}

Task<bool> SharedWriter::commit(PendingHeader header, Buffer entries) {
    const Gate::Pass pass = gate_.enter();
    if (!pass || failed_ || !has_capacity(kPendingHeaderBytes + entries.size())) co_return false;
    CHECK(file_ != nullptr, "a journal shares its commits only after it has opened the file");
    next_pieces_.append(encode_pending_header(header, entries.span()));
    next_pieces_.append(std::move(entries));
    next_.groups[header.journal_id] = header.group;
    const uint64_t sequence = next_.sequence;
    if (!std::exchange(is_busy_, true)) ports_.runtime.spawn(write_commits());
    while (durable_through_ < sequence && !failed_) (void)co_await changed_.wait();
    co_return durable_through_ >= sequence;
}

/// Those who wait for a commit keep the gate open.
Task<> SharedWriter::write_commits() {
    co_await ports_.runtime.yield();  // For the other pieces that have arrived.
    while (!next_pieces_.empty() && !failed_) (void)co_await write_commit();
    next_pieces_ = {};
    next_.groups.clear();
    is_busy_ = false;
}

Task<Status> SharedWriter::write_commit() {
    CHECK(is_busy_, "one commit runs at a time");
    const uint64_t sequence = next_.sequence;
    const uint64_t oldest = needed_.empty() ? sequence : needed_.front().sequence;
    const Buffer blocks =
        encode_shared_commit({file_id_, sequence, oldest}, std::exchange(next_pieces_, {}));
    const uint64_t until_wrap = ring_bytes_ - next_.position % ring_bytes_;
    if (blocks.size() > until_wrap) next_.position += until_wrap;
    const uint64_t position = next_.position;
    needed_.push_back(
        std::exchange(next_, {.sequence = sequence + 1, .position = position + blocks.size()}));
    CHECK(next_.position - needed_.front().position <= ring_bytes_,
          "no needed commit is overwritten");
    const Instant began = ports_.runtime.now();
    const uint64_t at = kJournalBlockBytes + position % ring_bytes_;
    co_await eraser_.begin_write(at, blocks.size(), sequence);
    Status written;
    if (faults_.planted("share-without-sync")) {
        (void)co_await file_->write(at, blocks);
    } else {
        written =
            co_await syncs_.write_synced(*file_, at, blocks, DirectorySync::Scope::these_bytes);
    }
    activity_.add_commit(blocks.size(), ports_.runtime.now() - began);
    if (written) {
        oldest_needed_ = oldest;
        if (!failed_) durable_through_ = sequence;
    } else {
        failed_ = failed_.value_or(sequence);
        // Only empty commits follow. They stay in this place, which the last durable commit does not need.
        next_.position = position;
    }
    changed_.notify_all();
    co_return written;
}

Task<Status> SharedWriter::write_empty_commit() {
    is_busy_ = true;
    Status written = co_await write_commit();
    if (next_pieces_.empty()) {
        is_busy_ = false;
    } else {
        ports_.runtime.spawn(write_commits());
    }
    co_return written;
}

void SharedWriter::drop_released() {
    const auto is_released = [this](const auto& newest) {
        return newest.second <= released_[newest.first];
    };
    while (!needed_.empty() && std::ranges::all_of(needed_.front().groups, is_released))
        needed_.pop_front();
}

Task<bool> SharedWriter::release(uint64_t journal_id, uint64_t group) {
    released_[journal_id] = faults_.planted("release-uncommitted-pieces") ? UINT64_MAX : group;
    drop_released();
    co_return true;
}

Task<uint64_t> SharedWriter::next_commit() {
    co_return next_.sequence + (next_pieces_.empty() || failed_ ? 0 : 1);
}

Task<Result<size_t>> SharedWriter::erase_piece(uint64_t sequence) {
    const Gate::Pass pass = gate_.enter();
    if (!pass) co_return fail(ErrorCode::cancelled);
    // A failed write may have left older pieces in its blocks.
    if (failed_) sequence = std::max(sequence, *failed_ + 1);
    if (eraser_.pieces_before(sequence) == 0) co_return 0;
    drop_released();
    const bool is_released = needed_.empty() || (!failed_ && needed_.front().sequence >= sequence);
    if (faults_.planted("erase-needed-commits")) oldest_needed_ = sequence;
    if (oldest_needed_ < sequence && is_released && !is_busy_ && has_capacity(0))
        CO_TRY_STATUS(co_await write_empty_commit());
    if (oldest_needed_ < sequence) co_return fail(ErrorCode::would_block);
    CO_TRY_STATUS(co_await eraser_.erase_piece(*file_, sequence));
    co_return eraser_.pieces_before(sequence);
}

SharedWriter& SharedWriters::of(const std::string& directory,
                                const std::shared_ptr<SyncState>& sync_state) {
    if (const auto found = writers_.find(directory); found != writers_.end()) return found->second;
    return writers_
        .try_emplace(directory, ports_, StateLocation::guard(directory).path(kSharedCommitFile),
                     sync_state, settings_, gate_)
        .first->second;
}

DiskActivity SharedWriters::take_activity(const std::string& directory) {
    const auto found = writers_.find(directory);
    return found == writers_.end() ? DiskActivity() : found->second.take_activity();
}

Task<> SharedWriters::close() {
    co_await gate_.close();
    for (auto& [directory, writer] : writers_) writer.close_file();
}

Task<bool> SharedCommits::open() {
    auto open = [this](Runtime&) { return writer().open(); };
    co_return co_await call_on(runtime_, writers_.shard(), open);
}

Task<bool> SharedCommits::write(PendingHeader header, Buffer entries) {
    auto commit = [&](Runtime&) { return writer().commit(header, entries); };
    co_return co_await call_on(runtime_, writers_.shard(), commit);
}

Task<> SharedCommits::release(uint64_t durable_group) {
    auto release = [&](Runtime&) { return writer().release(journal_id_, durable_group); };
    (void)co_await call_on(runtime_, writers_.shard(), release);
}

Task<uint64_t> SharedCommits::next_commit() {
    auto next = [this](Runtime&) { return writer().next_commit(); };
    co_return co_await call_on(runtime_, writers_.shard(), next);
}

Task<Result<size_t>> SharedCommits::erase_piece(uint64_t sequence) {
    auto erase = [&](Runtime&) { return writer().erase_piece(sequence); };
    co_return co_await call_on(runtime_, writers_.shard(), erase);
}

}  // namespace ottla::storage
