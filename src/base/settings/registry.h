// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in registry.cc.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr ListKey kOttlaHttpLoginListeners{"ottla.http.login.listeners"};
inline constexpr NumberKey kOttlaHttpMaxConnections{"ottla.http.max.connections"};
inline constexpr TextKey kOttlaRestListener{"ottla.rest.listener"};
inline constexpr TextKey kSchemaCompatibilityLevel{"schema.compatibility.level"};
inline constexpr FlagKey kSchemaRegistryAllowAnonymous{"schema.registry.allow.anonymous"};
inline constexpr TextKey kSchemaRegistryListener{"schema.registry.listener"};

}  // namespace ottla::setting
