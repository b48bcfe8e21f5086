// SPDX-License-Identifier: Apache-2.0
#include "controller/snapshotter.h"

#include <utility>
#include <vector>

#include "metadata/image_records.h"
#include "ottla/workers.h"
#include "raft/snapshot.h"

namespace ottla::controller {
namespace {

constexpr size_t kRecordsPerSnapshotBatch = 1000;

Buffer encode_image(const raft::SnapshotHead& head, const metadata::MetadataImage& image) {
    raft::SnapshotEncoder encoder(head);
    std::vector<raft::VersionedRecord> some;
    metadata::for_each_record(image, [&](protocol::MetadataRecord record) {
        const int16_t version = metadata::record_version(record, image.metadata_version());
        some.push_back({std::move(record), version});
        if (some.size() == kRecordsPerSnapshotBatch) encoder.add(std::exchange(some, {}));
    });
    encoder.add(some);
    return encoder.finish();
}

}  // namespace

Snapshotter::Snapshotter(Runtime& runtime,
                         Gate& gate,
                         SnapshotRule rule,
                         const ImageReplay& replay,
                         SnapshotListener& listener)
    : runtime_(runtime),
      gate_(gate),
      rule_(rule),
      replay_(replay),
      listener_(listener),
      last_time_(runtime.now()) {}

/// A moment when nothing else is proposed is worth waiting for: then the log goes on behind the snapshot, and
/// the next start reads nothing twice.
void Snapshotter::start_if_due(raft::RaftDriver& log) {
    const int64_t new_bytes = replay_.replayed_bytes() - last_bytes_;
    if (is_writing_ || new_bytes == 0 || replay_.is_in_transaction()) return;
    const bool is_large = rule_.bytes > 0 && new_bytes >= rule_.bytes;
    const bool is_late =
        rule_.interval > Duration{0} && runtime_.now() - last_time_ >= rule_.interval;
    if (!is_large && !is_late) return;
    const bool is_quiet = replay_.end() == log.raft().log_end();
    if (!is_quiet && new_bytes < 2 * rule_.bytes) return;
    is_writing_ = true;
    runtime_.spawn(run(log, replay_.image()));
}

Task<> Snapshotter::run(raft::RaftDriver& log, metadata::ImagePtr image) {
    const Gate::Pass inside = gate_.enter();
    if (!inside) co_return;
    last_bytes_ = replay_.replayed_bytes();
    last_time_ = runtime_.now();
    auto writing = write(log, std::move(image));
    const Status written = co_await std::move(writing);
    is_writing_ = false;
    if (gate_.is_closed()) co_return;
    listener_.snapshot_taken(written);
    // The next snapshot may have become due meanwhile, and a quiet cluster commits nothing that would start it.
    if (written && replay_.image()->end == replay_.end()) start_if_due(log);
}

Task<Status> Snapshotter::write(raft::RaftDriver& log, metadata::ImagePtr image) {
    raft::SnapshotHead head;
    head.id = {image->end, image->epoch};
    head.now = runtime_.wall_time();
    head.last_contained_timestamp = image->timestamp;
    head.kraft_version = image->kraft_version;
    const raft::VoterSet* const voters = log.raft().quorum().voters_before(image->end);
    if (image->kraft_version > 0 && voters != nullptr) head.voters = *voters;
    auto encode = [&] { return encode_image(head, *image); };
    Buffer content = co_await run_on_worker(runtime_, encode);
    co_return co_await log.store_snapshot(head.id, std::move(content));
}

}  // namespace ottla::controller
