// SPDX-License-Identifier: Apache-2.0
// The features of a broker. `add_features` is the only place that names them all: a new feature is a
// folder in src/features and one line there.
#pragma once

#include "shard/shard.h"

namespace ottla::server {
class Frontend;
}  // namespace ottla::server
namespace ottla::broker {
class NodeView;
class Produce;
class RemoteLogs;
}  // namespace ottla::broker

namespace ottla::node {

/// The features of one shard that the node itself calls. The shard owns them.
struct Features {
    server::Frontend& frontend;
    broker::Produce& produce;
    /// Null without a store.
    broker::RemoteLogs* remote_logs;
};

/// Once for each shard, before the shards are joined.
Features add_features(broker::Shard& shard, const broker::NodeView& node);

}  // namespace ottla::node
