// SPDX-License-Identifier: Apache-2.0
// Certificates: TLS keys that change while the node runs. The stores that the settings name are read
// again every few seconds, and at once when dynamic settings change (KIP-226). New keys count for new
// connections and disturb no existing one. A store that cannot be used is logged once, and the old keys
// stay. A change by dynamic settings is checked beforehand, by Kafka's rules. The expiry of each
// certificate is a metric, and a daily warning when it is near. On shard 0; without TLS it does nothing.
#pragma once

#include <list>
#include <string>

#include "base/tls_profile.h"
#include "config/node_facts.h"
#include "config/tls_settings.h"
#include "health/node.h"
#include "ottla/metrics.h"
#include "shard/metadata_view.h"
#include "shard/services.h"

namespace ottla::node {

class Certificates final : private broker::SettingsWatcher {
public:
    /// `renewal` null: keys stay as they are.
    Certificates(const broker::Services& services, KeyRenewal* renewal);
    /// Before the first connection: `settings` may name other stores than the configuration file.
    Task<> start(Settings settings);
    Task<> stop();
    /// A listener was opened or closed at run time.
    void listener_added(const std::string& listener, const broker::ListenerProtection& protection);
    void listener_removed(const std::string& listener);
    /// Of the listeners.
    [[nodiscard]] std::vector<health::Certificate> expiries() const;

private:
    /// Where this node shows a certificate, or trusts somebody's.
    struct Place {
        std::string listener;
        bool serves;          // else: connects to others
        TlsProfilePtr known;  // by which connections were opened first
        TlsProfilePtr current{};
        std::string basis{};  // the settings and files that were looked at last
        std::optional<WallTime> valid_until{};
        Gauge* shown = nullptr;
        metadata::SecurityProtocol protocol{};
        bool is_removed = false;
    };

    struct Stores {
        broker::KeyFiles files;
        std::string basis;
    };

    // broker::SettingsWatcher
    void settings_changed(const Settings& settings) override;
    Task<Status> check_settings(Settings proposed) override;

    Task<Stores> read_stores(const Place& place, Settings settings);
    [[nodiscard]] Status check_change(const Place& place, const TlsProfile& next) const;
    Task<> look_everywhere();
    void add(Place place);
    void keep(Place& place, TlsProfilePtr profile);
    Task<> watch();
    Task<> look(Place& place);
    Result<TlsProfilePtr> make_profile(const Place& place,
                                       const Settings& settings,
                                       const broker::KeyFiles& files) const;
    void warn_of_ends();

    Runtime& runtime_;
    FileSystem& files_;
    Logger& log_;
    Metrics& metrics_;
    const broker::NodeFacts& facts_;
    KeyRenewal* const renewal_;
    /// Only grows, because coroutines hold references into it.
    std::list<Place> places_;
    Settings settings_;
    bool settings_are_new_ = false;
    Instant next_warning_;
    bool is_watching_ = false;
    bool stopping_ = false;
    Event wake_;
    Gate inside_;
};

}  // namespace ottla::node
