// SPDX-License-Identifier: Apache-2.0
// The source port of a connection between two nodes names the shard that opened it, and the other node serves it on
// its shard of that number: there the partitions lie that a follower asks for (ADR 101).
//
// Only odd ports name a shard: Linux gives even ones to whoever connects without binding, as Kafka's clients do. It is
// a wish and no more: where a port is rewritten on the way, the connection is served like any other.
#pragma once

#include <cstdint>
#include <optional>

#include "io/net_address.h"

namespace ottla::io {

std::optional<ShardIndex> shard_named_by(uint16_t source_port, uint32_t shard_count);

/// A non-blocking socket from which to connect to `peer`; the caller owns it. Its port, one of the kernel's ephemeral
/// ones, names `shard` if there are several shards and such a port is to be had.
Result<int> open_socket_of(ShardIndex shard, uint32_t shard_count, const SocketAddress& peer);

}  // namespace ottla::io
