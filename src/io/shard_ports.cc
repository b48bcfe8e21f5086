// SPDX-License-Identifier: Apache-2.0
#include "io/shard_ports.h"

#include <unistd.h>

#include <cerrno>

#include "io/posix_error.h"

namespace ottla::io {

namespace {

/// The kernel draws ports at random: all of them miss once in nine million times.
constexpr uint32_t kDrawsPerShard = 16;

Result<int> open_socket(int family) {
    const int descriptor = ::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return std::unexpected(socket_error("socket", errno));
    return descriptor;
}

/// The port that the kernel chose; 0: none.
uint16_t bind_anywhere(int descriptor, const SocketAddress& peer) {
    SocketAddress any{.size = peer.size};
    any.storage.ss_family = peer.storage.ss_family;
    if (::bind(descriptor, any.get(), any.size) != 0) return 0;
    // A node of this machine that is down may have listened there, and has to be able to again.
    const int on = 1;
    ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    return local_endpoint(descriptor).port;
}

}  // namespace

std::optional<ShardIndex> shard_named_by(uint16_t source_port, uint32_t shard_count) {
    if (source_port % 2 == 0) return std::nullopt;
    return ShardIndex{source_port / 2U % shard_count};
}

Result<int> open_socket_of(ShardIndex shard, uint32_t shard_count, const SocketAddress& peer) {
    const bool is_data_shard = shard.value() < shard_count;
    const uint32_t draws = is_data_shard && shard_count > 1 ? kDrawsPerShard * shard_count : 0;
    // From that one, with nobody listening, a socket would connect to itself.
    const uint16_t peer_port = to_endpoint(peer).port;
    for (uint32_t i = 0; i < draws; ++i) {
        TRY(const int descriptor, open_socket(peer.family()));
        const uint16_t port = bind_anywhere(descriptor, peer);
        if (port != peer_port && shard_named_by(port, shard_count) == shard) return descriptor;
        ::close(descriptor);
        if (port == 0) break;
    }
    return open_socket(peer.family());
}

}  // namespace ottla::io
