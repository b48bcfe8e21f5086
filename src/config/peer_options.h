// SPDX-License-Identifier: Apache-2.0
// The options of this node's connections to other nodes: its identity there, and the configured setup timeouts.
#pragma once

#include "base/interval.h"
#include "base/settings/network.h"
#include "client/connection.h"
#include "config/node_facts.h"

namespace ottla::broker {

inline client::ConnectionOptions peer_options(const PeerIdentity& identity,
                                              const Settings& settings) {
    const client::SetupTimeout setup{
        .first = interval_of(settings.number(setting::kSocketConnectionSetupTimeoutMs)),
        .max = interval_of(settings.number(setting::kSocketConnectionSetupTimeoutMaxMs))};
    return {.tls = identity.tls, .sasl = identity.sasl, .setup = setup};
}

}  // namespace ottla::broker
