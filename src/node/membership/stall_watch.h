// SPDX-License-Identifier: Apache-2.0
// StallWatch: has this broker fenced while one of its disks or data shards does not respond (docs/adr/0100).
// Heartbeats come from the control shard, so the controller cannot notice either by itself. The same probes tell
// SlowDiskWatch what the disks have done.
//
// Invariants: at most one probe is on its way to each shard, and the watch never waits for a data shard.
// Time is counted in checks, so a pause of the whole process is no stall.
// Belongs to the control shard; close it before it is destroyed.
#pragma once

#include <string>
#include <vector>

#include "controller/driver.h"
#include "node/membership/disk_watch.h"
#include "node/membership/membership.h"
#include "node/membership/slow_disk_watch.h"
#include "server/frontend.h"
#include "storage/directory/log_store.h"

namespace ottla::node {

class StallWatch {
public:
    StallWatch(server::Frontend& control,
               controller::ControllerDriver& quorum,
               Membership& membership,
               std::string metadata_directory);

    void start() { runtime_.spawn(watch()); }
    [[nodiscard]] const SlowDiskWatch& slow_disks() const { return slow_disks_; }
    Task<> close();

private:
    /// A write that a disk has not completed yet.
    struct PendingWrite {
        Instant since = kNever;  ///< kNever: there is none
        std::string log_dir;
    };
    struct Probe {
        /// kNever once the shard has responded.
        Instant sent = kNever;
        /// By the last response.
        PendingWrite oldest_write;
    };

    Task<> watch();
    Task<> probe(uint32_t shard);
    Task<> set_withdrawn(uint32_t shard, bool is_withdrawn);
    void check_shards();
    void check_disks();
    void update_fence();

    server::Frontend& control_;
    Runtime& runtime_;
    Logger& log_;
    const controller::ControllerDriver& quorum_;
    Membership& membership_;
    const std::string metadata_directory_;
    /// Zero turns the check off.
    const std::chrono::milliseconds disk_timeout_;
    const std::chrono::milliseconds shard_timeout_;
    DiskWatch disks_;
    DiskWatch shards_;
    std::vector<Probe> probes_;
    SlowDiskWatch slow_disks_;
    /// The longest that a thread of this process was late in this interval.
    Duration own_delay_{};
    /// When a journal in the metadata log's directory was last seen to commit.
    Instant metadata_disk_worked_at_;
    bool is_withdrawn_ = false;
    Event probed_;
    Event closing_;
    Gate inside_;
};

}  // namespace ottla::node
