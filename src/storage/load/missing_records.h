// SPDX-License-Identifier: Apache-2.0
// Records whose segment files were removed or cut short while the broker was stopped (docs/adr/0270).
//
// The load puts a placeholder segment in their place, so the log keeps its start and its end, and the evidence outlasts a
// restart. A placeholder is a corrupt segment to all readers. It goes with a truncation, or with the log start.
#pragma once

#include <optional>
#include <string_view>

#include "storage/log/log.h"

namespace ottla::storage {

/// With this file in its folder, the next load gives up a log's missing records although it has other replicas.
inline constexpr std::string_view kAcceptLossFile = "accept-loss";

/// From the first missing record to behind the last one.
struct MissingRecords {
    Offset first{0};
    Offset end{0};
    /// False: a leader epoch may have begun among them that only their batches had.
    bool has_known_epochs = true;
};

/// It takes constant time if the log has no damage.
std::optional<MissingRecords> missing_records(Log& log);

}  // namespace ottla::storage
