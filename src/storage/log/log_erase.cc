// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_erase.h"

#include <cstdint>

#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

Task<Result<std::optional<std::string>>> erase_log(LogInstance& instance,
                                                   std::optional<std::string> kept_name) {
    LogState& log = instance.state();
    DirectoryContext& home = log.directory();
    const LogIdentity& identity = log.identity();
    const LogFolder& folder = instance.files().folder();
    Journal& entries = home.journal();
    JournalGroup& erase = log.mark_deleted();
    instance.report_failure({ErrorCode::unknown_topic_or_partition, identity.path + " is deleted"});
    instance.observe(nullptr);
    co_await instance.users().close();
    CO_TRY_STATUS(co_await entries.wait_durable(erase.sequence));
    // Until then a crash leaves the log as it was, and the catalogue has to know it.
    instance.host().remove(instance);
    // Everybody in front has had it; nobody comes behind.
    CO_TRY_STATUS(co_await instance.files().queue().take());
    log.drop_backlog();
    std::string gone = join_path(
        home.path(), kept_name.value_or(deleted_directory_name(identity.name, identity.instance)));
    if (folder.exists()) {
        Status renamed = co_await home.files().rename(identity.path, gone);
        if (!renamed && renamed.error().code == ErrorCode::no_space && gone.ends_with("-delete")) {
            // Not even room for a name. In place, then; a crash in the middle does it again.
            renamed = co_await remove_log_directory(home.files(), identity.path);
        }
        if (renamed) CO_TRY_STATUS(co_await home.sync_entries());
        if (!renamed && renamed.error().code != ErrorCode::not_found) {
            home.fail_with(renamed.error());
            co_return std::unexpected(renamed.error());
        }
    }
    entries.effect_done(erase);
    JournalGroup& erased = log.add_entry(EntryKind::erased, Offset{0});
    const uint64_t last = erased.sequence;
    entries.effect_done(erased);
    CO_TRY_STATUS(co_await entries.wait_durable(last));
    if (!folder.exists() || kept_name) co_return std::nullopt;
    co_return gone;
}

}  // namespace ottla::storage
