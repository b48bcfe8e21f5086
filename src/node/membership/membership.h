// SPDX-License-Identifier: Apache-2.0
// Membership: this broker as one of the brokers of its cluster, from its registration to its last heartbeat.
//
//   enter      registers with the active controller, wherever it is and however long there is none
//   heartbeats as long as the node lives, to every controller over a connection that carries nothing else. The
//              active one goes by them, and gets ten a second, so that it soon misses who is paused or cut off. Each
//              declares this broker's timing (controller/heartbeat_timing.h). Standbys that read it get one every
//              400 ms, so the next active one hears this broker even before this node has learned of the election.
//              Other standbys hear one, and then only that the connection stands. A connection that ended is opened
//              anew at once, because the controller waits only a moment before it fences.
//   handovers  the active controller lists them in its responses, and the next heartbeats report on them
//              (handover_relay.h)
//   hand_over  asks for permission to stop, which comes when others lead what this broker led
//
// Told that its epoch is over (somebody unregistered it, or the registration was lost with a controller), the broker
// registers again; while another process lives under its id the controller refuses that, and the log says so.
// Belongs to the control shard; close it before it dies (simulation excepted).
#pragma once

#include <map>
#include <memory>

#include "client/connector.h"
#include "node/lifecycle/patience.h"
#include "node/membership/address_check.h"
#include "ottla/settings.h"
#include "peers/controller_channel.h"
#include "protocol/broker_heartbeat.h"
#include "protocol/broker_registration.h"

namespace ottla::node {

struct MembershipOptions {
    BrokerId self = kNoBroker;
    /// broker.heartbeat.interval.ms
    Duration heartbeat = std::chrono::seconds(2);
    /// broker.session.timeout.ms if it is set, else zero.
    Duration session_timeout{};
    /// controller.socket.timeout.ms
    Duration socket_timeout = std::chrono::seconds(30);
    /// What this node shows to controllers.
    client::ConnectionOptions connection{};
};

MembershipOptions membership_options(BrokerId self,
                                     const Settings& settings,
                                     client::ConnectionOptions connection);

/// Whether a controller that responds to a registration with this error may accept another attempt. One that stops or
/// loses its role in the middle of the request has several ways to say so.
bool is_transient_rejection(ErrorCode code);

class Membership final : public AddressCheck::Observer {
public:
    Membership(Ports ports,
               const MembershipOptions& options,
               peers::ControllerChannel& channel,
               peers::QuorumView& quorum,
               Logger& log);
    Membership(const Membership&) = delete;
    Membership& operator=(const Membership&) = delete;

    /// Returns when this incarnation is registered. Errors: what the controller refuses for good; cancelled.
    Task<Status> enter(protocol::BrokerRegistrationRequest broker, Patience& patience);
    /// Of this incarnation; -1 until it is registered.
    [[nodiscard]] BrokerEpoch epoch() const { return epoch_; }
    /// When an active controller last answered a heartbeat.
    [[nodiscard]] Instant last_answer() const { return last_judged_; }
    /// What the network may add to the time between two responses of a controller: a round trip and two reconnects to
    /// the most distant one.
    [[nodiscard]] Duration network_allowance() const;
    /// Returns when clients are told of this broker. Until then heartbeats follow each other quickly.
    Task<Status> wait_until_live(Patience& patience);

    /// All controllers, this node's own too if it has one, and where they are.
    void beat_to(std::map<BrokerId, Endpoint> controllers);
    /// Somebody else leads the quorum, or there is something to say.
    void beat_now();
    /// This node acts on that image.
    void applied(const metadata::MetadataImage& image);
    /// The active controller gets it with the next heartbeat, and so does each later one.
    void report_usage(protocol::BrokerHeartbeatRequest::OttlaUsage usage) {
        usage_ = std::move(usage);
        for (auto& [id, line] : lines_) line.has_usage = false;
    }
    /// Every heartbeat has them.
    void report_disk_speeds(std::vector<protocol::BrokerHeartbeatRequest::OttlaDiskSpeed> speeds);
    /// The newest list of handovers, unless it has been taken before.
    std::optional<protocol::BrokerHeartbeatResponse::OttlaHandovers> take_handovers() {
        return std::exchange(handovers_, std::nullopt);
    }
    /// Notified when there is one to take, and by `close`.
    [[nodiscard]] Event& handovers_listed() { return handovers_listed_; }
    void report_handovers(
        std::vector<protocol::BrokerHeartbeatRequest::OttlaHandoverReport> reports);
    void lost(const Uuid& directory);
    /// These directories take no new replicas (KIP-1066).
    void cordon(std::vector<Uuid> directories);
    /// Other brokers could not fetch from this one: it asks to stay fenced, and its start goes on.
    void set_unreachable(bool is) override;
    /// Registers again in the background, as the same incarnation and with the same epoch.
    void amend(decltype(protocol::BrokerRegistrationRequest::listeners) listeners);
    /// Amends the registration, which then no longer says that the address is new.
    void end_new_address();
    /// For as long as a disk hangs.
    void want_fence(bool wants);
    [[nodiscard]] bool wants_fence() const { return wants_fence_; }
    /// A controller has granted that wish.
    [[nodiscard]] bool is_fenced_for_disk() const { return is_fenced_for_disk_; }

