// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/certificates.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/base64.h"
#include "base/settings/network.h"
#include "client/mirrors.h"
#include "config/tls_settings.h"
#include "features/observability/exposition.h"
#include "metadata/mirrors.h"
#include "node/listeners/store_health.h"
#include "ottla/log.h"
#include "ottla/workers.h"

namespace ottla::node {

namespace {

constexpr Duration kReloadInterval = std::chrono::seconds(2);
constexpr Duration kWarningInterval = std::chrono::hours(24);
/// Files are written one after the other, so a single failure means nothing.
constexpr int64_t kFailuresBeforeReport = 2;

std::string metric_labels(const TlsUse& use) {
    if (use.kind == TlsUse::Kind::listener) return admin::label("listener", use.name);
    return admin::label("mirror", use.name) + "," +
           admin::label("peer", use.kind == TlsUse::Kind::mirror ? "source" : "registry");
}

/// Empty unless the mirror has its own address and login.
std::string stored_login_of(const metadata::MetadataImage& image, const std::string& mirror) {
    const metadata::MirrorEntry entry(image, mirror);
    std::string encoded;
    if (metadata::text_in(entry.definition(), metadata::mirror_key::kSource).empty())
        return encoded;
    for (const auto& [number, piece] : entry.login()) encoded += piece;
    return encoded;
}

}  // namespace

Certificates::Certificates(const broker::Services& services,
                           KeyRenewal* renewal,
                           broker::KeySources sources,
                           bool has_peers)
    : services_(services),
      renewal_(renewal),
      sources_(std::move(sources)),
      has_peers_(has_peers),
      settings_(services.node.settings),
      wake_(services.ports.runtime),
      background_(services.ports.runtime) {
    FileSystem& files = services.ports.files;
    readers_.emplace_back(files, sources_.provided);
    for (TlsUse& use : listener_uses(services.node, has_peers))
        add(std::move(use), &readers_.front());
    for (const broker::MirrorStores& one : sources_.mirrors) {
        if (!services.node.is_broker) break;
        add(mirror_use(one.mirror, one.is_for_registry, one.profile),
            &readers_.emplace_back(files, one.provided), &one.settings);
    }
    services.metadata.watch_settings(*this);
}

void Certificates::add(TlsUse use, StoreReader* reader, const Settings* own_settings) {
    StoreStatePtr state = first_state(use);
    publish(use, state.get(), false);
    watched_.push_back(
        std::make_shared<Watched>(std::move(use), std::move(state), own_settings, reader));
}

template <class Predicate>
void Certificates::remove_if(Predicate is_gone) {
    std::erase_if(watched_, [&](const WatchedPtr& one) {
        if (!is_gone(one->use)) return false;
        publish(one->use, nullptr, false);
        return true;
    });
}

Task<Result<TlsProfilePtr>> Certificates::read_profile(Settings settings,
                                                       std::string listener,
                                                       metadata::SecurityProtocol protocol) const {
    const StoreInput input = co_await readers_.front().read(std::move(settings), listener);
    auto parse = [&] {
        return broker::serving_profile(input.settings, listener, protocol, input.key_files());
    };
    co_return co_await run_on_worker(services_.ports.runtime, parse);
}

void Certificates::listener_added(const std::string& listener,
                                  const broker::ListenerProtection& protection) {
    if (!protection.tls) return;
    add({.name = listener, .serving = protection.tls}, &readers_.front());
    if (!std::exchange(is_watching_, true)) background_.spawn(watch());
}

void Certificates::listener_removed(const std::string& listener) {
    remove_if([&](const TlsUse& use) { return use.listener() == listener && !use.connecting; });
}

TlsProfilePtr Certificates::mirror_profile(std::string_view mirror) const {
    for (const broker::MirrorStores& one : sources_.mirrors) {
        if (one.mirror == mirror && !one.is_for_registry) return one.profile;
    }
    return nullptr;
}

broker::MirrorKeys Certificates::mirror_keys(std::string_view mirror) const {
    broker::MirrorKeys keys;
    for (const WatchedPtr& one : watched_) {
        if (one->own_settings == nullptr || one->use.name != mirror) continue;
        (one->use.kind == TlsUse::Kind::mirror ? keys.source : keys.registry) =
            std::make_shared<const TlsProfile>(
                with_stores(*one->use.connecting, one->state->in_use));
    }
    return keys;
}

Task<> Certificates::start(Settings settings) {
    settings_ = std::move(settings);
    if (watched_.empty()) co_return;
    is_watching_ = true;
    co_await reload_all();
    background_.spawn(watch());
}

void Certificates::on_joined() {
    has_joined_ = true;
    for (const WatchedPtr& one : watched_) {
        one->use.login.first_certificates = one->state->in_use.own.certificates;
        const bool reaches_nodes = one->use.kind == TlsUse::Kind::listener && one->use.connecting &&
                                   (services_.node.is_broker || one->use.login.exists());
        if (reaches_nodes && renewal_ != nullptr && !background_.is_stopped())
            probes_.emplace_back(services_, one->use);
    }
}

Task<> Certificates::stop() {
    co_await background_.close();
    for (LoginProbe& probe : probes_) co_await probe.stop();
}

void Certificates::settings_changed(const Settings& settings) {
    settings_ = settings;
    has_new_settings_ = true;
    wake_.notify_all();
}

Task<Status> Certificates::check_settings(Settings proposed) {
    const auto listeners = broker::parse_listeners(proposed.text(setting::kListeners));
    const std::vector<WatchedPtr> all = watched_;
    for (const WatchedPtr& one : all) {
        const TlsUse use = one->use;
        if (use.kind != TlsUse::Kind::listener) continue;
        const bool stays =
            use.connecting || !listeners ||
            std::ranges::count(*listeners, use.name, &broker::ListenerConfig::name) > 0;
        const StoreChange change = store_change(use, settings_, proposed);
        if (!stays || !(change.of_key || change.of_trust || change.of_crls)) continue;
        const StoreInput input = co_await one->reader->read(proposed, use.name);
        auto check = [&, state = one->state, now = services_.ports.runtime.wall_time()] {
            return check_store_change(use, *state, input, change, renewal_, now);
        };
        CO_TRY_STATUS(co_await run_on_worker(services_.ports.runtime, check));
    }
    co_return Status();
}

Task<> Certificates::watch() {
    Runtime& runtime = services_.ports.runtime;
    while (!background_.is_stopped()) {
        log_conditions();
        if (!has_new_settings_)
            (void)co_await background_.wait(wake_, runtime.now() + kReloadInterval);
        if (!background_.is_stopped()) co_await reload_all();
    }
}

Task<> Certificates::reload_all() {
    has_new_settings_ = false;
    if (renewal_ == nullptr) co_return;
    for (StoreReader& reader : readers_) co_await reader.refresh();
    const std::vector<WatchedPtr> all = watched_;
    for (const WatchedPtr& one : all) {
        if (one->reader != nullptr) co_await reload(one);
    }
}

bool Certificates::is_alone() const {
    const metadata::MetadataImage& image = services_.metadata.image();
    const auto has_other = [this](const auto& nodes) {
        for (const auto& [id, node] : nodes) {
            if (id != services_.node.id) return true;
        }
        return false;
    };
    return !has_peers_ && !has_other(image.brokers) && !has_other(image.controllers);
}

Task<> Certificates::reload(WatchedPtr watched) {
    Runtime& runtime = services_.ports.runtime;
    const Settings& settings = watched->own_settings ? *watched->own_settings : settings_;
    StoreInput input =
        co_await watched->reader->read(settings, std::string(watched->use.listener()));
    input.requires_crl = sources_.requires_crl;
    const StoreStatePtr before = watched->state;
    TlsUse use = watched->use;
    use.login.is_alone = is_alone();
    auto next = [&, may_refuse = has_joined_, now = runtime.wall_time()] {
        return reload_stores(use, before, input, may_refuse, *renewal_, now);
    };
    const StoreStatePtr state = co_await run_on_worker(runtime, next);
    watched->state = state;
    const bool has_failed =
        !state->errors.empty() || !state->rejections.empty() || !state->unread_crl.empty();
    watched->failed_reloads = has_failed ? watched->failed_reloads + 1 : 0;
    if (state == before || state->reloaded.empty()) co_return;
    if (use.kind == TlsUse::Kind::listener && use.connecting) {
        for (LoginProbe& probe : probes_) probe.on_reload();
    }
    services_.log.write(LogLevel::info, fmt::format("{}: reloaded the TLS {}", watched->use.owner(),
                                                    fmt::join(state->reloaded, " and ")));
}

/// Only the command can renew these, but they expire like any other.
void Certificates::follow_stored_logins() {
    if (!services_.node.is_broker) return;
    const metadata::MetadataImage& image = services_.metadata.image();
    std::map<std::string, std::string> logins;
    for (const std::string& name : metadata::MirrorEntry::all_names(image))
        logins[name] = stored_login_of(image, name);
    if (logins == stored_logins_) return;
    stored_logins_ = std::move(logins);
    remove_if([](const TlsUse& use) { return use.is_stored; });
    for (const auto& [name, encoded] : stored_logins_) {
        const auto login = client::MirrorLogin::decode(from_base64(encoded).value_or(""));
        if (!login) continue;
        for (const bool is_for_registry : {false, true}) {
            TlsUse use = mirror_use(name, is_for_registry,
                                    is_for_registry ? login->registry.tls : login->connection.tls);
            use.is_stored = true;
            if (use.connecting) add(std::move(use), nullptr);
        }
    }
}

std::vector<health::Condition> Certificates::conditions() {
    follow_stored_logins();
    const WallTime now = services_.ports.runtime.wall_time();
    std::vector<health::Condition> found;
    const auto add_new = [&found](std::vector<health::Condition> conditions) {
        for (health::Condition& one : conditions) {
            if (std::ranges::count(found, one.text, &health::Condition::text) == 0)
                found.push_back(std::move(one));
        }
    };
    for (const WatchedPtr& one : watched_) {
        const bool has_failed = one->failed_reloads >= kFailuresBeforeReport;
        add_new(store_conditions(one->use, *one->state, sources_.requires_crl, now));
        if (has_failed) add_new(reload_conditions(one->use, *one->state));
        const security::Authorizer* const authorizer = services_.metadata.access().authorizer();
        if (authorizer != nullptr && one->use.warns_of_login && !is_alone()) {
            if (auto denied = judge_node_rights(one->use, *one->state, *authorizer))
                add_new({*std::move(denied)});
        }
        publish(one->use, one->state.get(), has_failed);
    }
    for (const LoginProbe& probe : probes_) add_new(probe.conditions());
    return found;
}

bool Certificates::can_serve(std::string_view listener) const {
    return std::ranges::all_of(watched_, [&](const WatchedPtr& one) {
        return !one->use.serving || one->use.name != listener ||
               node::can_serve(one->use, *one->state, services_.ports.runtime.wall_time());
    });
}

void Certificates::log_conditions() {
    const Instant now = services_.ports.runtime.now();
    std::map<std::string, Instant> present;
    for (const health::Condition& condition : conditions()) {
        const std::string key = condition.text.substr(0, condition.text.find(" expires in "));
        const auto known = next_warnings_.find(key);
        const bool is_due = known == next_warnings_.end() || now >= known->second;
        present[key] = is_due ? now + kWarningInterval : known->second;
        if (is_due) services_.log.write(LogLevel::warning, condition.text);
    }
    next_warnings_ = std::move(present);
}

void Certificates::set_gauge(std::string_view name,
                             std::string_view help,
                             const TlsUse& use,
                             int64_t value) {
    const std::string labels = metric_labels(use);
    Gauge*& gauge = gauges_[std::string(name) + labels];
    if (gauge == nullptr) gauge = &services_.metrics.gauge(name, help, labels);
    gauge->set(value);
}

/// A metric cannot be withdrawn, so without a `state` it gets a value that raises no alert.
void Certificates::publish(const TlsUse& use, const StoreState* state, bool has_failed) {
    set_gauge("ottla_certificate_reload_failed",
              "1 while a changed key store, trust store or CRL file is not in use.", use,
              has_failed ? 1 : 0);
    if (!use.shows_certificate() || use.first_profile().key.empty()) return;
    const security::NamedValidity* const own = state != nullptr ? state->shortest_lived() : nullptr;
    set_gauge("ottla_certificate_expiry_timestamp_seconds",
              "Expiry time of the TLS certificate of a listener or a mirror, in Unix seconds.", use,
              own != nullptr ? own->validity.until.value() / 1000 : INT64_MAX);
    set_gauge("ottla_certificate_lifetime_seconds", "Length of that certificate's validity period.",
              use, own != nullptr ? own->validity.lifetime_seconds() : 0);
    const bool is_invalid =
        own != nullptr && node::is_invalid(use, *state, services_.ports.runtime.wall_time());
    set_gauge("ottla_certificate_invalid",
              "1 while that certificate is expired, revoked or not valid yet.", use,
              is_invalid ? 1 : 0);
}

}  // namespace ottla::node
