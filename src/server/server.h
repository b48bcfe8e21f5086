// SPDX-License-Identifier: Apache-2.0
// Server: the broker's listeners and connections, a part of it on every data shard. The transport
// spreads connections over the shards; one moves to another shard if that does nearly all its work (moving_connection.h).
//
//   listen()             binds the clients' listeners on every shard (shard 0 first, so that port 0 becomes a number)
//   serve()              accepts clients from now on
//   add_listener(), remove_listener()   at any time after listen(), on every shard (server_listeners.cc)
//   stop()               listeners closed, connections closed, returns when none is left on any shard
//
// In a cluster, a connection to the inter-broker listener that finds no slot is provisional: it may finish its
// handshake, and its first request shows whether it is a broker, which takes a reserved slot, or a client, which
// waits for one. So clients that hold every slot keep no follower out (provisional_connections.cc).
//
// Called on shard 0. Owns the connections, so that they outlive the roots that run them.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "config/descriptors.h"
#include "server/connection.h"
#include "server/connection_quota.h"
#include "server/dispatch.h"
#include "server/token_keys.h"

namespace ottla::server {

/// A listener with its real port.
struct BoundListener {
    std::string name;
    Endpoint endpoint;
};

/// One shard's listeners and connections.
class ShardServer final : private EntryGate, private MoveGate {
public:
    ShardServer(Frontend& frontend, ConnectionQuota& quota);
    /// With an office: of controllers. What clients wait for may need them, so they share no budget with clients.
    ShardServer(Frontend& frontend,
                ConnectionQuota& quota,
                broker::ConnectionMemory& memory,
                ControllerOffice* office);
    ShardServer(const ShardServer&) = delete;
    ShardServer& operator=(const ShardServer&) = delete;

    /// Before any connection: the servers of all shards, by index, between which connections move.
    void join(std::span<const std::unique_ptr<ShardServer>> shards);

    /// On its shard. `wanted` has real ports except on shard 0.
    Task<Result<std::vector<BoundListener>>> listen(std::vector<broker::ListenerConfig> wanted);
    Task<Status> serve();
    Task<Status> stop();
    Task<Result<BoundListener>> add_listener(broker::ListenerConfig wanted,
                                             broker::ListenerProtectionPtr protection);
    /// Closes its connections too.
    Task<Status> remove_listener(std::string name);
    void add_listeners_without_keys(std::vector<std::string>& names) const;

private:
    using Guests = ConnectionQuota::Guests;
    using Slot = ConnectionQuota::Slot;
    struct Bound {
        std::string name;
        /// Shared with its accept loop.
        std::shared_ptr<Listener> listener;
    };
    struct Accepted {
        std::unique_ptr<Connection> connection;
        /// As what it is counted; nothing while it is provisional.
        std::optional<Slot> slot;
    };
    enum class Attempt : uint8_t { wait, first, retry };
    /// A connection without a slot.
    struct Provisional {
        /// A limit of its address refuses it, unless it is a broker.
        std::optional<Error> refusal;
        /// As what it is counted if it is a client.
        Slot slot;
        bool is_client = false;
    };

    Result<BoundListener> bind(const broker::ListenerConfig& wanted, bool shares_port);
    [[nodiscard]] bool is_open(const Bound& bound) const;
    Task<> accept_loop(Bound bound);
    Task<> run_connection(uint64_t id);
    Task<bool> has_capacity_on(ShardIndex target) override;
    Task<bool> has_fewer_connections_than(size_t count) const;
    /// False: this shard is stopping, and the connection is closed.
    Task<bool> take_over(std::unique_ptr<MovingConnection> moving, Slot slot);
    Task<> close_all_when_withdrawn();
    /// Zero: it has a place. Else it is turned away after that time.
    Task<Result<Duration>> ask_for_place(std::string address, Slot slot, Attempt attempt);
    /// The connection's id; nothing if it was turned away.
    Task<std::optional<uint64_t>> take_in(std::unique_ptr<Stream> stream, Bound bound);
    void log_refusal(const std::string& address, const Error& why);
    [[nodiscard]] bool expects_brokers(std::string_view listener) const;
    [[nodiscard]] bool may_be_broker_address(const std::string& address) const;
    Task<> make_provisional_room();
    /// Until the provisional connection has a slot.
    Task<Status> enter(uint64_t id, Session& session, bool is_node) override;
    [[nodiscard]] ConnectionQuota::Guests guests_of(std::string_view listener) const;
    [[nodiscard]] bool is_node_listener(std::string_view listener) const;
    void make_room();
    [[nodiscard]] size_t most_unauthenticated(std::string_view listener) const;
    Task<> limit_unauthenticated(std::deque<uint64_t>& ids, size_t most);
    Task<> turn_away(std::unique_ptr<Stream> stream, Duration patience);
    Task<> leaves(std::string address, Slot slot);
    /// Returns the connection's id; it is not running yet.
    uint64_t welcome(std::unique_ptr<Stream> stream,
                     const std::string& name,
                     bool has_moved = false);
    /// Null: none.
    [[nodiscard]] broker::ListenerProtectionPtr protection_of(std::string_view listener) const;
    [[nodiscard]] TlsProfilePtr tls_of(std::string_view listener) const;

    Frontend& frontend_;
    Runtime& runtime_;
    const broker::NodeFacts& node_;
    const broker::MetadataView& metadata_;
    Dispatch dispatch_;
    std::optional<RequestStages> stages_;
    ConnectionServices services_;
    ConnectionQuota& quota_;
    const ShardIndex quota_shard_;
    const bool is_for_controllers_;
    std::span<const std::unique_ptr<ShardServer>> shards_;
    Counter* moves_ = nullptr;
    std::vector<Bound> listeners_;
    std::map<std::string, broker::ListenerProtectionPtr, std::less<>> protections_;
    /// Of removed listeners, whose connections may still be closing.
    std::vector<std::pair<broker::ListenerProtectionPtr, std::unique_ptr<TokenKeys>>> retired_keys_;
    std::map<std::string, std::unique_ptr<TokenKeys>> token_keys_;  // by listener, where tokens are taken
    const broker::Descriptors descriptors_;
    std::map<uint64_t, Accepted> connections_;
    std::map<uint64_t, Provisional> provisional_;
    uint64_t next_id_ = 0;
    size_t turned_away_ = 0;  // those that still wait for it
    bool is_serving_ = false;
    bool stopping_ = false;
    Event stops_;
    Gate inside_;
};

class Server final : public broker::SettingsWatcher {
public:
    /// `first`: the front end of shard 0, after the shards were joined.
    explicit Server(Frontend& first);
    void settings_changed(const Settings& settings) override { quota_.configure(settings); }

    Task<Result<std::vector<BoundListener>>> listen(std::vector<broker::ListenerConfig> wanted);
    Task<> serve();
    Task<> stop();
    Task<Result<BoundListener>> add_listener(broker::ListenerConfig wanted,
                                             broker::ListenerProtectionPtr protection);
    Task<> remove_listener(std::string name);
    [[nodiscard]] const ConnectionQuota& quota() const { return quota_; }
    /// Those whose OAUTHBEARER logins wait for the issuer's keys, on shard 0.
    [[nodiscard]] std::vector<std::string> listeners_without_keys() const;

private:
    Frontend& first_;
    ConnectionQuota quota_;
    std::vector<std::unique_ptr<ShardServer>> shards_;
};

}  // namespace ottla::server
