// SPDX-License-Identifier: Apache-2.0
// The Produce API: its row of the API table, and its handler.
#pragma once

#include <span>

#include "protocol/produce.h"
#include "server/api_table.h"
#include "server/context.h"

namespace ottla::broker {
class Produce;
}  // namespace ottla::broker

namespace ottla::server {

using ProduceContext = FeatureContext<broker::Produce>;

std::span<const ApiHandler> produce_apis();

/// A row of its own: acks=0 is not answered, its error closes the connection.
Task<Answer> serve_produce(Context context, Buffer body);
Task<protocol::ProduceResponse> handle_produce(ProduceContext context,
                                               protocol::ProduceRequest request);

}  // namespace ottla::server
