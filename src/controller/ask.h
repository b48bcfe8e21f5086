// SPDX-License-Identifier: Apache-2.0
// ControllerAsk: a request to the active controller, as its bytes, so that it is the same whether the
// controller runs in this process or answers over the wire; and Asker, for whom it is made.
// pure
#pragma once

#include <string>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "protocol/api_key.h"
#include "protocol/codec.h"
#include "protocol/wire.h"

namespace ottla::controller {

/// The controller judges whoever asked, not the broker that passes the request on (KIP-590).
struct Asker {
    std::string principal_type = "User";
    std::string principal = "ANONYMOUS";
    std::string client_id;
    /// Its address, as the broker saw it.
    std::string host;
    /// The node that this very process is: its older incarnation cannot be alive any more.
    bool is_this_process = false;
    /// When its connection was made: tells the older of two.
    Instant connected{};
};

struct ControllerAsk {
    protocol::ApiKey key{};
    int16_t version = 0;
    /// Without header.
    Buffer body;
    Asker asker;
    /// Never sent twice, and the result does not wait for this node's metadata. Any error means that the controller
    /// may have carried the request out, or still may.
    bool is_single_attempt = false;
};

template <protocol::RequestMessage M>
ControllerAsk make_ask(const M& request, Asker asker, int16_t version = M::kMaxVersion) {
    return {M::kApiKey, version, protocol::encode(version, request).flatten(), std::move(asker)};
}

/// The answer to such a request, from its bytes.
template <protocol::RequestMessage M>
Result<typename M::Response> read_answer(Result<Buffer> body, int16_t version = M::kMaxVersion) {
    if (!body) return std::unexpected(std::move(body).error());
    return protocol::decode<typename M::Response>(*std::move(body), version);
}

}  // namespace ottla::controller
