// SPDX-License-Identifier: Apache-2.0
// Finds the logs of a torn copy. A program that copies a running node reads each file at another time, so a segment
// may lack records that a later catalogue calls synced, and that the journal has dropped for that reason.
//
// No crash leaves such a segment. Errors: corrupt, which names it.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "ottla/ports.h"
#include "storage/load/found_log.h"

namespace ottla::storage {

/// Where the valid batches at the front of a segment file end.
struct ValidPrefix {
    enum class Rest : uint8_t {
        none,
        unwritten,  ///< The file ends inside a batch, or has zeros in place of one.
        corrupt,
    };
    uint64_t bytes = 0;
    Offset end{0};
    Rest rest = Rest::none;
    LeaderEpoch last_epoch = kNoLeaderEpoch;
};
Task<Result<ValidPrefix>> find_valid_prefix(FileSystem& files, std::string path, Offset base);

/// Runs after the replay. In a known copy it reads the newest segments of every log. A copy that keeps modification times
/// looks like a crash, so then it compares only the sizes of the logs that were written last.
Task<Status> check_not_torn(Ports ports, std::span<const FoundLog> logs, bool is_known_copy);

}  // namespace ottla::storage
