// SPDX-License-Identifier: Apache-2.0
// ElectableHistory: every replica that the controller may elect durably holds every committed record (invariant 3).
//
// It follows the committed metadata, the high watermarks and each replica's durable end, and checks the members of the
// ISR and the ELR whenever one of the three changes. So it fails when a loss becomes possible, not when a later election
// happens to cause it. A replica's last report stands while its broker is down, or has lost its disk, until the log is
// opened again. Exempt are damaged disks, and what was committed before an unclean election that the topic allows.
// pure
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "metadata/delta.h"
#include "ottla/witness.h"

namespace ottla::sim {

class ElectableHistory {
public:
    using Key = std::pair<Uuid, PartitionIndex>;

    /// Each returns the violation, or an empty string.
    std::string metadata_committed(std::span<const protocol::MetadataRecord> batch);
    std::string records_committed(const WitnessedReplica& replica,
                                  Offset end,
                                  LeaderEpoch last_epoch);
    std::string records_durable(const WitnessedReplica& replica,
                                Offset end,
                                LeaderEpoch last_epoch);
    void disk_damaged(BrokerId broker) { damaged_.insert(broker); }

    /// The leader epoch of the partition's last unclean election; 0 if there was none.
    [[nodiscard]] LeaderEpoch first_valid_epoch(const Key& key) const;
    [[nodiscard]] bool has_unclean_election() const { return has_unclean_election_; }
    [[nodiscard]] const metadata::MetadataImage& image() const { return delta_.after(); }
    [[nodiscard]] bool is_reassigning(BrokerId broker) const;

private:
    struct LogEnd {
        Offset end{0};
        LeaderEpoch last_epoch = kNoLeaderEpoch;
    };
    struct State {
        LeaderEpoch first_valid_epoch{0};
        LogEnd committed;
        std::map<BrokerId, LogEnd> durable;
    };

    void note_election(const metadata::TopicChange& change, PartitionIndex index);
    [[nodiscard]] std::string check(const Key& key) const;

    metadata::MetadataDelta delta_{metadata::MetadataImage{}};
    std::map<Key, State> partitions_;
    std::set<BrokerId> damaged_;
    bool has_unclean_election_ = false;
};

}  // namespace ottla::sim
