// SPDX-License-Identifier: Apache-2.0
// SessionTable: share sessions (KIP-932). A session belongs to one member of one group, and has the
// partitions that the member fetches from this node and the epoch of its next request.
//
// Invariants: a member has at most one session, and a later one has a higher generation; a session
// ends with the connection that opened it, and with no other; a refused request changes nothing.
// pure
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "features/share/state/stored_state.h"
#include "ottla/result.h"

namespace ottla::share {

inline constexpr int32_t kOpeningEpoch = 0;
inline constexpr int32_t kClosingEpoch = -1;

struct MemberKey {
    std::string group;
    std::string id;
    auto operator<=>(const MemberKey&) const = default;
};

struct SessionMember : MemberKey {
    uint64_t generation = 0;
};

struct SessionRequest {
    MemberKey member;
    int32_t epoch = 0;
    bool is_fetch = false;
    uint64_t connection = 0;
    std::vector<PartitionKey> added;
    std::vector<PartitionKey> forgotten;
};

/// A session as one request sees it. Any shard may read it.
struct SessionView {
    std::shared_ptr<const SessionMember> member;
    std::shared_ptr<const std::set<PartitionKey>> partitions;
    /// Selects the partition that is read first, so that none starves.
    uint64_t fetches = 0;
};

class SessionTable {
public:
    static constexpr size_t kMaxPartitions = 10'000;

    /// Opens, continues or closes a session. Errors: share_session_not_found,
    /// invalid_share_session_epoch, and invalid_request for too many partitions.
    Result<SessionView> apply(const SessionRequest& request);
    /// Returns the sessions that have ended.
    std::vector<SessionView> close_connection(uint64_t connection);

    [[nodiscard]] bool contains(const MemberKey& member) const {
        return sessions_.contains(member);
    }
    [[nodiscard]] size_t size() const { return sessions_.size(); }

private:
    struct Entry {
        SessionView view;
        int32_t next_epoch = 1;
        uint64_t connection = 0;
    };

    SessionView remove(const MemberKey& member);

    std::map<MemberKey, Entry> sessions_;
    /// By connection and generation.
    std::map<std::pair<uint64_t, uint64_t>, const SessionMember*> opened_on_;
    uint64_t generations_ = 0;
};

}  // namespace ottla::share
