// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/salvage.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "records/batch.h"
#include "storage/directory/known_logs.h"
#include "storage/directory/stale_state.h"
#include "storage/directory/torn_copy.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/journal/journal_replay.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/catalogue.h"

namespace ottla::storage {
namespace {

struct JournaledBatch {
    Offset segment_base{0};
    uint64_t position = 0;
    Buffer bytes;
};

/// What the intact groups of a journal say about one instance of a log.
struct JournaledLog {
    std::string folder;
    Uuid topic_id;
    bool is_created = false;
    bool is_erased = false;
    Offset local_start = kNoOffset;
    Offset log_start = kNoOffset;
    std::vector<JournaledBatch> batches;

    void truncate(Offset end) {
        while (!batches.empty() && BatchView(batches.back().bytes.span()).offset_end() > end)
            batches.pop_back();
    }

    void apply(const JournalEntry& entry, const Buffer& group) {
        switch (entry.kind) {
            case EntryKind::declare: topic_id = entry.topic_id; [[fallthrough]];
            case EntryKind::rename: folder = entry.directory_name; break;
            case EntryKind::create: is_created = true; break;
            case EntryKind::erase:
            case EntryKind::erased: is_erased = true; break;
            case EntryKind::truncate: truncate(entry.offset); break;
            case EntryKind::log_start:
            case EntryKind::local_start:
                local_start = std::max(local_start, entry.offset);
                log_start = std::max(
                    log_start, entry.kind == EntryKind::log_start ? entry.offset : entry.log_start);
                break;
            case EntryKind::replaced:
                std::erase_if(batches, [&entry](const JournaledBatch& batch) {
                    return batch.segment_base < entry.offset;
                });
                break;
            case EntryKind::append: {
                const auto batch = parse_batch(entry.batch);
                if (!batch) break;
                // The truncation before it may be in a group that is lost.
                truncate(batch->base_offset());
                const auto at = static_cast<size_t>(entry.batch.data() - group.data());
                batches.push_back(
                    {entry.segment_base, entry.position, group.slice(at, batch->size())});
                break;
            }
            case EntryKind::roll:
            case EntryKind::intent:
            case EntryKind::direct: break;
        }
    }
};

class Salvage {
public:
    Salvage(
        Ports ports, DirectorySync& syncs, std::string directory, Uuid directory_id, Guard guard)
        : ports_(ports),
          syncs_(syncs),
          directory_(std::move(directory)),
          directory_id_(directory_id),
          guard_(std::move(guard)) {}

    Task<Result<std::vector<std::string>>> run() {
        Buffer catalogue;
        // Without the guard another program may have written the segments, and its files count.
        if (guard_.state != GuardState::none) {
            CO_TRY_STATUS(co_await read_catalogues());
            CO_TRY_STATUS(co_await read_journals());
            CO_TRY(catalogue, co_await repair_logs());
        }
        const WallTime now = ports_.runtime.wall_time();
        CO_TRY(const SetAsideWarning warning,
               co_await set_journals_aside(syncs_, directory_, guard_.journals, now));
        if (warning) lines_.push_back(*warning);
        if (guard_.state != GuardState::none) CO_TRY_STATUS(co_await replace_catalogues(catalogue));
        co_return std::move(lines_);
    }

private:
    Task<Status> read_catalogues() {
        const StateLocation& location = guard_.catalogues;
        CO_TRY(const auto entries, co_await list_location(ports_.files, location));
        for (const DirectoryEntry& entry : entries) {
            if (!is_catalogue_file(location.name_of(entry.name))) continue;
            catalogue_paths_.push_back(join_path(location.folder, entry.name));
            CO_TRY(const Buffer bytes,
                   co_await read_file(ports_.files, catalogue_paths_.back(), kMaxCatalogueBytes));
            auto parsed = parse_catalogue(bytes);
            if (parsed && parsed->directory_id == directory_id_) known_.add(*std::move(parsed));
        }
        const auto text = co_await read_file(ports_.files, join_path(directory_, kLogStartFile),
                                             kMaxCatalogueBytes);
        if (text) starts_ = parse_offset_checkpoint(text->text()).value_or(OffsetCheckpoint());
        co_return Status();
    }

