// SPDX-License-Identifier: Apache-2.0
// ottla broker drain ID --log-dir DIR: empties one log directory into the others of its broker.
#pragma once

#include <string>

#include "app/cli/moving.h"
#include "base/departure.h"

namespace ottla::app {

/// With `options.execute` it cordons the directory and moves its replicas, and the broker moves its trash.
Task<Status> drain_directory(Session session,
                             departure::Place place,
                             MoveWish options,
                             bool accepts_loss);

/// After a change of cordoned.log.dirs: says what the cordoned directories of the broker still have.
Task<> report_cordon(Session session, int32_t broker);

}  // namespace ottla::app
