// SPDX-License-Identifier: Apache-2.0
// The production HttpClient: libcurl's multi interface, on a thread that starts with the first request.
#pragma once

#include <memory>
#include <string>

#include "base/http_client.h"
#include "io/http_fetch.h"

namespace ottla::io {

class IoHome;

/// Requests beyond `max_connections` wait, and streamed uploads get at most half of them. Fails without libcurl.
/// `ca_file` replaces the trusted certificates of `defaults`.
Result<std::unique_ptr<HttpClient>> make_curl_client(IoHome& shard,
                                                     const WebDefaults& defaults,
                                                     size_t max_connections,
                                                     const std::string& ca_file = {});

}  // namespace ottla::io
