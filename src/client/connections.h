// SPDX-License-Identifier: Apache-2.0
// Connections: one connection for each address, opened when somebody needs it and shared by whoever
// needs it next. One that ended is closed and opened anew by the next call; who still waits on it has
// its error by then. Belongs to one shard. Close it before it dies (simulation excepted).
//
// With a setup timeout in the options, callers share one attempt to connect, and it continues when their deadlines have
// passed: a handshake may take longer than a request is allowed to.
#pragma once

#include <map>
#include <memory>

#include "client/connector.h"

namespace ottla::client {

class Connections {
public:
    Connections(Ports ports, ConnectionOptions options)
        : runtime_(ports.runtime), connector_(ports, std::move(options)), inside_(ports.runtime) {}

    /// Valid until the caller waits for something else than a call on it. After close(): cancelled.
    Task<Result<Connection*>> to(Endpoint endpoint, Instant deadline);
    /// Fails what is in flight to that endpoint, and the callers that wait for a shared attempt to connect to it.
    void abort(const Endpoint& endpoint);
    Task<> close();

private:
    struct Attempt;

    Task<> drop_ended();
    Task<Status> open(Endpoint endpoint, Instant deadline);
    Task<Status> join_attempt(Endpoint endpoint, Instant deadline);
    Task<> run_attempt(Endpoint endpoint, std::shared_ptr<Attempt> attempt);

    Runtime& runtime_;
    Connector connector_;
    std::map<Endpoint, std::shared_ptr<Attempt>> attempts_;
    std::map<Endpoint, std::unique_ptr<Connection>> open_;
    bool closed_ = false;
    Gate inside_;
};

}  // namespace ottla::client
