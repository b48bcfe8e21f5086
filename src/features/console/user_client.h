// SPDX-License-Identifier: Apache-2.0
// UserClient: a client::Client for one console call, so that the console runs the same code as the commands. Its connections
// are in memory. Each request goes to a broker's own handlers as a console call, with the user's principal and address.
//
// Invariant: no browser can send that call, and the broker that runs it applies its own console settings. Belongs to shard 0;
// close it before it is destroyed.
#pragma once

#include <memory>
#include <string_view>

#include "client/client.h"
#include "features/console/access.h"
#include "features/console/caller.h"
#include "shard/broker_links.h"

namespace ottla::console {

/// The name of the call. Its parameters are a request frame without its length, and its result is the response frame.
inline constexpr std::string_view kUserRequestCall = "UserRequest";

Task<Result<Buffer>> serve_user_request(server::Frontend& frontend,
                                        const broker::NodeView& node,
                                        broker::ConsoleCall call);

class UserClient final : private Transport {
public:
    UserClient(const Caller& caller, const broker::NodeView& node);

    [[nodiscard]] client::Client& client() { return client_; }
    /// Less than the page waits for a call.
    [[nodiscard]] Instant deadline() const;
    /// Awaits `work`, and closes this.
    template <class T>
    Task<T> finish(Task<T> work) {
        T result = co_await std::move(work);
        co_await close();
        co_return result;
    }

private:
    class Pipe;

    Result<std::unique_ptr<Listener>> listen(const Endpoint& endpoint,
                                             int backlog,
                                             TlsProfilePtr tls) override;
    Task<Result<std::unique_ptr<Stream>>> connect(Endpoint endpoint,
                                                  Instant deadline,
                                                  TlsProfilePtr tls) override;
    Task<Result<Buffer>> exchange(BrokerId broker, Buffer request);
    Task<> close();

    const Caller& caller_;
    const broker::NodeView& node_;
    broker::BrokerLinks links_;
    client::Client client_;
};

}  // namespace ottla::console
