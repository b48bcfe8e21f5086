// SPDX-License-Identifier: Apache-2.0
// The words of the server: who talks to us (Session), what was asked (Request), what goes back
// (Answer), and how a request relates to its neighbours on the connection (Flow).
//
// Kafka serves one request of a connection at a time. We run several at once where no client can
// tell (request_order.h). Only requests of the same Pipeline overlap, as their Flow allows:
//   pipelined      its ordering stage is what it does before its first suspension: requests are
//                  started in order and messages to a shard arrive in order, so appends take their
//                  place
//   one_at_a_time  one such request of the connection is served at once (large answers, long polls)
//   alone          starts when everything before it is answered, and holds back what follows
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <optional>
#include "base/client_key.h"
#include "ottla/buffer.h"
#include "ottla/sync.h"
#include "ottla/transport.h"
#include "protocol/headers.h"
#include "security/authorizer.h"
#include "server/authentication.h"
#include "server/request_class.h"
#include "server/shard_affinity.h"

namespace ottla::server {

enum class Flow : uint8_t { pipelined, one_at_a_time, alone };
enum class Pipeline : uint8_t { other, produce, produce_without_acks, offset_commit };

/// What a feature keeps for a connection between its requests.
class SessionState {
public:
    virtual ~SessionState() = default;
    /// Called before it is destroyed, when the connection has no request left.
    virtual Task<> end() = 0;
};

/// What a feature keeps for a connection on its shard, and has to take along when the connection moves.
class PortableState {
public:
    virtual ~PortableState() = default;
    /// On the old shard, when the connection has no request left.
    virtual void leave() = 0;
    /// On the new one, before its first request there.
    virtual void arrive(ShardIndex here) = 0;
};

/// Follows a connection from shard to shard, and is told when it has closed for good.
class CloseListener {
public:
    virtual ~CloseListener() = default;
    /// Called on the connection's last shard, when it has no request left.
    virtual Task<> closed(ShardIndex here) = 0;
};

/// One connection as handlers see it; outlives every request of it.
struct Session {
    /// `proved`: the principal that the transport knows, if any.
    Session(Runtime& runtime,
            std::string listener_name,
            Endpoint dialled,
            Endpoint from,
            std::string proved = {})
        : listener(std::move(listener_name)),
          local(std::move(dialled)),
          peer(std::move(from)),
          since(runtime.now()),
          gone(runtime) {
        become(proved.empty() ? "ANONYMOUS" : std::move(proved));
    }
    /// The client has proved who it is.
    void become(std::string user) {
        principal = std::move(user);
        identity = "User:" + principal;
    }
    /// Nobody has proved anything yet, on a listener that asks for it.
    [[nodiscard]] bool is_stranger() const {
        return authentication != nullptr && authentication->is_stranger();
    }
    /// Whom access rules judge.
    [[nodiscard]] security::Actor actor() const { return {identity, peer.host}; }
    /// Fixed by the first call, so that the requests of a connection stay in one queue. Not for a stranger.
    ClientKey client_key(std::string_view client_id) {
        if (!client) client = ClientKey::of(identity, client_id);
        return *client;
    }

    std::optional<ClientKey> client;
    std::string listener;
    /// The listener is one that other nodes of the cluster connect to.
    bool is_on_node_listener = true;
    bool has_tls = false;
    Endpoint local;  ///< what the client dialled
    Endpoint peer;
    std::string principal;     ///< of type User
    std::string identity;      ///< the same with its type: User:alice
    bool is_by_token = false;  ///< a delegation token stands for him
    /// Null where nobody has to prove who he is.
    std::unique_ptr<Authentication> authentication;
    /// Tells the older of two connections of a client, on any shard.
    Instant since;
    /// As its ApiVersions request says (features/administration/failover.h).
    bool is_librdkafka = false;
    std::string software_name = "unknown";
    std::string software_version = "unknown";
    /// ClientActivity::hash_connection; 0 before its first counted request.
    uint64_t activity_hash = 0;
    bool is_gone = false;
    Event gone;  ///< the client left or is being shown the door: a long poll ends
    /// A request has failed in a way that closes the connection, so no later one may take effect.
    bool has_failed = false;
    /// The same for acks=0 appends, by shard. Each shard reads and writes only its own entry.
    std::vector<uint8_t> has_failed_on;
    /// Its last fetch had to wait for records: the next one is likely to.
    bool reads_at_end = false;
    /// Belongs to the fetch feature: the last fetch, if it found nothing.
    std::unique_ptr<SessionState> idle_fetch;
    /// Belongs to the fetch feature: the watches that the last fetch has left on quiet shards.
    std::unique_ptr<SessionState> kept_watches;
    /// Belongs to the fetch feature: the fetch session that the client used last.
    std::unique_ptr<PortableState> fetch_session;
    /// Belongs to the share feature: ends the share sessions that were opened on this connection.
    std::unique_ptr<CloseListener> share_sessions;
    ShardAffinity affinity;
    /// On a controller listener: the broker whose heartbeats come on this connection.
    BrokerId broker = kNoBroker;
    BrokerEpoch broker_epoch{-1};
};

struct ApiHandler;

struct Request {
    protocol::RequestHeader header;
    const ApiHandler* api = nullptr;
    Flow flow = Flow::pipelined;
    Pipeline pipeline = Pipeline::other;
    broker::RequestClass request_class = broker::RequestClass::general;
    Buffer body;
    /// Dispatcher::charge has to see it before it starts.
    bool is_metered = false;
    /// The throttle time that its response has to report at least.
    Duration throttle{};
};

struct Answer {
    Chain frame;         ///< empty: none is sent (acks=0)
    bool close = false;  ///< after what was answered before it
    std::string close_reason;
    /// The client was told to be quiet for so long, and is not heard before (KIP-219).
    Duration pause{};

    static Answer closing(std::string why) { return {{}, true, std::move(why), {}}; }
};

/// Turns frames into answers; the connection does not look inside.
class Dispatcher {
public:
    /// A frame without its length. An error closes the connection; it says what to log.
    virtual Result<Request> admit(const Session& session, Buffer frame) = 0;
    /// The class of a request whose frame is incomplete; `head` is what has arrived of it.
    virtual broker::RequestClass classify(const Session& session,
                                          std::span<const std::byte> head) = 0;
    /// Charges a request to its client's quotas before it starts. Returns how long the next one has to wait.
    virtual Task<Duration> charge(Session& /*session*/, const Request& /*request*/) {
        co_return Duration();
    }
    /// `request.header` stays valid until the answer is there.
    virtual Task<Answer> serve(Session& session, Request request) = 0;
    /// The TLS handshake failed, or the certificate maps to no principal.
    virtual void handshake_failed(const Session& /*session*/) {}
    /// Nothing more will come from there.
    virtual void left(const Session& session) { (void)session; }
    /// No request of it is left: what its handlers keep between requests ends.
    virtual Task<> forget(Session& /*session*/) { co_return; }

protected:
    ~Dispatcher() = default;
};

}  // namespace ottla::server
