// SPDX-License-Identifier: Apache-2.0
// What the metadata says about the backup in the remote store. It is in a hidden topic resource, so no
// topic shows it, and Kafka ignores it.
// pure
#pragma once

#include <cstdint>
#include <string_view>

namespace ottla::metadata {

inline constexpr std::string_view kBackupResource = "#backup";
/// The default of ottla.backup.continuous, which a new cluster gets.
inline constexpr std::string_view kBackupDefaultContinuous = "default.continuous";
/// Of ottla.version: the node reads restore points of format 2, and knows ottla.backup.enable.
inline constexpr int16_t kContinuousBackupLevel = 4;
/// The broker confirms the backups of idle partitions, and its barriers wait for all partitions.
inline constexpr int16_t kConfirmedBackupLevel = 5;

}  // namespace ottla::metadata
