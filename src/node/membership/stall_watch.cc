// SPDX-License-Identifier: Apache-2.0
#include "node/membership/stall_watch.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/settings/logs.h"
#include "base/settings/process.h"
#include "config/node_facts.h"

namespace ottla::node {
namespace {

static_assert(DiskWatch::kTurn == DiskSpeed::kInterval);

/// How long a check waits for the probes that it has just sent.
constexpr Duration kProbeWait = std::chrono::milliseconds(20);

/// True if this broker shares an ISR with another one, so that fencing it could unblock a partition. Also
/// true if its metadata log write is stuck, because its view of the ISRs may then be stale.
bool may_block_others(const controller::ControllerDriver& quorum, BrokerId self, Instant now) {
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

Task<std::vector<storage::DirectoryActivity>> activity_of(server::Frontend& shard) {
    co_return shard.services().store.take_activity();
}

Task<Status> withdraw(server::Frontend& shard, bool is_withdrawn) {
    shard.set_withdrawn(is_withdrawn);
    co_return Status();
}

}  // namespace

StallWatch::StallWatch(server::Frontend& control,
                       controller::ControllerDriver& quorum,
                       Membership& membership,
                       std::string metadata_directory)
    : control_(control),
      runtime_(control.runtime()),
      log_(control.services().log),
      quorum_(quorum),
      membership_(membership),
      metadata_directory_(std::move(metadata_directory)),
      disk_timeout_(control.services().node.settings.number(setting::kOttlaDiskTimeoutMs)),
      shard_timeout_(control.services().node.settings.number(setting::kOttlaShardTimeoutMs)),
      disks_(disk_timeout_),
      shards_(shard_timeout_),
      probes_(control.router().count()),
      slow_disks_(control.services(), quorum, membership, metadata_directory_),
      probed_(runtime_),
      closing_(runtime_),
      inside_(runtime_) {}

Task<> StallWatch::close() {
    closing_.notify_all();
    co_await inside_.close();
}

Task<> StallWatch::watch() {
    const Gate::Pass pass = inside_.enter();
    while (!inside_.is_closed()) {
        const Instant due = runtime_.now() + DiskWatch::kTurn;
        auto interval = runtime_.sleep_until(due);
        auto closing = closing_.wait();
        co_await when_any(interval, closing);
        if (inside_.is_closed()) break;
        own_delay_ = std::max(own_delay_, runtime_.now() - due);
        for (uint32_t shard = 0; shard < probes_.size(); ++shard) {
            if (probes_[shard].sent == kNever) runtime_.spawn(probe(shard));
        }
        auto probed = probed_.wait();
        (void)co_await with_deadline(runtime_, probed, runtime_.now() + kProbeWait);
        if (inside_.is_closed()) break;
        for (const Probe& one : probes_) {
            if (one.sent != kNever) own_delay_ = std::max(own_delay_, runtime_.now() - one.sent);
        }
        slow_disks_.end_interval(std::exchange(own_delay_, {}));
        // Without another broker that could take over, a fence would only harm.
        const bool has_peers =
            control_.services().node.is_broker && quorum_.image()->brokers.size() > 1;
        if (!has_peers && !membership_.wants_fence()) continue;
        if (shard_timeout_.count() > 0) check_shards();
        if (disk_timeout_.count() > 0) check_disks();
        update_fence();
    }
}

Task<> StallWatch::probe(uint32_t shard) {
    const Gate::Pass pass = inside_.enter();
    probes_[shard].sent = runtime_.now();
    const auto directories = co_await control_.on(ShardIndex{shard}, activity_of);
    own_delay_ = std::max(own_delay_, runtime_.now() - probes_[shard].sent);
    slow_disks_.add(directories);
    probes_[shard] = {};
    for (const storage::DirectoryActivity& one : directories) {
        if (one.activity.commits > 0 && one.log_dir == metadata_directory_)
            metadata_disk_worked_at_ = runtime_.now();
        if (one.activity.pending_since < probes_[shard].oldest_write.since)
            probes_[shard].oldest_write = {one.activity.pending_since, one.log_dir};
    }
    const auto has_returned = [](const Probe& one) { return one.sent == kNever; };
    if (std::ranges::all_of(probes_, has_returned)) probed_.notify_all();
}

void StallWatch::check_shards() {
    const auto oldest = std::ranges::min_element(probes_, {}, &Probe::sent);
    const bool hung = shards_.hangs();
    shards_.look(oldest->sent, is_withdrawn_);
    if (shards_.hangs() && !hung) {
        log_.write(LogLevel::error, fmt::format("shard {} has not responded for {} ms",
                                                oldest - probes_.begin(), shard_timeout_.count()));
    }
    if (hung && !shards_.hangs()) log_.write(LogLevel::info, "the shards are responding again");
}

void StallWatch::check_disks() {
    PendingWrite oldest{quorum_.writing_since(), metadata_directory_};
    // A write of the metadata log has many steps. It does not hang while these can explain its time, nor while the
    // journals on that disk commit.
    constexpr int kMaxSteps = 12;
    constexpr int kMaxExtraTimeouts = 3;
    if (oldest.since != kNever) {
        const Instant explained_until =
            std::min(runtime_.now(), oldest.since + (kMaxSteps * slow_disks_.metadata_commit()));
        oldest.since = std::min(std::max(metadata_disk_worked_at_, explained_until),
                                oldest.since + (kMaxExtraTimeouts * disk_timeout_));
    }
    for (const Probe& one : probes_) {
        // A stalled shard cannot report that its write has completed.
        if (one.sent != kNever && runtime_.now() - one.sent > DiskWatch::kTurn) continue;
        if (one.oldest_write.since < oldest.since) oldest = one.oldest_write;
    }
    const bool hung = disks_.hangs();
    disks_.look(oldest.since, membership_.is_fenced_for_disk());
    if (disks_.hangs() && !hung) {
        log_.write(LogLevel::error,
                   fmt::format("a write to the disk of {} has not completed for {} ms",
                               oldest.log_dir, disk_timeout_.count()));
    }
    if (hung && !disks_.hangs()) log_.write(LogLevel::info, "the disks are responding again");
}

void StallWatch::update_fence() {
    const BrokerId self = control_.services().node.id;
    membership_.want_fence(
        (disks_.hangs() || shards_.hangs()) &&
        (membership_.wants_fence() || may_block_others(quorum_, self, runtime_.now())));
    const bool is_fenced = membership_.is_fenced_for_disk();
    if (std::exchange(is_withdrawn_, is_fenced) == is_fenced) return;
    if (is_fenced) {
        log_.write(
            LogLevel::warning,
            fmt::format("this broker is fenced and rejects client requests until its {} respond",
                        disks_.hangs() ? "disks" : "shards"));
    }
    for (uint32_t shard = 0; shard < probes_.size(); ++shard) {
        runtime_.spawn(set_withdrawn(shard, is_fenced));
    }
}

Task<> StallWatch::set_withdrawn(uint32_t shard, bool is_withdrawn) {
    const Gate::Pass pass = inside_.enter();
    auto work = [is_withdrawn](server::Frontend& there) { return withdraw(there, is_withdrawn); };
    (void)co_await control_.on(ShardIndex{shard}, work);
}

}  // namespace ottla::node
