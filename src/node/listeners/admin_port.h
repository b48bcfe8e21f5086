// SPDX-License-Identifier: Apache-2.0
// AdminPort: the node's HTTP servers, on `admin.listener` and, with TLS, on `ottla.https.listener`. Both serve the
// routes that features add to the router. They respond from the start of the node until its logs are closed.
// Belongs to shard 0.
#pragma once

#include "http/server.h"
#include "ottla/setting_key.h"
#include "shard/services.h"

namespace ottla::node {

class AdminPort {
public:
    explicit AdminPort(const broker::Services& services);

    /// Checks the syntax of all HTTP addresses, without binding a port.
    static Status check_addresses(const broker::NodeFacts& node);

    /// For adding routes, before `listen`.
    [[nodiscard]] http::Router& router() { return router_; }
    /// An address that is in use is an error, except for the default one.
    Status listen();
    Task<> close();

private:
    Status listen_on(TextKey key, http::Server& server, const TlsProfilePtr& tls);

    const broker::NodeFacts& node_;
    Logger& log_;
    http::Router router_;
    http::Server plaintext_;
    http::Server secure_;
};

}  // namespace ottla::node
