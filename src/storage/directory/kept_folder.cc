// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/kept_folder.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <utility>

#include "storage/flush/catalogue_entry.h"
#include "storage/load/load_plan.h"
#include "storage/log/log_instance.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMaxManifestBytes = 16ULL << 20U;
/// It is not in the manifest, because 0.4.0 and 0.5.0 take no epochs from a whole entry.
constexpr std::string_view kSegmentListFile = ".ottla-catalogue-segments";

std::string manifest_name(KeepReason reason) {
    return fmt::format("{}{}{}", kHiddenPrefix, kCataloguePrefix,
                       reason == KeepReason::deleted ? "deleted" : "unexplained");
}

/// Nothing if it is missing or corrupt.
Task<Result<std::optional<CatalogueEntry>>> read_entry(FileSystem& files, std::string path) {
    const auto bytes = co_await read_file(files, std::move(path), kMaxManifestBytes);
    if (!bytes && bytes.error().code == ErrorCode::not_found) co_return std::nullopt;
    if (!bytes) co_return std::unexpected(bytes.error());
    auto parsed = parse_catalogue(*bytes);
    if (!parsed || parsed->entries.size() != 1) co_return std::nullopt;
    co_return std::move(parsed->entries.front());
}

Task<Result<std::optional<CatalogueEntry>>> read_manifest(FileSystem& files,
                                                          const std::string& folder,
                                                          KeepReason reason) {
    return read_entry(files, join_path(folder, manifest_name(reason)));
}

/// The next checkpoint syncs it.
Task<Status> put_entry(LogInstance& log, std::string name, CatalogueEntry entry) {
    CatalogueWriter writer(log.directory().served().directory_id, 0);
    writer.add(entry);
    log.files().folder().note_unsynced(name);
    log.files().folder().request_sync();
    co_return co_await log.directory().files().put(log.state().path_of(name), writer.finish());
}

/// A file may be longer than recorded, because a power cut can undo trim_kept_log.
uint64_t record_bytes_of(const FoundLog& log, const ListedSegment& file) {
    if (log.entry == nullptr) return file.bytes;
    const std::vector<SegmentEntry>& recorded = log.entry->segments;
    const auto one = std::ranges::lower_bound(recorded, file.base, {}, &SegmentEntry::base);
    return one != recorded.end() && one->base == file.base ? std::min(file.bytes, one->bytes)
                                                           : file.bytes;
}

Task<Status> flush_with_manifest(LogInstance& log, KeptLog kept) {
    CO_TRY_STATUS(co_await log.files().queue().run());
    const LogState& state = log.state();
    CO_TRY_STATUS(state.usable());
    CatalogueEntry entry = basic_catalogue_entry(state);
    entry.topic_id = kept.topic_id;
    entry.recovery_point = state.ends().end();
    entry.log_end = state.ends().end();
    entry.epochs = state.epochs().table().entries();
    // An epoch without records must not rank this log above a longer one.
    std::erase_if(entry.epochs, [&](const EpochStart& one) { return one.start >= entry.log_end; });
    entry.epochs_known = true;
    CO_TRY_STATUS(co_await put_entry(log, std::string(kSegmentListFile), catalogue_entry(state)));
    co_return co_await put_entry(log, manifest_name(kept.reason), std::move(entry));
}

}  // namespace

std::string kept_folder_name(const KeptLog& log) {
    constexpr size_t kMaxNameBytes = 255;
    const std::string suffix =
        fmt::format("-{}.{:02x}-{}", log.name.partition.value(), fmt::join(log.topic_id.bytes, ""),
                    log.reason == KeepReason::deleted ? "delete" : "stray");
    return log.name.topic.substr(0, kMaxNameBytes - suffix.size()) + suffix;
}

std::string kept_path(const KeptLog& log) { return join_path(log.log_dir, kept_folder_name(log)); }

std::optional<KeptLog> parse_kept_folder(const std::string& log_dir, std::string_view folder) {
    auto name = parse_log_directory(folder);
    if (!name || (name->kind != LogDirectoryKind::deleted && name->kind != LogDirectoryKind::stray))
        return std::nullopt;
    const bool is_deleted = name->kind == LogDirectoryKind::deleted;
    KeptLog log{std::move(name->log),
                {},
                is_deleted ? KeepReason::deleted : KeepReason::unexplained,
                log_dir};
    const std::string_view digits = folder.substr(folder.rfind('.') + 1);
    // These come from deleted_directory_name.
    if (digits.starts_with("0000000000000000")) return std::nullopt;
    for (size_t i = 0; i < 2 * log.topic_id.bytes.size(); ++i) {
        const size_t value = std::string_view("0123456789abcdef").find(digits[i]);
        if (value == std::string_view::npos) return std::nullopt;
        log.topic_id.bytes[i / 2] |= static_cast<uint8_t>(i % 2 == 0 ? value << 4U : value);
    }
    return log;
}

