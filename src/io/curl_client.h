// SPDX-License-Identifier: Apache-2.0
// The production HttpClient: libcurl's multi interface, on a thread that starts with the first request.
#pragma once

#include <memory>

#include "base/http_client.h"
#include "io/http_fetch.h"

namespace ottla::io {

class IoHome;

/// Requests beyond `max_connections` wait, and streamed uploads get at most half of them. Fails without libcurl.
Result<std::unique_ptr<HttpClient>> make_curl_client(IoHome& shard,
                                                     const WebDefaults& defaults,
                                                     size_t max_connections);

}  // namespace ottla::io
