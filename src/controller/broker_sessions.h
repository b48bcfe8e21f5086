// SPDX-License-Identifier: Apache-2.0
// BrokerSessions: which brokers are there, as far as this controller has heard. Soft state beside the image: it is
// never written, and a controller that takes office begins with none of it.
//
//   heartbeat      a whole session more (broker.session.timeout.ms)
//   ended          the connection of its last heartbeat is gone and its listener refuses connections: it is silent at
//                  once (ADR 97)
//   new term       whoever is registered has a whole session to be heard. A standby controller knows whose connection
//                  is gone: brokers keep one to it, too
//
// Shorter timeouts apply only to a broker that declares its timing (heartbeat_timing.h), and only while
// broker.session.timeout.ms is set neither here nor there (ADR 103). Such a broker is silent when it has missed six
// heartbeats, or has not replaced a closed connection within its grace: 200 ms and twice its reconnect time.
//
// Silence is evidence only if this controller was listening. It does not count while this process does not run or
// while the response to the broker's heartbeat waits for a commit. The short timeouts also need another broker and a
// majority of the quorum that were heard meanwhile, and start over after a time in which they were not. The broker of
// this very process needs no heartbeats: it lives as long as who would miss them.
//
// `is_heard` is what elections go by: somebody who was heard in this term, and lately, still has what it had. As
// long as no other member of an ISR was, nobody leaves it for being silent (DESIGN 9, who may leave an ISR): when
// the power of all nodes was cut, silence says nothing about who has the records.
// pure
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/rhythm.h"
#include "controller/heartbeat_timing.h"
#include "metadata/image.h"
#include "ottla/types.h"

namespace ottla::controller {

using DiskSpeed = protocol::BrokerHeartbeatRequest::OttlaDiskSpeed;

class BrokerSessions {
public:
    /// `is_configured`: the operator has set broker.session.timeout.ms.
    explicit BrokerSessions(Duration session, bool is_configured = false)
        : session_(session), is_configured_(is_configured) {}

    /// As often has `advance` to be called while somebody may be missed.
    static constexpr Duration kTurn = std::chrono::milliseconds(100);
    /// The same, but sooner at the beginning of a term and while the grace of a closed connection runs.
    [[nodiscard]] Duration turn() const;
    /// Everything else is about that moment. Never goes back.
    void advance(Instant now);
    /// A clock that leaves out the times in which this process did not run.
    [[nodiscard]] Instant now() const { return now_; }
    /// This controller takes office. `silent_leader` led the quorum until it fell silent: its broker has had its timeout
    /// already, and gets no more time to call than the others need.
    void begin_term(const metadata::MetadataImage& image, BrokerId silent_leader = kNoBroker);

    /// When a majority of the quorum last fetched, by the clock of `advance`. A leader that is cut off from the other
    /// voters must not fence their brokers: the record would be committed when the network heals.
    void quorum_heard(Instant when);

    /// What a heartbeat says of its broker.
    struct Sign {
        /// The metadata offset up to which it acts.
        Offset applied{0};
        /// When the connection was made on which it came.
        Instant connected{};
        bool in_this_process = false;
        std::optional<HeartbeatTiming> timing{};
        std::vector<DiskSpeed> disk_speeds{};
        bool hands_over = false;
    };
    /// A heartbeat of this incarnation.
    void heard(BrokerId id, BrokerEpoch epoch, const Sign& sign);
    /// The response to its heartbeat waits for a commit, and the broker sends no other one until it is released.
    void hold_response(BrokerId id, BrokerEpoch epoch);
    void release_response(BrokerId id, BrokerEpoch epoch);
    /// The connection was closed on which its heartbeats came; it may have another one already.
    void disconnected(BrokerId id, BrokerEpoch epoch, Instant connected);
    /// After `disconnected`: its listener refuses connections. Void if it was heard since.
    void ended(BrokerId id, BrokerEpoch epoch, Instant connected);
    /// A heartbeat to somebody who is not in office: its connection stands, and nothing else counts.
    void reconnected(BrokerId id,
                     BrokerEpoch epoch,
                     Instant connected,
                     std::optional<HeartbeatTiming> timing = {});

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

    /// It was heard in this term and declares no timing, as Apache Kafka's brokers do not.
    [[nodiscard]] bool is_undeclared(const metadata::Broker& broker) const;

    /// By its last heartbeat, which is current only if it `is_heard`.
    [[nodiscard]] std::span<const DiskSpeed> disk_speeds(const metadata::Broker& broker) const;
    /// For how long its heartbeats have reported a slow disk.
    [[nodiscard]] Duration slow_for(const metadata::Broker& broker) const;

    /// It takes part in handovers (handovers.h), or has not been heard in this term and so may.
    [[nodiscard]] bool may_hand_over(const metadata::Broker& broker) const;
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
        /// How many responses to it are held, and until when the last one was.
        int held = 0;
        Instant held_until;
        /// Its last heartbeat while this controller was a standby; by the real clock, like `seen_`.
        Instant standby_call;
        /// The grace of a closed connection begins here at the earliest.
        Instant settled;
        std::optional<Instant> closed;
        bool has_ended = false;  ///< only while `closed`
        /// When it first asked to stop, or last gave up a role.
        std::optional<Instant> leaving;
        Sign last;
        std::optional<Instant> slow_since;
        Rhythm rhythm;
        /// It called this controller when another one was in office. If it declares its timing, it keeps doing so.
        bool calls_everybody = false;
        /// Behind the records that took leadership from it.
        Offset moved{0};
    };
    /// Null: nothing was heard of this incarnation.
    [[nodiscard]] const Session* find(const metadata::Broker& broker) const;
    Session& of(BrokerId id, BrokerEpoch epoch);
    [[nodiscard]] Duration session_timeout(const Session& session) const;
    /// Null unless short timeouts apply to it.
    [[nodiscard]] const HeartbeatTiming* short_timing(const Session& session) const;
    /// From when it could have sent its next heartbeat.
    [[nodiscard]] Instant silent_since(const Session& session) const;
    [[nodiscard]] bool misses_short_timeout(BrokerId id, const Session& session) const;
    [[nodiscard]] bool is_quorum_heard(Instant since) const;
    void note_remote_call(const Session& session);
    /// How long it may say nothing while others do.
    [[nodiscard]] Duration patience_with(const Session& session) const;
    [[nodiscard]] bool is_another_heard(BrokerId id, Instant since) const;
    /// Somebody is connected and about to be heard in this term. Elections would pass it over.
    [[nodiscard]] bool expects_first_calls() const;

    Duration session_;
    bool is_configured_;
    /// When `advance` was called last, and what this process made of the time until then.
    Instant seen_{};
    Instant now_{};
    Instant term_began_{};
    /// When any broker of another process was last heard.
    Instant last_remote_call_{};
    /// The last argument of `quorum_heard` in this term, and when that followed a gap.
    std::optional<Instant> quorum_seen_;
    Instant quorum_resumed_{};
    /// Short timeouts count from here at the earliest; may be in the future.
    Instant listening_since_{};
    /// Until then a grace may run out.
    Instant last_grace_end_{};
    BrokerId silent_leader_ = kNoBroker;
    std::map<BrokerId, Session> sessions_;
};

}  // namespace ottla::controller
