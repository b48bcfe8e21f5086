// SPDX-License-Identifier: Apache-2.0
// What a start knows of each log before anybody opens it: from the catalogues and the journals; where they
// say nothing, as behind Kafka, from the checkpoint files and the log's own folder.
#pragma once

#include <span>
#include <vector>

#include "storage/directory/directory_state.h"
#include "storage/directory/kept_log.h"
#include "storage/directory/known_logs.h"
#include "storage/load/found_log.h"

namespace ottla::storage {

class Recovery;

/// LogDirectory describes each list.
struct FoundLogs {
    std::vector<FoundLog> logs;
    std::vector<FoundLog> absent;
    std::vector<FoundCopy> copies;
    std::vector<KeptLog> kept;
};

/// After the replay. A damaged file is noted in `state`.
Task<Result<FoundLogs>> find_logs(Ports ports,
                                  DirectoryState& state,
                                  const KnownLogs& known,
                                  const Recovery& recovery);
std::vector<LogCheckpoint> checkpoints_of(std::span<const FoundLog> logs);

}  // namespace ottla::storage
