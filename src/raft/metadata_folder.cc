// SPDX-License-Identifier: Apache-2.0
#include "raft/metadata_folder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/numbers.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::raft {
namespace {

using storage::join_path;

constexpr std::string_view kHistoryName = ".ottla-history";
constexpr std::string_view kStateName = "quorum-state";
constexpr std::string_view kStaging = ".ottla-incoming.part";
constexpr std::string_view kIncoming = ".ottla-incoming";
constexpr std::string_view kInstalling = ".ottla-installing";
constexpr std::string_view kReplacedPrefix = ".ottla-replaced-";
constexpr uint64_t kMaxSmallFileBytes = 1ULL << 20U;
constexpr uint64_t kMaxLogFileBytes = 1ULL << 31U;

Status read_segment(const Buffer& bytes, MetadataCopy& copy) {
    BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
    size_t intact_bytes = 0;
    while (cursor.next() == BatchStep::batch) {
        const BatchView& batch = cursor.batch();
        if (batch.offset_end() > copy.snapshot.end) {
            if (batch.base_offset() != copy.log.end || batch.leader_epoch() < copy.log.epoch) break;
            if (batch.is_control()) TRY_STATUS(copy.quorum.read(batch));
            copy.log = {batch.leader_epoch(), batch.offset_end()};
            copy.batches.push_back(bytes.slice(cursor.position(), batch.size()));
        }
        intact_bytes += batch.size();
    }
    copy.is_torn = intact_bytes < bytes.size();
    return {};
}

Task<Status> read_newest_snapshot(FileSystem& files, std::string folder, MetadataCopy& copy) {
    const std::string path = join_path(folder, snapshot_file_name(copy.snapshot));
    CO_TRY(copy.snapshot_bytes, co_await storage::read_file(files, path, kMaxLogFileBytes));
    CO_TRY(const Snapshot content, parse_snapshot(copy.snapshot_bytes));
    copy.quorum.read_snapshot(copy.snapshot, content);
    copy.log = {copy.snapshot.epoch, copy.snapshot.end};
    co_return Status();
}

Task<Status> write_log_files(FileSystem& files, std::string folder, const MetadataCopy& copy) {
    if (!copy.snapshot_bytes.empty()) {
        const std::string path = join_path(folder, snapshot_file_name(copy.snapshot));
        CO_TRY_STATUS(co_await storage::write_file(files, path, copy.snapshot_bytes));
    }
    if (copy.batches.empty()) co_return Status();
    Chain segment;
    for (const Buffer& batch : copy.batches) segment.append(batch);
    const std::string name = storage::offset_file_name(copy.snapshot.end, storage::kLogSuffix);
    co_return co_await storage::write_file(files, join_path(folder, name), segment.flatten());
}

Task<Status> move_files(FileSystem& files, std::string from, std::string to) {
    CO_TRY(const auto entries, co_await files.list(from));
    for (const DirectoryEntry& entry : entries) {
        if (entry.is_directory || entry.name == kRebuildMarker) continue;
        CO_TRY_STATUS(
            co_await files.rename(join_path(from, entry.name), join_path(to, entry.name)));
        // A power cut may have left the file under both names, and then rename does nothing.
        CO_TRY_STATUS(co_await storage::remove_file(files, join_path(from, entry.name)));
    }
    CO_TRY_STATUS(co_await files.sync_directory(to));
    co_return co_await files.sync_directory(from);
}

Task<Result<std::string>> make_replaced(FileSystem& files, std::string folder) {
    CO_TRY(const auto earlier, co_await list_replaced(files, folder));
    uint32_t last = 0;
    for (const std::string& path : earlier)
        last = whole_number<uint32_t>(path.substr(path.rfind('-') + 1)).value_or(last);
    std::string path = join_path(folder, fmt::format("{}{:04}", kReplacedPrefix, last + 1));
    CO_TRY_STATUS(co_await files.make_directory(path));
    CO_TRY_STATUS(co_await files.sync_directory(folder));
    co_return path;
}

}  // namespace

Task<Result<HistoryFile>> read_history_file(FileSystem& files, std::string folder) {
    CO_TRY(const Buffer bytes,
           co_await storage::read_file(files, join_path(folder, kHistoryName), kMaxSmallFileBytes));
    co_return parse_history_file(bytes.text());
}

Task<Status> write_history_file(FileSystem& files, std::string folder, HistoryFile history) {
    co_return co_await storage::replace_file(files, join_path(folder, kHistoryName),
                                             Buffer::copy_of(to_text(history)));
}

Task<Status> write_state_file(FileSystem& files, std::string folder, const MetadataCopy& copy) {
    const std::string json = to_json(copy.state, copy.quorum.kraft_version(), VoterSet());
    co_return co_await storage::replace_file(files, join_path(folder, kStateName),
                                             Buffer::copy_of(json));
}

