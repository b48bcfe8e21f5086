// SPDX-License-Identifier: Apache-2.0
// RaftDriver between the core and other nodes: what it asks them, and what they ask.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/api_versions.h"
#include "protocol/codec.h"
#include "protocol/describe_quorum.h"
#include "raft/driver.h"
#include "raft/wire.h"

namespace ottla::raft {
namespace {

constexpr Duration kMaxLinkWait = std::chrono::seconds(30);
constexpr size_t kMostWaiting = 10'000;
constexpr int32_t kLargestPiece = 8 * 1024 * 1024;
constexpr std::string_view kFoundedAgain =
    "another node has metadata that this node, which created its cluster as the only controller, "
    "never wrote. If this node has the original data, keep its disk: controllers that were added "
    "with empty directories may have created their own cluster, so stop and empty those. "
    "If this node was restored from a backup, "
    "run `ottla quorum recover` with a broker's newer copy. Only if it started with an empty disk "
    "itself, it has created a second cluster with the same cluster.id: then stop it, empty its "
    "directories, and list the other controllers in controller.quorum.bootstrap.servers";

bool is_refusal(ErrorCode code) {
    return code == ErrorCode::inconsistent_cluster_id || code == ErrorCode::invalid_request;
}

/// A response has room for one endpoint, to which the caller connects with the protocol of its own listener.
void name_endpoint(const Raft& raft, const std::string& listener, KnownLeader& leader) {
    const auto endpoint =
        leader.id == raft.leader() ? raft.leader_endpoint_on(listener) : std::nullopt;
    leader.endpoints.clear();
    if (endpoint) leader.endpoints.push_back(*endpoint);
}

}  // namespace

Task<> RaftDriver::send(Outgoing asked) {
    const Gate::Pass inside = gate_.enter();
    if (!inside) co_return;
    const Instant deadline = ports_.runtime.now() + options_.timeouts.request;
    witness_vote(asked.request);
    auto exchanging = exchange(asked.where, asked.request, deadline);
    Result<Reply> reply = co_await std::move(exchanging);
    if (stopped()) co_return;
    if (auto* const response = reply ? std::get_if<FetchAnswer>(&*reply) : nullptr;
        response != nullptr && awaits_restored_quorum() && founding_.is_unproven(*response)) {
        *response = {};
        response->error = ErrorCode::inconsistent_cluster_id;
    }
    const auto error_of = [](const auto& answer) { return answer.error; };
    if (reply && std::visit(error_of, *reply) == ErrorCode::inconsistent_cluster_id) {
        tell_of_stranger(asked_stranger_,
                         fmt::format("the controller at {}:{} belongs to another cluster",
                                     asked.where.host, asked.where.port));
    }
    const ErrorCode code = reply ? std::visit(error_of, *reply) : reply.error().code;
    if (code == ErrorCode::cluster_authorization_failed && options_.log != nullptr) {
        options_.log->write(
            LogLevel::warning,
            fmt::format("the controller at {}:{} rejects this node (CLUSTER_AUTHORIZATION_FAILED); "
                        "its log names the principal that is missing from super.users",
                        asked.where.host, asked.where.port));
    }
    const Status heard = raft_.answered(ports_.runtime.now(), asked, reply);
    const auto* const fetched = reply ? std::get_if<FetchAnswer>(&*reply) : nullptr;
    if (!heard && heard.error().code == ErrorCode::rebootstrap_required)
        co_return co_await leave_history(fetched->lineage->recovery(), heard.error());
    if (fetched != nullptr && heard) note_fetch_response(std::get<FetchRequest>(asked.request), *fetched);
    if (!heard) fail_with(heard.error());
    wake_.notify_all();
    progress_.notify_all();
}

Task<> RaftDriver::keep_following(Gate::Pass inside) {
    const QuorumTimeouts& timeouts = options_.timeouts;
    const Duration interval = timeouts.fetch / 4;
    Instant due;
    while (inside && !stopped() && busy_since_ != kNever) {
        const Instant now = ports_.runtime.now();
        due = std::max(due, busy_since_ + interval);
        if (now < due) {
            (void)co_await with_deadline(ports_.runtime, progress_.wait(), due);
            continue;
        }
        due = now + interval;
        // A disk that hangs must not keep a leader that can commit nothing.
        const auto fetch = raft_.keepalive_fetch();
        if (!fetch || now - busy_since_ > timeouts.needed_disk()) continue;
        auto exchanging = exchange(fetch->where, fetch->request, now + timeouts.request);
        (void)co_await std::move(exchanging);
    }
    is_keeping_alive_ = false;
}

void RaftDriver::note_fetch_response(const FetchRequest& request, const FetchAnswer& response) {
    const bool logs_match =
        response.error == ErrorCode::none && !response.diverging && !response.snapshot;
    if (!logs_match || raft_.role() != Role::follower || request.epoch != raft_.epoch()) return;
    if (request.log.end > Offset{0}) founding_.learn(response.founded_at);
    if (response.high_watermark == kNoOffset) return;
    contact_.heard(ports_.runtime.now(), response.high_watermark, request.max_wait);
}

bool RaftDriver::is_from_other_cluster(const Request& request) {
    constexpr Duration kLogInterval = std::chrono::minutes(1);
    const auto led = raft_.is_leader() ? std::optional(raft_.epoch()) : std::nullopt;
    const std::optional<std::string> conflict = founding_.conflict(request, led);
    if (conflict && options_.log != nullptr && ports_.runtime.now() >= next_conflict_line_) {
        next_conflict_line_ = ports_.runtime.now() + kLogInterval;
        options_.log->write(LogLevel::error, *conflict);
    }
    if (conflict) other_cluster_heard_at_ = ports_.runtime.now();
    return conflict || (awaits_restored_quorum() && founding_.is_unproven(request));
}

bool RaftDriver::hears_other_cluster() const {
    return other_cluster_heard_at_ &&
           ports_.runtime.now() < *other_cluster_heard_at_ + std::chrono::seconds(10);
}

void RaftDriver::tell_of_stranger(bool& told, const std::string& who) const {
    if (std::exchange(told, true) || options_.log == nullptr) return;
    if (awaits_restored_quorum()) {
        return options_.log->write(
            LogLevel::warning,
            who + "; this node was restored, and joins only the controllers of the same restore. "
                  "Check controller.quorum.bootstrap.servers and controller.quorum.voters");
    }
    options_.log->write(
        LogLevel::warning,
        fmt::format("{}; this node's cluster id is {}. Either cluster.id or a controller address "
                    "is wrong, or two clusters share one cluster.id (the controller's log then "
                    "says which disk to keep)",
                    who, options_.cluster_id));
}

Task<Result<Reply>> RaftDriver::exchange(VoterEndpoint to, Request request, Instant deadline) {
    founding_.stamp(request);
    if (auto* const fetch = std::get_if<FetchRequest>(&request))
        fetch->max_bytes = std::min(fetch->max_bytes, fetch_size_.max_bytes());
    if (auto* const piece = std::get_if<SnapshotRequest>(&request))
        piece->max_bytes = fetch_size_.max_bytes();
    const Instant sent_at = ports_.runtime.now();
    EncodedRequest encoded = encode_request(request, options_.cluster_id);
    const Endpoint endpoint{to.host, to.port};
    auto asking = options_.link->ask(endpoint, encoded.key, encoded.version,
                                     std::move(encoded.body), deadline);
    CO_TRY(Buffer body, co_await std::move(asking));
    fetch_size_.received(body.size(), ports_.runtime.now() - sent_at, options_.timeouts.fetch);
    co_return decode_reply(request, encoded.version, std::move(body));
}

Task<Result<Buffer>> RaftDriver::answer(protocol::ApiKey key,
                                        int16_t version,
                                        Buffer body,
                                        std::string listener) {
    const Gate::Pass inside = gate_.enter();
    if (listener.empty()) listener = raft_.listener();
    // As Kafka says that there is nobody to connect to.
    if (!inside || stopped())
        co_return encode_refusal(key, version, ErrorCode::broker_not_available);
    auto request = decode_request(key, version, std::move(body), options_.cluster_id);
    if (!request && request.error().code == ErrorCode::inconsistent_cluster_id) {
        tell_of_stranger(heard_stranger_,
                         "received a quorum request from a node of another cluster");
    }
    if (!request && is_refusal(request.error().code)) {
        co_return encode_refusal(key, version, request.error().code);
    }
    if (!request) co_return std::unexpected(request.error());
    if (raft_.is_of_another_founding(*request)) {
        // An empty controller is about to create a cluster. It joins this one if it hears of it.
        const auto* const vote = std::get_if<VoteRequest>(&*request);
        if (vote != nullptr && vote->log.end == Offset{0}) {
            VoteAnswer refusal{{ErrorCode::none, raft_.known_leader()}};
            name_endpoint(raft_, listener, refusal.leader);
            co_return encode_reply(key, version, refusal);
        }
        other_cluster_heard_at_ = ports_.runtime.now();
        if (!std::exchange(heard_predecessor_, true) && options_.log != nullptr) {
            options_.log->write(LogLevel::error, kFoundedAgain);
        }
        co_return encode_refusal(key, version, ErrorCode::inconsistent_cluster_id);
    }
    if (is_from_other_cluster(*request)) {
        co_return encode_refusal(key, version, ErrorCode::inconsistent_cluster_id);
    }
    if (const ErrorCode code = check_history(*request); code != ErrorCode::none)
        co_return encode_refusal(key, version, code);
    const bool is_superseded = raft_.is_superseded_by(*request);
    auto serving = serve(*std::move(request));
    Result<Reply> reply = co_await std::move(serving);
    if (reply && is_superseded) std::visit([](Answer& one) { one.leader = {}; }, *reply);
    if (reply) {
        std::visit([&](Answer& one) { name_endpoint(raft_, listener, one.leader); }, *reply);
        co_return encode_reply(key, version, *reply);
    }
    if (stopped()) co_return encode_refusal(key, version, ErrorCode::broker_not_available);
    co_return std::unexpected(reply.error());
}

Task<Result<Reply>> RaftDriver::serve(Request request) {
    if (auto* const fetch = std::get_if<FetchRequest>(&request)) {
        co_return co_await serve_fetch(*fetch);
    }
    if (auto* const piece = std::get_if<SnapshotRequest>(&request)) {
        co_return co_await serve_snapshot(*piece);
    }
    if (auto* const change = std::get_if<VoterRequest>(&request)) {
        co_return co_await change_voters(*change);
    }
    const Instant now = ports_.runtime.now();
    Reply reply;
    if (const auto* const vote = std::get_if<VoteRequest>(&request)) {
        reply = raft_.vote(now, *vote);
    } else if (const auto* const begin = std::get_if<BeginEpochRequest>(&request)) {
        reply = raft_.begin_epoch(now, *begin);
    } else {
        reply = raft_.end_epoch(now, std::get<EndEpochRequest>(request));
    }
    wake_.notify_all();
    if (!options_.faults.planted("vote-before-durable")) CO_TRY_STATUS(co_await keep_promises());
    const auto* const answer = std::get_if<VoteAnswer>(&reply);
    if (answer != nullptr && answer->granted) witness_vote(request);
    co_return reply;
}

void RaftDriver::witness_vote(const Request& request) const {
    const auto* const vote = std::get_if<VoteRequest>(&request);
    if (options_.witness == nullptr || vote == nullptr || vote->pre_vote) return;
    options_.witness->votes(options_.self.id, vote->epoch, vote->candidate.id);
}

/// Returns when whatever the core has promised by now is on the disk.
Task<Status> RaftDriver::keep_promises() {
    const uint64_t given = raft_.promises();
    while (promises_kept_ < given && !stopped()) (void)co_await progress_.wait();
    if (promises_kept_ >= given) co_return Status();
    co_return fail(ErrorCode::not_controller, "the metadata quorum has stopped");
}

Task<Result<Reply>> RaftDriver::serve_fetch(FetchRequest request) {
    resign_if_stuck();
    const Instant now = ports_.runtime.now();
    const Offset committed = raft_.high_watermark();
    FetchAnswer answer = raft_.fetch(now, request);
    if (raft_.high_watermark() > committed) {
        wake_.notify_all();
        news_.notify_all();
    }
    const bool is_voter = raft_.voters().has(request.replica);
    if (is_voter && answer.error == ErrorCode::none && answer.high_watermark != kNoOffset) {
        contact_.heard(raft_.majority_heard(now), answer.high_watermark,
                       std::min(request.max_wait, options_.timeouts.fetch / 4));
    }
    const auto end = [this] { return std::min(recent_.end(), raft_.readable_end()); };
    const auto has_nothing_new = [&] {
        return answer.error == ErrorCode::none && !answer.diverging && !answer.snapshot &&
               request.log.end >= end() && answer.high_watermark <= request.high_watermark;
    };
    const Instant deadline = now + std::min(request.max_wait, kMaxLinkWait);
    while (has_nothing_new() && ports_.runtime.now() < deadline && !stopped()) {
        if (waiting_fetches_ == kMostWaiting) break;
        ++waiting_fetches_;
        (void)co_await with_deadline(ports_.runtime, news_.wait(), deadline);
        --waiting_fetches_;
        answer = raft_.answer_fetch(request);
    }
    // Only for the quorum's members: no consumer should meet a field that Kafka does not have.
    if (request.replica.id >= BrokerId{0}) answer.founded_at = founding_.founded_at();
    if (answer.error != ErrorCode::none || answer.diverging || answer.snapshot) co_return answer;
    const auto wanted = static_cast<size_t>(std::clamp(request.max_bytes, 0, kLargestPiece));
    answer.batches = recent_.read(request.log.end, end(), wanted);
    if (answer.batches.empty() && request.log.end < end()) {
        CO_TRY(answer.batches, co_await read(request.log.end, wanted));
        // Meanwhile the log may have become another leader's.
        if (raft_.epoch() != request.epoch || !raft_.is_leader()) {
            answer = raft_.answer_fetch(request);
        }
    }
    co_return answer;
}

Task<Reply> RaftDriver::serve_snapshot(SnapshotRequest request) {
    SnapshotAnswer answer = raft_.fetch_snapshot(ports_.runtime.now(), request);
    if (answer.error != ErrorCode::none) co_return answer;
    if (request.position < 0) {
        answer.error = ErrorCode::position_out_of_range;
        co_return answer;
    }
    const auto wanted = static_cast<size_t>(std::clamp(request.max_bytes, 1, kLargestPiece));
    const auto position = static_cast<uint64_t>(request.position);
    auto reading = log_->read_snapshot(request.id, position, wanted);
    Result<SnapshotPiece> piece = co_await std::move(reading);
    if (!piece) {
        const bool is_gone = piece.error().code == ErrorCode::not_found;
        answer.error = is_gone ? ErrorCode::snapshot_not_found : piece.error().code;
    } else if (piece->bytes.empty()) {
        answer.error = ErrorCode::position_out_of_range;
    } else {
        answer.id = request.id;
        answer.size = static_cast<int64_t>(piece->size);
        answer.position = request.position;
        answer.bytes = std::move(piece->bytes);
    }
    co_return answer;
}

/// Which kraft.version the node at `voter` knows, as it says itself (KIP-853).
Task<Result<Voter>> RaftDriver::ask_versions(Voter voter, Instant deadline) {
    if (voter.endpoints.empty() || options_.link == nullptr) co_return voter;
    constexpr int16_t kVersion = 4;
    protocol::ApiVersionsRequest question;
    question.client_software_name = "ottla";
    question.client_software_version = "1";
    const VoterEndpoint at =
        endpoint_on(voter.endpoints, raft_.listener()).value_or(voter.endpoints.front());
    const Endpoint to{at.host, at.port};
    auto asking = options_.link->ask(to, protocol::ApiKey::api_versions, kVersion,
                                     protocol::encode(kVersion, question).flatten(), deadline);
    CO_TRY(Buffer body, co_await std::move(asking));
    CO_TRY(const auto answer,
           protocol::decode<protocol::ApiVersionsResponse>(std::move(body), kVersion));
    const auto is_vote = [](const auto& api) {
        return api.api_key == static_cast<int16_t>(protocol::ApiKey::vote);
    };
    if (std::ranges::none_of(answer.api_keys, is_vote)) {
        co_return fail(ErrorCode::invalid_request, to_string(to) + " is not a controller listener");
    }
    voter.max_kraft_version = 0;
    for (const auto& feature : answer.supported_features) {
        if (feature.name != "kraft.version") continue;
        voter.min_kraft_version = feature.min_version;
        voter.max_kraft_version = feature.max_version;
    }
    co_return voter;
}

Task<Result<Reply>> RaftDriver::change_voters(VoterRequest request) {
    const Instant now = ports_.runtime.now();
    const Instant deadline = now + std::max(request.timeout, options_.timeouts.request);
    const WallTime wall = ports_.runtime.wall_time();
    Result<Offset> end;
    const std::string& listener = raft_.listener();
    const bool shares_listener = listener.empty() || endpoint_on(request.voter.endpoints, listener);
    if (request.kind == VoterRequest::Kind::add && !shares_listener) {
        end = fail(ErrorCode::invalid_request,
                   fmt::format("a voter needs an endpoint for the listener {}", listener));
    } else if (request.kind == VoterRequest::Kind::add) {
        Result<Voter> voter = request.voter;
        const bool is_newcomer = raft_.voters().find(request.voter.key.id) == nullptr;
        if (is_newcomer) {
            auto asking = ask_versions(request.voter, deadline);
            voter = co_await std::move(asking);
        }
        if (!voter && voter.error().code != ErrorCode::invalid_request) {
            voter = fail(ErrorCode::request_timed_out,
                         "the new voter does not respond: " + voter.error().detail);
        }
        end = voter ? raft_.add_voter(ports_.runtime.now(), wall, *voter, !request.when_committed)
                    : std::unexpected(voter.error());
    } else if (request.kind == VoterRequest::Kind::remove) {
        end = raft_.remove_voter(now, wall, request.voter.key);
    } else {
        end = raft_.update_voter(now, wall, request.voter);
    }
    wake_.notify_all();
    const bool waits = request.when_committed && request.kind != VoterRequest::Kind::update;
    Status done;
    if (!end) done = std::unexpected(end.error());
    if (end && waits) {
        const Proposed change{*end, raft_.epoch()};
        done = co_await wait_committed(change, deadline);
        // A leader that removes itself resigns with the commit, before that is applied.
        if (raft_.epoch() == change.epoch && raft_.high_watermark() >= change.end) done = Status();
    }
    VoterAnswer answer;
    answer.leader = raft_.known_leader();
    if (!done) {
        answer.error = done.error().code;
        answer.message = done.error().detail;
    }
    co_return answer;
}

Task<Status> RaftDriver::raise_kraft_version(int16_t level) {
    CO_TRY(const Offset end,
           raft_.raise_kraft_version(ports_.runtime.now(), ports_.runtime.wall_time(), level));
    wake_.notify_all();
    co_return co_await wait_committed({end, raft_.epoch()});
}

std::optional<Endpoint> RaftDriver::endpoint_of(BrokerId id) const {
    const auto known = raft_.endpoint_of(id);
    if (!known) return std::nullopt;
    return Endpoint{known->host, known->port};
}

Task<Offset> RaftDriver::committed_in_quorum(Instant deadline) {
    if (raft_.is_leader()) {
        const Offset committed = raft_.high_watermark();
        co_return committed > raft_.epoch_start() ? committed : kNoOffset;
    }
    const auto leader = raft_.endpoint_of(raft_.leader());
    if (!leader) co_return kNoOffset;
    // Not a Fetch: that would stand behind the one which waits for news there.
    constexpr int16_t kVersion = 2;
    protocol::DescribeQuorumRequest question;
    question.topics.push_back({std::string(kQuorumTopic), {{0}}});
    const Endpoint to{leader->host, leader->port};
    auto asking = options_.link->ask(to, protocol::ApiKey::describe_quorum, kVersion,
                                     protocol::encode(kVersion, question).flatten(), deadline);
    const Result<Buffer> body = co_await std::move(asking);
    if (!body) co_return kNoOffset;
    const auto answer = protocol::decode<protocol::DescribeQuorumResponse>(*body, kVersion);
    if (answer && answer->error_code == wire_code(ErrorCode::cluster_authorization_failed)) {
        // A broker need not be allowed to describe the cluster. As nobody's, this fetch acknowledges nothing.
        const FetchRequest look{
            .epoch = raft_.epoch(), .log = {raft_.last_epoch(), raft_.log_end()}, .max_bytes = 1};
        auto fetching = exchange(*leader, look, deadline);
        const Result<Reply> reply = co_await std::move(fetching);
        const auto* const fetched = reply ? std::get_if<FetchAnswer>(&*reply) : nullptr;
        co_return fetched && fetched->error == ErrorCode::none ? fetched->high_watermark
                                                               : kNoOffset;
    }
    const bool is_whole = answer && answer->error_code == 0 && answer->topics.size() == 1 &&
                          answer->topics.front().partitions.size() == 1;
    if (!is_whole || answer->topics.front().partitions.front().error_code != 0) co_return kNoOffset;
    co_return Offset{answer->topics.front().partitions.front().high_watermark};
}

Task<Status> RaftDriver::catch_up(Instant deadline) {
    const Gate::Pass inside = gate_.enter();
    Offset committed = kNoOffset;
    while (inside && !stopped() && committed == kNoOffset) {
        // A leader that does not answer has a successor long before the deadline.
        const Instant limit = ports_.runtime.now() + options_.timeouts.request;
        auto asking = committed_in_quorum(std::min(deadline, limit));
        committed = co_await std::move(asking);
        if (committed != kNoOffset) break;
        if (ports_.runtime.now() >= deadline) {
            co_return fail(ErrorCode::request_timed_out,
                           "the metadata quorum currently has no leader");
        }
        const Instant again = ports_.runtime.now() + options_.timeouts.retry_backoff;
        (void)co_await with_deadline(ports_.runtime, progress_.wait(), std::min(again, deadline));
    }
    while (inside && !stopped() && applying_from_.value_or(applied_) < committed) {
        CO_TRY_STATUS(co_await with_deadline(ports_.runtime, progress_.wait(), deadline));
    }
    if (inside && !stopped()) co_return Status();
    while (is_leaving_ && !failure_) (void)co_await progress_.wait();
    co_return fail(ErrorCode::not_controller, "the metadata quorum has stopped");
}

}  // namespace ottla::raft
