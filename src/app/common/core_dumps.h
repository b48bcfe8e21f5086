// SPDX-License-Identifier: Apache-2.0
// Keeps the memory of this process, with its passwords, keys and records, out of core files.
#pragma once

namespace ottla::app {

void disable_core_dumps();

}  // namespace ottla::app
