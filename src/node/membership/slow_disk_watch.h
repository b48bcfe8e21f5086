// SPDX-License-Identifier: Apache-2.0
// SlowDiskWatch: judges each disk of this node (disk_speed.h), and tells the controller, the log and the health checks.
// An active controller whose metadata log is on a slow disk resigns. StallWatch calls it twice a second.
// Belongs to the control shard.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/driver.h"
#include "health/node.h"
#include "node/membership/disk_speed.h"
#include "node/membership/membership.h"
#include "shard/services.h"
#include "storage/directory/log_store.h"

namespace ottla::node {

class SlowDiskWatch {
public:
    SlowDiskWatch(const broker::Services& services,
                  controller::ControllerDriver& quorum,
                  Membership& membership,
                  std::string metadata_directory);

    /// What one shard has done since its last report.
    void add(const std::vector<storage::DirectoryActivity>& directories);
    /// `own_delay`: see DiskSpeed::note_interval.
    void end_interval(Duration own_delay);
    [[nodiscard]] std::vector<health::DiskSpeed> speeds() const;
    /// How long a commit takes at present on the disk of the metadata log.
    [[nodiscard]] Duration metadata_commit() const;

private:
    struct Disk {
        /// Zero if the directory has only the metadata log.
        Uuid id;
        DiskSpeed speed;
        storage::DiskActivity activity{};
        /// A shard has reported it in this interval. None reports a directory that is offline.
        bool is_reported = false;
        int silent_intervals = 0;
    };

    Disk& disk_of(const std::string& directory);
    void resign_if_slow(const Disk& disk);

    const broker::Services& services_;
    controller::ControllerDriver& quorum_;
    Membership& membership_;
    const std::string metadata_directory_;
    std::map<std::string, Disk> disks_;
    /// While the disk of the metadata log has been slow.
    int resignations_ = 0;
    /// Those in which it was the active controller, and its disk was marked.
    int marked_intervals_ = 0;
    std::optional<Instant> resigned_at_;
};

}  // namespace ottla::node
