// SPDX-License-Identifier: Apache-2.0
// The part of a cluster's metadata that a backup keeps, as a list of Kafka's metadata records.
// pure
#pragma once

#include <cstdint>

#include "metadata/delta.h"
#include "ottla/buffer.h"

namespace ottla::remote {

struct SavedMetadata {
    Buffer records;
    Buffer secrets;  ///< SCRAM credentials and delegation tokens
    uint32_t secret_count = 0;
};

/// Leaves out the ISRs, the controllers, and the broker settings that are passwords or belong to one machine.
SavedMetadata save_metadata(const metadata::MetadataImage& image);
Status replay_saved_metadata(const Buffer& records, metadata::MetadataDelta& delta);

}  // namespace ottla::remote
