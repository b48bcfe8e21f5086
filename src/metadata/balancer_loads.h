// SPDX-License-Identifier: Apache-2.0
// The topic resources with the balancer's loads (controller/balancer/stored_loads.h). They are
// measurements, so the backup leaves them out.
// pure
#pragma once

#include <string_view>

namespace ottla::metadata {

inline constexpr std::string_view kBalancerLoadPrefix = "#load/";

}  // namespace ottla::metadata
