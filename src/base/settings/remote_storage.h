// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in remote_storage.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kRemoteLogStorageSystemEnable{"remote.log.storage.system.enable"};

}  // namespace ottla::setting
