// SPDX-License-Identifier: Apache-2.0
// BackupStatus: the backup's metrics, log lines and problems for the health check. The first shard's
// speaks for the node.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ottla/metrics.h"
#include "remote/backup/findings.h"
#include "remote/backup/point_history.h"
#include "shard/services.h"

namespace ottla::backup {

/// When the oldest record that the newest point lacks has arrived, by the kind of its partition.
struct OldestUnsaved {
    WallTime copied{INT64_MAX};
    WallTime tiered{INT64_MAX};
    /// Of the partitions that this broker leads.
    std::vector<remote::BackupFinding> findings;
};

/// Unlike a start, a stop or a change of leader.
bool is_failure(const Error& error);

enum class Activity : uint8_t { copy, write_point, collect, audit };

class BackupStatus {
public:
    explicit BackupStatus(const broker::Services& services);

    void report(Activity activity, const Status& outcome);
    /// Each second. A point that is older than `max_age` is a problem.
    void update(const remote::RestorePointPtr& newest,
                const remote::PointList& list,
                const remote::MissingSegments& missing,
                const OldestUnsaved& oldest,
                Duration max_age,
                int64_t clock_correction_ms);
    [[nodiscard]] std::vector<std::string> problems() const;

private:
    struct Failure {
        Instant first_at;
        Instant last_at;
        std::string text;
    };

    const broker::Services& services_;
    Counter& errors_;
    Gauge& point_age_;
    Gauge& copied_lag_;
    Gauge& tiered_lag_;
    Gauge& points_;
    Gauge& held_points_;
    Gauge& is_paused_;
    std::array<std::optional<Failure>, 4> failures_;
    std::vector<std::string> point_problems_;
    std::optional<WallTime> started_at_;
    Instant next_warning_;
};

}  // namespace ottla::backup
