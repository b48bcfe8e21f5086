// SPDX-License-Identifier: Apache-2.0
#include "server/controller_server.h"

#include "config/descriptors.h"

namespace ottla::server {

namespace {

constexpr size_t kMebibyte = 1024UZ * 1024;
/// A controller listener serves no Produce requests.
constexpr broker::ConnectionMemory::Sizes kControllerMemory{
    .produce_requests = kMebibyte,
    .other_requests = 8 * kMebibyte,
    .arriving_produce = kMebibyte,
    .arriving_other = 4 * kMebibyte,
    .client_responses = 8 * kMebibyte,
    .follower_responses = 32 * kMebibyte,
    .stall_timeout = std::chrono::seconds(10)};

int64_t max_controller_connections(const broker::NodeFacts& node) {
    return broker::share_descriptors(node.settings, node.shard_count).controller_connections;
}

}  // namespace

ControllerServer::ControllerServer(Frontend& control, ControllerOffice& controller)
    : quota_(control.runtime(),
             control.services().node.settings,
             control.services().limits,
             max_controller_connections(control.services().node),
             broker::Limit::controller_connections),
      memory_(control.runtime(), kControllerMemory, control.services().limits),
      server_(control, quota_, memory_, &controller) {
    control.services().metadata.watch_settings(*this);
}

Task<Result<std::vector<BoundListener>>> ControllerServer::serve(
    std::vector<broker::ListenerConfig> listeners) {
    CO_TRY(std::vector<BoundListener> bound, co_await server_.listen(std::move(listeners)));
    CO_TRY_STATUS(co_await server_.serve());
    co_return bound;
}

Task<Status> ControllerServer::stop() {
    quota_.close();
    co_return co_await server_.stop();
}

std::vector<std::string> ControllerServer::listeners_without_keys() const {
    std::vector<std::string> names;
    server_.add_listeners_without_keys(names);
    return names;
}

}  // namespace ottla::server
