// SPDX-License-Identifier: Apache-2.0
// The options of this node's connections to other nodes: its identity there, and the configured setup timeouts.
#pragma once

#include <string_view>

#include "base/interval.h"
#include "base/settings/network.h"
#include "client/connection.h"
#include "config/node_facts.h"

namespace ottla::broker {

/// The client id of a broker's own requests to another broker (server::is_internal).
inline constexpr std::string_view kInternalClientId = "ottla-internal";

inline client::ConnectionOptions peer_options(const PeerIdentity& identity,
                                              const Settings& settings) {
    const client::SetupTimeout setup{
        .first = interval_of(settings.number(setting::kSocketConnectionSetupTimeoutMs)),
        .max = interval_of(settings.number(setting::kSocketConnectionSetupTimeoutMaxMs))};
    return {.tls = identity.tls, .sasl = identity.sasl, .setup = setup};
}

}  // namespace ottla::broker
