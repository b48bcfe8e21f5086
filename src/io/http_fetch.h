// SPDX-License-Identifier: Apache-2.0
// Outgoing HTTP, by libcurl. It is loaded at the first request, because it and the libraries that it
// needs would cost every process several MiB and milliseconds.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/web_request.h"
#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::io {

/// What applies to every request of the process.
struct WebDefaults {
    /// "host:port". Without one, libcurl reads http_proxy, https_proxy and no_proxy.
    std::string http_proxy;
    std::string https_proxy;
    /// Hosts that bypass those two proxies; `*` is any text.
    std::vector<std::string> direct_hosts;
    /// Gives PEM certificates for a request that has none. Unset: the system's.
    std::function<Result<std::string>()> read_trusted;
};

/// Blocks until the body of a response with status 200 is there, at most 1 MiB. A GET follows up to
/// five redirects, but none from https to http. It gives up within a second of `is_abandoned`.
Result<std::string> http_fetch(WebRequest request,
                               const WebDefaults& defaults,
                               Duration timeout,
                               const std::atomic<bool>& is_abandoned);

}  // namespace ottla::io
