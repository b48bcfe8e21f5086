// SPDX-License-Identifier: Apache-2.0
// HttpClient: the outgoing HTTP of one shard, on reused connections. A call is one attempt, follows no redirect and
// returns by its deadline. Errors: io_error, request_timed_out, cancelled, and those of the request's stream.
#pragma once

#include <map>
#include <string>

#include "base/tls_profile.h"
#include "ottla/object_store.h"

namespace ottla {

struct HttpRequest {
    std::string method = "GET";
    std::string url;
    std::map<std::string, std::string> headers;
    Buffer body;
    /// The body of a PUT, instead of `body`. It is not used after the call has returned.
    ObjectBody* stream = nullptr;
    /// A larger successful response is an error.
    size_t max_response_bytes = size_t{1} << 20U;
    /// Progress moves the deadline, also that of other requests while this one waits for a connection.
    bool limits_only_stalls = false;
    bool bypasses_proxy = false;
    bool verifies_certificate = true;
    /// A client certificate, and trusted certificates instead of the default ones.
    TlsProfilePtr tls;
};

struct HttpResponse {
    int status = 0;
    std::map<std::string, std::string> headers;  ///< names in lower case
    Buffer body;
};

class HttpClient {
public:
    virtual ~HttpClient() = default;
    virtual Task<Result<HttpResponse>> send(HttpRequest request, Instant deadline) = 0;
    /// Pending and later calls fail at once.
    virtual void close() = 0;
};

}  // namespace ottla
