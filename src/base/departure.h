// SPDX-License-Identifier: Apache-2.0
// The one judgement of what is lost, or keeps fewer copies, if brokers or log directories leave. It counts
// replicas, deleted topics in the trash, logs that were set aside, and the metadata log. The commands get their
// Holdings from the brokers (client/departure.h), and the balancer from the metadata and the heartbeats.
//
// It does not cover a journal that was set aside, the audit outbox or the console's history.
//
// Invariants:
//   - Only a known copy counts as staying, and none in a place that is itself about to leave.
//   - An unknown place is named, but is never the reason for `lost`.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ottla/types.h"

namespace ottla::departure {

struct Place {
    int32_t broker = -1;
    /// Empty for a whole broker, and for a copy whose directory is not known.
    std::string log_dir{};
    auto operator<=>(const Place&) const = default;
};
using Places = std::set<Place>;

struct Copy {
    Place place;
    int32_t partition = 0;
    /// The metadata says that it has every committed record.
    bool is_complete = false;
    /// -1 if unknown.
    int32_t last_epoch = -1;
    int64_t end_offset = -1;
};

enum class Kind : uint8_t { live, deleted, set_aside };

struct Topic {
    Kind kind = Kind::live;
    std::string name{};
    Uuid id{};
    /// These two are for a deleted topic.
    int32_t partitions = 0;
    int64_t expires_ms = -1;
    std::vector<Copy> copies{};
};

struct Holdings {
    /// Live topics without a replica on a leaving broker may be left out.
    std::vector<Topic> topics;
    /// The places that could not be examined, each with the reason.
    std::map<Place, std::string> unknown;
    /// The places that are decommissioned or cordoned.
    Places retiring;
    std::vector<int32_t> voters;
    /// The directories that have the metadata log of their node.
    Places metadata_logs;
};

struct Finding {
    Kind kind = Kind::live;
    std::string name;
    Uuid id;
    int64_t expires_ms = -1;
    /// How many of its partitions are affected.
    int32_t partitions = 0;
};

struct Verdict {
    Places leaving;
    /// Live topics with replicas that have to move first.
    std::vector<Finding> replicas;
    /// Deleted topics and set-aside logs that leave with their last copy, or with their longest.
    std::vector<Finding> lost;
    /// Those of which a copy stays that is as good.
    std::vector<Finding> fewer;
    /// Deleted topics without a known complete copy, while a leaving place is unknown.
    std::vector<Finding> unseen;
    std::map<Place, std::string> unknown;
    /// Other retiring places that have copies of what is `lost`.
    Places retiring;
    /// The leaving directories that have the metadata log of a node which stays.
    Places metadata_logs;
    /// The voters that leave, and how many others are not retiring.
    std::vector<int32_t> leaving_voters;
    size_t staying_voters = 0;
    bool keeps_majority = true;

    [[nodiscard]] int64_t replica_count() const;
    /// The places can leave without a loss of records that is known.
    [[nodiscard]] bool is_safe() const { return replicas.empty() && lost.empty(); }
};

Verdict judge(const Places& leaving, const Holdings& holdings);

/// "broker 3", "brokers 1, 2" or "/disk1 of broker 3".
std::string to_string(const Places& places);
/// A bounded number of sentences about the trash, set-aside logs and unknown places, the worst first.
std::vector<std::string> describe(const Verdict& verdict);
/// One sentence about what is `lost`, and one with the operator's choices. Empty if nothing is.
std::string describe_loss(const Verdict& verdict);

}  // namespace ottla::departure
