// SPDX-License-Identifier: Apache-2.0
// How a node notices that one of its disks does not answer, and gives way meanwhile (ADR 100).
#include <fmt/format.h>

#include "base/settings/logs.h"
#include "node/disk_watch.h"
#include "node/node.h"

namespace ottla::node {
namespace {

using namespace std::chrono_literals;

/// Else its going would help no partition. One that cannot write its metadata log does not know what it was given.
bool may_hold_others_up(const controller::ControllerDriver& quorum, BrokerId self, Instant now) {
    const Instant writing = quorum.writing_since();
    if (writing != kNever && now - writing > DiskWatch::kTurn) return true;
    const metadata::ImagePtr image = quorum.image();
    for (const auto& [id, topic] : image->topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (partition->isr.size() > 1 && partition->in_isr(self)) return true;
        }
    }
    return false;
}

Task<storage::PendingWrite> oldest_write_of(broker::Shard& shard) {
    co_return shard.store().oldest_write();
}

Task<Status> withdraw(server::Frontend& frontend, bool is) {
    frontend.set_withdrawn(is);
    co_return Status();
}

}  // namespace

Task<storage::PendingWrite> Node::oldest_write() {
    storage::PendingWrite oldest{quorum_->writing_since(), metadata_directory()};
    for (uint32_t index = 0; index < shards_.size(); ++index) {
        auto asking = shards_[0]->on(ShardIndex{index}, oldest_write_of);
        storage::PendingWrite one = co_await std::move(asking);
        if (one.since < oldest.since) oldest = std::move(one);
    }
    co_return oldest;
}

Task<> Node::set_withdrawn(bool is) {
    if (is) {
        log_.write(LogLevel::warning,
                   "this broker is fenced and rejects client requests until its disks respond");
    }
    for (uint32_t index = 0; index < shards_.size(); ++index) {
        auto work = [is](server::Frontend& there) { return withdraw(there, is); };
        (void)co_await frontend_.on(ShardIndex{index}, std::move(work));
    }
}

Task<> Node::watch_disks() {
    const Gate::Pass pass = background_.enter();
    const std::chrono::milliseconds limit(facts_.settings.number(setting::kOttlaDiskTimeoutMs));
    if (!pass || limit == 0ms) co_return;
    while (!leaving_ && quorum_->image()->brokers.size() < 2) co_await applied_.wait();
    DiskWatch watch(limit);
    while (!leaving_) {
        auto turn = ports_.runtime.sleep_for(DiskWatch::kTurn);
        auto leaving = failed_.wait();
        co_await when_any(turn, leaving);
        if (leaving_) break;
        const storage::PendingWrite write = co_await oldest_write();
        const Instant now = ports_.runtime.now();
        const bool hung = watch.hangs();
        watch.look(write.since, membership_.is_fenced_for_disk());
        if (watch.hangs() && !hung) {
            log_.write(LogLevel::error,
                       fmt::format("a write to the disk of {} has not completed for {} ms",
                                   write.log_dir, limit.count()));
        }
        if (hung && !watch.hangs()) log_.write(LogLevel::info, "the disks are responding again");
        membership_.want_fence(watch.hangs() && (membership_.wants_fence() ||
                                                 may_hold_others_up(*quorum_, facts_.id, now)));
        const bool is_fenced = membership_.is_fenced_for_disk();
        if (is_fenced != frontend_.is_withdrawn()) co_await set_withdrawn(is_fenced);
    }
}

}  // namespace ottla::node
