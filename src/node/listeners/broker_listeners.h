// SPDX-License-Identifier: Apache-2.0
// BrokerListeners: the listeners for clients, as the setting `listeners` says at the start and after a dynamic change
// (KIP-226), and what the broker advertises for them.
//
// The inter-broker listener, controller listeners and those in advertised.listeners stay as the configuration file has
// them. A listener keeps the protocol that it was opened with. One that cannot be opened is tried again.
// Belongs to shard 0; stop it before the server.
#pragma once

#include <string>
#include <vector>

#include "config/node_facts.h"
#include "contracts/node_view.h"
#include "node/listeners/certificates.h"
#include "node/membership/node_registration.h"
#include "server/server.h"
#include "shard/metadata_view.h"

namespace ottla::node {

class BrokerListeners final : private broker::SettingsWatcher {
public:
    BrokerListeners(const broker::Services& services,
                    server::Server& server,
                    Certificates& certificates,
                    NodeRegistration& node);

    /// Binds those of the configuration file.
    Task<Status> open();
    /// Once the broker has joined: applies the dynamic settings, and follows them from then on.
    Task<> follow();
    Task<> stop();

    /// Why the listeners are not as the setting says; empty if they are.
    [[nodiscard]] const std::string& failure() const { return failure_; }
    [[nodiscard]] std::vector<AdvertisedListener> bound() const;
    /// advertised.listeners, else where it listens. As in Kafka, an empty host is the machine's name.
    [[nodiscard]] std::vector<AdvertisedListener> advertised() const;
    [[nodiscard]] broker::Protections protections() const;

private:
    struct Open {
        broker::ListenerConfig config;
        Endpoint bound;
        metadata::SecurityProtocol protocol{};
        /// Null for a listener of the configuration file.
        broker::ListenerProtectionPtr added{};
    };

    // broker::SettingsWatcher
    void settings_changed(const Settings& settings) override;
    Task<Status> check_settings(Settings proposed) override;

    /// The broker's listeners in `settings`, unless they change what has to stay.
    [[nodiscard]] Result<std::vector<broker::ListenerConfig>> wanted_by(
        const Settings& settings) const;
    [[nodiscard]] const Open* find(std::string_view name) const;
    Task<Result<broker::ListenerProtectionPtr>> read_protection_of(broker::ListenerConfig listener,
                                                                   Settings settings);
    Task<Status> add(broker::ListenerConfig listener, Settings settings);
    Task<> reconcile();
    Task<> watch();

    Ports ports_;
    Logger& log_;
    const broker::NodeFacts& config_;
    const broker::MetadataView& metadata_;
    server::Server& server_;
    Certificates& certificates_;
    NodeRegistration& node_;
    std::vector<Open> open_;
    /// Why the last attempt failed; empty if it did not.
    std::string failure_;
    bool has_new_settings_ = false;
    bool is_stopping_ = false;
    Event wake_;
    Gate inside_;
};

}  // namespace ottla::node
