// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings that the container image derives from its variables. Their rows
// are in network.cc and requests.cc.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr TextKey kOttlaCreateTopics{"ottla.create.topics"};
inline constexpr ListKey kOttlaDialledListeners{"ottla.dialled.listeners"};

}  // namespace ottla::setting
