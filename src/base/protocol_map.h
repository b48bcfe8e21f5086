// SPDX-License-Identifier: Apache-2.0
// Which security protocol a listener has, by listener.security.protocol.map. Names and protocols
// are compared in upper case, and the last entry for a name wins, as in Kafka. pure
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla {

/// Protocols by listener. invalid_config names an entry that is not NAME:PROTOCOL.
Result<std::map<std::string, std::string>> parse_protocol_map(std::string_view text);

/// PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener that the map lacks has the protocol that
/// it is named after. Without a map, a controller listener is PLAINTEXT, but only while no listener
/// is SSL or SASL: otherwise it is invalid_config, since it would bypass their protection.
Result<std::string> listener_protocol(const Settings& settings, std::string_view listener);

}  // namespace ottla
