// SPDX-License-Identifier: Apache-2.0
// How `ottla doctor` judges what it has measured. pure
#pragma once

#include "app/cli/findings.h"
#include "health/cluster.h"

namespace ottla::app {

/// What is broken is a problem, and what is weak a warning.
Finding finding_of(const health::Check& check);
Finding finding_of(const health::Condition& condition);

Finding certificate_finding(const health::Certificate& certificate);
/// The controller read its clock between `sent` and `received` of this machine's clock, all in ms.
Finding judge_clock(int32_t controller, int64_t its_time, int64_t sent, int64_t received);
Finding judge_disk(int32_t broker,
                   std::string_view directory,
                   int64_t total_bytes,
                   int64_t usable_bytes);
Finding judge_file_limit(int32_t broker, int64_t limit, int64_t replicas);

}  // namespace ottla::app
