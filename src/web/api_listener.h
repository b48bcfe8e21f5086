// SPDX-License-Identifier: Apache-2.0
// An HTTP listener for applications, as a feature: it has a server on every data shard, each with its share of the node's
// descriptors and memory.
//
// Invariant: the Api gets only requests that are authenticated as the cluster requires, and none from a foreign web page.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "config/http_listeners.h"
#include "contracts/node_view.h"
#include "http/message.h"
#include "server/frontend.h"
#include "web/api_error.h"

namespace ottla::web {

/// One instance on every shard.
class Api {
public:
    /// `user` is without "User:".
    virtual Task<ApiResult<http::Response>> serve(http::Request request, std::string user) = 0;
    /// The Content-Type of errors, a literal.
    [[nodiscard]] virtual std::string_view error_type() const = 0;
    /// Whether it takes requests without credentials although the cluster has authentication.
    [[nodiscard]] virtual bool allows_anonymous() const { return false; }

protected:
    ~Api() = default;
};

/// Its `drain` gives running requests a moment to finish, and its `close_routes` waits for them.
std::unique_ptr<broker::Feature> make_listener(server::Frontend& frontend,
                                               const broker::NodeView& node_view,
                                               const broker::HttpListenerKey& key,
                                               Api& api);

}  // namespace ottla::web
