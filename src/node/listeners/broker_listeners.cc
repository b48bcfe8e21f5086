// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/broker_listeners.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/settings/network.h"
#include "node/lifecycle/run_on.h"
#include "node/listeners/protection.h"

namespace ottla::node {

namespace {

using broker::ListenerConfig;

constexpr BackoffPolicy kListenerBackoff{std::chrono::seconds(1), std::chrono::seconds(10)};

const ListenerConfig* named(const std::vector<ListenerConfig>& all, std::string_view name) {
    const auto found = std::ranges::find(all, name, &ListenerConfig::name);
    return found == all.end() ? nullptr : &*found;
}

std::unexpected<Error> needs_restart(std::string_view listener, std::string_view what) {
    return fail(ErrorCode::invalid_config,
                fmt::format("listener {} {}: change the configuration file and restart the broker",
                            listener, what));
}

}  // namespace

BrokerListeners::BrokerListeners(const broker::Services& services,
                                 server::Server& server,
                                 Certificates& certificates,
                                 NodeRegistration& node)
    : ports_(services.ports),
      log_(services.log),
      config_(services.node),
      metadata_(services.metadata),
      server_(server),
      certificates_(certificates),
      node_(node),
      wake_(ports_.runtime),
      inside_(ports_.runtime) {
    services.metadata.watch_settings(*this);
}

Task<Status> BrokerListeners::open() {
    CO_TRY(const auto all, co_await server_.listen(config_.listeners));
    for (size_t i = 0; i < all.size(); ++i) {
        const ListenerConfig& config = config_.listeners[i];
        open_.push_back({config, all[i].endpoint, config_.protections.at(config.name)->protocol});
    }
    co_return Status();
}

const BrokerListeners::Open* BrokerListeners::find(std::string_view name) const {
    const auto found =
        std::ranges::find_if(open_, [name](const Open& one) { return one.config.name == name; });
    return found == open_.end() ? nullptr : &*found;
}

broker::Protections BrokerListeners::protections() const {
    broker::Protections all = config_.protections;
    for (const ListenerConfig& one : config_.listeners) {
        if (!open_.empty() && find(one.name) == nullptr) all.erase(one.name);
    }
    for (const Open& one : open_) {
        if (one.added) all[one.config.name] = one.added;
    }
    return all;
}

std::vector<AdvertisedListener> BrokerListeners::bound() const {
    std::vector<AdvertisedListener> all;
    all.reserve(open_.size());
    for (const Open& one : open_) all.push_back({one.config.name, one.bound, one.protocol});
    return all;
}

std::vector<AdvertisedListener> BrokerListeners::advertised() const {
    const std::string machine = config_.host_name.empty() ? "localhost" : config_.host_name;
    std::vector<AdvertisedListener> all;
    for (const ListenerConfig& one : config_.advertised) {
        const Open* const listener = find(one.name);
        if (listener == nullptr) continue;
        const uint16_t port = one.port == 0 ? listener->bound.port : one.port;
        all.push_back(
            {one.name, {one.host.empty() ? machine : one.host, port}, listener->protocol});
    }
    for (const Open& one : open_) {
        const bool is_configured = named(config_.listeners, one.config.name) != nullptr;
        if (is_configured && !config_.auto_advertise) continue;
        const std::string& host = one.bound.host;
        const bool is_wildcard = host.empty() || host == "0.0.0.0" || host == "::";
        all.push_back(
            {one.config.name, {is_wildcard ? machine : host, one.bound.port}, one.protocol});
    }
    return all;
}

Result<std::vector<ListenerConfig>> BrokerListeners::wanted_by(const Settings& settings) const {
    TRY(std::vector<ListenerConfig> wanted, broker::client_listeners(settings));
    TRY(const auto controllers, broker::controller_listeners(settings));
    for (const ListenerConfig& one : controllers) {
        const ListenerConfig* const configured = named(config_.controller_listeners, one.name);
        if (configured != nullptr && *configured == one) continue;
        return needs_restart(one.name, "is a controller listener, which cannot change at run time");
    }
    const std::string for_brokers = broker::peer_listeners(config_.settings).broker;
    for (const Open& one : open_) {
        const std::string& name = one.config.name;
        const ListenerConfig* const next = named(wanted, name);
        if (next == nullptr || *next != one.config) {
            if (name == for_brokers) {
                return needs_restart(
                    name, "is the inter-broker listener, which cannot change at run time");
            }
            if (named(config_.advertised, name) != nullptr) {
                return needs_restart(name,
                                     "is in advertised.listeners, so it cannot change at run time");
            }
        }
        if (next == nullptr) continue;
        TRY(const auto protocol, broker::protocol_of(settings, name));
        if (protocol == one.protocol) continue;
        return fail(ErrorCode::invalid_config,
                    fmt::format("listener {} is open with {}, and cannot change to {}: add a "
                                "listener with another name",
                                name, broker::name_of(one.protocol), broker::name_of(protocol)));
    }
    for (const ListenerConfig& one : wanted) {
        const Open* const listener = find(one.name);
        if (one.port == 0 || (listener != nullptr && listener->config == one)) continue;
        const auto port = &ListenerConfig::port;
        if (std::ranges::count(wanted, one.port, port) > 1 ||
            std::ranges::count(config_.controller_listeners, one.port, port) > 0) {
            return fail(
                ErrorCode::invalid_config,
                fmt::format("listener {}: another listener has port {}", one.name, one.port));
        }
    }
    return wanted;
}

Task<Result<broker::ListenerProtectionPtr>> BrokerListeners::read_protection_of(
    ListenerConfig listener, Settings settings) {
    CO_TRY_STATUS(check_protection(settings, {&listener, 1}));
    CO_TRY(broker::ListenerProtection protection, broker::protection_of(settings, listener.name));
    if (protection.has_tls()) {
        CO_TRY(protection.tls,
               co_await certificates_.read_profile(settings, listener.name, protection.protocol));
    }
    CO_TRY_STATUS(check_authentication(listener.name, protection, config_.external_auth, log_));
    co_return std::make_shared<const broker::ListenerProtection>(std::move(protection));
}

Task<Status> BrokerListeners::check_settings(Settings proposed) {
    if (!config_.is_broker) co_return Status();
    CO_TRY(const auto wanted, wanted_by(proposed));
    for (const ListenerConfig& one : wanted) {
        if (const Open* const listener = find(one.name); listener && listener->config == one)
            continue;
        CO_TRY(const auto protection, co_await read_protection_of(one, proposed));
        const auto is_own_port = [&one](const Open& open) { return open.bound.port == one.port; };
        if (std::ranges::any_of(open_, is_own_port)) continue;
        const auto trial = ports_.transport.listen({one.host, one.port}, 1, protection->tls);
        if (!trial) {
            co_return fail(ErrorCode::invalid_config,
                           fmt::format("cannot listen on {} for listener {}: {}",
                                       to_string(Endpoint{one.host, one.port}), one.name,
                                       trial.error().detail));
        }
        (*trial)->close();
    }
    co_return Status();
}

Task<Status> BrokerListeners::add(ListenerConfig listener, Settings settings) {
    CO_TRY(const auto protection, co_await read_protection_of(listener, std::move(settings)));
    CO_TRY(const server::BoundListener opened, co_await server_.add_listener(listener, protection));
    certificates_.listener_added(listener.name, *protection);
    log_.write(LogLevel::info,
               fmt::format("opened listener {} on {} with {}", listener.name,
                           to_string(opened.endpoint), broker::name_of(protection->protocol)));
    open_.push_back({std::move(listener), opened.endpoint, protection->protocol, protection});
    co_return Status();
}

Task<> BrokerListeners::reconcile() {
    has_new_settings_ = false;
    const Settings settings = metadata_.settings();
    const auto wanted = wanted_by(settings);
    std::string failure = wanted ? "" : wanted.error().detail;
    bool has_changed = false;
    for (size_t i = open_.size(); wanted && i-- > 0;) {
        if (std::ranges::count(*wanted, open_[i].config) > 0) continue;
        const std::string name = open_[i].config.name;
        open_.erase(open_.begin() + static_cast<std::ptrdiff_t>(i));
        certificates_.listener_removed(name);
        co_await server_.remove_listener(name);
        log_.write(LogLevel::info, fmt::format("closed listener {} and its connections", name));
        has_changed = true;
    }
    for (size_t i = 0; wanted && i < wanted->size(); ++i) {
        if (find((*wanted)[i].name) != nullptr) continue;
        const Status added = co_await add((*wanted)[i], settings);
        if (!added) failure = added.error().detail;
        has_changed = has_changed || added.has_value();
    }
    const ShardIndex control{config_.shard_count};
    if (has_changed) co_await run_on(ports_.runtime, control, node_.advertise(advertised()));
    if (!failure.empty() && failure != failure_) {
        log_.write(
            LogLevel::error,
            fmt::format("the dynamic setting `listeners` is not fully in effect: {}", failure));
    }
    failure_ = std::move(failure);
}

Task<> BrokerListeners::follow() {
    if (!config_.is_broker) co_return;
    co_await reconcile();
    ports_.runtime.spawn(watch());
}

void BrokerListeners::settings_changed(const Settings& /*settings*/) {
    has_new_settings_ = true;
    wake_.notify_all();
}

Task<> BrokerListeners::watch() {
    const Gate::Pass pass = inside_.enter();
    Backoff backoff(ports_.runtime, kListenerBackoff);
    while (pass && !is_stopping_) {
        if (!has_new_settings_ && failure_.empty()) {
            backoff.reset();
            (void)co_await wake_.wait();
        } else if (!has_new_settings_) {
            co_await backoff.sleep_unless(wake_);
        }
        if (!is_stopping_) co_await reconcile();
    }
}

Task<> BrokerListeners::stop() {
    is_stopping_ = true;
    wake_.notify_all();
    co_await inside_.close();
}

}  // namespace ottla::node
