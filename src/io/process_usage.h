// SPDX-License-Identifier: Apache-2.0
// The CPU time, memory and descriptors of this process, from the kernel.
#pragma once

#include "base/process_stats.h"

namespace ottla::io {

ProcessUsage read_process_usage();

}  // namespace ottla::io
