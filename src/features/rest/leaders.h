// SPDX-License-Identifier: Apache-2.0
// Leaders: sends an HTTP user's Kafka requests to any broker, which runs them as that user. One on each
// shard; close it before it is destroyed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <string_view>
#include <utility>

#include "protocol/codec.h"
#include "server/frontend.h"
#include "web/forwarded_calls.h"

namespace ottla::rest {

class Leaders final : public broker::ConsoleCallServer {
public:
    Leaders(server::Frontend& frontend, web::ForwardedCalls& forwarded);

    /// `call` says who the user is. The errors are leader_not_available and those of web::forward_call.
    template <class Request>
    Task<Result<typename Request::Response>> send(BrokerId leader,
                                                  broker::ConsoleCall call,
                                                  Request request) {
        const Forwardable& api = *std::ranges::find(kApis, Request::kApiKey, &Forwardable::key);
        call.name = api.name;
        call.params = protocol::encode(api.version, request).flatten();
        CO_TRY(const Buffer body, co_await send_encoded(leader, std::move(call)));
        co_return protocol::decode<typename Request::Response>(body, api.version);
    }

    Task<broker::ConsoleResult> serve_forwarded(broker::ConsoleCall call) override;
    void abort_fenced();
    Task<> close();

private:
    struct Forwardable {
        std::string_view name;
        protocol::ApiKey key;
        int16_t version;
    };
    static constexpr Forwardable kApis[] = {
        {"rest-produce-11", protocol::ApiKey::produce, 11},
        {"rest-init-producer-id-4", protocol::ApiKey::init_producer_id, 4},
        {"rest-fetch-12", protocol::ApiKey::fetch, 12},
        {"rest-list-offsets-7", protocol::ApiKey::list_offsets, 7},
    };
    /// A connection runs one call at a time, so there are several to each broker.
    struct Link {
        explicit Link(const broker::Services& services) : connections(services) {}
        broker::BrokerLinks connections;
        std::map<BrokerId, size_t> in_flight;
    };

    Task<Result<Buffer>> send_encoded(BrokerId leader, broker::ConsoleCall call);
    Task<Result<Buffer>> run(broker::ConsoleCall call);

    server::Frontend& frontend_;
    std::list<Link> links_;
    bool is_closed_ = false;
};

}  // namespace ottla::rest
