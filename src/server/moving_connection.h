// SPDX-License-Identifier: Apache-2.0
// MovingConnection: a client's connection between the shard that it left and the one that does its work
// (shard_affinity.h). It leaves when every request that it has started is answered, and takes along what it has
// read beyond those. So the client sees the same responses in the same order, and keeps its login, its TLS session and
// its fetch session.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/frame.h"
#include "server/request.h"

namespace ottla::server {

struct MovingConnection {
    ShardIndex target;
    std::unique_ptr<DetachedStream> stream;
    /// Requests that were read and not started, and the beginning of the next one.
    std::vector<Buffer> frames;
    protocol::FrameReader reader;

    // Of its Session.
    std::string listener;
    std::string principal;
    bool is_by_token = false;
    bool is_librdkafka = false;
    std::string software_name;
    std::string software_version;
    Instant since;
    std::optional<Authentication::Login> login;
    std::unique_ptr<PortableState> fetch_session;
    std::unique_ptr<CloseListener> share_sessions;
    ShardAffinity affinity;
};

/// Decides whether a shard takes one more connection.
class MoveGate {
public:
    virtual Task<bool> has_capacity_on(ShardIndex target) = 0;

protected:
    ~MoveGate() = default;
};

}  // namespace ottla::server
