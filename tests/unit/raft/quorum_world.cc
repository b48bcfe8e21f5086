// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/raft/quorum_world.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "ottla/check.h"

namespace ottla::raft::test {
namespace {

constexpr uint16_t kFirstPort = 9000;
/// Of a fetch, in batches.
constexpr size_t kMostBatches = 5;

Offset base_of(const Buffer& batch) { return BatchView{batch.span()}.base_offset(); }
Offset end_of(const Buffer& batch) { return BatchView{batch.span()}.offset_end(); }

void cut_log(std::vector<Buffer>& log, Offset end) {
    while (!log.empty() && base_of(log.back()) >= end) log.pop_back();
}

VoterKey key_of(int32_t id) { return {BrokerId{id}, Uuid{{static_cast<uint8_t>(id)}}}; }

VoterEndpoint endpoint_of(int32_t id) {
    return {"CONTROLLER", "host", static_cast<uint16_t>(kFirstPort + id)};
}

}  // namespace

QuorumWorld::QuorumWorld(WorldOptions options)
    : options_(std::move(options)), random_(options_.seed), ids_(options_.voters) {
    ids_.insert(ids_.end(), options_.standby.begin(), options_.standby.end());
    ids_.insert(ids_.end(), options_.observers.begin(), options_.observers.end());
    for (const int32_t id : ids_) {
        Node& node = nodes_[id];
        node.id = id;
        node.snapshot_bytes = founding_snapshot();
    }
}

Buffer QuorumWorld::founding_snapshot() const {
    SnapshotWriting founding;
    founding.kraft_version = options_.kraft_version;
    if (options_.kraft_version > 0) founding.voters = voter_set();
    return encode_snapshot(founding);
}

VoterSet QuorumWorld::voter_set() const {
    VoterSet set;
    for (const int32_t id : options_.voters) {
        Voter voter;
        voter.key = key_of(id);
        if (options_.kraft_version == 0) voter.key.directory = {};
        voter.endpoints = {endpoint_of(id)};
        set.voters.push_back(voter);
    }
    return set;
}

// Time.

void QuorumWorld::at(Instant when, std::function<void()> what) {
    events_.emplace(std::pair(std::max(when, now_), ++sequence_), std::move(what));
}

void QuorumWorld::later(Node& node, Duration span, std::function<void()> what) {
    at(now_ + span, [&node, life = node.life, what = std::move(what)] {
        if (node.raft && node.life == life) what();
    });
}

void QuorumWorld::step_later(Node& node,
                             Duration span,
                             Step step,
                             std::shared_ptr<Performing> work) {
    later(node, span, [this, &node, step, work = std::move(work)] { (this->*step)(node, work); });
}

bool QuorumWorld::step() {
    if (events_.empty()) return false;
    auto next = events_.extract(events_.begin());
    now_ = next.key().first;
    next.mapped()();
    return true;
}

void QuorumWorld::run_for(Duration span) {
    const Instant end = now_ + span;
    while (!events_.empty() && events_.begin()->first.first <= end) step();
    now_ = end;
}

bool QuorumWorld::run_until(const std::function<bool()>& is_so, Duration most) {
    const Instant end = now_ + most;
    while (!is_so()) {
        if (events_.empty() || events_.begin()->first.first > end) return false;
        step();
    }
    return true;
}

// Life and death.

void QuorumWorld::start(int32_t id) {
    Node& node = nodes_.at(id);
    CHECK(!node.raft, "it runs already");
    RaftStart start;
    start.self = key_of(id);
    start.may_vote = std::ranges::find(options_.observers, id) == options_.observers.end();
    start.joins_by_itself = options_.join;
    start.static_voters = voter_set();
    start.own_endpoints = {endpoint_of(id)};
    start.timeouts = options_.timeouts;
    start.seed = random_.next();
    start.quorum.read_snapshot(node.snapshot, *parse_snapshot(node.snapshot_bytes));
    start.state = node.state;
    start.snapshot = node.snapshot;
    start.log_end = node.snapshot.end;
    for (const Buffer& batch : node.log) {
        const BatchView view{batch.span()};
        const auto latest = start.epochs.latest();
        if (!latest || latest->epoch != view.leader_epoch()) {
            start.epochs.assign(view.leader_epoch(), view.base_offset());
        }
        if (view.is_control()) CHECK(start.quorum.read(view), "a control batch is sound");
        start.log_end = view.offset_end();
    }
    auto raft = Raft::create(std::move(start));
    CHECK(raft, "the quorum is sound");
    node.raft = std::make_unique<Raft>(*std::move(raft));
    ++node.life;
    node.is_busy = false;
    node.timer.reset();
    node.promises_kept = 0;
    node.readable = node.log;
    node.applied = node.snapshot.end;
    turn(node);
}

void QuorumWorld::end(Node& node, ErrorCode told) {
    CHECK(node.raft, "it does not run");
    node.raft.reset();
    const uint64_t kept = random_.below(node.writing.size() + 1);
    node.writing.resize(kept);
    for (Buffer& batch : std::exchange(node.writing, {})) node.log.push_back(std::move(batch));
    for (Waiting& request : std::exchange(node.waiting, {})) {
        const Duration after =
            told == ErrorCode::request_timed_out ? options_.timeouts.request : delay();
        report(request.from, request.life, after, request.asked, fail(told, "it is gone"));
    }
}

void QuorumWorld::kill(int32_t id) { end(nodes_.at(id), ErrorCode::connection_reset); }
void QuorumWorld::power_cut(int32_t id) { end(nodes_.at(id), ErrorCode::request_timed_out); }

void QuorumWorld::lose_disk(int32_t id) {
    Node& node = nodes_.at(id);
    CHECK(!node.raft, "it is down");
    node.log.clear();
    node.state = {};
    node.snapshot = {};
    node.snapshot_bytes = founding_snapshot();
}

void QuorumWorld::resign(int32_t id) {
    Node& node = nodes_.at(id);
    node.raft->resign(now_);
    turn(node);
}

int32_t QuorumWorld::leader() const {
    int32_t newest = 0;
    for (const auto& [id, node] : nodes_) {
        if (!node.raft || !node.raft->is_leader()) continue;
        if (newest == 0 || node.raft->epoch() > raft(newest).epoch()) newest = id;
    }
    return newest;
}

ErrorCode QuorumWorld::change(VoterRequest::Kind kind, int32_t id) {
    const int32_t at = leader();
    if (at == 0) return ErrorCode::not_leader_or_follower;
    VoterRequest request;
    request.kind = kind;
    request.voter.key = key_of(id);
    request.voter.endpoints = {endpoint_of(id)};
    const ErrorCode error = change_voters(nodes_.at(at), request).error;
    turn(nodes_.at(at));
    return error;
}

ErrorCode QuorumWorld::raise_kraft_version() {
    const int32_t at = leader();
    if (at == 0) return ErrorCode::not_leader_or_follower;
    const WallTime wall{now_.since_start.count() / 1'000'000};
    const auto end = nodes_.at(at).raft->raise_kraft_version(now_, wall, kMaxKraftVersion);
    turn(nodes_.at(at));
    return end ? ErrorCode::none : end.error().code;
}

std::optional<Offset> QuorumWorld::propose() {
    const int32_t id = leader();
    if (id == 0) return std::nullopt;
    Node& node = nodes_.at(id);
    if (node.raft->high_watermark() <= node.raft->epoch_start()) return std::nullopt;
    const std::vector<VersionedRecord> nothing{{protocol::NoOpRecord{}, 0}};
    const WallTime unique{++proposals_};
    const auto end = node.raft->propose(
        now_, encode_batch(node.raft->log_end(), node.raft->epoch(), unique, nothing));
    CHECK(end, "a leader takes proposals");
    turn(node);
    return *end;
}

void QuorumWorld::compact(int32_t id) {
    Node& node = nodes_.at(id);
    if (!node.raft || node.is_busy || node.applied <= node.snapshot.end) return;
    SnapshotWriting content;
    content.id.end = node.applied;
    for (const Buffer& batch : node.log) {
        if (end_of(batch) == node.applied)
            content.id.epoch = BatchView{batch.span()}.leader_epoch();
    }
    content.kraft_version = node.raft->quorum().kraft_version_before(node.applied);
    const VoterSet* const voters = node.raft->quorum().voters_before(node.applied);
    if (voters != nullptr) content.voters = *voters;
    node.snapshot = content.id;
    node.snapshot_bytes = encode_snapshot(content);
    const auto is_old = [&](const Buffer& batch) { return end_of(batch) <= node.applied; };
    std::erase_if(node.log, is_old);
    std::erase_if(node.readable, is_old);
    node.raft->snapshot_taken(content.id);
    node.raft->log_begins(content.id.end);
}

// A node's loop, as RaftDriver has it.

void QuorumWorld::turn(Node& node) {
    if (!node.raft) return;
    check_leader(node);
    settle(node);
    if (node.is_busy) return;
    auto work = std::make_shared<Performing>();
    node.raft->tick(now_, WallTime{now_.since_start.count() / 1'000'000});
    work->promises = node.raft->promises();
    work->output = node.raft->take_output();
    if (work->output.nothing_to_do()) {
        const Instant next = work->output.next_deadline;
        if (next == kNever) return;
        // Never early, a millisecond at least: as timers are.
        const Instant when = std::max(next, now_ + std::chrono::milliseconds(1));
        if (node.timer && *node.timer <= when) return;
        node.timer = when;
        later(node, when - now_, [this, &node, when] {
            if (node.timer != when) return;
            node.timer.reset();
            turn(node);
        });
        return;
    }
    node.is_busy = true;
    const Duration span = work->output.quorum_state ? options_.sync : Duration{0};
    step_later(node, span, &QuorumWorld::keep_promise, std::move(work));
}

void QuorumWorld::keep_promise(Node& node, const std::shared_ptr<Performing>& work) {
    RaftOutput& output = work->output;
    if (output.quorum_state) {
        if (output.quorum_state->epoch < node.state.epoch)
            violation("an epoch went back on a disk");
        node.state = *output.quorum_state;
    }
    node.promises_kept = work->promises;
    for (const Outgoing& asked : output.send) send(node, asked);
    for (const std::string& note : output.notes)
        news.push_back(fmt::format("node {}: {}", node.id, note));
    if (output.truncate_to) {
        cut_log(node.log, *output.truncate_to);
        cut_log(node.readable, *output.truncate_to);
    }
    node.readable.insert(node.readable.end(), output.append.begin(), output.append.end());
    if (!output.install) node.writing = output.append;
    settle(node);
    const bool writes = output.install || !output.append.empty();
    step_later(node, writes ? options_.sync : Duration{0}, &QuorumWorld::write, work);
}

void QuorumWorld::write(Node& node, const std::shared_ptr<Performing>& work) {
    RaftOutput& output = work->output;
    node.writing.clear();
    if (output.install) {
        node.log.clear();
        node.readable = output.append;
        node.snapshot = output.install->id;
        node.snapshot_bytes = output.install->bytes;
        node.applied = node.snapshot.end;
        node.raft->persisted(node.snapshot.end);
    }
    node.log.insert(node.log.end(), output.append.begin(), output.append.end());
    if (!output.append.empty()) node.raft->persisted(end_of(node.log.back()));
    apply(node, work);
}

void QuorumWorld::apply(Node& node, const std::shared_ptr<Performing>& work) {
    if (work->output.high_watermark) check_committed(node, *work->output.high_watermark);
    node.is_busy = false;
    turn(node);
}

// The network.

Duration QuorumWorld::delay() {
    const auto most = static_cast<uint64_t>(options_.latency.count());
    return options_.latency / 2 + Duration{static_cast<int64_t>(random_.below(most + 1))};
}

bool QuorumWorld::is_cut(int32_t one, int32_t other) const {
    return cuts_.contains(std::minmax(one, other));
}

void QuorumWorld::send(Node& from, const Outgoing& asked) {
    const int32_t to = asked.where.port - kFirstPort;
    if (is_cut(from.id, to) || random_.chance(options_.lost)) {
        report(from.id, from.life, options_.timeouts.request, asked,
               fail(ErrorCode::request_timed_out, "lost"));
        return;
    }
    const int copies = random_.chance(options_.doubled) ? 2 : 1;
    for (int i = 0; i < copies; ++i) {
        // Only the first one is answered.
        const int32_t asker = i == 0 ? from.id : 0;
        at(now_ + delay(), [this, to, asker, life = from.life, asked] {
            receive(nodes_.at(to), asker, life, asked);
        });
    }
}

void QuorumWorld::report(
    int32_t to, uint64_t life, Duration after, const Outgoing& asked, Result<Reply> reply) {
    if (to == 0) return;
    at(now_ + after, [this, to, life, asked, reply = std::move(reply)] {
        Node& node = nodes_.at(to);
        if (!node.raft || node.life != life) return;
        const Status heard = node.raft->answered(now_, asked, reply);
        if (!heard) violation(fmt::format("node {}: {}", to, heard.error().detail));
        turn(node);
    });
}

void QuorumWorld::receive(Node& node, int32_t from, uint64_t life, const Outgoing& asked) {
    if (!node.raft) {
        report(from, life, delay(), asked, fail(ErrorCode::connection_refused, "nobody listens"));
        return;
    }
    Waiting request{.from = from, .life = life, .asked = asked};
    if (const auto* const vote = std::get_if<VoteRequest>(&asked.request)) {
        request.reply = node.raft->vote(now_, *vote);
    } else if (const auto* const begin = std::get_if<BeginEpochRequest>(&asked.request)) {
        request.reply = node.raft->begin_epoch(now_, *begin);
    } else if (const auto* const ended = std::get_if<EndEpochRequest>(&asked.request)) {
        request.reply = node.raft->end_epoch(now_, *ended);
    } else if (const auto* const piece = std::get_if<SnapshotRequest>(&asked.request)) {
        SnapshotAnswer answer = node.raft->fetch_snapshot(now_, *piece);
        const auto position = static_cast<size_t>(piece->position);
        if (answer.error == ErrorCode::none && piece->id != node.snapshot) {
            answer.error = ErrorCode::snapshot_not_found;
        } else if (answer.error == ErrorCode::none) {
            const size_t left = node.snapshot_bytes.size() - position;
            answer.id = piece->id;
            answer.size = static_cast<int64_t>(node.snapshot_bytes.size());
            answer.position = piece->position;
            answer.bytes = node.snapshot_bytes.slice(position, std::min<size_t>(left, 50));
        }
        request.reply = answer;
    } else if (const auto* const change = std::get_if<VoterRequest>(&asked.request)) {
        request.reply = change_voters(node, *change);
    } else {
        const auto& fetch = std::get<FetchRequest>(asked.request);
        (void)node.raft->fetch(now_, fetch);
        request.deadline = now_ + fetch.max_wait;
        later(node, fetch.max_wait, [this, &node] { settle(node); });
    }
    request.promise = node.raft->promises();
    node.waiting.push_back(std::move(request));
    turn(node);
}

VoterAnswer QuorumWorld::change_voters(Node& node, const VoterRequest& change) {
    const WallTime wall{now_.since_start.count() / 1'000'000};
    Result<Offset> end;
    switch (change.kind) {
        case VoterRequest::Kind::add:
            end = node.raft->add_voter(now_, wall, change.voter, !change.when_committed);
            break;
        case VoterRequest::Kind::remove:
            end = node.raft->remove_voter(now_, wall, change.voter.key);
            break;
        case VoterRequest::Kind::update:
            end = node.raft->update_voter(now_, wall, change.voter);
            break;
    }
    VoterAnswer answer;
    if (!end) answer.error = end.error().code;
    return answer;
}

void QuorumWorld::settle(Node& node) {
    std::erase_if(node.waiting, [&](Waiting& request) { return answer(node, request); });
}

bool QuorumWorld::answer(Node& node, Waiting& request) {
    if (const auto* const fetch = std::get_if<FetchRequest>(&request.asked.request)) {
        FetchAnswer answer = node.raft->answer_fetch(*fetch);
        if (answer.error == ErrorCode::none && !answer.diverging && !answer.snapshot) {
            for (const Buffer& batch : node.readable) {
                const bool is_wanted = end_of(batch) > fetch->log.end;
                if (is_wanted && answer.batches.size() < kMostBatches)
                    answer.batches.push_back(batch);
            }
            const bool is_news =
                !answer.batches.empty() || answer.high_watermark > fetch->high_watermark;
            if (!is_news && now_ < request.deadline) return false;
        }
        request.reply = answer;
    }
    if (node.promises_kept < request.promise) return false;
    const auto* const vote = std::get_if<VoteRequest>(&request.asked.request);
    if (vote != nullptr) check_vote(node, *vote, std::get<VoteAnswer>(*request.reply));
    if (is_cut(request.from, node.id)) {
        report(request.from, request.life, options_.timeouts.request, request.asked,
               fail(ErrorCode::request_timed_out, "the answer is lost"));
    } else {
        report(request.from, request.life, delay(), request.asked, *request.reply);
    }
    return true;
}

// What must hold.

void QuorumWorld::violation(const std::string& what) {
    violations.push_back(fmt::format("seed {}, at {} ms: {}", options_.seed,
                                     now_.since_start.count() / 1'000'000, what));
}

void QuorumWorld::check_vote(const Node& node, const VoteRequest& asked, const VoteAnswer& told) {
    if (!told.granted || asked.pre_vote) return;
    const BrokerId candidate = asked.candidate.id;
    const auto [vote, is_first] = votes_.try_emplace({asked.epoch, node.id}, candidate);
    if (vote->second != candidate) violation(fmt::format("node {} voted twice", node.id));
    const bool is_kept = node.state.epoch > asked.epoch ||
                         (node.state.epoch == asked.epoch && node.state.voted.id == candidate);
    if (!is_kept) violation(fmt::format("a vote of node {} was told before it was kept", node.id));
}

void QuorumWorld::check_leader(const Node& node) {
    if (!node.raft->is_leader()) return;
    const auto [leader, is_first] = leaders_.try_emplace(node.raft->epoch(), node.id);
    if (leader->second == node.id) return;
    violation(fmt::format("nodes {} and {} lead epoch {}", leader->second, node.id,
                          node.raft->epoch().value()));
}

void QuorumWorld::check_committed(Node& node, Offset end) {
    for (const Buffer& batch : node.log) {
        if (end_of(batch) > end || end_of(batch) <= node.applied) continue;
        const auto [known, is_first] = committed_.try_emplace(base_of(batch), batch);
        if (known->second != batch) {
            violation(fmt::format("node {} has something else committed at {}", node.id,
                                  base_of(batch).value()));
        }
        node.applied = end_of(batch);
        if (!is_first) continue;
        size_t holders = 0;
        const std::vector<Voter>& voters = node.raft->voters().voters;
        for (const Voter& voter : voters) {
            const Node& other = nodes_.at(voter.key.id.value());
            const bool has = other.snapshot.end >= end_of(batch) ||
                             std::ranges::find(other.log, batch) != other.log.end();
            holders += has ? 1 : 0;
        }
        if (2 * holders <= voters.size()) {
            violation(fmt::format("offset {} is committed on {} disks of {}",
                                  base_of(batch).value(), holders, voters.size()));
        }
    }
    if (node.applied < end)
        violation(fmt::format("node {} cannot apply up to {}", node.id, end.value()));
}

}  // namespace ottla::raft::test
