// SPDX-License-Identifier: Apache-2.0
// What groups are told besides requests: the broker's settings for them.
// pure
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "features/groups/cluster_facts.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"

namespace ottla::coordinator {

/// group.consumer.migration.policy: which groups may change their protocol while they have members.
struct MigrationPolicy {
    bool upgrade = true;    ///< from classic to consumer
    bool downgrade = true;  ///< from consumer to classic
    [[nodiscard]] bool is_disabled() const { return !upgrade && !downgrade; }
};

/// Groups of the consumer protocol (KIP-848): group.consumer.*
struct ConsumerGroupSettings {
    GroupTime session_timeout{45'000, 45'000, 60'000};
    GroupTime heartbeat_interval{5'000, 5'000, 15'000};
    GroupTime assignment_interval{1'000, 0, 15'000};
    size_t max_size = 2'147'483'647;
    /// The first is the default.
    std::vector<std::string> assignors{"uniform", "range"};
    MigrationPolicy migration;
};

/// The membership of share groups (KIP-932): group.share.*
struct ShareGroupSettings {
    GroupTime session_timeout{45'000, 45'000, 60'000};
    GroupTime heartbeat_interval{5'000, 5'000, 15'000};
    GroupTime assignment_interval{1'000, 0, 15'000};
    size_t max_size = 200;
};

/// Streams groups (KIP-1071): group.streams.*
struct StreamsGroupSettings {
    GroupTime session_timeout{45'000, 45'000, 60'000};
    GroupTime heartbeat_interval{5'000, 5'000, 15'000};
    GroupTime assignment_interval{1'000, 0, 15'000};
    size_t max_size = INT32_MAX;
    GroupTime initial_rebalance_delay{3'000, 0, INT32_MAX};
    /// This and the lag are counts, which a group overrides in the same way as a time.
    GroupTime standby_replicas{0, 0, 2};
    GroupTime task_offset_interval{60'000, 15'000, INT32_MAX};
    GroupTime acceptable_recovery_lag{10'000, 0, INT64_MAX};
    std::vector<std::string> rack_tags;
};

struct GroupSettings {
    int32_t min_session_timeout_ms = 6'000;
    int32_t max_session_timeout_ms = 1'800'000;
    int32_t initial_rebalance_delay_ms = 3'000;
    size_t max_size = 2'147'483'647;
    size_t offset_metadata_max_bytes = 4'096;
    int64_t offsets_retention_ms = 7LL * 24 * 60 * 60 * 1000;
    int64_t offsets_check_interval_ms = 600'000;
    ConsumerGroupSettings consumer;
    ShareGroupSettings share;
    StreamsGroupSettings streams;
    TestFaults faults;
};

}  // namespace ottla::coordinator
