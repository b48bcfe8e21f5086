// SPDX-License-Identifier: Apache-2.0
// Decision: what a decide function answers - records for the metadata log and the response that is
// released when they are committed. A decision without records still waits: what it read may not be
// committed yet (one rule for reads and writes, DESIGN 9).
// pure
#pragma once

#include <string>
#include <vector>

#include "protocol/metadata_records.h"

namespace ottla::controller {

template <class Response>
struct Decision {
    std::vector<protocol::MetadataRecord> records;
    Response response;
    /// The records take effect together (decision_batches.h). Otherwise any prefix that a crash leaves makes sense.
    bool atomic = true;
    /// Why a registration was refused, for the controller's log: the response has no field for it.
    std::string warning{};
};

/// What one request may ask for, as in Kafka: more is refused instead of filling a batch.
inline constexpr size_t kMaxRecordsPerRequest = 10'000;

}  // namespace ottla::controller
