// SPDX-License-Identifier: Apache-2.0
// Directory ids that name no directory (KIP-858). They are small numbers, which no formatted directory has.
// A replica whose directory is migrating or unassigned counts as online; one whose directory is lost cannot lead,
// under Apache Kafka's controller as under ours.
// pure
#pragma once

#include <algorithm>

#include "ottla/types.h"

namespace ottla::metadata {

inline constexpr Uuid kMigratingDirectory{};
inline constexpr Uuid kUnassignedDirectory{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
inline constexpr Uuid kLostDirectory{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}};

inline bool is_reserved_directory(const Uuid& directory) {
    return std::all_of(directory.bytes.begin(), directory.bytes.end() - 1,
                       [](uint8_t byte) { return byte == 0; });
}

}  // namespace ottla::metadata
