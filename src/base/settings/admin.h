// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in admin.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr TextKey kOttlaHttpsListener{"ottla.https.listener"};

/// The name by which `listener.name.https.ssl.*` settings refer to ottla.https.listener.
inline constexpr std::string_view kHttpsListenerName = "HTTPS";

}  // namespace ottla::setting