Task<std::string> read_cluster_id(FileSystem& files, std::string folder) {
    const auto bytes =
        co_await storage::read_file(files, join_path(folder, kClusterIdFile), kMaxSmallFileBytes);
    const std::string_view text = bytes ? bytes->text() : "";
    if (!text.ends_with('\n') || text.contains('\0')) co_return "";
    co_return std::string(text.substr(0, text.size() - 1));
}

Task<Result<MetadataCopy>> read_metadata_copy(FileSystem& files, std::string folder) {
    CO_TRY(const auto entries, co_await files.list(folder));
    if (std::ranges::any_of(entries, is_staged_replacement))
        co_return fail(ErrorCode::corrupt, "its replacement was interrupted");
    MetadataCopy copy;
    std::vector<Offset> bases;
    std::optional<SnapshotId> newest;
    for (const DirectoryEntry& entry : entries) {
        if (const auto base = storage::parse_offset_file(entry.name, storage::kLogSuffix))
            bases.push_back(*base);
        newest = std::max(newest, parse_snapshot_file(entry.name));
    }
    copy.snapshot = newest.value_or(SnapshotId());
    if (newest) CO_TRY_STATUS(co_await read_newest_snapshot(files, folder, copy));
    for (size_t i = 0; i < bases.size() && !copy.is_torn; ++i) {
        if (i + 1 < bases.size() && bases[i + 1] <= copy.snapshot.end) continue;
        const std::string name = storage::offset_file_name(bases[i], storage::kLogSuffix);
        CO_TRY(const Buffer bytes,
               co_await storage::read_file(files, join_path(folder, name), kMaxLogFileBytes));
        CO_TRY_STATUS(read_segment(bytes, copy));
    }
    const auto state =
        co_await storage::read_file(files, join_path(folder, kStateName), kMaxSmallFileBytes);
    if (state) copy.state = parse_quorum_state(state->text()).value_or(QuorumState());
    const auto history = co_await read_history_file(files, folder);
    if (history) {
        copy.committed = history->committed;
        copy.quorum.lineage.inherit(history->lineage, copy.snapshot);
    }
    co_return copy;
}

Task<Status> stage_replacement(FileSystem& files,
                               std::string folder,
                               MetadataCopy copy,
                               HistoryFile history,
                               bool has_diverged) {
    const std::string staging = join_path(folder, kStaging);
    CO_TRY_STATUS(co_await storage::remove_log_directory(files, staging));
    CO_TRY_STATUS(co_await files.make_directory(staging));
    CO_TRY_STATUS(co_await write_log_files(files, staging, copy));
    CO_TRY_STATUS(co_await write_state_file(files, staging, copy));
    CO_TRY_STATUS(co_await write_history_file(files, staging, std::move(history)));
    CO_TRY(const std::string kept, co_await make_replaced(files, folder));
    if (has_diverged) {
        CO_TRY_STATUS(co_await files.put(join_path(kept, kDivergedMarker), {}));
        CO_TRY_STATUS(co_await files.put(join_path(kept, kUnreviewedMarker), {}));
        CO_TRY_STATUS(co_await files.sync_directory(kept));
    }
    CO_TRY_STATUS(co_await files.rename(staging, join_path(folder, kIncoming)));
    co_return co_await files.sync_directory(folder);
}

Task<Status> finish_replacement(FileSystem& files, std::string folder) {
    CO_TRY(const auto entries, co_await files.list(folder));
    const auto staged = std::ranges::find_if(entries, is_staged_replacement);
    if (staged == entries.end()) co_return Status();
    // A killed process may not have synced its last step.
    CO_TRY_STATUS(co_await files.sync_directory(folder));
    const std::string installing = join_path(folder, kInstalling);
    if (staged->name == kIncoming) {
        CO_TRY(auto replaced, co_await list_replaced(files, folder));
        if (replaced.empty()) {
            CO_TRY(replaced.emplace_back(), co_await make_replaced(files, folder));
        }
        CO_TRY_STATUS(co_await move_files(files, folder, replaced.back()));
        CO_TRY_STATUS(co_await files.rename(join_path(folder, kIncoming), installing));
        CO_TRY_STATUS(co_await files.sync_directory(folder));
    }
    CO_TRY_STATUS(co_await move_files(files, installing, folder));
    CO_TRY_STATUS(co_await files.remove_directory(installing));
    co_return co_await files.sync_directory(folder);
}

bool is_staged_replacement(const DirectoryEntry& entry) {
    return entry.name == kIncoming || entry.name == kInstalling;
}

Task<Result<std::vector<std::string>>> list_replaced(FileSystem& files, std::string folder) {
    CO_TRY(const auto entries, co_await files.list(folder));
    std::vector<std::string> paths;
    for (const DirectoryEntry& entry : entries) {
        if (entry.is_directory && entry.name.starts_with(kReplacedPrefix) &&
            whole_number<uint32_t>(entry.name.substr(kReplacedPrefix.size())))
            paths.push_back(join_path(folder, entry.name));
    }
    co_return paths;
}

}  // namespace ottla::raft
