// SPDX-License-Identifier: Apache-2.0
// The part of a cluster's metadata that a backup keeps, as a list of Kafka's metadata records.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "metadata/backup.h"
#include "metadata/delta.h"
#include "ottla/buffer.h"
#include "ottla/settings.h"

namespace ottla::remote {

/// metadata::kBackupResource has this key in a cluster that must never write to its store.
inline constexpr std::string_view kRehearsalKey = "rehearsal";
bool is_rehearsal(const metadata::MetadataImage& image);

/// The broker settings in effect that decide how long records are kept. They may come from a file that is lost
/// with the disks.
metadata::ConfigValues retention_settings(const Settings& settings);
/// Where brokers differ, the value that keeps more.
metadata::ConfigValues longest_retention(const std::map<BrokerId, metadata::ConfigValues>& brokers);

struct SavedMetadata {
    Buffer records;
    Buffer secrets;  ///< SCRAM credentials and delegation tokens
    uint32_t secret_count = 0;
};

/// Leaves out the ISRs, the controllers, and the broker settings that are passwords or belong to one machine.
SavedMetadata save_metadata(const metadata::MetadataImage& image);
Status replay_saved_metadata(const Buffer& records, metadata::MetadataDelta& delta);

}  // namespace ottla::remote
