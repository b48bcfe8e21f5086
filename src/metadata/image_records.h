// SPDX-License-Identifier: Apache-2.0
// The records that describe an image, one at a time. A list of them all can be larger than the
// image itself.
// pure
#pragma once

#include <functional>

#include "metadata/image.h"
#include "protocol/metadata_records.h"

namespace ottla::metadata {

using RecordVisitor = std::function<void(protocol::MetadataRecord)>;

/// In the order of Kafka's snapshots.
void for_each_record(const MetadataImage& image, const RecordVisitor& visit);

}  // namespace ottla::metadata
