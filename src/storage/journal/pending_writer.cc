// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/pending_writer.h"

#include <algorithm>
#include <utility>

#include "storage/journal/journal_format.h"
#include "storage/segment/atomic_file.h"

namespace ottla::storage {
namespace {

/// For the newest durable group, the running commit and the window, with the padding of small pieces.
constexpr size_t kPendingChunks = 8;

}  // namespace

PendingWriter::PendingWriter(Runtime& runtime,
                             FileSystem& files,
                             std::string path,
                             uint64_t journal_id,
                             const StorageSettings& settings,
                             Source& source)
    : runtime_(runtime),
      files_(files),
      path_(std::move(path)),
      settings_(settings),
      source_(source),
      file_bytes_(round_up_to_block(std::min({kPendingChunks * settings.chunk_bytes,
                                              settings.chunk_budget_bytes, kMaxPendingFileBytes}))),
      next_{.journal_id = journal_id},
      changed_(runtime),
      gate_(runtime) {}

void PendingWriter::request(const JournalGroup& group) {
    requested_group_ = group.sequence;
    requested_bytes_ = group.entry_bytes();
    if (!std::exchange(is_started_, true)) {
        skipped_group_ = group.sequence;
        runtime_.spawn(run());
    }
    changed_.notify_all();
}

void PendingWriter::lower_marks(uint64_t instance, Offset end) {
    storage::lower_marks(marks_, instance, end);
}

/// It starts with a wait, so that the entries of one step are never copied in part.
Task<> PendingWriter::run() {
    const Gate::Pass pass = gate_.enter();
    while (!gate_.is_closed()) {
        const Status woken = co_await changed_.wait();
        if (!woken) co_return;
        is_blocked_ = false;
        if (file_ == nullptr && seek() != nullptr && next_.group > skipped_group_) co_await open();
        while (is_keeping_up() && !gate_.is_closed()) {
            const JournalGroup* const group = seek();
            if (group == nullptr) break;
            const bool is_copied = co_await copy(*group);
            is_blocked_ = !is_copied;
            if (is_blocked_) source_.hurry(requested_group_);
        }
    }
}

Task<> PendingWriter::open() {
    if (!source_.has_spare_space() || runtime_.now() < open_at_) co_return;
    open_at_ = runtime_.now() + settings_.disk_interval;
    const OpenOptions options{.write = true,
                              .create = true,
                              .truncate = true,
                              .lane = IoLane::journal,
                              .stays_dirty = true};
    auto opened = co_await files_.open(path_, options);
    if (!opened) co_return;
    const auto reserved = co_await (*opened)->allocate(0, file_bytes_);
    if (!reserved && reserved.error().code != ErrorCode::invalid_argument) co_return;
    zeros_ = Buffer::copy_of(std::string(kJournalBlockBytes, '\0'));
    file_ = *std::move(opened);
}

const JournalGroup* PendingWriter::seek() {
    const std::deque<JournalGroup*>& groups = source_.uncommitted();
    if (groups.empty()) return nullptr;
    const uint64_t first = groups.front()->sequence;
    if (next_.group < first) next_ = {.journal_id = next_.journal_id, .group = first};
    if (next_.group > requested_group_) return nullptr;
    const JournalGroup* const group = groups[next_.group - first];
    if (next_.group == requested_group_) return next_.offset < requested_bytes_ ? group : nullptr;
    if (next_.offset < group->entry_bytes()) return group;
    CHECK(group->sealed, "only the newest group is open");
    next_ = {
        .journal_id = next_.journal_id, .group = next_.group + 1, .previous_bytes = next_.offset};
    return groups[next_.group - first];
}

std::optional<uint64_t> PendingWriter::allocate(size_t bytes) {
    const uint64_t newest_durable = source_.uncommitted().front()->sequence - 1;
    while (!starts_.empty() && starts_.front().group < newest_durable) starts_.pop_front();
    // A light load keeps using the same few pages.
    if (starts_.empty()) end_ = 0;
    const uint64_t until_wrap = file_bytes_ - end_ % file_bytes_;
    const uint64_t position = bytes <= until_wrap ? end_ : end_ + until_wrap;
    const uint64_t needed_from = starts_.empty() ? position : starts_.front().position;
    if (position + bytes - needed_from > file_bytes_) return std::nullopt;
    if (next_.offset == 0 && !settings_.faults.planted("overwrite-pending-entries"))
        starts_.push_back({next_.group, position});
    end_ = position + bytes;
    return position % file_bytes_;
}

Task<bool> PendingWriter::copy(const JournalGroup& group) {
    CHECK(group.sequence == next_.group && !group.durable, "pieces follow each other");
    if (group.sequence <= skipped_group_) co_return false;
    const Buffer entries{group.chunk->block, group.begin + kGroupHeaderBytes + next_.offset,
                         group.entry_bytes() - next_.offset};
    const size_t size = kPendingHeaderBytes + entries.size();
    const std::optional<uint64_t> position = allocate(round_up_to_block(size));
    if (!position) co_return false;
    if (&group == source_.uncommitted().front()) next_.previous_bytes = kPreviousIsDurable;
    Chain piece(encode_pending_header(next_, entries.span()));
    piece.append(entries);
    // The kernel would read a block from the disk before it changes a part of it.
    piece.append(zeros_.slice(0, round_up_to_block(size) - size));
    marks_ = group.marks;
    // The group may be gone when the write returns.
    const auto written = co_await file_->write(*position, std::move(piece));
    if (!written) {
        skipped_group_ = next_.group;
        co_return false;
    }
    next_.offset += static_cast<uint32_t>(entries.size());
    source_.entries_written(marks_);
    co_return true;
}

Task<> PendingWriter::stop() {
    auto closing = gate_.close();
    changed_.notify_all();
    co_await std::move(closing);
    file_.reset();
}

Task<Status> PendingWriter::remove() {
    if (!is_started_) co_return Status();
    co_return co_await remove_file(files_, path_);
}

}  // namespace ottla::storage
