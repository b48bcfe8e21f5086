// SPDX-License-Identifier: Apache-2.0
// Compaction leaves batches without records, from which replicas learn leader epochs and producers
// (storage/upkeep/batch_filter.h). Consumers do not get them: kafka-go and KafkaJS stop, skip records or crash there.
// The exception is the last readable batch, without which a consumer's position would never reach the end.
// pure
#pragma once

#include "ottla/buffer.h"

namespace ottla::replication {

/// Does not read a mapped file, because storage maps no range that has an empty batch.
bool has_empty_batch(const Chain& batches);
Chain without_empty_batches(const Chain& batches, bool keeps_last);

}  // namespace ottla::replication
