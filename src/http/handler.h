// SPDX-License-Identifier: Apache-2.0
// Handler: what a Server serves, and whom it tells about its connections and limits.
// It outlives the server, and is called on its shard.
#pragma once

#include <cstdint>

#include "http/message.h"
#include "ottla/task.h"

namespace ottla::http {

class Handler {
public:
    enum class Resource : uint8_t { connections, memory };

    virtual Task<Response> serve(Request request) = 0;
    [[nodiscard]] virtual size_t max_body_bytes() const = 0;
    /// Gives an error of the server itself, which is plain text, the form that this API has.
    virtual void format_error(Response& /*error*/) {}
    virtual void on_limit(Resource /*resource*/) {}
    virtual void on_connections(size_t /*open*/) {}
    /// For a connection beyond Limits::reserved_connections. False if no descriptor is free.
    virtual Task<bool> borrow_descriptor() { co_return false; }
    virtual Task<> return_descriptor() { co_return; }

protected:
    ~Handler() = default;
};

}  // namespace ottla::http
