// SPDX-License-Identifier: Apache-2.0
// What the members of the metadata quorum say to each other, as the core understands it (KIP-595, 630, 853, 996).
// wire.h turns it into Kafka's requests and answers and back.
// pure
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/types.h"
#include "raft/lineage.h"
#include "raft/snapshot.h"
#include "raft/voters.h"

namespace ottla::raft {

/// No election could follow one in this epoch: whoever speaks of it is mistaken, or worse.
inline constexpr LeaderEpoch kNoNextEpoch{INT32_MAX};

/// Of the `founded_at` fields, which tell apart two clusters with one cluster id (founding.h).
inline constexpr WallTime kFoundingUnknown{0};

/// Who leads, as far as the speaker knows. Without endpoints the voter set has to know them.
struct KnownLeader {
    BrokerId id = kNoBroker;
    LeaderEpoch epoch{0};
    std::vector<VoterEndpoint> endpoints;
    bool operator==(const KnownLeader&) const = default;
};

struct VoteRequest {
    LeaderEpoch epoch{0};
    VoterKey candidate;
    LogEnd log;
    /// Only asks whether it would get the vote; `epoch` is the one that it is in, not the next.
    bool pre_vote = false;
    /// Who is asked. Without an id: whoever gets it.
    VoterKey voter;
    WallTime founded_at = kFoundingUnknown;
    HistoryId history = kUnknownHistory;
    /// The candidate was prepared by `ottla quorum recover`, and needs every vote.
    bool is_recovering = false;
};

struct BeginEpochRequest {
    KnownLeader leader;
    VoterKey voter;
    WallTime founded_at = kFoundingUnknown;
    HistoryId history = kUnknownHistory;
};

struct EndEpochRequest {
    KnownLeader leader;
    /// Who should stand first, second...
    std::vector<VoterKey> successors;
    WallTime founded_at = kFoundingUnknown;
    HistoryId history = kUnknownHistory;
};

/// The fetch offset is the acknowledgement: everything before it is durable at `replica`.
struct FetchRequest {
    LeaderEpoch epoch{0};
    VoterKey replica;
    LogEnd log;
    /// What it knows to be committed: it likes to hear of more. The greatest offset of all: it does not tell.
    Offset high_watermark = kNoOffset;
    Duration max_wait{0};
    int32_t max_bytes = 1024 * 1024;
    WallTime founded_at = kFoundingUnknown;
    HistoryId history = kUnknownHistory;
    bool wants_lineage = false;
};

struct SnapshotRequest {
    LeaderEpoch epoch{0};
    VoterKey replica;
    SnapshotId id;
    int64_t position = 0;
    int32_t max_bytes = 1024 * 1024;
};

/// AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter: from a node about itself, or from an administrator.
struct VoterRequest {
    enum class Kind : uint8_t { add, remove, update };
    Kind kind = Kind::add;
    /// Only of an update.
    LeaderEpoch epoch{0};
    /// To remove: only the key counts.
    Voter voter;
    /// The answer to `add` comes when the change is committed, else as soon as it is in the log.
    bool when_committed = true;
    Duration timeout{0};
};

using Request = std::variant<VoteRequest,
                             BeginEpochRequest,
                             EndEpochRequest,
                             FetchRequest,
                             SnapshotRequest,
                             VoterRequest>;

/// Every answer says who leads. This is all of the answer to BeginQuorumEpoch and EndQuorumEpoch.
struct Answer {
    ErrorCode error = ErrorCode::none;
    KnownLeader leader;
};

struct VoteAnswer : Answer {
    bool granted = false;
    /// Only ottla.votes.without.log allows this vote.
    bool lacks_log = false;
};

struct FetchAnswer : Answer {
    Offset high_watermark = kNoOffset;
    Offset log_start{0};
    /// The logs part at the latest there.
    std::optional<LogEnd> diverging;
    /// What the replica needs is not in the log any more; this stands for it.
    std::optional<SnapshotId> snapshot;
    std::vector<Buffer> batches;
    WallTime founded_at = kFoundingUnknown;
    /// From a leader, on request.
    std::optional<Lineage> lineage;
};

struct SnapshotAnswer : Answer {
    SnapshotId id;
    int64_t size = 0;
    int64_t position = 0;
    Buffer bytes;
};

struct VoterAnswer : Answer {
    std::string message;
};

using Reply = std::variant<Answer, VoteAnswer, FetchAnswer, SnapshotAnswer, VoterAnswer>;

/// A request on its way. Every one is reported back to the core once, with its answer or with what became of it.
struct Outgoing {
    /// Below kNoBroker: a bootstrap server, whoever that is.
    BrokerId to = kNoBroker;
    VoterEndpoint where;
    uint64_t serial = 0;
    Request request;
};

}  // namespace ottla::raft
