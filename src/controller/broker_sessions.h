// SPDX-License-Identifier: Apache-2.0
// BrokerSessions: which brokers are there, as far as this controller has heard. Soft state beside the image: it is
// never written, and a controller that takes office begins with none of it.
//
//   heartbeat      a whole session more (broker.session.timeout.ms). Each broker has its rhythm, and who misses six
//                  beats of it is silent already if others were heard meanwhile: ours beat ten times a second, Kafka's
//                  every two, and a busy machine's unevenly
//   closed         the connection on which its last heartbeat came is gone: a moment to be heard on another one,
//                  then it is silent, so that a killed process costs no whole session
//   ended          and nothing listens at its address any more: not even that moment (ADR 97)
//   new term       whoever is registered has a whole session to be heard; who is known to be gone, that moment.
//                  A controller that waits for its turn knows: brokers keep a connection to it, too
//
// The broker of this very process needs no heartbeats: it lives as long as who would miss them. Time in which this
// process did not run hardly counts: whoever called meanwhile is still to be heard.
//
// `is_heard` is what elections go by: somebody who was heard in this term, and lately, still has what it had. As
// long as no other member of an ISR was, nobody leaves it for being silent (DESIGN 9, who may leave an ISR): when
// the power of all nodes was cut, silence says nothing about who has the records.
// pure
#pragma once

#include <map>
#include <optional>

#include "base/rhythm.h"
#include "metadata/image.h"
#include "ottla/types.h"

namespace ottla::controller {

class BrokerSessions {
public:
    explicit BrokerSessions(Duration session) : session_(session) {}

    /// As often has `advance` to be called while somebody may be missed.
    static constexpr Duration kTurn = std::chrono::milliseconds(100);
    /// The same, but sooner at the beginning of a term: who ended is silent as soon as the others have called.
    [[nodiscard]] Duration turn() const;
    /// Everything else is about that moment. Never goes back.
    void advance(Instant now);
    /// This controller takes office. `silent_leader` led the quorum until it fell silent: its broker has had its timeout
    /// already, and gets no more time to call than the others need.
    void begin_term(const metadata::MetadataImage& image, BrokerId silent_leader = kNoBroker);

    /// What a heartbeat says of its broker.
    struct Sign {
        /// The metadata offset up to which it acts.
        Offset applied{0};
        /// When the connection was made on which it came.
        Instant connected{};
        bool in_this_process = false;
    };
    /// A heartbeat of this incarnation.
    void heard(BrokerId id, BrokerEpoch epoch, const Sign& sign);
    /// The connection was closed on which its heartbeats came; it may have another one already.
    void disconnected(BrokerId id, BrokerEpoch epoch, Instant connected);
    /// After `disconnected`: its listener refuses connections. Void if it was heard since.
    void ended(BrokerId id, BrokerEpoch epoch, Instant connected);
    /// A heartbeat to somebody who is not in office: its connection stands, and nothing else counts.
    void reconnected(BrokerId id, BrokerEpoch epoch, Instant connected);

    /// A live broker that should have been heard.
    [[nodiscard]] bool is_silent(const metadata::Broker& broker) const;
    /// Its heartbeats are waited for.
    [[nodiscard]] bool may_be_missed(const metadata::Broker& broker) const;
    /// In this term and lately, on a connection that stands.
    [[nodiscard]] bool is_heard(const metadata::Broker& broker) const;
    /// In this term, however long ago.
    [[nodiscard]] bool was_heard(const metadata::Broker& broker) const;
    /// Not in this term, in which every live broker has had time to call.
    [[nodiscard]] bool never_called(const metadata::Broker& broker) const;
    /// Its connection was closed, and it was not heard again.
    [[nodiscard]] bool is_disconnected(const metadata::Broker& broker) const;

    /// It wants to stop, and says so again until it may. `records`, from `next` on, take leadership from it.
    void leaves(BrokerId id, BrokerEpoch epoch, Offset next, size_t records);
    /// Do the others act on that, or did they have time enough? Clients would still be sent to a broker that is
    /// gone.
    [[nodiscard]] bool may_stop(const metadata::MetadataImage& image,
                                const metadata::Broker& broker) const;

private:
    struct Session {
        BrokerEpoch epoch{-1};
        /// In this term.
        std::optional<Instant> heard;
        std::optional<Instant> closed;
        bool has_ended = false;  ///< only while `closed`
        std::optional<Instant> leaving;
        Sign last;
        Rhythm rhythm;
        /// It called this controller when another one was in office, as ours do: it will call at once when this one is.
        bool calls_everybody = false;
        /// Behind the records that took leadership from it.
        Offset moved{0};
    };
    /// Null: nothing was heard of this incarnation.
    [[nodiscard]] const Session* find(const metadata::Broker& broker) const;
    Session& of(BrokerId id, BrokerEpoch epoch);
    /// How long it may say nothing while others do.
    [[nodiscard]] Duration patience_with(const Session& session) const;
    [[nodiscard]] bool is_another_heard(BrokerId id, Instant since) const;
    /// Somebody is connected and about to be heard in this term. Elections would pass it over.
    [[nodiscard]] bool expects_first_calls() const;

    Duration session_;
    /// When `advance` was called last, and what this process made of the time until then.
    Instant seen_{};
    Instant now_{};
    Instant term_began_{};
    BrokerId silent_leader_ = kNoBroker;
    std::map<BrokerId, Session> sessions_;
};

}  // namespace ottla::controller
