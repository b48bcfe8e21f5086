// SPDX-License-Identifier: Apache-2.0
#include "controller/broker_sessions.h"

#include <algorithm>
#include <utility>

namespace ottla::controller {
namespace {

using namespace std::chrono_literals;

/// The grace for replacing a connection, on a network without delay.
constexpr Duration kReconnect = 200ms;
/// For the first heartbeats to a controller that took office. Brokers hear of it by the metadata log.
constexpr Duration kFirstCall = 1s;
/// By then Apache Kafka's brokers have called too, which beat every two seconds.
constexpr Duration kEverybodyCalls = 2500ms;
/// However long the session is, a broker that was silent for longer than this and three of its intervals is not
/// preferred in elections.
constexpr Duration kLately = 4500ms;
/// Between two looks of a controller that has just taken office: a dead broker may be waiting to be fenced.
constexpr Duration kFirstTurns = 5ms;
/// A longer time between two looks means that this process did not run. Only kStallCounts of it counts: little enough
/// to serve what has arrived meanwhile, and enough that a starved controller still notices a dead broker.
constexpr Duration kLongestTurn = BrokerSessions::kTurn * 3 / 2;
constexpr Duration kStallCounts = 20ms;
/// After an outage on this side, TCP's retransmission backoff may delay a broker by as long as the outage lasted, but
/// it replaces its connection after this time.
constexpr Duration kMaxRetransmission = 2s;
/// Ottla's voters fetch more often than the first of these, Apache Kafka's more often than the second.
constexpr Duration kQuorumGap = 300ms;
constexpr Duration kQuorumOutage = 1s;
/// For its clients to learn who leads now, while it is still listed (ADR 97).
constexpr Duration kShortestStop = 200ms;
/// For the others to see that a stopping broker leads nothing any more. `docker compose down` kills after ten.
constexpr Duration kLongestStop = 5s;

/// Covers a second reset during the handshake.
Duration grace_of(const HeartbeatTiming& timing) { return kReconnect + 2 * timing.reconnect; }

}  // namespace

const BrokerSessions::Session* BrokerSessions::find(const metadata::Broker& broker) const {
    const auto found = sessions_.find(broker.id);
    return found == sessions_.end() || found->second.epoch != broker.epoch ? nullptr
                                                                           : &found->second;
}

BrokerSessions::Session& BrokerSessions::of(BrokerId id, BrokerEpoch epoch) {
    Session& session = sessions_[id];
    if (session.epoch != epoch) session = Session{.epoch = epoch};
    return session;
}

Duration BrokerSessions::turn() const {
    const bool is_new = now_ - term_began_ < kReconnect + kTurn;
    return is_new || now_ < last_grace_end_ ? kFirstTurns : kTurn;
}

void BrokerSessions::advance(Instant now) {
    if (now <= seen_) return;
    now_ = now_ + (now - seen_ > kLongestTurn ? kStallCounts : now - seen_);
    seen_ = now;
}

void BrokerSessions::begin_term(const metadata::MetadataImage& image, BrokerId silent_leader) {
    term_began_ = last_remote_call_ = listening_since_ = now_;
    quorum_seen_.reset();
    silent_leader_ = silent_leader;
    std::erase_if(sessions_, [&image](const auto& one) {
        const metadata::Broker* const known = image.broker(one.first);
        return known == nullptr || known->epoch != one.second.epoch;
    });
    for (auto& [id, session] : sessions_) {
        if (!session.last.in_this_process) session.heard.reset();
        session.held = 0;
        session.leaving.reset();
    }
}

void BrokerSessions::quorum_heard(Instant when) {
    const Duration gap = when - quorum_seen_.value_or(when);
    quorum_seen_ = when;
    if (gap > kQuorumGap) quorum_resumed_ = now_;
    if (gap > kQuorumOutage) listening_since_ = now_ + std::min(gap, kMaxRetransmission);
}

/// After a gap, the brokers get a moment to come back too.
bool BrokerSessions::is_quorum_heard(Instant since) const {
    if (!quorum_seen_) return true;
    return seen_ - *quorum_seen_ <= now_ - since && now_ - quorum_resumed_ >= kReconnect;
}

void BrokerSessions::heard(BrokerId id, BrokerEpoch epoch, const Sign& sign) {
    Session& session = of(id, epoch);
    const Duration silence = now_ - silent_since(session);
    if (session.heard) session.rhythm.learn(silence, session_);
    // After a network cut, this may be an old heartbeat on a connection that the broker has given up already.
    const bool was_away = (session.heard || session.calls_everybody) && silence > kFirstCall;
    if (was_away) session.settled = now_ + kMaxRetransmission;
    session.last = sign;
    const auto is_slow = [](const DiskSpeed& disk) { return disk.slow_commit_ms > 0; };
    session.slow_since = session.slow_since.value_or(now_);
    if (std::ranges::none_of(sign.disk_speeds, is_slow)) session.slow_since.reset();
    if (!sign.in_this_process) note_remote_call(session);
    session.heard = now_;
    session.closed.reset();
}

/// If no broker at all was heard for much longer than this one's interval, the fault was on this side.
void BrokerSessions::note_remote_call(const Session& session) {
    const std::optional<HeartbeatTiming>& timing = session.last.timing;
    Duration usual = kEverybodyCalls;
    if (timing) usual = session.heard ? 3 * (timing->interval + timing->round_trip) : kFirstCall;
    const Duration gap = now_ - std::exchange(last_remote_call_, now_);
    if (gap > usual) listening_since_ = now_ + std::min(gap, kMaxRetransmission);
}

void BrokerSessions::hold_response(BrokerId id, BrokerEpoch epoch) {
    const auto known = sessions_.find(id);
    if (known != sessions_.end() && known->second.epoch == epoch) ++known->second.held;
}

void BrokerSessions::release_response(BrokerId id, BrokerEpoch epoch) {
    const auto known = sessions_.find(id);
    if (known == sessions_.end() || known->second.epoch != epoch) return;
    Session& session = known->second;
    if (session.held == 0) return;  // It was held in an earlier term.
    --session.held;
    if (!session.closed) session.held_until = now_;
}

void BrokerSessions::disconnected(BrokerId id, BrokerEpoch epoch, Instant connected) {
    const auto known = sessions_.find(id);
    if (known != sessions_.end() && known->second.epoch > epoch) return;
    Session& session = of(id, epoch);
    if (session.closed || connected < session.last.connected) return;
    session.closed = now_;
    session.has_ended = false;
    if (session.held > 0) session.held_until = now_;
    if (const HeartbeatTiming* const timing = short_timing(session)) {
        const Duration grace = std::min(grace_of(*timing), session_);
        last_grace_end_ = std::max(last_grace_end_, now_ + grace);
    }
}

void BrokerSessions::ended(BrokerId id, BrokerEpoch epoch, Instant connected) {
    const auto known = sessions_.find(id);
    if (known == sessions_.end() || known->second.epoch != epoch) return;
    if (connected >= known->second.last.connected) known->second.has_ended = true;
}

void BrokerSessions::reconnected(BrokerId id,
                                 BrokerEpoch epoch,
                                 Instant connected,
                                 std::optional<HeartbeatTiming> timing) {
    const auto known = sessions_.find(id);
    if (known != sessions_.end() && known->second.epoch > epoch) return;
    Session& session = of(id, epoch);
    session.closed.reset();
    session.last.connected = connected;
    session.last.timing = timing;
    session.standby_call = seen_;
    session.calls_everybody = true;
}

Duration BrokerSessions::session_timeout(const Session& session) const {
    const std::optional<HeartbeatTiming>& timing = session.last.timing;
    const bool has_own = !is_configured_ && timing && timing->session_timeout > Duration{};
    return has_own ? timing->session_timeout : session_;
}

const HeartbeatTiming* BrokerSessions::short_timing(const Session& session) const {
    const std::optional<HeartbeatTiming>& timing = session.last.timing;
    return !is_configured_ && timing && timing->session_timeout == Duration{} ? &*timing : nullptr;
}

Instant BrokerSessions::silent_since(const Session& session) const {
    if (session.held > 0 && !session.closed) return now_;
    return std::max(session.heard.value_or(term_began_), session.held_until);
}

Duration BrokerSessions::patience_with(const Session& session) const {
    const HeartbeatTiming* const timing = short_timing(session);
    if (timing == nullptr) return session_timeout(session);
    const bool is_regular = session.heard && session.rhythm.is_known();
    if (!is_regular && !session.calls_everybody) return session_;
    // The broker may have lost its connection without this side noticing.
    const Duration interval = session.heard ? timing->interval : HeartbeatTiming::kStandbyInterval;
    const Duration reconnected = interval + timing->round_trip + grace_of(*timing);
    const Duration usual = is_regular ? session.rhythm.timeout(session_) : kFirstCall;
    return std::min(std::max(usual, reconnected), session_);
}

/// Otherwise it may be this node that nobody can reach.
bool BrokerSessions::is_another_heard(BrokerId id, Instant since) const {
    return std::ranges::any_of(sessions_, [&](const auto& one) {
        const auto& [other, session] = one;
        return other != id && !session.last.in_this_process && session.heard &&
               *session.heard >= since;
    });
}

bool BrokerSessions::expects_first_calls() const {
    return std::ranges::any_of(sessions_, [](const auto& one) {
        return one.second.calls_everybody && !one.second.closed && !one.second.heard;
    });
}

bool BrokerSessions::may_be_missed(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    return session == nullptr || !session->last.in_this_process || !session->heard;
}

bool BrokerSessions::is_silent(const metadata::Broker& broker) const {
    if (!may_be_missed(broker)) return false;
    const Session* const session = find(broker);
    if (session == nullptr) return now_ - term_began_ >= session_;
    const bool awaits_others = expects_first_calls() && now_ - term_began_ < kReconnect;
    if (session->closed && session->has_ended && !awaits_others) return true;
    if (now_ - silent_since(*session) >= session_timeout(*session)) return true;
    return misses_short_timeout(broker.id, *session);
}

bool BrokerSessions::misses_short_timeout(BrokerId id, const Session& session) const {
    const HeartbeatTiming* const timing = short_timing(session);
    if (timing == nullptr) return false;
    const Duration grace = grace_of(*timing);
    if (session.closed) {
        const Instant closed = std::max(*session.closed, term_began_);
        const Instant since = std::max({closed, listening_since_, session.settled});
        const bool is_alone = !is_another_heard(id, closed + -kEverybodyCalls);
        return now_ - since >= grace && is_quorum_heard(closed) &&
               (is_alone || is_another_heard(id, closed + grace / 4));
    }
    const Instant since = std::max(silent_since(session), listening_since_);
    if (id == silent_leader_ && session.calls_everybody && !session.heard) {
        // If only its controller was silent, the broker has gone on calling this one.
        const Duration overdue = HeartbeatTiming::kStandbyInterval + timing->round_trip + kTurn;
        return now_ - since >= grace && seen_ - session.standby_call >= overdue + grace &&
               is_another_heard(id, term_began_);
    }
    const Duration patience = patience_with(session);
    const Instant halfway = since + patience / 2;
    return now_ - since >= patience && is_another_heard(id, halfway) && is_quorum_heard(halfway);
}

bool BrokerSessions::is_heard(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    if (session == nullptr || !session->heard || session->closed) return false;
    const Duration lately = std::min({patience_with(*session), session_timeout(*session) / 2,
                                      std::max(kLately, 3 * session->rhythm.interval())});
    return session->last.in_this_process || now_ - silent_since(*session) <= lately;
}

bool BrokerSessions::was_heard(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    return session != nullptr && session->heard.has_value();
}

bool BrokerSessions::never_called(const metadata::Broker& broker) const {
    return !was_heard(broker) && now_ - term_began_ >= kEverybodyCalls;
}

bool BrokerSessions::is_disconnected(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    return session != nullptr && session->closed.has_value();
}

bool BrokerSessions::is_undeclared(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    return session != nullptr && session->heard && !session->last.in_this_process &&
           !session->last.timing;
}

std::span<const DiskSpeed> BrokerSessions::disk_speeds(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    if (session == nullptr) return {};
    return session->last.disk_speeds;
}

Duration BrokerSessions::slow_for(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    return session != nullptr && session->slow_since ? now_ - *session->slow_since : Duration();
}

bool BrokerSessions::may_hand_over(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    return session == nullptr || !session->heard || session->last.hands_over;
}

void BrokerSessions::leaves(BrokerId id, BrokerEpoch epoch, Offset next, size_t records) {
    Session& session = of(id, epoch);
    // The first time it may have been the controller before who moved them.
    if (session.leaving && records == 0) return;
    session.moved = next + static_cast<int64_t>(records);
    session.leaving = now_;
}

bool BrokerSessions::may_stop(const metadata::MetadataImage& image,
                              const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    const bool known = session != nullptr && session->leaving.has_value();
    if (known && now_ - *session->leaving >= kLongestStop) return true;
    if (known && now_ - *session->leaving < kShortestStop) return false;
    return std::ranges::all_of(image.brokers, [&](const auto& one) {
        const metadata::Broker& other = *one.second;
        if (other.id == broker.id || other.fenced) return true;
        const Session* const there = find(other);
        return known && there != nullptr && there->last.applied >= session->moved;
    });
}

}  // namespace ottla::controller
