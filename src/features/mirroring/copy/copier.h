// SPDX-License-Identifier: Apache-2.0
// Copier: copies the records of one mirror into the partitions that this shard leads. A few times a
// second it reviews all of them, and gives each that can run to the Fetcher of its leader at the
// source. Other loops read the source's metadata, store the partitions' entries, and watch the disks.
//
// Invariants: a partition is fetched only with min ISR and while its followers keep up. Nothing is
// fetched or deleted for a topic or cluster with another id than the pinned one.
#pragma once

#include <map>
#include <memory>

#include "features/mirroring/copy/fetcher.h"
#include "features/mirroring/destination.h"
#include "features/mirroring/source.h"

namespace ottla::mirroring {

/// For the metrics.
struct CopyTotals {
    void add(const CopyTotals& other);

    int64_t partitions = 0;
    int64_t paused = 0;
    int64_t stopped = 0;
    int64_t lag = 0;
    /// The largest of a partition that is neither paused nor stopped.
    int64_t lag_seconds = 0;
    int64_t missed = 0;
};

class Copier {
public:
    Copier(Destination& destination, Definition mirror, FetchLimits& limits);

    void start();
    [[nodiscard]] const Definition& definition() const { return mirror_; }
    /// For one that connects like the current one.
    void update(Definition mirror) { mirror_ = std::move(mirror); }
    /// Topics, leaders or settings have changed.
    void rescan() { needs_scan_ = true; }

    /// Fills in the status from `reached` on, if it copies that partition.
    void report(replication::Partition& partition, PartitionStatus& status);
    [[nodiscard]] const CopyTotals& totals() const { return totals_; }

    void stop();
    Task<> close();

private:
    Task<> review_loop();
    Task<> scan();
    void track(const PartitionKey& key, replication::Partition& partition);
    /// Returns whether it should go to another fetcher than its current one.
    bool review(LedPartition& led, replication::Partition& partition, CopyTotals& totals);
    /// Where it can be fetched now. An error without a text keeps the last problem.
    Result<Fetcher::Target> route(LedPartition& led, replication::Partition& partition);
    Task<Status> assign(LedPartitionPtr led);
    /// False if it has to be tried again.
    bool begin_comparison(const LedPartitionPtr& led,
                          replication::Partition& partition,
                          Buffer last);
    Task<> find_remote_last(LedPartitionPtr led, LocalLog log);
    Task<Result<storage::CommittedSlice>> read_remote(const LedPartition& led,
                                                      storage::Wanted wanted);
    void follow_log_start(const LedPartition& led,
                          replication::Partition& partition,
                          bool has_missed);

    /// A full disk would reject the records of all topics, so a tiered copy waits well before that.
    bool waits_for_uploads(replication::Partition& partition);
    Task<> disk_loop();

    /// For the other loops, which must not hold an iterator while they yield.
    Task<std::vector<LedPartitionPtr>> all_led();
    Task<> metadata_loop();
    Task<Status> read_metadata(bool of_all);
    Task<> read_ranges();
    /// Of the partitions that seem to start later than their source.
    Task<> read_starts();
    Task<> store_loop();
    void log_change(const LedPartition& led, const ConfigValues& entry) const;

    Destination& destination_;
    const broker::Services& services_;
    Definition mirror_;
    FetchLimits& limits_;
    Source source_;
    SourceMetadata cluster_;
    /// Why the metadata could not be read last time.
    std::string source_problem_;
    std::map<PartitionKey, LedPartitionPtr> led_;
    std::map<Fetcher::Target, std::shared_ptr<Fetcher>> fetchers_;
    /// Whether a log directory is short of space, for those that have had pending uploads.
    std::map<std::string, bool> is_disk_filling_;
    CopyTotals totals_;
    bool needs_scan_ = true;
    Event needs_review_;
    Event needs_metadata_;
    Event needs_store_;
    Event needs_disk_space_;
    Budget remote_searches_;
    Background background_;
};

}  // namespace ottla::mirroring
