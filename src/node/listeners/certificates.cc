// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/certificates.h"

#include <fmt/format.h>

#include "base/listener_settings.h"
#include "base/settings/network.h"
#include "base/settings/tls.h"
#include "ottla/log.h"
#include "ottla/metrics.h"
#include "security/key_store.h"
#include "shard/metadata_view.h"
#include "storage/segment/atomic_file.h"

namespace ottla::node {

namespace {

using namespace std::chrono_literals;

constexpr Duration kBetweenLooks = 10s;
constexpr int64_t kDayMs = 24LL * 3600 * 1000;
constexpr int64_t kWarnedDays = 30;
constexpr uint64_t kMostBytes = 4ULL * 1024 * 1024;

constexpr TextKey kStores[] = {setting::kSslKeystoreLocation, setting::kSslTruststoreLocation};
constexpr TextKey kStoreSettings[] = {setting::kSslKeyPassword,
                                      setting::kSslKeystoreCertificateChain,
                                      setting::kSslKeystoreKey,
                                      setting::kSslKeystorePassword,
                                      setting::kSslTruststoreCertificates,
                                      setting::kSslTruststorePassword};

}  // namespace

Certificates::Certificates(const broker::Services& services, KeyRenewal* renewal)
    : runtime_(services.ports.runtime),
      files_(services.ports.files),
      log_(services.log),
      metrics_(services.metrics),
      facts_(services.node),
      renewal_(renewal),
      wake_(services.ports.runtime),
      inside_(services.ports.runtime) {
    for (const auto& [listener, protection] : facts_.protections) {
        add({.listener = listener,
             .serves = true,
             .known = protection->tls,
             .protocol = protection->protocol});
    }
    const broker::PeerListeners peers = broker::peer_listeners(facts_.settings);
    add({.listener = peers.broker, .serves = false, .known = facts_.to_brokers.tls});
    add({.listener = peers.controller, .serves = false, .known = facts_.to_controllers.tls});
    services.metadata.watch_settings(*this);
}

void Certificates::listener_added(const std::string& listener,
                                  const broker::ListenerProtection& protection) {
    if (!protection.tls) return;
    add({.listener = listener,
         .serves = true,
         .known = protection.tls,
         .protocol = protection.protocol});
    if (!std::exchange(is_watching_, true)) runtime_.spawn(watch());
}

void Certificates::listener_removed(const std::string& listener) {
    for (Place& place : places_) {
        if (!place.serves || place.listener != listener || place.is_removed) continue;
        place.is_removed = true;
        place.valid_until.reset();
        place.shown->set(INT64_MAX);  // A metric cannot be withdrawn, and this raises no alert.
    }
}

void Certificates::add(Place place) {
    if (!place.known) return;
    // A listener that was removed and added again keeps its metric.
    for (const Place& earlier : places_) {
        if (place.serves && earlier.serves && earlier.listener == place.listener)
            place.shown = earlier.shown;
    }
    if (place.serves && place.shown == nullptr) {
        place.shown = &metrics_.gauge("ottla_certificate_expiry_timestamp_seconds",
                                      "Expiry time of the TLS certificate of a listener, in Unix "
                                      "seconds.",
                                      fmt::format("listener=\"{}\"", place.listener));
    }
    keep(place, place.known);
    places_.push_back(std::move(place));
}

std::vector<health::Certificate> Certificates::expiries() const {
    const int64_t now = runtime_.wall_time().value();
    std::map<std::string, int64_t> by_listener;
    for (const Place& place : places_) {
        if (place.shown != nullptr && place.shown->value() != 0)
            by_listener[place.listener] = place.shown->value();
    }
    std::vector<health::Certificate> all;
    for (const auto& [listener, expiry] : by_listener)
        all.push_back({"listener " + listener, (expiry * 1000 - now) / 1000});
    return all;
}

void Certificates::keep(Place& place, TlsProfilePtr profile) {
    place.valid_until = security::valid_until(profile->certificates);
    place.current = std::move(profile);
    if (place.shown != nullptr && place.valid_until)
        place.shown->set(place.valid_until->value() / 1000);
}

Task<> Certificates::start(Settings settings) {
    settings_ = std::move(settings);
    if (places_.empty()) co_return;
    is_watching_ = true;
    co_await look_everywhere();
    runtime_.spawn(watch());
}

void Certificates::settings_changed(const Settings& settings) {
    settings_ = settings;
    settings_are_new_ = true;
    wake_.notify_all();
}

Task<Status> Certificates::check_settings(Settings proposed) {
    const auto listeners = broker::parse_listeners(proposed.text(setting::kListeners));
    for (const Place& place : places_) {
        const bool stays =
            !place.serves || !listeners ||
            std::ranges::count(*listeners, place.listener, &broker::ListenerConfig::name) > 0;
        if (place.is_removed || !stays) continue;
        const Stores stores = co_await read_stores(place, proposed);
        CO_TRY(const TlsProfilePtr next, make_profile(place, proposed, stores.files));
        if (*next == *place.current) continue;
        const Status fits = check_change(place, *next);
        if (fits) continue;
        co_return fail(fits.error().code,
                       fmt::format("listener {}: {}", place.listener, fits.error().detail));
    }
    co_return Status();
}

/// Clients and other nodes that could connect before must still be able to.
Status Certificates::check_change(const Place& place, const TlsProfile& next) const {
    const auto refuse = [](std::string why) {
        return fail(ErrorCode::invalid_config, std::move(why));
    };
    const TlsProfile& old = *place.current;
    if (renewal_ != nullptr) TRY_STATUS(renewal_->check_keys(next));
    if (old.key.empty() != next.key.empty() || old.trusted.empty() != next.trusted.empty()) {
        return refuse("a key store or trust store cannot be added or removed at run time");
    }
    if (next.key.empty()) return {};
    if (!settings_.flag(setting::kSslAllowDnChanges) &&
        !security::have_same_subject(old.certificates, next.certificates)) {
        return refuse("the new certificate has a different subject (see ssl.allow.dn.changes)");
    }
    if (!settings_.flag(setting::kSslAllowSanChanges) &&
        !std::ranges::includes(security::alternative_names(next.certificates),
                               security::alternative_names(old.certificates))) {
        return refuse(
            "the new certificate lacks subject alternative names of the old one (see "
            "ssl.allow.san.changes)");
    }
    if (place.listener != broker::peer_listeners(settings_).broker) return {};
    // Brokers are changed one at a time, so old and new stores meet each other.
    const WallTime now = runtime_.wall_time();
    Status trusted = security::check_trusted(next.certificates, old.trusted, now);
    if (trusted && next.trusted != old.trusted) {
        trusted = security::check_trusted(old.certificates, next.trusted, now);
    }
    if (trusted) return {};
    return refuse("brokers with the old and the new stores would not trust each other: " +
                  trusted.error().detail);
}

Task<> Certificates::stop() {
    stopping_ = true;
    wake_.notify_all();
    co_await inside_.close();
}

Task<> Certificates::watch() {
    const Gate::Pass pass = inside_.enter();
    while (pass && !stopping_) {
        warn_of_ends();
        auto over = runtime_.sleep_for(kBetweenLooks);
        auto woken = wake_.wait();
        if (!settings_are_new_) (void)co_await when_any(over, woken);
        if (!stopping_) co_await look_everywhere();
    }
}

Task<> Certificates::look_everywhere() {
    settings_are_new_ = false;
    if (renewal_ == nullptr) co_return;
    for (Place& place : places_) co_await look(place);
}

Task<Certificates::Stores> Certificates::read_stores(const Place& place, Settings settings) {
    Stores stores;
    for (const TextKey key : kStoreSettings) {
        stores.basis += listener_text(settings, place.listener, key).value_or("") + '\0';
    }
    for (const TextKey key : kStores) {
        const std::string path = listener_text(settings, place.listener, key).value_or("");
        stores.basis += path + '\0';
        if (path.empty()) continue;
        const Result<Buffer> content = co_await storage::read_file(files_, path, kMostBytes);
        if (!content) continue;
        stores.files[path] = as_text(content->span());
        stores.basis += stores.files[path];
    }
    co_return stores;
}

Task<> Certificates::look(Place& place) {
    if (place.is_removed) co_return;
    const Settings settings = settings_;  // They may change while files are read.
    Stores stores = co_await read_stores(place, settings);
    if (place.is_removed || stores.basis == place.basis) co_return;
    place.basis = std::move(stores.basis);
    const auto profile = make_profile(place, settings, stores.files);
    if (profile && **profile == *place.current) co_return;
    const Status renewed =
        profile ? renewal_->renew_keys(place.known, **profile) : std::unexpected(profile.error());
    if (!renewed) {
        log_.write(LogLevel::warning, fmt::format("failed to reload the TLS certificate of "
                                                  "listener {1}, still using the previous one: {0}",
                                                  renewed.error().detail, place.listener));
        co_return;
    }
    keep(place, *profile);
    log_.write(LogLevel::info,
               fmt::format("listener {}: reloaded the TLS key store and trust store for {} "
                           "connections",
                           place.listener, place.serves ? "incoming" : "outgoing"));
}

Result<TlsProfilePtr> Certificates::make_profile(const Place& place,
                                                 const Settings& settings,
                                                 const broker::KeyFiles& files) const {
    if (!place.serves) return broker::connecting_profile(settings, place.listener, files);
    return broker::serving_profile(settings, place.listener, place.protocol, files);
}

void Certificates::warn_of_ends() {
    const Instant now = runtime_.now();
    if (now < next_warning_) return;
    next_warning_ = now + 24h;
    for (const Place& place : places_) {
        if (!place.valid_until || !place.serves) continue;
        const int64_t left = place.valid_until->value() - runtime_.wall_time().value();
        if (left > kWarnedDays * kDayMs) continue;
        log_.write(LogLevel::warning,
                   left <= 0
                       ? fmt::format("listener {}: the TLS certificate has expired", place.listener)
                       : fmt::format("listener {}: the TLS certificate expires in {} days",
                                     place.listener, left / kDayMs));
    }
}

}  // namespace ottla::node
