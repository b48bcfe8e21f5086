// SPDX-License-Identifier: Apache-2.0
// What `ottla restore` prints: up to where each partition comes back.
#pragma once

#include "app/common/output.h"
#include "app/restore/restore_plan.h"

namespace ottla::app::restore {

Rows report_of(const RestorePlan& plan);

}  // namespace ottla::app::restore