    Task<Status> read_journals() {
        CO_TRY(auto names, co_await list_location(ports_.files, guard_.journals));
        JournalSearch search{.location = guard_.journals,
                             .directory_id = directory_id_,
                             .names = std::move(names),
                             .takes_every_group = true};
        CO_TRY(FoundJournals found, co_await find_journals(ports_, std::move(search)));
        for (JournalChain& chain : found.chains) {
            std::map<uint64_t, JournaledLog> instances;
            GroupReader reader(ports_.files, chain);
            for (;;) {
                CO_TRY(const std::optional<Buffer> group, co_await reader.next());
                if (!group) break;
                EntryCursor cursor(group->span().subspan(kGroupHeaderBytes));
                for (auto entry = cursor.next(); entry && *entry; entry = cursor.next())
                    instances[(*entry)->instance].apply(**entry, *group);
            }
            for (auto& [instance, log] : instances) {
                if (log.is_erased) erased_.insert(instance);
                if (!log.is_erased && log_of(log.folder)) journaled_[log.folder] = std::move(log);
            }
        }
        co_return Status();
    }

    static std::optional<TopicPartition> log_of(const std::string& folder) {
        const auto name = parse_log_directory(folder);
        const bool is_log = name && name->kind == LogDirectoryKind::log && !folder.contains('/') &&
                            name->log.topic != kMetadataTopic;
        return is_log ? std::optional(name->log) : std::nullopt;
    }

    /// Returns the catalogue of the repaired logs.
    Task<Result<Buffer>> repair_logs() {
        for (const auto& [folder, log] : journaled_) {
            if (!log.is_created) continue;
            const Status made = co_await ports_.files.make_directory(join_path(directory_, folder));
            if (!made && made.error().code != ErrorCode::already_exists) CO_TRY_STATUS(made);
        }
        CO_TRY(const auto entries, co_await ports_.files.list(directory_));
        const std::set<uint64_t>& replaced = known_.journals();
        CatalogueWriter writer(directory_id_, 0, {replaced.begin(), replaced.end()});
        for (const DirectoryEntry& entry : entries) {
            const auto name = entry.is_directory ? log_of(entry.name) : std::nullopt;
            if (!name) continue;
            CO_TRY(const CatalogueEntry repaired, co_await repair_log(entry.name, *name));
            writer.add(repaired);
        }
        CO_TRY_STATUS(co_await syncs_.sync_folder(directory_));
        co_return writer.finish();
    }

    Task<Result<CatalogueEntry>> repair_log(std::string name, TopicPartition partition) {
        const std::string folder = join_path(directory_, name);
        KnownLogs::Entry known = known_.of_quiet(partition, erased_);
        JournaledLog journaled = std::move(journaled_[name]);
        CatalogueEntry entry{.name = partition, .complete = true, .snapshot_lost = true};
        const Uuid recorded =
            journaled.folder.empty() && known ? known->topic_id : journaled.topic_id;
        CO_TRY(entry.topic_id, co_await settle_topic_id(folder, recorded));
        if (known && known->topic_id != entry.topic_id) known = nullptr;
        if (journaled.topic_id != entry.topic_id) journaled = {};

        CO_TRY(const auto files, co_await ports_.files.list(folder));
        std::map<Offset, std::optional<ValidPrefix>> segments;
        for (const DirectoryEntry& file : files) {
            if (const auto base = parse_offset_file(file.name, kLogSuffix)) segments[*base] = {};
        }
        const Offset synced_end = known ? known->recovery_point : Offset{0};
        for (auto& [base, valid] : segments) {
            CO_TRY(valid, co_await trim(folder, base, synced_end));
        }
        CO_TRY_STATUS(co_await extend(folder, segments, journaled.batches));
        CO_TRY_STATUS(co_await syncs_.sync_folder(folder));

        if (known) {
            entry.log_start = known->log_start;
            entry.high_watermark = known->high_watermark;
        } else if (!journaled.is_created && starts_.contains(partition) && !segments.empty()) {
            // This file may describe an earlier topic of the name, so it removes no record.
            entry.log_start = std::min(starts_[partition], segments.begin()->first);
        }
        const Offset log_start = std::max(
            journaled.log_start, known ? known->tiered_start.value_or(entry.log_start) : kNoOffset);
        entry.log_start = std::max(entry.log_start, journaled.local_start);
        if (log_start != kNoOffset && log_start < entry.log_start) entry.tiered_start = log_start;
        co_return entry;
    }

    /// The id in partition.metadata, which is written from `recorded` if the copy lacks it.
    Task<Result<Uuid>> settle_topic_id(std::string folder, Uuid recorded) {
        constexpr uint64_t kMaxBytes = 64ULL * 1024;
        const std::string path = join_path(folder, kPartitionMetadataFile);
        const auto text = co_await read_file(ports_.files, path, kMaxBytes);
        if (!text && text.error().code != ErrorCode::not_found) CO_TRY_STATUS(text);
        const Uuid id = text ? parse_partition_metadata(text->text()).value_or(Uuid{}) : Uuid{};
        if (!id.is_zero() || recorded.is_zero()) co_return id;
        const Buffer written = Buffer::copy_of(partition_metadata_text(recorded));
        CO_TRY_STATUS(co_await syncs_.write_file(path, written));
        co_return recorded;
    }