Task<Status> write_manifest(LogInstance& log, KeptLog kept) {
    // Neither retention nor the cleaner may change what the manifest describes.
    log.state().set_move_role(MoveRole::source);
    if (LogConfig config = log.state().config(); std::exchange(config.deletes, false))
        log.state().configure(config);
    DirectorySpace& space = log.host().space();
    const bool is_durable =
        co_await space.becomes_durable(log.directory().journal().progress().newest_group);
    CO_TRY_STATUS(log.state().usable());
    if (!is_durable) co_return std::unexpected(space.full_disk());
    CO_TRY_STATUS(co_await log.files().queue().take());
    const Status written = co_await flush_with_manifest(log, std::move(kept));
    log.files().queue().give_back();
    if (!written && written.error().code != ErrorCode::no_space)
        log.directory().fail_with(written.error());
    co_return written;
}

Task<Status> trim_kept_log(LogInstance& log, KeptLog kept) {
    const Segment& last = *log.state().segments().back();
    const std::string path = join_path(kept_path(kept), offset_file_name(last.base(), kLogSuffix));
    CO_TRY(const FileStatus status, co_await log.directory().files().status(path));
    if (status.size <= last.size()) co_return Status();
    CO_TRY(const auto file, co_await log.directory().files().open(path, {.write = true}));
    CO_TRY_STATUS(co_await file->truncate(last.size()));
    co_return Status();
}

Task<Result<std::optional<std::string>>> find_kept_name(FileSystem& files,
                                                        std::string path,
                                                        uint64_t instance) {
    for (const KeepReason reason : {KeepReason::unexplained, KeepReason::deleted}) {
        CO_TRY(const auto entry, co_await read_manifest(files, path, reason));
        if (entry && entry->instance == instance && !entry->name.topic.contains('/'))
            co_return kept_folder_name({entry->name, entry->topic_id, reason, {}});
    }
    co_return std::nullopt;
}

Task<Result<KeptContent>> read_kept_log(FileSystem& files, KeptLog kept) {
    const std::string path = kept_path(kept);
    CO_TRY(const auto names, co_await files.list(path));
    KeptContent content;
    std::vector<ListedSegment> segments;
    for (const DirectoryEntry& file : names) {
        const std::optional<Offset> base = parse_offset_file(file.name, kLogSuffix);
        if (!base && file.name != manifest_name(kept.reason)) continue;
        CO_TRY(const FileStatus status, co_await files.status(join_path(path, file.name)));
        if (!base) content.since = status.modified;
        if (base) content.bytes += status.size;
        if (base) segments.push_back({.base = *base, .bytes = status.size});
    }
    content.record_bytes = content.bytes;
    // Kafka's own stray logs have no manifest.
    if (content.since == kNoTimestamp && kept.reason == KeepReason::deleted)
        co_return fail(ErrorCode::not_found, path + " is being removed");
    FoundLog& log = content.log;
    log = {.name = kept.name, .topic_id = kept.topic_id, .log_dir = kept.log_dir};
    CO_TRY(auto entry, co_await read_manifest(files, path, kept.reason));
    if (!entry) co_return content;
    log.name.topic = entry->name.topic;
    log.log_start = entry->log_start;
    log.tiered_start = entry->tiered_start;
    content.is_stub = entry->tiered_start && segments.empty();
    if (!entry->epochs_known) co_return content;
    log.recovery_point = entry->recovery_point;
    log.high_watermark = entry->high_watermark;
    log.cleaned = entry->cleaned;
    log.end = entry->log_end;
    log.epochs = std::move(entry->epochs);
    log.complete = true;
    CO_TRY(auto listed, co_await read_entry(files, join_path(path, kSegmentListFile)));
    // An older release leaves the list of an earlier deletion in the folder.
    if (listed && listed->whole && listed->instance == entry->instance && listed->end == log.end)
        log.entry = std::make_shared<const CatalogueEntry>(*std::move(listed));
    content.record_bytes = 0;
    for (ListedSegment& file : segments) {
        file.bytes = record_bytes_of(log, file);
        content.record_bytes += file.bytes;
    }
    content.lacks_records = plan_load(log, segments).source == LoadPlan::Source::incomplete_files;
    // A load from the files also verifies the last batches, which nothing has checked while the log was kept.
    if (!content.lacks_records) log.entry.reset();
    co_return content;
}

