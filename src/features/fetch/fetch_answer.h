// SPDX-License-Identifier: Apache-2.0
// What a partition answered to a fetch, in the words of the protocol.
#pragma once

#include "protocol/fetch.h"
#include "replication/partition.h"

namespace ottla::server {

/// Everything but the aborted transactions; takes the records.
void put_answer(protocol::FetchResponse::PartitionData& answer,
                replication::FetchAnswer& found,
                int16_t version);

}  // namespace ottla::server
