// SPDX-License-Identifier: Apache-2.0
// Another node, as a test wants it: listens, and answers each request with what `answer` says, in order.
#pragma once

#include <vector>

#include "ottla/ports.h"
#include "protocol/api_versions.h"
#include "protocol/frame.h"

namespace ottla::peers {

class ScriptedPeer {
public:
    ScriptedPeer(Ports ports, Endpoint at) : ports_(ports), at_(std::move(at)) {}
    virtual ~ScriptedPeer() = default;

    Task<> serve() {
        auto listening = ports_.transport.listen(at_, 5);
        CHECK(listening.has_value(), "the port is free");
        const std::unique_ptr<Listener> listener = *std::move(listening);
        while (true) {
            auto stream = co_await listener->accept();
            if (!stream) co_return;
            ports_.runtime.spawn(talk(*std::move(stream)));
        }
    }

protected:
    /// How long the response that `answer` returns is held back.
    Duration delay_{};
    using ApiVersion = protocol::ApiVersionsResponse::ApiVersion;
    [[nodiscard]] virtual std::vector<ApiVersion> versions() const = 0;
    /// A whole frame; nothing: it hangs up.
    virtual Chain answer(const protocol::RequestHeader& header, const Buffer& body) = 0;

private:
    Task<> talk(std::unique_ptr<Stream> stream) {
        protocol::FrameReader reader(1 << 20);
        while (true) {
            const auto bytes = co_await stream->read();
            std::vector<Buffer> frames;
            if (!bytes || !reader.feed(*bytes, frames)) break;
            bool hangs_up = false;
            for (const Buffer& frame : frames) {
                const Chain said = answer_frame(frame);
                hangs_up = said.empty();
                if (hangs_up) break;
                if (delay_ > Duration())
                    (void)co_await ports_.runtime.sleep_for(std::exchange(delay_, {}));
                (void)co_await stream->write(said);
            }
            if (hangs_up) break;
        }
        stream->close();
    }

    Chain answer_frame(const Buffer& frame) {
        protocol::Reader in(frame);
        const auto header = protocol::decode_request_header(in).value();
        const Buffer body = frame.slice(in.position(), in.remaining());
        if (header.request_api_key != static_cast<int16_t>(protocol::ApiKey::api_versions)) {
            return answer(header, body);
        }
        protocol::ApiVersionsResponse response;
        response.api_keys = versions();
        return protocol::response_frame(header.correlation_id, 3, response);
    }

    Ports ports_;
    const Endpoint at_;
};

}  // namespace ottla::peers
