// SPDX-License-Identifier: Apache-2.0
// The offline command `ottla quorum recover`.
#pragma once

#include "app/common/arguments.h"

namespace ottla::app {

/// Takes the words behind `recover`, and returns the exit code.
int recover_command(Arguments arguments);

}  // namespace ottla::app
