// SPDX-License-Identifier: Apache-2.0
// Dispatch: from a frame to the row of the API table that serves it.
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
    explicit Dispatch(Frontend& frontend, ControllerOffice* office = nullptr)
        : frontend_(frontend),
          office_(office),
          apis_(frontend.apis(office != nullptr)),
          traffic_(frontend.services().metrics, apis_, office != nullptr) {}

    Result<Request> admit(const Session& session, Buffer frame) override;
    broker::RequestClass classify(const Session& session, std::span<const std::byte> head) override;
    Task<Duration> charge(Session& session, const Request& request) override;
    Task<Answer> serve(Session& session, Request request) override;
    void handshake_failed(const Session& session) override;
    void left(const Session& session) override;
    Task<> forget(Session& session) override;
    [[nodiscard]] Traffic& traffic() { return traffic_; }

private:
    [[nodiscard]] broker::RequestClass class_of(const Session& session,
                                                protocol::ApiKey key,
                                                int16_t version,
                                                std::span<const std::byte> body) const;

    Frontend& frontend_;
    ControllerOffice* const office_;
    const ApiTable& apis_;
    Traffic traffic_;
};

}  // namespace ottla::server
