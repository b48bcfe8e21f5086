// SPDX-License-Identifier: Apache-2.0
// A StateLog in memory: the test says what is committed, refused, or has no room.
#pragma once

#include <vector>

#include "coordinator/state_log.h"
#include "records/batch.h"
#include "replication/waiters.h"

namespace ottla::coordinator {

class MemoryLog final : public StateLog {
public:
    explicit MemoryLog(Runtime& runtime) : runtime_(runtime), waiters_(runtime), room_(runtime) {}

    [[nodiscard]] Offset log_start() const override { return Offset{0}; }
    [[nodiscard]] Offset log_end() const override { return is_removed ? Offset{0} : end_; }
    [[nodiscard]] Offset committed_end(LeaderEpoch) const override { return committed_; }
    [[nodiscard]] size_t max_batch_bytes() const override { return max_bytes; }

    Task<Result<Buffer>> read(Offset from, size_t) override {
        if (is_removed) co_return fail(ErrorCode::not_leader_or_follower);
        if (read_error) co_return std::unexpected(*std::exchange(read_error, std::nullopt));
        for (const Buffer& batch : batches) {
            const Offset end = BatchView(batch.span()).offset_end();
            if (end > from && end <= committed_) co_return batch;
        }
        co_return Buffer{};
    }
    Result<Offset> append(LeaderEpoch asked, Buffer batch) override {
        if (asked != epoch) return fail(ErrorCode::fenced_leader_epoch, "led in another epoch");
        if (append_error) return std::unexpected(*append_error);
        if (is_full) return fail(ErrorCode::would_block, "no room");
        const Offset base = end_;
        std::vector<std::byte> bytes(batch.span().begin(), batch.span().end());
        assign_offsets(bytes, base, epoch);
        batches.push_back(Buffer::copy_of(bytes));
        end_ = BatchView(batches.back().span()).offset_end();
        if (commits_at_once) commit();
        return base;
    }
    Result<Offset> append_marker(LeaderEpoch asked, const TransactionMarker& marker) override {
        return append(asked, build_end_transaction_batch({.producer_id = marker.producer,
                                                          .producer_epoch = marker.epoch,
                                                          .timestamp = runtime_.wall_time()},
                                                         marker.end));
    }
    Task<> wait_for_room() override { (void)co_await room_.wait(); }
    Task<Status> wait_committed(LeaderEpoch, Offset end, Instant deadline) override {
        auto wait = waiters_.wait(end);
        auto timed = with_deadline(runtime_, wait, deadline);
        co_return co_await timed;
    }

    void commit() {
        committed_ = end_;
        waiters_.release(end_);
    }
    void lose_leadership() {
        epoch = LeaderEpoch{epoch.value() + 1};
        waiters_.fail({ErrorCode::not_leader_or_follower, "another broker leads"}, committed_);
    }
    void make_room() {
        is_full = false;
        room_.notify_all();
    }

    std::vector<Buffer> batches;
    LeaderEpoch epoch{5};
    size_t max_bytes = 1024UZ * 1024;
    bool commits_at_once = true;
    bool is_full = false;
    bool is_removed = false;
    std::optional<Error> append_error;
    std::optional<Error> read_error;

private:
    Runtime& runtime_;
    replication::OffsetWaiters waiters_;
    Event room_;
    Offset end_{0};
    Offset committed_{0};
};

}  // namespace ottla::coordinator
