// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in quotas.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kControllerQuotaWindowNum{"controller.quota.window.num"};
inline constexpr NumberKey kControllerQuotaWindowSizeSeconds{
    "controller.quota.window.size.seconds"};
inline constexpr NumberKey kQuotaWindowNum{"quota.window.num"};
inline constexpr NumberKey kQuotaWindowSizeSeconds{"quota.window.size.seconds"};

}  // namespace ottla::setting
