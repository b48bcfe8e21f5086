// SPDX-License-Identifier: Apache-2.0
// Certificates: watches, validates and reloads every key store, trust store and CRL of a node
// (docs/adr/0320). It reads the files every two seconds, and at once when dynamic settings change.
//
//   tls_use.h        where the node uses TLS, and what other nodes require there
//   store_reader.h   the files
//   store_state.h    what is taken; security/renewal.h has the judgement
//   store_health.h   what is reported
//   login_probe.h    whether the other nodes accept the result
//
// It runs on shard 0. Without TLS it does nothing.
#pragma once

#include <list>
#include <map>
#include <string>

#include "base/background.h"
#include "contracts/node_view.h"
#include "node/listeners/login_probe.h"
#include "node/listeners/store_reader.h"
#include "ottla/metrics.h"
#include "shard/metadata_view.h"
#include "shard/services.h"

namespace ottla::node {

class Certificates final : private broker::SettingsWatcher {
public:
    /// Without `renewal` the keys stay as they are.
    Certificates(const broker::Services& services,
                 KeyRenewal* renewal,
                 broker::KeySources sources,
                 bool has_peers);
    /// Before the first connection: `settings` may name other stores than the configuration file.
    Task<> start(Settings settings);
    /// The node has joined the cluster. Until then it takes any store that it can read.
    void on_joined();
    Task<> stop();

    /// For a listener that is about to be opened at run time.
    Task<Result<TlsProfilePtr>> read_profile(Settings settings,
                                             std::string listener,
                                             metadata::SecurityProtocol protocol) const;
    void listener_added(const std::string& listener, const broker::ListenerProtection& protection);
    void listener_removed(const std::string& listener);

    /// See broker::NodeView.
    [[nodiscard]] TlsProfilePtr mirror_profile(std::string_view mirror) const;
    [[nodiscard]] broker::MirrorKeys mirror_keys(std::string_view mirror) const;

    /// For health. It also brings the metrics up to date.
    std::vector<health::Condition> conditions();
    /// False if no client can complete a handshake there.
    [[nodiscard]] bool can_serve(std::string_view listener) const;

private:
    struct Watched {
        TlsUse use;
        StoreStatePtr state;
        /// Of a mirror in the configuration.
        const Settings* own_settings = nullptr;
        /// Null for a stored login.
        StoreReader* reader = nullptr;
        /// The reloads in a row that ended with an error or a refusal.
        int64_t failed_reloads = 0;
    };
    using WatchedPtr = std::shared_ptr<Watched>;

    // broker::SettingsWatcher
    void settings_changed(const Settings& settings) override;
    Task<Status> check_settings(Settings proposed) override;

    void add(TlsUse use, StoreReader* reader, const Settings* own_settings = nullptr);
    template <class Predicate>
    void remove_if(Predicate is_gone);
    void follow_stored_logins();
    [[nodiscard]] bool is_alone() const;
    Task<> watch();
    Task<> reload_all();
    Task<> reload(WatchedPtr watched);
    void set_gauge(std::string_view name, std::string_view help, const TlsUse& use, int64_t value);
    void publish(const TlsUse& use, const StoreState* state, bool has_failed);
    void log_conditions();

    const broker::Services& services_;
    KeyRenewal* const renewal_;
    const broker::KeySources sources_;
    /// The configuration names other controllers.
    const bool has_peers_;
    /// The first is for the listeners.
    std::list<StoreReader> readers_;
    std::vector<WatchedPtr> watched_;
    std::list<LoginProbe> probes_;
    /// The logins in the metadata, by mirror.
    std::map<std::string, std::string> stored_logins_;
    std::map<std::string, Gauge*> gauges_;
    /// When each present condition is logged again.
    std::map<std::string, Instant> next_warnings_;
    Settings settings_;
    bool has_new_settings_ = false;
    bool has_joined_ = false;
    bool is_watching_ = false;
    Event wake_;
    Background background_;
};

}  // namespace ottla::node
