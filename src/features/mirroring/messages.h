// SPDX-License-Identifier: Apache-2.0
// What the brokers of a destination tell each other about a mirror, and its encoding for
// web/forwarded_calls.h. Times are sent as ages, because each broker has its own clock.
// pure
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/interval.h"
#include "contracts/mirrored_offsets.h"
#include "ottla/buffer.h"

namespace ottla::mirroring {

using broker::PartitionKey;

inline constexpr std::string_view kSurveyCall = "MirrorSurvey";
inline constexpr std::string_view kCommitCall = "MirrorCommit";
/// Both take a CommitRequest, and respond with a vector of CommitResult of version 2. The first reads the groups'
/// offsets here, and the second raises them. Brokers of 0.5.0 know neither.
inline constexpr std::string_view kReadOffsetsCall = "MirrorReadOffsets";
inline constexpr std::string_view kRaiseOffsetsCall = "MirrorRaiseOffsets";
/// Fails unless the broker's configuration has the source of the mirror that it names.
inline constexpr std::string_view kConfiguredCall = "MirrorConfigured";
/// A command that another broker passes on to the one that runs the periodic work.
inline constexpr std::string_view kCommandCall = "MirrorCommand";

/// Instead of a mirror's name in a SurveyRequest. Brokers of 0.4.0 report no partition for it.
inline constexpr const char* kAllPartitions = "#all";

inline constexpr Instant kLongAgo{-kLongestInterval};

/// Of one partition, from its leader.
struct PartitionStatus {
    PartitionKey key;
    LeaderEpoch epoch;
    Offset epoch_start;
    Offset high_watermark;
    /// All that the source has committed below it is committed here.
    Offset reached;
    Offset source_end = kNoOffset;
    /// When the source last had no more than the copy has now.
    Instant current_at;
    /// When the source's log was last seen to continue the copy.
    Instant confirmed_at = kLongAgo;
    /// See mirror_key::kCompleteAt.
    Instant complete_at = kLongAgo;
    int64_t missed = 0;
    bool is_stopped = false;
    std::string reason;
    /// How many offsets the source has before the local log start.
    int64_t only_at_source = 0;
    /// Since version 1. A broker of 0.5.0 does not report it.
    Offset log_start = kNoOffset;

    /// A copy that is current is confirmed only with each poll, which is not shown as lag.
    [[nodiscard]] int64_t lag_seconds(Instant now) const {
        const int64_t seconds = (now - current_at) / std::chrono::seconds(1);
        return seconds < 2 && reached >= source_end ? 0 : seconds;
    }
};
using Survey = std::map<PartitionKey, PartitionStatus>;
using Offsets = std::map<PartitionKey, Offset>;

/// The response is a vector of PartitionStatus.
struct SurveyRequest {
    /// Empty: the partitions of any topic that have an open transaction.
    std::string mirror;
    /// The receiver first waits for this metadata.
    Offset metadata_end;
    /// That of the request, which the response has too.
    int8_t version = 0;
};

/// The response is a vector of CommitResult.
struct CommitRequest {
    std::string mirror;
    /// Together they order all requests, so that a late one cannot bring older offsets back.
    Offset metadata_end;
    int64_t sequence = 0;
    std::vector<broker::MirroredGroup> groups;
};

struct CommitResult {
    bool has_moved = false;
    std::string error;
    /// Since version 2.
    std::vector<broker::LocalOffset> offsets{};
    /// The call to the coordinator has failed, because that is too old to know it. It is not sent.
    bool is_unsupported = false;
};
inline constexpr int8_t kLocalOffsetsVersion = 2;

/// Of ottla.version: the node reads messages of version 1, which adds MirroredGroup::is_complete.
inline constexpr int16_t kCompleteGroupsLevel = 4;

template <class Message>
Buffer encode_message(Message message, Instant now, int8_t version = 0);
/// `now` is not later than the time of the encoding.
template <class Message>
Result<Message> decode_message(const Buffer& bytes, Instant now);

}  // namespace ottla::mirroring
