// SPDX-License-Identifier: Apache-2.0
#include "web/local_client.h"

#include <utility>

#include "protocol/frame.h"
#include "server/charge.h"
#include "server/request_quota.h"

namespace ottla::web {

// Every broker has the inter-broker listener, so Metadata responses for it are complete.
LocalClient::LocalClient(server::Frontend& frontend,
                         const broker::ConsoleCall& call,
                         std::string_view client_id)
    : frontend_(frontend),
      client_id_(client_id),
      session_(frontend.runtime(),
               broker::peer_listeners(frontend.services().node.settings).broker,
               {"localhost", 0},
               {call.client_host, call.client_port},
               call.user) {
    session_.is_on_node_listener = false;
    session_.has_tls = true;  // The records are read here, so they must not be a mapping of a file.
}

Task<Result<Buffer>> LocalClient::send(protocol::ApiKey key, int16_t version, Buffer body) {
    const server::ApiHandler* const api = frontend_.apis(false).find(static_cast<int16_t>(key));
    CHECK(api != nullptr && api->min_version <= version && version <= api->max_version,
          "callers use versions that this broker serves");
    protocol::RequestHeader header;
    header.request_api_key = static_cast<int16_t>(key);
    header.request_api_version = version;
    header.client_id = client_id_;
    server::Context context(frontend_, session_, header, *api);
    context.count_request();
    Duration pause{};
    constexpr auto kProduced = metadata::QuotaType::produced_bytes;
    if (auto share = server::quota_of(context, kProduced);
        share && key == protocol::ApiKey::produce)
        pause = co_await server::charge(context, kProduced, *std::move(share),
                                        static_cast<double>(body.size()));
    auto quota = server::request_quota_of(context);
    auto serving =
        quota ? server::serve_within_quota(context, *api, std::move(body), *std::move(quota))
              : api->serve(context, std::move(body));
    auto response = co_await std::move(serving);
    server::throttle(response, key, version, pause);
    if (response.pause > Duration()) context.count_throttling(response.pause);
    if (session_.idle_fetch) co_await session_.idle_fetch->end();
    session_.idle_fetch.reset();
    if (response.frame.empty()) co_return fail(ErrorCode::invalid_request, response.close_reason);
    const Buffer frame = response.frame.flatten();
    protocol::Reader reader(frame);
    (void)reader.int32();
    CO_TRY_STATUS(protocol::decode_response_header(reader, key, version));
    co_return frame.slice(reader.position(), reader.remaining());
}

}  // namespace ottla::web
