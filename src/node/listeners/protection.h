// SPDX-License-Identifier: Apache-2.0
// Protection that a configuration asks for: an authorizer, encrypted or authenticated listeners. A node that could
// not give it refuses to start, because whoever wrote the setting relies on it. Settings that only tune protection
// change nothing where it is off, here as in Kafka: they are named in one line of the log.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/node_facts.h"
#include "config/tls_settings.h"

namespace ottla::node {

/// Those that this node serves, and those at which it reaches other nodes.
std::vector<std::string> listeners_in_use(const Settings& settings);

/// invalid_config names the setting, what would be missing and what to do. `listeners`: those that are served.
Status check_protection(const Settings& settings,
                        std::span<const broker::ListenerConfig> listeners);

/// The same of what only this node's own configuration says for certain: in a cluster's dynamic one it may be
/// a remnant of listeners that are not here.
Status check_own_protection(const Settings& settings);
/// `found`: the same with what the cluster's dynamic configuration adds. The listeners of the file keep their
/// protocols, so both have to say the same of them.
Status check_found_protection(const Settings& configured, const Settings& found);

/// Fills in how listeners are protected and what this node shows to others. `files`: those of broker::key_files.
Status read_protection(broker::NodeFacts& facts, const broker::KeyFiles& files);

/// Whether this process can carry out the logins of that listener. Warns of unsecured tokens.
Status check_authentication(const std::string& listener,
                            const broker::ListenerProtection& protection,
                            ExternalAuth* external,
                            Logger& log);
/// After read_protection: gives listeners and logins what they need of the process, and checks the keytabs.
Status attach_authentication(broker::NodeFacts& facts, ExternalAuth* external, Logger& log);

/// ssl.*, sasl.*, an authorizer's own settings and the like.
bool tunes_protection(std::string_view name);

/// Those of them that are set explicitly although what they tune is off, in order.
std::vector<std::string> tuned_protection(const Settings& settings);

}  // namespace ottla::node
