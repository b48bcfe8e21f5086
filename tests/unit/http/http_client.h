// SPDX-License-Identifier: Apache-2.0
// What a probe or a hostile stranger does to an HTTP port of the simulated network.
#pragma once

#include <string>

#include "ottla/ports.h"
#include "ottla/sync.h"

namespace ottla::test {

/// Sends `bytes` and returns what comes back until the server closes or is silent for `patience`. `still_open` tells
/// which of the two it was.
struct Conversation {
    std::string answer;
    bool still_open = false;
};
inline Task<Conversation> converse(Ports ports, Endpoint to, std::string bytes, Duration patience) {
    Conversation result;
    auto connecting = ports.transport.connect(to, ports.runtime.now() + patience, {});
    auto stream = co_await std::move(connecting);
    if (!stream) co_return result;
    if (!bytes.empty()) {
        const Status sent =
            co_await (*stream)->write(Chain(Buffer::copy_of(std::string_view(bytes))));
        (void)sent;  // The server may have closed already; its answer says why.
    }
    while (true) {
        auto read = (*stream)->read();
        auto timed = with_deadline(ports.runtime, read, ports.runtime.now() + patience);
        const Result<Buffer> some = co_await timed;
        if (!some) {
            result.still_open = some.error().code == ErrorCode::request_timed_out;
            break;
        }
        result.answer += some->text();
    }
    (*stream)->close();
    co_return result;
}

}  // namespace ottla::test
