// SPDX-License-Identifier: Apache-2.0
// Raft's voter set (KIP-853): who joins, leaves and moves. The newest record counts as soon as it is in the log, so two
// changes must not overlap: each waits until the one before is committed, and until this leader has committed something
// of its own epoch, or two majorities without a common member could exist.
#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "ottla/check.h"
#include "raft/raft.h"
#include "records/control.h"

namespace ottla::raft {
namespace {

/// A voter that is far behind would hold up every commit that needs it.
constexpr int kCaughtUpWithin = 5;  // fetch timeouts

Error too_early(std::string why) { return {ErrorCode::request_timed_out, std::move(why)}; }

}  // namespace

Status Raft::may_change_voters() const {
    if (!is_leader())
        return fail(ErrorCode::not_leader_or_follower,
                    "this node is not the leader of the metadata quorum");
    if (high_watermark_ <= epoch_start_) {
        return std::unexpected(too_early("the leader has not yet committed a record in its epoch"));
    }
    if (quorum_.kraft_version() == 0) {
        return fail(ErrorCode::unsupported_version,
                    "the quorum is static: changing voters requires kraft.version 1, but it is 0");
    }
    if (quorum_.voters_offset() >= high_watermark_) {
        return std::unexpected(too_early("the previous voter change is not committed yet"));
    }
    return {};
}

Offset Raft::write_voters(WallTime wall, VoterSet voters) {
    std::ranges::sort(voters.voters, {}, &Voter::key);
    const Buffer named = encode_voters(voters);
    const ControlRecord record{ControlType::kraft_voters, named.span()};
    const Status appended =
        append(build_control_batch({wall, log_end_, state_.epoch}, {&record, 1}));
    CHECK(appended, "what was just encoded can be read");
    std::vector<int32_t> ids;
    for (const Voter& voter : voters.voters) ids.push_back(voter.key.id.value());
    note(fmt::format("changing the voters of the metadata quorum to {}", fmt::join(ids, ", ")));
    return log_end_;
}

bool Raft::has_caught_up(const Follower& follower) const {
    return follower.was_caught_up &&
           now_ - follower.last_caught_up < timeouts_.fetch * kCaughtUpWithin;
}

/// Two voters survive no failure: the second one joins when a third one is ready to follow.
bool Raft::would_be_one_of_two(const VoterKey& key) const {
    if (voters().voters.size() != 1) return false;
    const auto is_ready = [&](const Follower& one) {
        return one.key.id != key.id && has_caught_up(one) && one.last_application &&
               now_ - *one.last_application < timeouts_.fetch * kCaughtUpWithin;
    };
    return std::ranges::none_of(followers_.all(), is_ready);
}

Result<Offset> Raft::add_voter(Instant now, WallTime wall, const Voter& voter, bool by_itself) {
    pass(now);
    TRY_STATUS(may_change_voters());
    if (voter.key.id < BrokerId{0} || voter.key.directory.is_zero() || voter.endpoints.empty()) {
        return fail(ErrorCode::invalid_request,
                    "a voter requires a node id, a directory id and an endpoint");
    }
    if (voters().find(voter.key.id) != nullptr) {
        return fail(ErrorCode::duplicate_voter,
                    fmt::format("node {} is already a voter", voter.key.id.value()));
    }
    if (voter.max_kraft_version < quorum_.kraft_version()) {
        return fail(ErrorCode::invalid_request,
                    fmt::format("node {} does not support kraft.version {}", voter.key.id.value(),
                                quorum_.kraft_version()));
    }
    if (by_itself) followers_.applied(voter.key, now_);
    const Follower* const follower = followers_.find(voter.key);
    if (follower == nullptr || !has_caught_up(*follower)) {
        return std::unexpected(too_early(
            fmt::format("node {} has not caught up with the metadata log", voter.key.id.value())));
    }
    if (by_itself && would_be_one_of_two(voter.key)) {
        return std::unexpected(too_early(
            "a quorum of two voters tolerates no failure: waiting until a third controller is "
            "ready to join"));
    }
    VoterSet more = voters();
    more.voters.push_back(voter);
    return write_voters(wall, std::move(more));
}

Result<Offset> Raft::remove_voter(Instant now, WallTime wall, const VoterKey& key) {
    pass(now);
    TRY_STATUS(may_change_voters());
    if (key.id < BrokerId{0} || key.directory.is_zero()) {
        return fail(ErrorCode::invalid_request, "a voter requires a node id and a directory id");
    }
    const Voter* const voter = voters().find(key.id);
    if (voter == nullptr || voter->key != key) {
        return fail(ErrorCode::voter_not_found,
                    fmt::format("node {} with this directory id is not a voter", key.id.value()));
    }
    if (voters().voters.size() == 1) {
        return fail(ErrorCode::invalid_request, "the last voter cannot be removed");
    }
    VoterSet fewer = voters();
    std::erase_if(fewer.voters, [&](const Voter& one) { return one.key == key; });
    return write_voters(wall, std::move(fewer));
}

Result<Offset> Raft::update_voter(Instant now, WallTime wall, const Voter& voter) {
    pass(now);
    const bool is_static = quorum_.kraft_version() == 0;
    if (!is_static || !is_leader()) TRY_STATUS(may_change_voters());
    if (voter.endpoints.empty() || voter.key.directory.is_zero() ||
        voter.max_kraft_version < voter.min_kraft_version) {
        return fail(ErrorCode::invalid_request,
                    "a voter requires a directory id, endpoints and a valid kraft.version range");
    }
    if (!voters().has(voter.key)) {
        return fail(
            ErrorCode::voter_not_found,
            fmt::format("node {} with this directory id is not a voter", voter.key.id.value()));
    }
    if (is_static) {
        if (introduced_.find(voter.key.id) == nullptr) introduced_.voters.push_back(voter);
        introduced_.replace(voter);
        return log_end_;
    }
    VoterSet moved = voters();
    moved.replace(voter);
    return moved == voters() ? log_end_ : write_voters(wall, std::move(moved));
}

Result<VoterSet> Raft::voters_at_kraft_version(int16_t level) const {
    if (level < quorum_.kraft_version() || level > kMaxKraftVersion) {
        return fail(ErrorCode::invalid_update_version,
                    fmt::format("kraft.version cannot be changed from {} to {}",
                                quorum_.kraft_version(), level));
    }
    VoterSet named = voters();
    for (const Voter& voter : voters().voters) {
        const bool is_self = voter.key.id == self_.id;
        const Voter* const known = introduced_.find(voter.key.id);
        if (!is_self && (known == nullptr || known->max_kraft_version < level)) {
            return fail(ErrorCode::invalid_update_version,
                        fmt::format("voter {} has not reported support for kraft.version {}: "
                                    "start it, or upgrade it",
                                    voter.key.id.value(), level));
        }
        named.replace(is_self ? own_entry() : *known);
    }
    return named;
}

Result<Offset> Raft::raise_kraft_version(Instant now, WallTime wall, int16_t level) {
    pass(now);
    if (!is_leader())
        return fail(ErrorCode::not_leader_or_follower,
                    "this node is not the leader of the metadata quorum");
    if (level == quorum_.kraft_version()) return log_end_;
    TRY(const VoterSet named, voters_at_kraft_version(level));
    const Buffer version = encode_kraft_version(level);
    const Buffer names = encode_voters(named);
    const ControlRecord records[] = {{ControlType::kraft_version, version.span()},
                                     {ControlType::kraft_voters, names.span()}};
    TRY_STATUS(append(build_control_batch({wall, log_end_, state_.epoch}, records)));
    return log_end_;
}

/// As the voter set should have it.
Voter Raft::own_entry() const {
    const Voter* const known = voters().find(self_.id);
    Voter own = known == nullptr ? Voter{} : *known;
    own.key = self_;
    if (!own_endpoints_.empty()) own.endpoints = own_endpoints_;
    own.min_kraft_version = 0;
    own.max_kraft_version = kMaxKraftVersion;
    return own;
}

std::optional<VoterRequest> Raft::introduction() const {
    if (!may_vote_ || own_endpoints_.empty()) return std::nullopt;
    VoterRequest about;
    about.epoch = state_.epoch;
    about.voter = own_entry();
    about.when_committed = false;
    about.timeout = timeouts_.request;
    const Voter* const known = voters().find(self_.id);
    if (is_voter()) {
        about.kind = VoterRequest::Kind::update;
        const bool is_news =
            quorum_.kraft_version() == 0 ? !was_introduced_ : *known != about.voter;
        return is_news ? std::optional(about) : std::nullopt;
    }
    if (!joins_by_itself_ || quorum_.kraft_version() == 0 || !hears_leader_) return std::nullopt;
    if (known != nullptr) {
        // This node had another disk then.
        about.kind = VoterRequest::Kind::remove;
        about.voter = *known;
    }
    return about;
}

}  // namespace ottla::raft
