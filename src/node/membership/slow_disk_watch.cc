// SPDX-License-Identifier: Apache-2.0
#include "node/membership/slow_disk_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "base/settings/logs.h"
#include "config/node_facts.h"
#include "metadata/slow_disks.h"
#include "shard/metadata_view.h"

namespace ottla::node {
namespace {

/// The other voters' disks may be just as slow, so the leadership does not go round for ever.
constexpr int kMaxResignations = 3;
constexpr Duration kResignationInterval = std::chrono::seconds(5);
/// A node writes its quorum state up to three times before it follows the next controller, each in several steps.
constexpr Duration kSlowElectionTime = std::chrono::seconds(15);
/// How long a resignation waits at most for the elections that follow the disk's mark.
constexpr int kMaxElectionIntervals = 8;
/// A busy shard reports late, but not so late.
constexpr int kMaxSilentIntervals = 120;

int32_t whole_ms(Duration span) {
    return static_cast<int32_t>(
        std::min<int64_t>(std::chrono::ceil<std::chrono::milliseconds>(span).count(),
                          std::numeric_limits<int32_t>::max()));
}

/// Whether the broker still leads a partition from a marked disk, although another replica is in sync.
bool has_leaders_to_move(const metadata::MetadataImage& image, BrokerId broker) {
    const metadata::SlowDisks slow_disks(image);
    for (const auto& [id, topic] : image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (partition->leader == broker && partition->isr.size() > 1 &&
                slow_disks.has_replica(*partition, broker))
                return true;
        }
    }
    return false;
}

}  // namespace

SlowDiskWatch::SlowDiskWatch(const broker::Services& services,
                             controller::ControllerDriver& quorum,
                             Membership& membership,
                             std::string metadata_directory)
    : services_(services),
      quorum_(quorum),
      membership_(membership),
      metadata_directory_(std::move(metadata_directory)) {}

SlowDiskWatch::Disk& SlowDiskWatch::disk_of(const std::string& directory) {
    Disk& disk =
        disks_.try_emplace(directory, Uuid(), DiskSpeed(services_.node.faults)).first->second;
    disk.is_reported = true;
    return disk;
}

void SlowDiskWatch::add(const std::vector<storage::DirectoryActivity>& directories) {
    for (const storage::DirectoryActivity& one : directories) {
        Disk& disk = disk_of(one.log_dir);
        disk.id = one.directory_id;
        disk.activity.add(one.activity);
    }
}

void SlowDiskWatch::end_interval(Duration own_delay) {
    Disk& of_metadata = disk_of(metadata_directory_);
    of_metadata.activity.add(quorum_.take_disk_activity());
    const bool hands_over =
        services_.metadata.settings().flag(setting::kOttlaSlowDiskHandoverEnable);
    std::vector<controller::DiskSpeed> report;
    for (auto& [directory, disk] : disks_) {
        disk.silent_intervals =
            std::exchange(disk.is_reported, false) ? 0 : disk.silent_intervals + 1;
        DiskSpeed& speed = disk.speed;
        const bool was_slow = speed.is_slow();
        speed.note_interval(std::exchange(disk.activity, {}), services_.ports.runtime.now(),
                            own_delay);
        if (speed.is_slow() && !was_slow) {
            services_.log.write(
                LogLevel::warning,
                fmt::format("the disk of {} is slow: a commit takes {} ms instead of {} ms",
                            directory, whole_ms(speed.slow_commit()),
                            whole_ms(speed.usual_commit())));
        }
        if (was_slow && !speed.is_slow())
            services_.log.write(LogLevel::info,
                                fmt::format("the disk of {} has recovered", directory));
        const controller::DiskSpeed one{disk.id, hands_over ? whole_ms(speed.slow_commit()) : 0,
                                        whole_ms(speed.compared_commit())};
        if (disk.id != Uuid() && (one.slow_commit_ms > 0 || one.slowest_commit_ms > 0))
            report.push_back(one);
    }
    if (services_.node.is_broker) membership_.report_disk_speeds(std::move(report));
    if (hands_over) resign_if_slow(of_metadata);
    std::erase_if(
        disks_, [](const auto& one) { return one.second.silent_intervals > kMaxSilentIntervals; });
}

void SlowDiskWatch::resign_if_slow(const Disk& disk) {
    if (!disk.speed.is_slow()) resignations_ = marked_intervals_ = 0;
    const Instant now = services_.ports.runtime.now();
    if (!disk.speed.is_slow() || !quorum_.is_active() || resignations_ == kMaxResignations ||
        (resigned_at_ && now < *resigned_at_ + kResignationInterval) ||
        !quorum_.raft().is_replaceable(now))
        return;
    // A broker's disk can be compared with the others': without a mark they are all slow.
    const bool is_compared = services_.node.is_broker && disk.id != Uuid();
    if (is_compared && !metadata::SlowDisks(*quorum_.image()).has(services_.node.id, disk.id))
        return;
    // Its partitions get other leaders just after the mark. If the node resigned before that is committed, it would
    // learn of them only after many slow writes, and hold their producers meanwhile.
    if (is_compared && ++marked_intervals_ <= kMaxElectionIntervals &&
        has_leaders_to_move(*quorum_.image(), services_.node.id))
        return;
    ++resignations_;
    resigned_at_ = now;
    services_.log.write(
        LogLevel::warning,
        fmt::format("the disk of {} is slow: this node resigns as the active controller",
                    metadata_directory_));
    quorum_.resign();
}

Duration SlowDiskWatch::metadata_commit() const {
    const auto found = disks_.find(metadata_directory_);
    if (found == disks_.end()) return {};
    return std::max(found->second.speed.slow_commit(), found->second.speed.usual_commit());
}

std::vector<health::DiskSpeed> SlowDiskWatch::speeds() const {
    std::vector<health::DiskSpeed> all;
    all.reserve(disks_.size());
    const bool has_just_resigned =
        resigned_at_ && services_.ports.runtime.now() < *resigned_at_ + kSlowElectionTime;
    for (const auto& [directory, disk] : disks_) {
        all.push_back(
            {.directory = directory,
             .slow_commit_ms = whole_ms(disk.speed.slow_commit()),
             .usual_commit_ms = whole_ms(disk.speed.usual_commit()),
             .has_long_syncs = disk.speed.has_long_syncs(),
             .has_caused_election = has_just_resigned && directory == metadata_directory_});
    }
    return all;
}

}  // namespace ottla::node
