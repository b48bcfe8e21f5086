// SPDX-License-Identifier: Apache-2.0
// Who votes on the metadata log. A voter is a node id together with the id of its metadata
// directory, so that a node that lost its disk is another voter (KIP-853). The set is written into
// the log and into snapshots as a VotersRecord (kraft.version 1); a static quorum (kraft.version 0)
// knows it from `controller.quorum.voters` and has no directory ids. Invariant: ids are unique and
// ordered.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::raft {

struct VoterKey {
    BrokerId id = kNoBroker;
    Uuid directory;
    auto operator<=>(const VoterKey&) const = default;
};

/// A voter of a static quorum has no directory id: the node id decides then.
[[nodiscard]] inline bool is_same_voter(const VoterKey& one, const VoterKey& other) {
    return one.id == other.id && (one.directory == other.directory || one.directory.is_zero() ||
                                  other.directory.is_zero());
}

/// Where a voter's controller listener is.
struct VoterEndpoint {
    std::string listener;
    std::string host;
    uint16_t port = 0;
    bool operator==(const VoterEndpoint&) const = default;
};

std::optional<VoterEndpoint> endpoint_on(const std::vector<VoterEndpoint>& endpoints,
                                         const std::string& listener);

/// The highest kraft.version there is for us: dynamic voters.
inline constexpr int16_t kMaxKraftVersion = 1;

struct Voter {
    VoterKey key;
    std::vector<VoterEndpoint> endpoints;
    int16_t min_kraft_version = 0;
    int16_t max_kraft_version = kMaxKraftVersion;
    bool operator==(const Voter&) const = default;
};

struct VoterSet {
    std::vector<Voter> voters;
    [[nodiscard]] bool is_only(BrokerId id) const {
        return voters.size() == 1 && voters.front().key.id == id;
    }
    [[nodiscard]] std::vector<BrokerId> ids() const;
    /// Null: none has that id.
    [[nodiscard]] const Voter* find(BrokerId id) const;
    [[nodiscard]] bool has(const VoterKey& key) const {
        const Voter* const voter = find(key.id);
        return voter != nullptr && is_same_voter(voter->key, key);
    }
    /// In the place of the one with its id, if there is one.
    void replace(const Voter& voter);
    bool operator==(const VoterSet&) const = default;
};

/// The value of a KRaftVoters control record.
Buffer encode_voters(const VoterSet& set);
Result<VoterSet> decode_voters(Buffer value);
/// The value of a KRaftVersion control record.
Buffer encode_kraft_version(int16_t version);
Result<int16_t> decode_kraft_version(Buffer value);

}  // namespace ottla::raft
