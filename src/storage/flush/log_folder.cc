// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/log_folder.h"

#include <algorithm>

#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/file_names.h"
#include "storage/state/log_sums.h"

namespace ottla::storage {
namespace {

/// So many index entries of a growing segment, 256 KiB of records or more, are said in each
/// catalogue before they go into their files.
constexpr size_t kIndexTail = 64;

}  // namespace

Task<Status> LogFolder::make() {
    FileSystem& files = log_.directory().files();
    const Status made = co_await files.make_directory(log_.identity().path);
    if (!made && made.error().code != ErrorCode::already_exists) co_return made;
    parent_changed_ = true;
    names_changed_ = true;
    exists_ = true;
    Buffer text = Buffer::copy_of(partition_metadata_text(log_.identity().topic_id));
    note_unsynced(std::string(kPartitionMetadataFile));
    const std::string path = log_.path_of(kPartitionMetadataFile);
    const Status written = co_await files.put(path, text);
    if (written) log_.space().release(kDiskCostOfLog);
    co_return written;
}

Task<Status> LogFolder::write_snapshot(Offset offset, Buffer bytes) {
    names_changed_ = true;
    const std::string name = offset_file_name(offset, kSnapshotSuffix);
    // A torn overwrite would keep the old size, and could not be told from corruption.
    CO_TRY_STATUS(co_await remove_file(log_.directory().files(), log_.path_of(name)));
    note_unsynced(name);
    co_return co_await log_.directory().files().put(log_.path_of(name), bytes);
}

Task<Status> LogFolder::finish_recovered(std::vector<std::shared_ptr<Segment>> closed) {
    for (const auto& segment : closed) {
        CO_TRY_STATUS(co_await segment->replace_indexes(log_.directory().syncs()));
        // A walk need not choose the index entries that the cleaner did.
        CO_TRY_STATUS(co_await renew_sums(log_, segment));
        log_.release_indexes(*segment);
    }
    co_return Status();
}

void LogFolder::request_sync() {
    if (log_.is_deleted() || std::exchange(is_sync_requested_, true)) return;
    checkpoints_.add(log_.identity().instance);
}

bool LogFolder::has_unsynced() const {
    if (log_.is_deleted() || !exists_) return false;
    return log_.epochs().is_file_outdated() || names_changed_ || !unsynced_.empty() ||
           !swept_.empty() || std::ranges::any_of(log_.segments(), [](const auto& segment) {
               return segment->is_dirty() || segment->file().names_changed();
           });
}

Task<Status> LogFolder::write_small_files() {
    CO_TRY_STATUS(co_await write_epochs());
    if (log_.is_deleted() || !exists_) co_return Status();
    // A copy: a truncation may take segments away meanwhile.
    const std::shared_ptr<Segment> growing = log_.segments().back();
    // Before it has a file its index has none.
    if (log_.ends().flushed() > growing->base()) {
        CO_TRY_STATUS(co_await growing->index_store().save_new_entries(kIndexTail));
    }
    co_return Status();
}

Task<Status> LogFolder::write_epochs() {
    if (log_.is_deleted() || !exists_ || !log_.epochs().is_file_outdated()) co_return Status();
    log_.epoch_file().begin_write();
    Buffer text = Buffer::copy_of(log_.epochs().table().checkpoint());
    // What a crash may still take back, a truncation say, is not for the file.
    const bool durable =
        co_await log_.space().becomes_durable(log_.directory().journal().progress().newest_group);
    if (!durable) {
        log_.epoch_file().file_outdated();
        request_sync();
        co_return Status();
    }
    if (log_.is_deleted()) co_return Status();
    log_.epoch_file().note_new_file(true);
    const std::string temporary = std::string(kLeaderEpochFile) + ".tmp";
    note_unsynced(temporary);
    const Status written = co_await log_.directory().files().put(log_.path_of(temporary), text);
    if (!written) log_.epoch_file().note_new_file(false);
    if (!written) log_.epoch_file().file_outdated();
    co_return written;
}

Task<Status> LogFolder::replace_epochs(Buffer text) {
    // A checkpoint's temporary file is older, and has the same name as this one's.
    log_.epoch_file().note_new_file(false);
    log_.epoch_file().file_outdated();
    request_sync();
    return log_.directory().syncs().replace_file(log_.path_of(kLeaderEpochFile), std::move(text));
}

void LogFolder::begin_syncfs() {
    swept_.insert(swept_.end(), unsynced_.begin(), unsynced_.end());
    unsynced_.clear();
    for (const auto& segment : log_.segments()) segment->begin_syncfs();
}

Task<Status> LogFolder::sync(SyncBy by) {
    if (log_.is_deleted() || !exists_) co_return Status();
    if (by == SyncBy::each) begin_syncfs();
    FileSystem& files = log_.directory().files();
    const std::vector<std::string> names = std::exchange(swept_, {});
    for (const std::string& name : names)
        CO_TRY_STATUS(co_await log_.directory().syncs().sync_file(log_.path_of(name), by));
    if (log_.epoch_file().take_new_file()) {
        // An earlier call may have failed to sync it.
        CO_TRY([[maybe_unused]] const Intact intact, log_.directory().syncs().prove_intact());
        const std::string path = log_.path_of(kLeaderEpochFile);
        const Status renamed = co_await files.rename(path + ".tmp", path);
        if (!renamed) {
            // On a full disk the catalogue has the epochs until a later checkpoint writes the file.
            const bool can_wait = renamed.error().code == ErrorCode::no_space &&
                                  !log_.directory().is_ending() && !log_.is_copy();
            if (!can_wait) co_return renamed;
            log_.epoch_file().file_outdated();
            request_sync();
        }
    }
    CO_TRY_STATUS(co_await sync_segments(by));
    const bool changed = names_changed_ || !names.empty() ||
                         std::ranges::any_of(log_.segments(), [](const auto& segment) {
                             return segment->file().names_changed();
                         });
    names_changed_ = false;
    for (const auto& segment : log_.segments()) segment->file().set_names_changed(false);
    if (log_.directory().settings().faults.planted("free-journal-before-names")) co_return Status();
    if (by == SyncBy::each && changed) {
        CO_TRY_STATUS(co_await log_.directory().syncs().sync_folder(log_.identity().path));
    }
    co_return Status();
}

Task<Status> LogFolder::sync_segments(SyncBy by) {
    // One that a truncation takes out of the list meanwhile has nothing left to sync.
    const SegmentList& segments = log_.segments();
    const bool active_only = log_.directory().settings().faults.planted("sync-active-segment-only");
    for (size_t i = active_only ? segments.size() - 1 : 0; i < segments.size(); ++i) {
        const std::shared_ptr<Segment> segment = segments[i];
        if (!segment->is_dirty()) continue;
        DirectorySync& syncs = log_.directory().syncs();
        auto syncing = by == SyncBy::syncfs ? segment->end_syncfs(syncs) : segment->sync(syncs);
        CO_TRY_STATUS(co_await std::move(syncing));
        log_.release_indexes(*segment);
    }
    co_return Status();
}

}  // namespace ottla::storage
