// SPDX-License-Identifier: Apache-2.0
// What `ottla restore` prints: up to where each partition comes back.
#pragma once

#include <string>
#include <vector>

#include "app/common/output.h"
#include "app/restore/restore_plan.h"

namespace ottla::app::restore {

Rows report_of(const RestorePlan& plan);
/// A warning for each way in which the backup does not have all records of some topics.
std::vector<std::string> excluded_topics(const RestorePlan& plan);

}  // namespace ottla::app::restore
