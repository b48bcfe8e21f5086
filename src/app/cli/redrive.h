// SPDX-License-Identifier: Apache-2.0
// ottla group redrive: appends the records of a share group's dead letters to their partitions again, at least once.
// How far it has come is kept in the offsets of the consumer group GROUP.redrive, so a repeated command continues.
#pragma once

#include <memory>

#include "app/cli/cli.h"

namespace ottla::app {

Result<std::unique_ptr<Command>> read_redrive(Arguments& arguments);

}  // namespace ottla::app
