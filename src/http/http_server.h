// SPDX-License-Identifier: Apache-2.0
// HttpServer: answers HTTP requests on one address, one at a time on each connection. What strangers can make it
// hold is bounded: so many connections, a request's size, and the time that it may take to arrive or its answer
// to be read. When all places are taken, who says nothing leaves for who comes. Belongs to one shard. Close it
// before it dies (simulation excepted).
#pragma once

#include <map>
#include <memory>

#include "http/http.h"
#include "ottla/ports.h"
#include "ottla/sync.h"

namespace ottla::admin {

/// What there is to read.
class HttpPages {
public:
    virtual Task<HttpResponse> page(HttpRequest request) = 0;

protected:
    ~HttpPages() = default;
};

struct HttpLimits {
    size_t connections = 32;
    Duration idle = std::chrono::minutes(5);  ///< between two requests of a connection
    Duration patience = std::chrono::seconds(10);
};

class HttpServer {
public:
    HttpServer(Ports ports, HttpPages& pages, HttpLimits limits = {});
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

    /// With the real port. It answers from here on.
    Result<Endpoint> listen(const Endpoint& at);
    Task<> close();

private:
    struct Guest {
        std::unique_ptr<Stream> stream;
        bool is_silent = true;  ///< no part of a request is here
        bool is_leaving = false;
    };

    Task<> accept_loop();
    bool make_room();
    Task<> serve(uint64_t id);
    Task<Status> answer_all(Guest& guest);
    Task<Status> read_more(Guest& guest, HttpReader& reader, Instant deadline);
    Task<Status> write(Stream& stream, std::string bytes);

    Ports ports_;
    HttpPages& pages_;
    const HttpLimits limits_;
    std::unique_ptr<Listener> listener_;
    std::map<uint64_t, Guest> guests_;  // in the order in which they came
    uint64_t next_id_ = 0;
    bool closing_ = false;
    Gate inside_;
};

}  // namespace ottla::admin
