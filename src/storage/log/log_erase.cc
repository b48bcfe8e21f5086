// SPDX-License-Identifier: Apache-2.0
// A log is deleted. Until the journal says so for certain a crash leaves it as it was.
#include "storage/directory/shard_directory.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/log/log_parts.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

void LogParts::drop_unflushed() {
    for (const TailBatch& batch : flush.clear()) release(batch);
    for (const FileEffect& effect : effects.take_all()) {
        if (effect.group != nullptr) home.journal().effect_done(*effect.group);
        if (effect.kind == FileEffect::Kind::make_directory) home.space().release(kDiskCostOfLog);
    }
}

Task<Result<std::optional<std::string>>> LogParts::erase() {
    Journal& entries = home.journal();
    deleted = true;
    JournalGroup& erase = journal.add(EntryKind::erase, Offset{0}, segments.active());
    if (observer != nullptr) {
        const Error gone{ErrorCode::unknown_topic_or_partition, identity.path + " is deleted"};
        observer->log_failed(*self, gone);
        observer = nullptr;
    }
    co_await users.close();
    CO_TRY_STATUS(co_await entries.wait_durable(erase.sequence));
    // Until then a crash leaves the log as it was, and the catalogue has to know it.
    home.remove(*this);
    // Everybody in front has had it; nobody comes behind.
    CO_TRY_STATUS(co_await lane.take());
    drop_unflushed();
    std::string gone =
        join_path(home.path(), deleted_directory_name(identity.name, identity.instance));
    if (folder.exists()) {
        Status renamed = co_await home.files().rename(identity.path, gone);
        if (!renamed && renamed.error().code == ErrorCode::no_space) {
            // Not even room for a name. In place, then; a crash in the middle does it again.
            renamed = co_await remove_log_directory(home.files(), identity.path);
        }
        if (renamed) {
            const Status synced = co_await home.files().sync_directory(home.path());
            // Final, whatever the reason, as after every failed sync.
            if (!synced) renamed = fail(ErrorCode::io_error, synced.error().detail);
        }
        if (!renamed && renamed.error().code != ErrorCode::not_found) {
            home.fail_with(renamed.error());
            co_return std::unexpected(renamed.error());
        }
    }
    entries.effect_done(erase);
    JournalGroup& erased = journal.add(EntryKind::erased, Offset{0}, segments.active());
    const uint64_t last = erased.sequence;
    entries.effect_done(erased);
    CO_TRY_STATUS(co_await entries.wait_durable(last));
    if (!folder.exists()) co_return std::nullopt;
    co_return gone;
}

}  // namespace ottla::storage
