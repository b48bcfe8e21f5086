// SPDX-License-Identifier: Apache-2.0
// The part of `find_differences` that says where the groups resume after a switch.
// pure
#pragma once

#include "features/mirroring/findings/findings.h"

namespace ottla::mirroring {

Findings find_group_differences(const MirrorView& view);

}  // namespace ottla::mirroring
