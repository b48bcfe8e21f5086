// SPDX-License-Identifier: Apache-2.0
#include "server/server.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/interval.h"
#include "base/settings/network.h"
#include "base/settings/requests.h"
#include "config/descriptors.h"
#include "metadata/quota_rules.h"
#include "ottla/workers.h"

namespace ottla::server {

namespace {

using namespace std::chrono_literals;

/// After an accept that failed for want of descriptors or memory.
/// Connections of one listener and shard that are still in TLS or SASL.
constexpr int64_t kMostUnauthenticated = 1024;
/// None of them is closed for a newer one sooner: when thousands of clients reconnect at once, the rest waits.
constexpr Duration kLoginGrace = 2s;
constexpr Duration kLoginPoll = 10ms;
/// How often a login with TLS and SCRAM waits for a worker thread.
constexpr int kLoginSteps = 5;

Task<Duration> worker_queue_time(Runtime& runtime) {
    const Instant began = runtime.now();
    auto nothing = [] { return true; };
    (void)co_await run_on_worker(runtime, nothing);
    co_return runtime.now() - began;
}

/// On the shard that counts connections.
Task<Result<Duration>> place_for(const broker::MetadataView& view,
                                 ConnectionQuota& quota,
                                 std::string address,
                                 ConnectionQuota::Slot slot,
                                 bool waits,
                                 bool is_retry) {
    const auto rate = is_retry ? std::nullopt : metadata::connection_rate(view.image(), address);
    const Duration excess = rate ? quota.excess(address, *rate) : Duration();
    if (excess > Duration()) co_return excess;
    if (waits) {
        CO_TRY_STATUS(co_await quota.admit(std::move(address), std::move(slot)));
    } else {
        CO_TRY_STATUS(quota.try_admit(address, slot, is_retry));
    }
    co_return Duration();
}

ConnectionLimits node_limits(const broker::NodeFacts& facts) {
    const Settings& settings = facts.settings;
    ConnectionLimits limits;
    limits.fill_bytes = facts.memory.receive_bytes;
    limits.max_frame_bytes = static_cast<size_t>(settings.number(setting::kSocketRequestMaxBytes));
    limits.in_flight = static_cast<size_t>(settings.number(setting::kQueuedMaxRequests));
    const int64_t idle = settings.number(setting::kConnectionsMaxIdleMs);
    // A negative value switches it off, as in Kafka.
    limits.max_idle = idle < 0 ? kLongestInterval : interval_of(idle);
    return limits;
}

}  // namespace

ShardServer::ShardServer(Frontend& frontend, ConnectionQuota& quota)
    : ShardServer(frontend, quota, frontend.memory(), nullptr) {}

ShardServer::ShardServer(Frontend& frontend,
                         ConnectionQuota& quota,
                         broker::ConnectionMemory& memory,
                         ControllerOffice* office)
    : frontend_(frontend),
      runtime_(frontend.runtime()),
      node_(frontend.services().node),
      metadata_(frontend.services().metadata),
      dispatch_(frontend, office),
      services_{runtime_,
                dispatch_,
                memory,
                frontend_.services().limits,
                frontend_.services().log,
                node_limits(node_),
                frontend_.audit()},
      quota_(quota),
      quota_shard_(office != nullptr ? runtime_.shard() : ShardIndex{0}),
      is_for_controllers_(office != nullptr),
      protections_(node_.protections),
      descriptors_(broker::share_descriptors(node_.settings, node_.shard_count)),
      stops_(runtime_),
      inside_(runtime_) {
    if (is_for_controllers_) return;
    services_.quotas = &frontend_.client_quotas();
    services_.stages = &stages_.emplace(runtime_, frontend_.services().metrics);
}

Task<Status> ShardServer::serve() {
    for (auto& [listener, keys] : token_keys_) keys->start();
    for (const Bound& bound : listeners_) runtime_.spawn(accept_loop(bound));
    is_serving_ = true;
    if (!is_for_controllers_) runtime_.spawn(close_all_when_withdrawn());
    co_return Status();
}

/// Clients of every kind ask other brokers then; what this one knows may be old.
Task<> ShardServer::close_all_when_withdrawn() {
    const Gate::Pass pass = inside_.enter();
    while (pass && !stopping_) {
        auto withdraws = frontend_.withdraws().wait();
        auto stops = stops_.wait();
        (void)co_await when_any(withdraws, stops);
        for (auto& [id, accepted] : connections_) accepted.connection->close();
    }
}

Task<Status> ShardServer::stop() {
    stopping_ = true;
    stops_.notify_all();
    for (Bound& bound : listeners_) bound.listener->close();
    for (auto& [id, accepted] : connections_) accepted.connection->close();
    for (auto& [listener, keys] : token_keys_) co_await keys->stop();  // Logins may wait for them.
    co_await inside_.close();
    listeners_.clear();
    co_return Status();
}

void ShardServer::add_listeners_without_keys(std::vector<std::string>& names) const {
    for (const auto& [listener, keys] : token_keys_) {
        if (!keys->current()) names.push_back(listener);
    }
}

Task<> ShardServer::accept_loop(Bound bound) {
    const Gate::Pass pass = inside_.enter();
    const std::string& name = bound.name;
    const broker::ListenerProtectionPtr protection = protection_of(name);
    const bool limits_logins =
        !is_for_controllers_ && protection && (protection->has_tls() || protection->has_sasl());
    std::deque<uint64_t> unauthenticated;
    for (Backoff backoff(runtime_, kDefaultBackoff); pass && !stopping_ && is_open(bound);) {
        auto accept = bound.listener->accept();
        Result<std::unique_ptr<Stream>> stream = co_await accept;
        if (stream && (*stream)->peer().host.empty()) {
            // Gone already. What it sent could be read yet, but rules and quotas go by addresses.
            continue;
        }
        if (stream) {
            if (limits_logins) {
                co_await limit_unauthenticated(unauthenticated, most_unauthenticated(name));
            }
            const std::optional<uint64_t> id = co_await take_in(*std::move(stream), bound);
            if (id && limits_logins) unauthenticated.push_back(*id);
        } else if (stream.error().code == ErrorCode::cancelled) {
            co_return;
        } else {
            frontend_.services().log.write(
                LogLevel::warning,
                fmt::format("cannot accept a connection: {}", stream.error().detail));
            (void)co_await backoff.sleep();
        }
    }
}

Task<std::optional<uint64_t>> ShardServer::take_in(std::unique_ptr<Stream> stream, Bound bound) {
    const std::string& listener = bound.name;
    const std::string address = stream->peer().host;
    const bool is_shared = expects_brokers(listener);
    Guests guests = guests_of(listener);
    if (is_shared && guests == Guests::peers) guests = Guests::unverified_peers;
    const Slot slot(guests, is_for_controllers_ ? "" : listener);
    auto asking = ask_for_place(address, slot, is_shared ? Attempt::first : Attempt::wait);
    const Result<Duration> delay = co_await std::move(asking);
    if (delay && *delay == Duration()) {
        if (!is_open(bound)) {
            co_await leaves(address, slot);
            co_return std::nullopt;
        }
        const uint64_t id = welcome(std::move(stream), listener);
        connections_.at(id).slot = slot;
        runtime_.spawn(run_connection(id));
        co_return id;
    }
    const Error why = delay ? Error{ErrorCode::policy_violation,
                                    "the address exceeds its connection_creation_rate quota"}
                            : delay.error();
    const bool is_refused = why.code != ErrorCode::would_block;
    if (is_refused && !(is_shared && may_be_broker_address(address))) {
        if (delay) runtime_.spawn(turn_away(std::move(stream), *delay));
        if (!delay) log_refusal(address, why);
        co_return std::nullopt;
    }
    co_await make_provisional_room();
    if (stopping_ || !is_open(bound)) co_return std::nullopt;
    const uint64_t id = welcome(std::move(stream), listener);
    provisional_[id] = {.refusal = is_refused ? std::optional(why) : std::nullopt, .slot = slot};
    connections_.at(id).connection->set_entry_gate(*this, id);
    runtime_.spawn(run_connection(id));
    co_return id;
}

void ShardServer::log_refusal(const std::string& address, const Error& why) {
    if (stopping_) return;
    frontend_.services().log.write(
        LogLevel::warning, fmt::format("rejected a connection from {}: {}", address, why.detail));
}

/// Brokers have a listener of their own only if clients have another one.
ConnectionQuota::Guests ShardServer::guests_of(std::string_view listener) const {
    const broker::NodeFacts& facts = node_;
    const bool is_of_brokers =
        facts.listeners.size() > 1 && listener == broker::peer_listeners(facts.settings).broker;
    return is_for_controllers_ || is_of_brokers ? ConnectionQuota::Guests::peers
                                                : ConnectionQuota::Guests::clients;
}

bool ShardServer::is_node_listener(std::string_view listener) const {
    const bool is_only = node_.listeners.size() <= 1 && node_.protections.contains(listener);
    return is_only || node_.protections.empty() ||
           guests_of(listener) == ConnectionQuota::Guests::peers;
}

/// Whoever came first of those that nobody knows yet has had the most time to say who it is. Without any,
/// an administrator's connection goes: the new one may be a node's.
void ShardServer::make_room() {
    Connection* oldest_client = nullptr;
    for (const auto& [id, accepted] : connections_) {
        Connection& connection = *accepted.connection;
        if (connection.session().is_gone || connection.is_node()) continue;
        if (connection.is_unknown()) return connection.close();
        if (oldest_client == nullptr) oldest_client = &connection;
    }
    if (oldest_client != nullptr) oldest_client->close();
}

/// Together they take at most half of the node's connections.
size_t ShardServer::most_unauthenticated(std::string_view listener) const {
    const broker::NodeFacts& facts = node_;
    const int64_t places =
        std::min(metadata_.settings().number(setting::kMaxConnections), descriptors_.connections);
    const int64_t share =
        places / 2 / facts.shard_count / std::max<int64_t>(std::ssize(listeners_), 1);
    // With very few, silent connections would keep a broker in the backlog for minutes.
    const size_t least = expects_brokers(listener) ? descriptors_.provisional : 1;
    return std::max(least, static_cast<size_t>(std::min(share, kMostUnauthenticated)));
}

/// Returns when there is room for one more. `ids`: oldest first, also some that have logged in or gone since.
Task<> ShardServer::limit_unauthenticated(std::deque<uint64_t>& ids, size_t most) {
    bool is_reported = false;
    std::optional<Duration> own_delay;
    while (ids.size() >= most && !stopping_) {
        std::erase_if(ids, [this](uint64_t id) {
            const auto found = connections_.find(id);
            return found == connections_.end() || !found->second.connection->is_unauthenticated();
        });
        if (ids.size() < most) co_return;
        if (!std::exchange(is_reported, true)) {
            frontend_.services().limits.reached(broker::Limit::unauthenticated_connections, most);
        }
        Connection& oldest = *connections_.at(ids.front()).connection;
        if (runtime_.now() < oldest.session().since + kLoginGrace + own_delay.value_or(0s)) {
            (void)co_await runtime_.sleep_for(kLoginPoll);
            continue;
        }
        // Closing logins that wait for our own workers would keep a storm of reconnects going.
        if (!own_delay) {
            const Duration queued = co_await worker_queue_time(runtime_);
            own_delay = kLoginSteps * queued;
            continue;
        }
        frontend_.services().log.write(
            LogLevel::warning,
            fmt::format("too many connections have not authenticated: closing the oldest, from {}",
                        to_string(oldest.session().peer)));
        oldest.close();
        ids.pop_front();
    }
}

Task<Result<Duration>> ShardServer::ask_for_place(std::string address, Slot slot, Attempt attempt) {
    if (stopping_) co_return fail(ErrorCode::cancelled, "the server is stopping");
    // Controllers are served on the shard of the quota.
    if (is_for_controllers_ && quota_.is_full(slot.guests)) make_room();
    auto work = [this, address, slot, attempt](Frontend& first) {
        return place_for(first.services().metadata, quota_, address, slot, attempt == Attempt::wait,
                         attempt == Attempt::retry);
    };
    auto asking = frontend_.on(quota_shard_, std::move(work));
    const Result<Duration> answer = co_await std::move(asking);
    if (!stopping_) co_return answer;
    if (answer && *answer == Duration()) {
        auto leaving = leaves(std::move(address), slot);
        co_await std::move(leaving);
    }
    co_return fail(ErrorCode::cancelled, "the server is stopping");
}

/// A client that connects in a loop spends its time here instead of ours.
Task<> ShardServer::turn_away(std::unique_ptr<Stream> stream, Duration patience) {
    const Gate::Pass pass = inside_.enter();
    if (!pass || stopping_ || turned_away_ + provisional_.size() >= descriptors_.provisional) {
        co_return;  // Closed at once: it holds a descriptor.
    }
    ++turned_away_;
    auto over = runtime_.sleep_for(patience);
    auto stops = stops_.wait();
    (void)co_await when_any(over, stops);
    --turned_away_;
    stream->close();
}

Task<> ShardServer::leaves(std::string address, Slot slot) {
    auto work = [this, address, slot](Frontend&) { return quota_.release(address, slot); };
    auto leaving = frontend_.on(quota_shard_, std::move(work));
    (void)co_await std::move(leaving);
}

uint64_t ShardServer::welcome(std::unique_ptr<Stream> stream,
                              const std::string& name,
                              bool has_moved) {
    const uint64_t id = next_id_++;
    broker::ListenerProtectionPtr protection = protection_of(name);
    std::unique_ptr<Authentication> authentication;
    if (protection && protection->has_sasl()) {
        const auto keys = token_keys_.find(name);
        authentication = std::make_unique<Authentication>(
            frontend_.services(), protection,
            keys == token_keys_.end() ? nullptr : keys->second.get());
    }
    auto connection = std::make_unique<Connection>(
        services_, std::move(stream), name, std::move(protection), std::move(authentication));
    if (!is_node_listener(name)) connection->mark_client_listener();
    if (frontend_.is_withdrawn() && !is_for_controllers_) connection->close();
    connections_[id].connection = std::move(connection);
    dispatch_.traffic().connected(has_moved);
    return id;
}

Task<> ShardServer::run_connection(uint64_t id) {
    const Gate::Pass pass = inside_.enter();
    Connection& connection = *connections_.at(id).connection;
    std::unique_ptr<MovingConnection> moving = co_await connection.run_here();
    std::string address = connection.session().peer.host;
    const std::optional<Slot> slot = connections_.at(id).slot;
    connections_.erase(id);
    provisional_.erase(id);
    dispatch_.traffic().disconnected(/*is_moving=*/moving != nullptr);
    if (!slot) co_return;
    if (moving) {
        const ShardIndex target = moving->target;
        auto work = [there = shards_[target.value()].get(), held = std::move(moving),
                     slot](Frontend&) mutable { return there->take_over(std::move(held), *slot); };
        auto handing_over = frontend_.on(target, std::move(work));
        const bool was_taken = co_await std::move(handing_over);
        if (was_taken) co_return;
    }
    auto leaving = leaves(std::move(address), *slot);
    co_await std::move(leaving);
}

void ShardServer::join(std::span<const std::unique_ptr<ShardServer>> shards) {
    shards_ = shards;
    moves_ = &frontend_.services().metrics.counter(
        "ottla_connection_moves_total",
        "Connections that moved to the shard that owns their partitions.");
    services_.moves = this;
    services_.faults = node_.faults;
}

/// Thousands of clients of one partition must not all end up on one core.
Task<bool> ShardServer::has_capacity_on(ShardIndex target) {
    constexpr size_t kMaxSurplus = 16;
    auto work = [there = shards_[target.value()].get(), limit = connections_.size() + kMaxSurplus](
                    Frontend&) { return there->has_fewer_connections_than(limit); };
    return frontend_.on(target, std::move(work));
}

Task<bool> ShardServer::has_fewer_connections_than(size_t count) const {
    co_return !stopping_ && connections_.size() < count;
}

Task<bool> ShardServer::take_over(std::unique_ptr<MovingConnection> moving, Slot slot) {
    std::unique_ptr<Stream> stream = moving->stream->attach(frontend_.services().ports.transport);
    const bool is_listening = std::ranges::count(listeners_, moving->listener, &Bound::name) > 0;
    if (stopping_ || !is_listening) {
        if (moving->share_sessions) co_await moving->share_sessions->closed(runtime_.shard());
        co_return false;
    }
    const uint64_t id = welcome(std::move(stream), moving->listener, /*has_moved=*/true);
    Accepted& accepted = connections_.at(id);
    accepted.slot = slot;
    accepted.connection->resume(std::move(*moving));
    moves_->add();
    runtime_.spawn(run_connection(id));
    co_return true;
}

Server::Server(Frontend& first)
    : first_(first),
      quota_(first_.runtime(),
             first_.services().node.settings,
             first_.services().limits,
             broker::share_descriptors(first_.services().node.settings,
                                       first_.services().node.shard_count)
                 .connections) {
    for (uint32_t index = 0; index < first.router().count(); ++index) {
        shards_.push_back(
            std::make_unique<ShardServer>(first.instance_on(ShardIndex{index}), quota_));
    }
    for (const auto& shard : shards_) shard->join(shards_);
    first_.set_connection_quota(quota_);
    first_.services().metadata.watch_settings(*this);
}

Task<Result<std::vector<BoundListener>>> Server::listen(
    std::vector<broker::ListenerConfig> wanted) {
    auto first = shards_.front()->listen(wanted);
    CO_TRY(const std::vector<BoundListener> bound, co_await std::move(first));
    for (size_t i = 0; i < wanted.size(); ++i) wanted[i].port = bound[i].endpoint.port;
    for (uint32_t index = 1; index < shards_.size(); ++index) {
        auto work = [server = shards_[index].get(), wanted](Frontend&) {
            return server->listen(wanted);
        };
        auto listening = first_.on(ShardIndex{index}, std::move(work));
        CO_TRY_STATUS(co_await std::move(listening));
    }
    co_return bound;
}

Task<> Server::serve() {
    for (uint32_t index = 0; index < shards_.size(); ++index) {
        auto work = [server = shards_[index].get()](Frontend&) { return server->serve(); };
        auto serving = first_.on(ShardIndex{index}, std::move(work));
        (void)co_await std::move(serving);
    }
}

std::vector<std::string> Server::listeners_without_keys() const {
    std::vector<std::string> names;
    shards_.front()->add_listeners_without_keys(names);
    return names;
}

Task<> Server::stop() {
    quota_.close();
    std::vector<Task<Status>> stops;
    for (uint32_t index = 0; index < shards_.size(); ++index) {
        auto work = [server = shards_[index].get()](Frontend&) { return server->stop(); };
        stops.push_back(first_.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(first_.runtime(), std::move(stops));
    (void)co_await std::move(all);
}

}  // namespace ottla::server
