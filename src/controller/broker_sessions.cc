// SPDX-License-Identifier: Apache-2.0
#include "controller/broker_sessions.h"

#include <algorithm>

namespace ottla::controller {
namespace {

using namespace std::chrono_literals;

/// For a heartbeat on a new connection: who beats often connects again at once, with TLS and SASL in eight round trips.
constexpr Duration kReconnect = 200ms;
/// Who beats more seldom connects again when its next heartbeat is due, as Apache Kafka's brokers do.
constexpr Duration kSeldom = 1s;
/// For the first heartbeats to a controller that took office. Brokers hear of it by the metadata log.
constexpr Duration kFirstCall = 1s;
/// By then Apache Kafka's brokers have called too, which beat every two seconds.
constexpr Duration kEverybodyCalls = 2500ms;
/// Between two looks of a controller that has just taken office: a dead broker may be waiting to be fenced.
constexpr Duration kFirstTurns = 5ms;
/// What counts of a longer time between two looks.
constexpr Duration kLongestTurn = 2 * BrokerSessions::kTurn;
/// For its clients to learn who leads now, while it is still listed (ADR 97).
constexpr Duration kShortestStop = 200ms;
/// For the others to see that a stopping broker leads nothing any more. `docker compose down` kills after ten.
constexpr Duration kLongestStop = 5s;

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
    return now_ - term_began_ < kReconnect ? kFirstTurns : kTurn;
}

void BrokerSessions::advance(Instant now) {
    if (now <= seen_) return;
    now_ = now_ + std::min(now - seen_, kLongestTurn);
    seen_ = now;
}

void BrokerSessions::begin_term(const metadata::MetadataImage& image, BrokerId silent_leader) {
    term_began_ = now_;
    silent_leader_ = silent_leader;
    std::erase_if(sessions_, [&image](const auto& one) {
        const metadata::Broker* const known = image.broker(one.first);
        return known == nullptr || known->epoch != one.second.epoch;
    });
    for (auto& [id, session] : sessions_) {
        if (!session.last.in_this_process) session.heard.reset();
        session.leaving.reset();
    }
}

void BrokerSessions::heard(BrokerId id, BrokerEpoch epoch, const Sign& sign) {
    Session& session = of(id, epoch);
    if (session.heard) session.rhythm.learn(now_ - *session.heard, session_);
    session.heard = now_;
    session.closed.reset();
    session.last = sign;
}

void BrokerSessions::disconnected(BrokerId id, BrokerEpoch epoch, Instant connected) {
    const auto known = sessions_.find(id);
    if (known != sessions_.end() && known->second.epoch > epoch) return;
    Session& session = of(id, epoch);
    if (session.closed || connected < session.last.connected) return;
    session.closed = now_;
    session.has_ended = false;
}

void BrokerSessions::ended(BrokerId id, BrokerEpoch epoch, Instant connected) {
    const auto known = sessions_.find(id);
    if (known == sessions_.end() || known->second.epoch != epoch) return;
    if (connected >= known->second.last.connected) known->second.has_ended = true;
}

void BrokerSessions::reconnected(BrokerId id, BrokerEpoch epoch, Instant connected) {
    const auto known = sessions_.find(id);
    if (known != sessions_.end() && known->second.epoch > epoch) return;
    Session& session = of(id, epoch);
    session.closed.reset();
    session.last.connected = connected;
    session.calls_everybody = true;
}

Duration BrokerSessions::patience_with(const Session& session) const {
    if (session.heard && session.rhythm.is_known()) return session.rhythm.timeout(session_);
    return session.calls_everybody ? kFirstCall : session_;
}

/// Otherwise it may be this node that nobody can reach.
bool BrokerSessions::is_another_heard(BrokerId id, Instant since) const {
    return std::ranges::any_of(sessions_, [&](const auto& one) {
        const auto& [other, session] = one;
        return other != id && !session.last.in_this_process &&
               session.heard.value_or(Instant()) >= since;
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
    const Instant last = session == nullptr ? term_began_ : session->heard.value_or(term_began_);
    if (now_ - last >= session_) return true;
    if (session == nullptr) return false;
    if (session->closed && session->has_ended && !expects_first_calls()) return true;
    const Duration patience = patience_with(*session);
    const Duration reconnect = session->rhythm.interval() >= kSeldom ? patience : kReconnect;
    if (session->closed && now_ - std::max(*session->closed, term_began_) >= reconnect) return true;
    if (broker.id == silent_leader_ && session->calls_everybody && !session->heard) {
        return now_ - last >= kReconnect && is_another_heard(broker.id, last);
    }
    return now_ - last >= patience && is_another_heard(broker.id, last + patience / 2);
}

bool BrokerSessions::is_heard(const metadata::Broker& broker) const {
    const Session* const session = find(broker);
    if (session == nullptr || !session->heard || session->closed) return false;
    return session->last.in_this_process ||
           now_ - *session->heard <= std::min(patience_with(*session), session_ / 2);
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

void BrokerSessions::leaves(BrokerId id, BrokerEpoch epoch, Offset next, size_t records) {
    Session& session = of(id, epoch);
    // The first time it may have been the controller before who moved them.
    if (!session.leaving || records > 0) session.moved = next + static_cast<int64_t>(records);
    if (!session.leaving) session.leaving = now_;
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
