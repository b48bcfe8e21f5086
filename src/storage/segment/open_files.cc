// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/open_files.h"

#include <utility>

namespace ottla::storage {

KeptFile::~KeptFile() {
    if (shedding_) shedding_->file = nullptr;
    release();
}

std::shared_ptr<File> KeptFile::use() {
    update_place();
    return file_;
}

void KeptFile::keep(std::shared_ptr<File> file) {
    CHECK(file_ == nullptr, "a file is opened once");
    file_ = std::move(file);
    if (among_ == nullptr) return;
    ++among_->open;
    if (dirty_) ++among_->dirty;
    update_place();
    // This one is held by whoever opened it, or else is the newest of them.
    const std::shared_ptr<File> held = file_;
    among_->close_idle(among_->most);
}

void KeptFile::update_place() {
    unlink();
    if (among_ == nullptr || file_ == nullptr) return;
    if (pinned_) return among_->pinned.push_back(*this);
    (dirty_ ? among_->unsynced : among_->idle).push_back(*this);
}

void KeptFile::note_dirty() {
    ++version_;
    if (std::exchange(dirty_, true) || among_ == nullptr || file_ == nullptr) return;
    ++among_->dirty;
    update_place();
}

void KeptFile::note_synced(uint64_t version) {
    if (version != version_) return;
    if (!std::exchange(dirty_, false) || among_ == nullptr || file_ == nullptr) return;
    --among_->dirty;
    update_place();
    among_->close_idle(among_->most);
}

void KeptFile::pin() {
    pinned_ = true;
    update_place();
}

void KeptFile::release() {
    close();
    dirty_ = false;
}

void KeptFile::close() {
    unlink();
    if (file_ != nullptr && among_ != nullptr) {
        --among_->open;
        if (dirty_) --among_->dirty;
    }
    file_.reset();
}

void OpenFiles::Files::close_idle(size_t keep) {
    // Those in use go to the end: whoever uses a file makes it young.
    for (size_t looks = open - dirty; open > keep && !idle.empty() && looks > 0; --looks) {
        KeptFile& oldest = idle.pop_front();
        if (oldest.file_.use_count() > 1) {
            idle.push_back(oldest);
        } else {
            oldest.release();
        }
    }
}

Task<> OpenFiles::shed(Runtime& runtime, DirectorySync& syncs) {
    constexpr size_t kShedFiles = 16;
    Files& files = *files_;
    const size_t open_before = files.open;
    const size_t keep = files.open - std::min(files.open, kShedFiles);
    files.close_idle(keep);
    for (size_t looks = files.dirty; looks > 0 && files.open > keep && !files.unsynced.empty();
         --looks) {
        KeptFile& oldest = files.unsynced.front();
        std::shared_ptr<File> file = oldest.use();
        if (file.use_count() > 2) continue;
        const std::shared_ptr<KeptFile::Shedding> shedding(
            new KeptFile::Shedding{Event(runtime), &oldest});
        oldest.shedding_ = shedding;
        const uint64_t version = oldest.version();
        const Status synced = co_await syncs.sync_file(*file);
        file.reset();
        shedding->done.notify_all();
        if (KeptFile* const kept = shedding->file) {
            kept->shedding_.reset();
            if (synced) kept->note_synced(version);
            // It can never become clean, and other directories may need its descriptor.
            if (syncs.state()->failure()) kept->close();
        }
        files.close_idle(keep);
    }
    if (files.open < open_before) co_return;
    // The swap that has pinned them may be what waits. Readers then wait for the new segment.
    files.pinned.for_each([](KeptFile& kept) {
        if (kept.file_.use_count() == 1) kept.release();
    });
}

}  // namespace ottla::storage
