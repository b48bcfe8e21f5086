// SPDX-License-Identifier: Apache-2.0
#include "features/rest/leaders.h"

#include "web/local_client.h"

namespace ottla::rest {

namespace {

constexpr size_t kMaxLinks = 8;
constexpr Duration kLeaderTimeout = std::chrono::seconds(15);

}  // namespace

Leaders::Leaders(server::Frontend& frontend, web::ForwardedCalls& forwarded) : frontend_(frontend) {
    for (const Forwardable& api : kApis) forwarded.add(api.name, *this);
}

Task<Result<Buffer>> Leaders::run(broker::ConsoleCall call) {
    const Forwardable& api = *std::ranges::find(kApis, call.name, &Forwardable::name);
    web::LocalClient client(frontend_, call, "ottla-rest");
    co_return co_await client.send(api.key, api.version, std::move(call.params));
}

Task<broker::ConsoleResult> Leaders::serve_forwarded(broker::ConsoleCall call) {
    const Result<Buffer> result = co_await run(std::move(call));
    co_return web::forwarded_result(result);
}

Task<Result<Buffer>> Leaders::send_encoded(BrokerId leader, broker::ConsoleCall call) {
    if (is_closed_) co_return fail(ErrorCode::broker_not_available, "the broker is stopping");
    if (leader == kNoBroker)
        co_return fail(ErrorCode::leader_not_available, "the partition has no leader");
    if (leader == frontend_.services().node.id) co_return co_await run(std::move(call));
    while (links_.size() < kMaxLinks) links_.emplace_back(frontend_.services());
    Link& link = *std::ranges::min_element(links_, {},
                                           [leader](Link& one) { return one.in_flight[leader]; });
    ++link.in_flight[leader];
    Result<Buffer> result = co_await web::forward_call(link.connections, leader, std::move(call),
                                                       frontend_.runtime().now() + kLeaderTimeout);
    --link.in_flight[leader];
    co_return result;
}

void Leaders::abort_fenced() {
    for (Link& link : links_) link.connections.abort_fenced();
}

Task<> Leaders::close() {
    is_closed_ = true;
    for (Link& link : links_) co_await link.connections.close();
}

}  // namespace ottla::rest
