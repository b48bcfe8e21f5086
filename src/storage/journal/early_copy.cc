// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/early_copy.h"

#include <utility>

namespace ottla::storage {
namespace {

/// In disk intervals. An attempt may write megabytes before it fails.
constexpr int kReopenInterval = 10;

}  // namespace

EarlyCopy::EarlyCopy(Runtime& runtime,
                     const StorageSettings& settings,
                     uint64_t journal_id,
                     Source& source,
                     CopyTarget& target)
    : runtime_(runtime),
      settings_(settings),
      source_(source),
      target_(target),
      next_{.journal_id = journal_id},
      changed_(runtime),
      gate_(runtime) {}

bool EarlyCopy::request(const JournalGroup& group) {
    CHECK(!group.sealed && group.sequence >= requested_group_, "appends go to the open group");
    if (gate_.is_closed()) return false;
    if (durable_group_ > 0 && runtime_.now() >= open_at_ && source_.has_spare_space()) {
        open_at_ = kNever;
        runtime_.spawn(run());
    }
    // The header of this group is still to be written, so it gets the new version. A replay insists on
    // the file of a synced copy, so that one has to exist first.
    if (!skipped_group_ && (is_open_ || !target_.is_synced())) skipped_group_ = group.sequence;
    if (!skipped_group_ || group.sequence <= *skipped_group_) return false;
    requested_group_ = group.sequence;
    requested_bytes_ = group.entry_bytes();
    changed_.notify_all();
    return is_open_;
}

void EarlyCopy::note_durable(uint64_t group) {
    CHECK(group == durable_group_ + 1, "groups become durable in order");
    durable_group_ = group;
    changed_.notify_all();
}

void EarlyCopy::lower_marks(uint64_t instance, Offset end) {
    storage::lower_marks(sent_marks_, instance, end);
    for (const std::shared_ptr<Piece>& piece : sent_)
        storage::lower_marks(piece->marks, instance, end);
}

Task<> EarlyCopy::run() {
    const Gate::Pass pass = gate_.enter();
    is_open_ = co_await target_.open();
    if (!is_open_) open_at_ = runtime_.now() + kReopenInterval * settings_.disk_interval;
    while (is_open_ && !gate_.is_closed()) {
        if (released_group_ < durable_group_ && released_group_ <= next_.group) {
            released_group_ = durable_group_;
            co_await target_.release(released_group_);
        } else if (JournalGroup* const group = seek()) {
            send(*group);
        } else {
            const Status woken = co_await changed_.wait();
            if (!woken) co_return;
        }
    }
}

JournalGroup* EarlyCopy::seek() {
    // A shared commit collects pieces itself. For the pending file, they grow while one is written.
    if (!target_.is_synced() && !sent_.empty()) return nullptr;
    const std::deque<JournalGroup*>& groups = source_.uncommitted();
    if (groups.empty() || groups.front()->sequence > requested_group_) return nullptr;
    const uint64_t first = groups.front()->sequence;
    const auto move_to = [this](uint64_t group, uint32_t previous_bytes) {
        next_ = {.journal_id = next_.journal_id, .group = group, .previous_bytes = previous_bytes};
        sent_marks_.clear();
    };
    if (next_.group < first) move_to(first, kPreviousIsDurable);
    CHECK(next_.group <= requested_group_, "only requested groups are copied");
    if (next_.group <= skipped_group_) return nullptr;
    const bool leaves_gap = settings_.faults.planted("share-after-gap");
    while (next_.group < requested_group_ &&
           (next_.offset == groups[next_.group - first]->entry_bytes() || leaves_gap)) {
        // An empty group has no piece, so a replay could not pass it until it is durable.
        if (next_.offset == 0 && !leaves_gap && !settings_.faults.planted("copy-past-empty-group"))
            return nullptr;
        move_to(next_.group + 1, next_.offset);
    }
    if (next_.group == first) next_.previous_bytes = kPreviousIsDurable;

    JournalGroup* const group = groups[next_.group - first];
    if (next_.group == requested_group_ && next_.offset >= requested_bytes_) return nullptr;
    // The group's own commit is as fast as a synced copy, and may have direct writes.
    return target_.is_synced() && (group->sealed || group->is_urgent) ? nullptr : group;
}

void EarlyCopy::send(JournalGroup& group) {
    CHECK(group.sequence == next_.group && !group.durable, "pieces follow each other");
    CHECK(next_.offset < group.entry_bytes(), "a piece has entries");
    const PendingHeader header = next_;
    const Buffer entries{group.chunk->block, group.begin + kGroupHeaderBytes + next_.offset,
                         group.entry_bytes() - next_.offset};
    next_.offset += static_cast<uint32_t>(entries.size());
    if (target_.is_synced()) group.is_shared = true;
    // A group lasts long and may have many logs, so a piece takes only the marks that have moved.
    const auto piece = sent_.emplace_back(std::make_shared<Piece>());
    for (size_t i = 0; i < group.marks.size(); ++i) {
        if (i >= sent_marks_.size() || sent_marks_[i].end != group.marks[i].end)
            piece->marks.push_back(group.marks[i]);
    }
    sent_marks_ = group.marks;
    runtime_.spawn(write(header, entries, piece));
}

/// The group may be gone when the write returns.
Task<> EarlyCopy::write(PendingHeader header, Buffer entries, std::shared_ptr<Piece> piece) {
    const Gate::Pass pass = gate_.enter();
    piece->is_copied = co_await target_.write(header, std::move(entries));
    for (; !sent_.empty() && sent_.front()->is_copied == true; sent_.pop_front())
        source_.entries_copied(sent_.front()->marks, target_.is_synced());
    if (!sent_.empty() && sent_.front()->is_copied == false) {
        // A replay would stop at the gap.
        sent_.clear();
        skipped_group_ = requested_group_;
        source_.hurry(requested_group_);
    }
    if (!target_.is_synced()) changed_.notify_all();
}

Task<> EarlyCopy::stop() {
    auto closing = gate_.close();
    changed_.notify_all();
    co_await std::move(closing);
}

}  // namespace ottla::storage