    /// Cuts what was not completely written. A synced batch that is corrupt stays, with the batches behind it.
    Task<Result<std::optional<ValidPrefix>>> trim(std::string folder,
                                                  Offset base,
                                                  Offset synced_end) {
        const std::string path = join_path(folder, offset_file_name(base, kLogSuffix));
        CO_TRY(const ValidPrefix valid, co_await find_valid_prefix(ports_.files, path, base));
        if (valid.rest == ValidPrefix::Rest::corrupt && valid.end < synced_end)
            co_return std::nullopt;
        CO_TRY(const auto file, co_await ports_.files.open(path, {.write = true}));
        if (valid.rest != ValidPrefix::Rest::none) {
            lines_.push_back(fmt::format("cut {} from {} to {} bytes, at offset {}", path,
                                         file->opened_size(), valid.bytes, valid.end.value()));
            CO_TRY_STATUS(co_await file->truncate(valid.bytes));
        }
        CO_TRY_STATUS(co_await syncs_.sync_file(*file));
        co_return valid;
    }

    Task<Status> extend(std::string folder,
                        std::map<Offset, std::optional<ValidPrefix>>& segments,
                        std::span<const JournaledBatch> batches) {
        std::unique_ptr<File> file;
        Offset open_base = kNoOffset;
        for (const JournaledBatch& one : batches) {
            const Offset base = one.segment_base;
            const auto* const last = segments.empty() ? nullptr : &segments.rbegin()->second;
            const bool is_next_segment = last == nullptr || (*last && (*last)->end == base);
            if (is_next_segment && one.position == 0)
                segments.try_emplace(base, ValidPrefix{0, base});
            const auto at = segments.find(base);
            const BatchView batch(one.bytes.span());
            if (at == segments.end() || !at->second) continue;
            const bool is_stored = one.position < at->second->bytes;
            if (!is_stored &&
                (at->second->bytes != one.position || at->second->end > batch.base_offset()))
                continue;
            if (std::exchange(open_base, base) != base) {
                if (file) CO_TRY_STATUS(co_await syncs_.sync_file(*file));
                const std::string path = join_path(folder, offset_file_name(base, kLogSuffix));
                CO_TRY(file, co_await ports_.files.open(path, {.write = true, .create = true}));
            }
            if (is_stored) {
                const BlockRef block = make_block(kBatchHeaderBytes);
                CO_TRY(const size_t got,
                       co_await file->read(one.position, kBatchHeaderBytes, block));
                // After a truncation during the copy, newer batches would hide that the file has diverged.
                if (!one.bytes.text().starts_with(Buffer(block, 0, got).text())) at->second.reset();
                continue;
            }
            CO_TRY_STATUS(co_await file->write(one.position, one.bytes));
            at->second = ValidPrefix{one.position + one.bytes.size(), batch.offset_end()};
        }
        if (file) CO_TRY_STATUS(co_await syncs_.sync_file(*file));
        co_return Status();
    }

    Task<Status> replace_catalogues(Buffer catalogue) {
        const StateLocation& location = guard_.catalogues;
        const Status made = co_await ports_.files.make_directory(location.folder);
        if (!made && made.error().code != ErrorCode::already_exists) co_return made;
        CO_TRY_STATUS(co_await syncs_.sync_folder(directory_));
        const std::string recovered = location.path(kRecoveredCatalogue);
        CO_TRY_STATUS(co_await syncs_.replace_file(recovered, catalogue));
        for (const std::string& path : catalogue_paths_) {
            if (path != recovered) CO_TRY_STATUS(co_await remove_file(ports_.files, path));
        }
        co_return co_await syncs_.sync_folder(location.folder);
    }

    Ports ports_;
    DirectorySync& syncs_;
    const std::string directory_;
    const Uuid directory_id_;
    const Guard guard_;
    KnownLogs known_;
    std::vector<std::string> catalogue_paths_;
    OffsetCheckpoint starts_;
    /// By the name of the folder.
    std::map<std::string, JournaledLog> journaled_;
    std::set<uint64_t> erased_;
    std::vector<std::string> lines_;
};

}  // namespace

Task<Result<std::vector<std::string>>> salvage_directory(
    Ports ports, DirectorySync& syncs, std::string directory, Uuid directory_id, Guard guard) {
    Salvage salvage(ports, syncs, std::move(directory), directory_id, std::move(guard));
    co_return co_await salvage.run();
}

}  // namespace ottla::storage
