// SPDX-License-Identifier: Apache-2.0
// MetadataLog's snapshots: found, made here, fetched from the leader, read by those who are behind, removed.
#include <algorithm>
#include <utility>

#include "ottla/check.h"
#include "raft/metadata_log.h"
#include "storage/segment/atomic_file.h"

namespace ottla::raft {
namespace {

constexpr uint64_t kLargestSnapshot = 1ULL << 30U;
constexpr std::string_view kUnfinished = ".part";

}  // namespace

Task<Status> MetadataLog::load_snapshot(std::vector<SnapshotId> ids) {
    if (ids.empty()) co_return Status();
    snapshot_id_ = std::ranges::max(ids);
    const std::string path = file(snapshot_file_name(snapshot_id_));
    CO_TRY(const Buffer bytes, co_await storage::read_file(ports_.files, path, kLargestSnapshot));
    auto parsed = parse_snapshot(bytes);
    if (!parsed) co_return std::unexpected(named(parsed.error(), path));
    snapshot_ = *std::move(parsed);
    quorum_.read_snapshot(snapshot_id_, snapshot_);
    end_ = snapshot_id_.end;
    co_return Status();
}

Task<Status> MetadataLog::store_snapshot(SnapshotId id, Buffer content) {
    CHECK(id.end <= end_ && id > snapshot_id_, "snapshots follow each other within the log");
    CO_TRY_STATUS(co_await write_snapshot(id, std::move(content)));
    snapshot_id_ = id;
    begin_segment_ = true;
    co_return Status();
}

Task<Status> MetadataLog::write_snapshot(SnapshotId id, Buffer content) {
    const std::string path = file(snapshot_file_name(id));
    const std::string unfinished = path + std::string(kUnfinished);
    Status written = co_await storage::write_file(ports_.files, unfinished, std::move(content));
    if (written) written = co_await ports_.files.rename(unfinished, path);
    if (!written) {
        // On a full disk its bytes would be missed, and the next attempt makes another file.
        (void)co_await storage::remove_file(ports_.files, unfinished);
        co_return written;
    }
    co_return co_await ports_.files.sync_directory(directory_);
}

/// The snapshot first: until it is durable the old log is all that this node has of what it has acknowledged.
Task<Status> MetadataLog::begin_again(SnapshotId id, Buffer content) {
    CHECK(id.end > snapshot_id_.end, "a log begins again further on");
    CO_TRY_STATUS(co_await write_snapshot(id, std::move(content)));
    snapshot_id_ = id;
    co_return co_await remove_segments();
}

/// All of them, and the log goes on behind the snapshot.
Task<Status> MetadataLog::remove_segments() {
    while (!segments_.empty()) {
        CO_TRY_STATUS(co_await segments_.back()->remove_files());
        CO_TRY_STATUS(co_await ports_.files.sync_directory(directory_));
        segments_.pop_back();
    }
    end_ = snapshot_id_.end;
    note_written();
    epochs_ = {};
    co_return co_await write_epochs();
}

Task<Result<SnapshotPiece>> MetadataLog::read_snapshot(SnapshotId id,
                                                       uint64_t position,
                                                       size_t at_most) {
    const std::string path = file(snapshot_file_name(id));
    const OpenOptions read_only;
    CO_TRY(const auto from, co_await ports_.files.open(path, read_only));
    SnapshotPiece piece;
    piece.size = from->opened_size();
    if (position >= piece.size) co_return piece;
    const size_t length = std::min<uint64_t>(at_most, piece.size - position);
    BlockRef block = make_block(length);
    CO_TRY(const size_t got, co_await from->read(position, length, block));
    piece.bytes = Buffer(std::move(block), 0, got);
    co_return piece;
}

Task<Status> MetadataLog::clean(MetadataRetention retention) {
    CO_TRY(const auto entries, co_await ports_.files.list(directory_));
    std::vector<StoredFile> files;
    for (const DirectoryEntry& entry : entries) {
        const auto status = co_await ports_.files.status(file(entry.name));
        if (status) files.push_back({entry.name, status->size, status->modified});
    }
    const MetadataCleaning plan = plan_cleaning(files, retention, ports_.runtime.wall_time());
    if (plan.remove.empty()) co_return Status();
    // The newest stays whatever the plan says: an append may be writing it.
    while (segments_.size() > 1 && segments_[1]->base() <= plan.log_start) {
        segments_.front()->file().let_go();
        segments_.erase(segments_.begin());
    }
    for (const std::string& name : plan.remove) {
        CO_TRY_STATUS(co_await storage::remove_file(ports_.files, file(name)));
    }
    co_return co_await ports_.files.sync_directory(directory_);
}

}  // namespace ottla::raft