    /// Returns when the controller lets this broker stop, or there is nobody to take over. The controller owns the
    /// deadlines of the handovers. True: it has stopped responding, or `limit` is over.
    Task<bool> hand_over(Duration limit);
    Task<> close();

private:
    /// The way to one controller.
    struct Line {
        Line(Ports ports, client::ConnectionOptions options)
            : connector(ports, std::move(options)) {}

        Endpoint at;
        client::Connector connector;
        RoundTrip round_trip;
        /// What its last response on this connection said: it is active, or a standby that wants heartbeats.
        bool is_active = false;
        bool wants_heartbeats = false;
        bool has_usage = false;
        bool has_handovers = false;
        std::unique_ptr<client::Connection> connection;
        int failures = 0;
        uint64_t told = 0;  ///< of news_
        /// What a controller that is not in office has heard on this connection; -1: nothing.
        BrokerEpoch known_epoch{-1};
    };
    using Request = protocol::BrokerHeartbeatRequest;
    using Response = protocol::BrokerHeartbeatResponse;

    Task<Status> register_now(Patience& patience);
    Task<> register_again();
    void register_amendment();
    Task<> register_amendments();
    Task<> keep_beating(BrokerId controller);
    Task<> beat(BrokerId controller);
    Task<Result<Response>> ask_here(Request request);
    Task<Result<Response>> ask_there(Line& line, Request request);
    Task<Status> connect(Line& line);
    /// A node whose disk hangs does not learn who is active.
    [[nodiscard]] bool asks_around() const { return wants_fence_ && !is_fenced_for_disk_; }
    [[nodiscard]] bool reaches_active_controller() const;
    [[nodiscard]] bool is_known_to(BrokerId controller, const Line& line) const;
    Task<Status> ping(Line& line);
    [[nodiscard]] Duration answer_limit() const;
    Task<> pause(const Line& line, BrokerId controller);
    [[nodiscard]] Request heartbeat(const Line& line) const;
    void note_handovers(const Response::OttlaHandovers& list);
    void judge(const Request& request, const Response& response);

    Ports ports_;
    const BrokerId self_;
    const Duration heartbeat_;
    const Duration session_timeout_;
    const Duration socket_timeout_;
    const client::ConnectionOptions connection_;
    const HandshakeCost handshake_;
    peers::ControllerChannel& channel_;
    peers::QuorumView& quorum_;
    Logger& log_;
    protocol::BrokerRegistrationRequest registration_;
    BrokerEpoch epoch_{-1};
    Offset applied_end_{0};
    std::vector<Uuid> lost_directories_;
    std::vector<Uuid> cordoned_;
    Request::OttlaUsage usage_;
    std::vector<Request::OttlaDiskSpeed> disk_speeds_;
    std::optional<Response::OttlaHandovers> handovers_;
    /// Of the newest list.
    int64_t last_handover_id_ = 0;
    bool had_handovers_ = false;
    std::vector<Request::OttlaHandoverReport> handover_reports_;
    /// The metadata version knows cordoned directories, and this broker has some or had some.
    bool reports_cordoned_ = false;
    bool is_unreachable_ = false;
    bool has_ended_new_address_ = false;
    bool has_amendment_ = false;
    bool is_amending_ = false;
    bool live_ = false;
    bool alone_ = true;
    bool wants_fence_ = false;
    bool is_fenced_for_disk_ = false;
    bool registering_ = false;
    bool leaving_ = false;
    bool may_stop_ = false;
    /// When an active controller last said anything.
    Instant last_judged_;
    bool closed_ = false;
    /// Counts what controllers should hear before the next heartbeat is due.
    uint64_t news_ = 0;
    std::map<BrokerId, Endpoint> controllers_;
    std::map<BrokerId, Line> lines_;
    Event wake_;
    Event changed_;
    Event handovers_listed_;
    Patience again_;
    Gate inside_;
};

}  // namespace ottla::node
