// SPDX-License-Identifier: Apache-2.0
#include "controller/image_replay.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "metadata/changes.h"
#include "ottla/check.h"
#include "ottla/workers.h"

namespace ottla::controller {
namespace {

/// A few hundred records, or a few milliseconds.
constexpr size_t kMaxInlineReplayBytes = 16UZ * 1024;

}  // namespace

ImageReplay::ImageReplay(Runtime& runtime, bool always_uses_worker)
    : runtime_(runtime),
      always_uses_worker_(always_uses_worker),
      image_(std::make_shared<metadata::MetadataImage>()),
      delta_(*image_) {}

Status ImageReplay::load_snapshot(const raft::SnapshotId& id, const raft::Snapshot& snapshot) {
    CHECK(!is_running_, "no worker uses the delta");
    delta_ = metadata::MetadataDelta(metadata::MetadataImage{});
    is_in_transaction_ = false;
    has_new_snapshot_ = true;
    bootstrap_ = {};
    if (id.end == Offset{0}) {
        bootstrap_ = BootstrapSnapshot(snapshot.records);
    } else {
        for (const auto& record : snapshot.records) TRY_STATUS(delta_.replay(record));
    }
    end_ = id.end;
    epoch_ = id.epoch;
    timestamp_ = snapshot.last_contained_timestamp;
    return {};
}

Status ImageReplay::replay_batch(const BatchView& batch) {
    if (batch.is_control()) return {};
    TRY(const auto records, raft::decode_batch(batch));
    for (const auto& record : bootstrap_.replay_before(records)) TRY_STATUS(delta_.replay(record));
    for (const protocol::MetadataRecord& record : records) TRY_STATUS(delta_.replay(record));
    return {};
}

Status ImageReplay::replay_batches(std::span<const Buffer> batches) {
    for (const Buffer& batch : batches) {
        const BatchView view{batch.span()};
        const Status done = replay_batch(view);
        if (done) continue;
        return fail(done.error().code,
                    fmt::format("metadata log, batch at offset {}: {}", view.base_offset().value(),
                                done.error().detail));
    }
    return {};
}

Task<Status> ImageReplay::replay(std::span<const Buffer> batches) {
    CHECK(!is_running_, "no worker uses the delta");
    size_t bytes = 0;
    for (const Buffer& batch : batches) bytes += batch.size();
    // The end of a transaction applies all of its records.
    const bool is_long = bytes > kMaxInlineReplayBytes || is_in_transaction_ || always_uses_worker_;
    auto work = [this, batches] { return replay_batches(batches); };
    has_large_delta_ = has_large_delta_ || is_long;
    is_running_ = true;
    const Status replayed = co_await run_on_worker(runtime_, work, is_long);
    is_running_ = false;
    CO_TRY_STATUS(replayed);
    const BatchView last{batches.back().span()};
    is_in_transaction_ = delta_.in_transaction();
    replayed_bytes_ += static_cast<int64_t>(bytes);
    end_ = last.offset_end();
    epoch_ = last.leader_epoch();
    timestamp_ = last.max_timestamp();
    co_return Status();
}

Task<ImageReplay::Update> ImageReplay::update_image(QuorumRecords quorum) {
    CHECK(!is_running_, "no worker uses the delta");
    auto work = [this, &quorum] { return finish(quorum); };
    is_running_ = true;
    Finished finished = co_await run_on_worker(runtime_, work, has_large_delta_);
    is_running_ = false;
    co_return install(std::move(finished));
}

ImageReplay::Update ImageReplay::update_image_now(const QuorumRecords& quorum) {
    CHECK(!is_running_, "no worker uses the delta");
    return install(finish(quorum));
}

ImageReplay::Finished ImageReplay::finish(const QuorumRecords& quorum) {
    delta_.set_kraft_version(quorum.kraft_version);
    delta_.set_voters(quorum.voters);
    Finished next{delta_.finish(end_, epoch_, timestamp_)};
    next.changes =
        has_new_snapshot_ ? metadata::changes_between(*image_, *next.image) : delta_.changes();
    delta_ = delta_.next_delta(*next.image);
    return next;
}

ImageReplay::Update ImageReplay::install(Finished finished) {
    has_new_snapshot_ = has_large_delta_ = false;
    return {std::exchange(image_, std::move(finished.image)), std::move(finished.changes)};
}

}  // namespace ottla::controller
