// SPDX-License-Identifier: Apache-2.0
// LaterRecords: what the points after the chosen one have. It adds their records and topics to a plan,
// and gives the judgement (remote/backup/findings.h) its evidence of what is left.
//
// Invariant: it adds only records of the history that the plan's log is of.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/restore/point_reader.h"
#include "remote/backup/later_backups.h"

namespace ottla::app::restore {

enum class Attach : uint8_t {
    none,
    /// What follows a partition's end, as when the newest point is damaged.
    continuing,
    /// Also partitions and topics that the point does not have, and segments that were given up earlier.
    all,
};

class LaterRecords {
public:
    /// The newest point first.
    void add(const ReadPoint& later, const StoreIndex& index);

    /// Before the later segments are attached. With `Attach::all` it adds the later topics and partitions.
    Status prepare(RestorePlan& plan, Attach attach) const;
    /// After them.
    Task<Status> attach(PointReader& points, RestorePlan& plan, Attach attach) const;
    /// `settings`: the node's, for the interval of the backup.
    [[nodiscard]] std::vector<remote::BackupFinding> judge(const RestorePlan& plan,
                                                           Attach attach,
                                                           const Settings& settings) const;

private:
    /// As the newest point that has it knows it.
    struct Topic {
        std::string name;
        int32_t partitions = 0;
        metadata::ConfigValues config;
        remote::Coverage coverage;
        WallTime seen_at;
        decltype(metadata::MetadataImage::acls) acls;
    };

    [[nodiscard]] remote::LaterBackups::Continuation after(
        const RestorePlan& plan, const RestoredPartition& partition) const;
    [[nodiscard]] remote::PartitionEvidence evidence_of(const RestorePlan& plan,
                                                        const RestoredPartition& partition,
                                                        remote::Coverage coverage,
                                                        Attach attach) const;
    /// Those of partitions that the plan lacks.
    [[nodiscard]] std::vector<remote::PartitionEvidence> later_partitions(
        const RestorePlan& plan) const;

    remote::LaterBackups backups_;
    std::map<Uuid, Topic> topics_;
    /// In any later point.
    std::set<Uuid> compacted_;
    std::string metadata_key_;
};

/// Adds the partitions up to that of `name`, and its topic if the plan lacks that. Returns the topic's name,
/// which is another one if the plan has a different topic of that name.
Result<std::string> add_partitions(RestorePlan& plan, const remote::RemotePartition& name);

}  // namespace ottla::app::restore
