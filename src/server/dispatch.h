// SPDX-License-Identifier: Apache-2.0
// Dispatch: from a frame to the row of server/api_table.cc that answers it. Walk A, step 3.
// A request that this broker does not understand closes the connection without an answer, as Kafka
// does; only ApiVersions in an unknown version is answered, in version 0, so that the client can
// ask again (traps 1, 2). The body is decoded by the row, records stay slices of the frame. The listener of
// controllers has a table of its own.
#pragma once

#include "server/context.h"
#include "server/traffic.h"

namespace ottla::server {

class Dispatch final : public Dispatcher {
public:
    /// With an office it serves a controller listener.
    explicit Dispatch(broker::Shard& shard, ControllerOffice* office = nullptr)
        : shard_(shard), office_(office), traffic_(shard.metrics(), office) {}

    Result<Request> admit(const Session& session, Buffer frame) override;
    broker::RequestClass classify(const Session& session, std::span<const std::byte> head) override;
    Task<Answer> serve(Session& session, Request request) override;
    void left(const Session& session) override;
    Task<> forget(Session& session) override;
    [[nodiscard]] Traffic& traffic() { return traffic_; }

private:
    [[nodiscard]] broker::RequestClass class_of(const Session& session,
                                                protocol::ApiKey key,
                                                int16_t version,
                                                std::span<const std::byte> body) const;

    broker::Shard& shard_;
    ControllerOffice* const office_;
    Traffic traffic_;
};

}  // namespace ottla::server
