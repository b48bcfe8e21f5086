// SPDX-License-Identifier: Apache-2.0
// Settings of one listener, and perhaps of one SASL mechanism there; without one of its own a listener has what is
// set for all of them:
//
//   ssl.keystore.location                                    of all listeners
//   listener.name.inside.ssl.keystore.location               of INSIDE
//   listener.name.inside.scram-sha-256.sasl.jaas.config      of SCRAM-SHA-256 at INSIDE
//
// They are kept and checked like the settings that they are named after (ottla/settings.h). pure
#pragma once

#include "ottla/settings.h"

namespace ottla {

/// The row that such a name is about; null for other names, and for settings that no listener has alone.
const Setting* find_listener_setting(std::string_view name);

/// Does it name the key store or trust store of one listener? Those may change while a node runs (KIP-226).
bool is_listener_store_setting(std::string_view name);

/// Does it name a setting of one of the `listeners` in `settings` that cannot change while that listener is open?
/// Those are all but its stores and its connection limits.
bool is_fixed_listener_setting(const Settings& settings, std::string_view name);

/// "listener.name.inside." for INSIDE.
std::string listener_prefix(std::string_view listener);

/// Is it set for this listener alone?
bool has_own_text(const Settings& settings, std::string_view listener, TextKey key);

/// `listener` and `mechanism` however they are written; nothing when it is set nowhere and has no default.
std::optional<std::string> listener_text(const Settings& settings,
                                         std::string_view listener,
                                         TextKey key);
std::optional<std::string> mechanism_text(const Settings& settings,
                                          std::string_view listener,
                                          std::string_view mechanism,
                                          TextKey key);

}  // namespace ottla
