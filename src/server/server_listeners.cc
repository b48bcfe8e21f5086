// SPDX-License-Identifier: Apache-2.0
// Opening and closing listeners, at the start and while the broker runs (server.h).
#include <fmt/format.h>

#include <algorithm>

#include "base/settings/network.h"
#include "server/server.h"

namespace ottla::server {

Result<BoundListener> ShardServer::bind(const broker::ListenerConfig& wanted, bool shares_port) {
    const auto backlog = static_cast<int>(node_.settings.number(setting::kSocketListenBacklogSize));
    // 0.0.0.0 takes IPv6 too. Its IPv4-mapped form leaves that to another listener on the same port (KIP-797).
    const Endpoint local{shares_port && wanted.host == "0.0.0.0" ? "::ffff:0.0.0.0" : wanted.host,
                         wanted.port};
    auto listener =
        frontend_.services().ports.transport.listen(local, backlog, tls_of(wanted.name));
    if (!listener) {
        return fail(listener.error().code,
                    fmt::format("cannot listen on {} for listener {}: {}",
                                to_string(Endpoint{wanted.host, wanted.port}), wanted.name,
                                listener.error().detail));
    }
    const broker::ListenerProtectionPtr protection = protection_of(wanted.name);
    if (protection && protection->sasl.bearer && !protection->sasl.bearer->tokens.is_unsecured) {
        token_keys_.emplace(wanted.name,
                            std::make_unique<TokenKeys>(frontend_.services(), wanted.name,
                                                        *protection->sasl.bearer));
    }
    BoundListener bound{wanted.name, (*listener)->local()};
    listeners_.push_back({wanted.name, *std::move(listener)});
    return bound;
}

Task<Result<std::vector<BoundListener>>> ShardServer::listen(
    std::vector<broker::ListenerConfig> wanted) {
    std::vector<BoundListener> bound;
    for (const broker::ListenerConfig& one : wanted) {
        const bool shares_port =
            one.port != 0 &&
            std::ranges::count(wanted, one.port, &broker::ListenerConfig::port) > 1;
        CO_TRY(BoundListener opened, bind(one, shares_port));
        bound.push_back(std::move(opened));
    }
    co_return bound;
}

Task<Result<BoundListener>> ShardServer::add_listener(broker::ListenerConfig wanted,
                                                      broker::ListenerProtectionPtr protection) {
    if (stopping_) co_return fail(ErrorCode::cancelled, "the server is stopping");
    protections_[wanted.name] = std::move(protection);
    CO_TRY(BoundListener bound, bind(wanted, false));
    if (!is_serving_) co_return bound;
    if (const auto keys = token_keys_.find(wanted.name); keys != token_keys_.end()) {
        keys->second->start();
    }
    runtime_.spawn(accept_loop(listeners_.back()));
    co_return bound;
}

Task<Status> ShardServer::remove_listener(std::string name) {
    const auto found = std::ranges::find(listeners_, name, &Bound::name);
    if (found == listeners_.end()) co_return Status();
    const std::shared_ptr<Listener> listener = found->listener;
    listeners_.erase(found);
    listener->close();
    for (auto& [id, accepted] : connections_) {
        if (accepted.connection->session().listener == name) accepted.connection->close();
    }
    if (auto entry = token_keys_.extract(name)) {
        TokenKeys& keys = *entry.mapped();
        retired_keys_.emplace_back(protection_of(name), std::move(entry.mapped()));
        co_await keys.stop();
    }
    co_return Status();
}

bool ShardServer::is_open(const Bound& bound) const {
    return std::ranges::count(listeners_, bound.listener, &Bound::listener) > 0;
}

broker::ListenerProtectionPtr ShardServer::protection_of(std::string_view listener) const {
    const auto found = protections_.find(listener);
    return found == protections_.end() ? nullptr : found->second;
}

TlsProfilePtr ShardServer::tls_of(std::string_view listener) const {
    const broker::ListenerProtectionPtr protection = protection_of(listener);
    return protection ? protection->tls : nullptr;
}

Task<Result<BoundListener>> Server::add_listener(broker::ListenerConfig wanted,
                                                 broker::ListenerProtectionPtr protection) {
    BoundListener result;
    for (uint32_t index = 0; index < shards_.size(); ++index) {
        auto work = [server = shards_[index].get(), wanted, protection](Frontend&) {
            return server->add_listener(wanted, protection);
        };
        auto adding = first_.on(ShardIndex{index}, std::move(work));
        Result<BoundListener> bound = co_await std::move(adding);
        if (!bound) {
            co_await remove_listener(wanted.name);
            co_return bound;
        }
        wanted.port = bound->endpoint.port;
        result = *std::move(bound);
    }
    co_return result;
}

Task<> Server::remove_listener(std::string name) {
    for (uint32_t index = 0; index < shards_.size(); ++index) {
        auto work = [server = shards_[index].get(), name](Frontend&) {
            return server->remove_listener(name);
        };
        auto removing = first_.on(ShardIndex{index}, std::move(work));
        (void)co_await std::move(removing);
    }
}

}  // namespace ottla::server
