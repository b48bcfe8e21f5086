// SPDX-License-Identifier: Apache-2.0
// Feature: one part of the broker, such as produce or groups, with one instance on every shard. This is
// its whole lifecycle. Features are listed in node/features.cc; the shard calls them in that order, on
// its own thread.
//
// A feature takes the shard's Services in its constructor and adds its APIs to the server::Frontend.
#pragma once

#include <set>
#include <string>

#include "ottla/task.h"
#include "shard/services.h"
#include "shard/shard_router.h"

namespace ottla {
class Settings;
}  // namespace ottla
namespace ottla::http {
class Router;
}  // namespace ottla::http
namespace ottla::metadata {
struct MetadataImage;
}  // namespace ottla::metadata

namespace ottla::broker {

class Feature : public Sharded {
public:
    explicit Feature(const Services& services) : Sharded(services.router) {}

    /// Adds its HTTP routes, before the node starts. Like the next three, called on the first shard only.
    virtual void add_routes(http::Router& /*router*/) {}
    /// Binds its own listeners, before the node joins the cluster. An error ends the start.
    virtual Task<Status> listen() { co_return Status(); }
    /// The node has started, and serves clients.
    virtual void on_serving() {}
    /// The HTTP servers are about to close: end what the handlers of its routes wait for.
    virtual Task<> close_routes() { co_return; }

    /// Dynamic settings have changed. Called before `on_metadata` of the same image.
    virtual void on_settings(const Settings& /*settings*/) {}
    /// The shard has a new metadata image. Its partitions already have the roles that it gives them.
    virtual void on_metadata(const metadata::MetadataImage& /*image*/) {}
    virtual void on_topics_deleted(const std::set<std::string>& /*names*/) {}
    /// A partition's log is open. That can be later than the image that gave it its role.
    virtual void on_partition_open(const PartitionKey& /*key*/) {}

    /// A clean shutdown begins, and requests are still served: finish, within a bounded time, what a leader
    /// change would break. Called on the first shard only.
    virtual Task<> drain() { co_return; }
    /// The broker is stopping and the partitions are still open: start no more work on them.
    virtual Task<> resign() { co_return; }
    /// The partitions are closed. Returns when no coroutine of this feature runs any more.
    virtual Task<> stop() { co_return; }
};

}  // namespace ottla::broker
