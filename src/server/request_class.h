// SPDX-License-Identifier: Apache-2.0
// RequestClass: which share of a shard's request memory a request uses. A request only waits for
// requests of the classes before its own, so no class can deadlock on another. pure
#pragma once

#include <cstddef>
#include <cstdint>

namespace ottla::broker {

enum class RequestClass : uint8_t {
    /// Requests of followers and of the metadata quorum. They wait only for the disk.
    replication,
    /// Other requests between nodes: transaction markers and verification, heartbeats, AlterPartition.
    internal,
    /// Client requests other than Produce and Fetch.
    general,
    /// Consumer fetches, which wait for as long as the client asks.
    fetch,
    produce,
};
inline constexpr size_t kRequestClasses = 5;

constexpr bool is_between_nodes(RequestClass request_class) {
    return request_class == RequestClass::replication || request_class == RequestClass::internal;
}

}  // namespace ottla::broker
