// SPDX-License-Identifier: Apache-2.0
// The APIs that read partitions: Fetch, ListOffsets and OffsetForLeaderEpoch.
#pragma once

#include <span>

#include "protocol/list_offsets.h"
#include "protocol/offset_for_leader_epoch.h"
#include "server/api_table.h"
#include "server/context.h"

namespace ottla::broker {
class Fetch;
}  // namespace ottla::broker

namespace ottla::server {

using FetchContext = FeatureContext<broker::Fetch>;

std::span<const ApiHandler> fetch_apis();

Task<protocol::ListOffsetsResponse> handle_list_offsets(FetchContext context,
                                                        protocol::ListOffsetsRequest request);
Task<protocol::OffsetForLeaderEpochResponse> handle_offset_for_leader_epoch(
    FetchContext context, protocol::OffsetForLeaderEpochRequest request);
/// Takes the body as it came: most fetches repeat the one before, and are not decoded.
Task<Answer> serve_fetch(Context context, Buffer body);

}  // namespace ottla::server
