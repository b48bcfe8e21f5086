// SPDX-License-Identifier: Apache-2.0
// What the active controller writes first in a new metadata history. Brokers and clients may have
// used leader epochs and producer ids that only the lost metadata knew, so both skip ahead. Tiered
// topics in the trash stop expiring.
//
// The producer ids come last, and their new start follows from the history's id. So an image shows
// whether this has been done, with records that Kafka has too.
// pure
#pragma once

#include <cstdint>
#include <vector>

#include "metadata/delta.h"

namespace ottla::controller {

[[nodiscard]] bool has_recovery_records(const metadata::MetadataImage& image, int64_t history_id);
/// `quorum_epoch` is above those of earlier recoveries, also if the image descends from none.
std::vector<protocol::MetadataRecord> recovery_records(const metadata::MetadataImage& image,
                                                       int64_t history_id,
                                                       LeaderEpoch quorum_epoch);

}  // namespace ottla::controller
