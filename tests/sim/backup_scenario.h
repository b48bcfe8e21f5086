// SPDX-License-Identifier: Apache-2.0
// Scripted runs with the nodes and the checks of the scenario `backup`.
#pragma once

#include <cstdint>
#include <string>

namespace ottla::sim {

enum class CollectorWork : uint8_t { erase_extents, erase_many_packs, delete_packs, read_points };

/// Gives the backup's collector more than a minute of this work. A record that is produced meanwhile
/// must be restorable after 30 s, and the work must end. Returns the violation, or an empty string.
std::string restore_during_collection(CollectorWork work);

}  // namespace ottla::sim
