// SPDX-License-Identifier: Apache-2.0
// What a mirror has read at its source. It is checked only for its shape, and may be stale or
// incomplete, so nothing is removed here because it is missing there.
// pure
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "protocol/describe_configs.h"
#include "security/acl.h"

namespace ottla::mirroring {

struct SourceLeader {
    BrokerId id = kNoBroker;
    LeaderEpoch epoch = kNoLeaderEpoch;
    bool operator==(const SourceLeader&) const = default;
};

struct SourceTopic {
    Uuid id;
    ErrorCode error = ErrorCode::none;
    bool is_internal = false;
    std::vector<SourceLeader> partitions;
    /// The in-sync replicas that do not lead.
    std::vector<std::pair<PartitionIndex, BrokerId>> followers{};
    /// The most that a partition has.
    size_t replicas = 0;
};

using SourceConfig = std::vector<protocol::DescribeConfigsResponse::DescribeConfigsResourceResult>;

struct SourceGroup {
    struct Committed {
        TopicPartition partition;
        Offset offset;
        std::string metadata{};
    };
    bool is_share = false;
    std::vector<Committed> offsets;
    /// The topics of which it has an offset in an open transaction, if that was asked.
    std::vector<std::string> unstable_topics;
};

struct SourceGroups {
    std::map<std::string, SourceGroup> groups;
    /// An error if some may be missing.
    Status status;
};

/// kNoOffset, for unknown, if either is.
inline Offset higher_end(Offset one, Offset other) {
    return one == kNoOffset || other == kNoOffset ? kNoOffset : std::max(one, other);
}

inline constexpr std::string_view kNotAtSource = "the source does not have it";

/// The source's error code as a sentence for the operator.
Error source_error(int16_t code);

}  // namespace ottla::mirroring