Task<Status> rename_restored(LogInstance& log, KeepReason reason) {
    DirectoryContext& directory = log.directory();
    FileSystem& files = directory.files();
    const std::string name = log_directory_name(log.state().identity().name);
    JournalGroup& entry = log.state().commit_rename(name);
    CO_TRY_STATUS(co_await directory.journal().wait_durable(entry.sequence));
    CO_TRY_STATUS(co_await log.files().queue().take());
    Status renamed =
        co_await files.rename(log.state().identity().path, join_path(directory.path(), name));
    if (renamed) log.state().take_name(name);
    if (renamed) renamed = co_await directory.sync_entries();
    log.files().queue().give_back();
    if (!renamed) directory.fail_with(renamed.error());
    CO_TRY_STATUS(renamed);
    directory.journal().effect_done(entry);
    // A repair finds the replica by its folder, which had another name while the log was loaded.
    for (DamagedRange range : log.reader().damage().ranges()) {
        range.path = log.state().path_of(range.path.substr(range.path.rfind('/') + 1));
        directory.report({Damage::Kind::batch, range.path, range.position, range.error().detail});
    }
    // A manifest that stays is harmless, because it names an earlier instance.
    (void)co_await remove_file(files, log.state().path_of(manifest_name(reason)));
    (void)co_await remove_file(files, log.state().path_of(kSegmentListFile));
    co_return Status();
}

Task<Status> remove_manifest(DirectorySync& syncs, std::string folder, KeepReason reason) {
    CO_TRY_STATUS(co_await remove_file(syncs.files(), join_path(folder, manifest_name(reason))));
    const Status synced = co_await syncs.sync_folder(folder);
    co_return !synced && synced.error().code == ErrorCode::not_found ? Status() : synced;
}

Task<Status> remove_kept_log(DirectorySync& syncs, KeptLog kept) {
    CO_TRY_STATUS(co_await remove_manifest(syncs, kept_path(kept), kept.reason));
    co_return co_await remove_log_directory(syncs.files(), kept_path(kept));
}

Task<Result<bool>> drop_local_records(DirectorySync& syncs,
                                      KeptLog kept,
                                      Uuid directory_id,
                                      Offset uploaded_end) {
    FileSystem& files = syncs.files();
    const std::string path = kept_path(kept);
    CO_TRY(auto entry, co_await read_manifest(files, path, kept.reason));
    if (!entry || !entry->epochs_known) co_return false;
    CO_TRY(const auto names, co_await files.list(path));
    Offset end = entry->log_start;
    for (const DirectoryEntry& file : names) {
        const std::optional<Offset> base = parse_offset_file(file.name, kLogSuffix);
        if (base && *base <= uploaded_end) end = std::max(end, *base);
    }
    if (end <= entry->tiered_start.value_or(entry->log_start)) co_return false;
    // Below the local start, a load takes the epochs from their file.
    const std::string epochs_path = join_path(path, kLeaderEpochFile);
    LeaderEpochs epochs;
    if (entry->tiered_start) {
        CO_TRY(const Buffer text, co_await read_file(files, epochs_path, kMaxManifestBytes));
        CO_TRY(epochs, LeaderEpochs::parse(text.text()));
        epochs.truncate_end(entry->log_start);
    }
    for (const EpochStart& one : entry->epochs) {
        if (one.start < end && (!epochs.latest() || one.epoch > epochs.latest()->epoch))
            epochs.assign(one.epoch, one.start);
    }
    entry->epochs = epochs.entries();
    entry->tiered_start = entry->tiered_start.value_or(entry->log_start);
    entry->log_start = entry->recovery_point = entry->high_watermark = end;
    entry->log_end = end;
    CO_TRY_STATUS(co_await remove_manifest(syncs, path, kept.reason));
    for (const DirectoryEntry& file : names) {
        if (file.name != kPartitionMetadataFile &&
            file.name != offset_file_name(end, kSnapshotSuffix))
            CO_TRY_STATUS(co_await remove_file(files, join_path(path, file.name)));
    }
    CO_TRY_STATUS(co_await syncs.replace_file(epochs_path, Buffer::copy_of(epochs.checkpoint())));
    CatalogueWriter writer(directory_id, 0);
    writer.add(*entry);
    CO_TRY_STATUS(
        co_await syncs.replace_file(join_path(path, manifest_name(kept.reason)), writer.finish()));
    co_return true;
}

}  // namespace ottla::storage
