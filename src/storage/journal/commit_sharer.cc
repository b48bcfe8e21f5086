// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/commit_sharer.h"

#include <algorithm>
#include <utility>

#include "storage/journal/shared_writer.h"

namespace ottla::storage {
namespace {

/// The load is measured over so many latencies of the device.
constexpr int kMeasuredLatencies = 32;
/// A shared byte is written once more. On a cloud volume, about this many cost as much as one operation.
constexpr double kMaxSharedCommitBytes = 32 * 1024;

}  // namespace

CommitSharer::CommitSharer(Runtime& runtime,
                           SharedWriters& writers,
                           std::string directory,
                           uint64_t journal_id,
                           const StorageSettings& settings,
                           Source& source)
    : runtime_(runtime),
      writers_(writers),
      directory_(std::move(directory)),
      settings_(settings),
      source_(source),
      next_{.journal_id = journal_id},
      changed_(runtime),
      gate_(runtime) {}

/// The other shards are taken to have the same load.
void CommitSharer::measure(size_t bytes, Duration latency) {
    ++measured_appends_;
    measured_bytes_ += bytes;
    const Duration elapsed = runtime_.now() - measured_since_;
    if (elapsed <= kMeasuredLatencies * latency) return;
    const double per_commit = settings_.shards * static_cast<double>(latency.count()) /
                              static_cast<double>(elapsed.count());
    is_worthwhile_ = static_cast<double>(measured_appends_) * per_commit >=
                         settings_.shared_commit_min_appends &&
                     static_cast<double>(measured_bytes_) * per_commit <= kMaxSharedCommitBytes;
    measured_since_ = runtime_.now();
    measured_appends_ = measured_bytes_ = 0;
}

bool CommitSharer::request(const JournalGroup& group, size_t bytes, Duration latency) {
    newest_requested_ = group.sequence;
    if (settings_.shards == 1 || latency <= settings_.shared_commit_min_latency) return false;
    measure(bytes, latency);
    if (!is_worthwhile_ || gate_.is_closed()) return false;
    if (runtime_.now() >= open_at_ && source_.has_spare_space()) {
        open_at_ = kNever;
        runtime_.spawn(run());
    }
    // Every header from now on has the new version, and this group is not sealed yet.
    if (is_open_ && skipped_group_ == UINT64_MAX) skipped_group_ = group.sequence;
    if (group.sequence <= skipped_group_) return false;
    changed_.notify_all();
    return true;
}

/// It sends only after a wait, so that the entries of one step are never sent in part.
Task<> CommitSharer::run() {
    const Gate::Pass pass = gate_.enter();
    auto open = [this](Runtime&) { return writers_.of(directory_).open(); };
    is_open_ = co_await call_on(runtime_, writers_.shard(), open);
    if (!is_open_) open_at_ = runtime_.now() + 10 * settings_.disk_interval;
    while (is_open_ && !gate_.is_closed()) {
        const Status woken = co_await changed_.wait();
        if (!woken || gate_.is_closed()) co_return;
        send_new_entries();
    }
}

/// Only the open group can be waiting for this: any other is committed as soon as possible.
void CommitSharer::send_new_entries() {
    const std::deque<JournalGroup*>& groups = source_.uncommitted();
    if (groups.empty()) return;
    JournalGroup& group = *groups.back();
    if (group.sealed || group.is_urgent || group.sequence != newest_requested_) return;
    if (next_.group != group.sequence) {
        const JournalGroup* const before = groups.size() > 1 ? groups[groups.size() - 2] : nullptr;
        const bool follows = before == nullptr || (next_.group == before->sequence &&
                                                   next_.offset == before->entry_bytes());
        if (!follows && !settings_.faults.planted("share-after-gap")) return;
        next_ = {.journal_id = next_.journal_id,
                 .group = group.sequence,
                 .previous_bytes = before == nullptr ? kPreviousIsDurable : next_.offset};
    }
    const Buffer entries{group.chunk->block, group.begin + kGroupHeaderBytes + next_.offset,
                         group.entry_bytes() - next_.offset};
    if (entries.empty()) return;
    const PendingHeader header = next_;
    next_.offset += static_cast<uint32_t>(entries.size());
    group.is_shared = true;
    // A group lasts long and may have many logs, so a piece takes only the marks that have moved.
    const auto piece = sent_.emplace_back(std::make_shared<SentPiece>());
    for (GroupMark& mark : group.marks) {
        if (std::exchange(mark.shared_bytes, mark.bytes) != mark.bytes)
            piece->marks.push_back(mark);
    }
    runtime_.spawn(send(header, entries, piece));
}

Task<> CommitSharer::send(PendingHeader header, Buffer entries, std::shared_ptr<SentPiece> piece) {
    const Gate::Pass pass = gate_.enter();
    auto commit = [&](Runtime&) { return writers_.of(directory_).commit(header, entries); };
    piece->is_durable = co_await call_on(runtime_, writers_.shard(), commit);
    for (; !sent_.empty() && sent_.front()->is_durable == true; sent_.pop_front())
        source_.entries_synced(sent_.front()->marks);
    if (sent_.empty() || sent_.front()->is_durable != false) co_return;
    // A replay would stop at the gap.
    sent_.clear();
    next_.group = 0;
    skipped_group_ = newest_requested_;
    source_.hurry(skipped_group_);
}

void CommitSharer::note_commit(const JournalGroup& group) {
    changed_.notify_all();
    if (group.is_shared) runtime_.spawn(release(group.sequence));
}

Task<> CommitSharer::release(uint64_t group) {
    const Gate::Pass pass = gate_.enter();
    auto release = [this, group, id = next_.journal_id](Runtime&) {
        return writers_.of(directory_).release(id, group);
    };
    (void)co_await call_on(runtime_, writers_.shard(), release);
}

void CommitSharer::lower_marks(uint64_t instance, Offset end) {
    for (const std::shared_ptr<SentPiece>& piece : sent_)
        storage::lower_marks(piece->marks, instance, end);
}

Task<> CommitSharer::stop() {
    auto closing = gate_.close();
    changed_.notify_all();
    co_await std::move(closing);
}

}  // namespace ottla::storage
