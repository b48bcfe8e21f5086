// SPDX-License-Identifier: Apache-2.0
// What `ottla storage close DIR...` does: an unclean stop is finished offline, so that Apache Kafka can open
// the directories.
//
// All are recovered before any is closed: a log whose move between two of them was cut off behind its commit
// is in both, and only together they tell which one is the log (interrupted_moves.h). What an unclean stop
// left of a copy goes. not_found, and nothing made there, where no log directory is; errors name their directory.
#pragma once

#include <string>
#include <vector>

#include "ottla/ports.h"
#include "ottla/task.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

struct CloseOptions {
    /// A directory that cannot be replayed is salvaged (salvage.h). Afterwards no directory counts as complete.
    bool accepts_loss = false;
    /// Receives a line about each thing that is set aside or given up, also if the call fails.
    std::vector<std::string>* warnings = nullptr;
};

Task<Status> close_directories(Ports ports,
                               std::vector<std::string> paths,
                               StorageSettings settings = {},
                               CloseOptions options = {});

}  // namespace ottla::storage
