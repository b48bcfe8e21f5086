// SPDX-License-Identifier: Apache-2.0
// Services: the narrow services of one shard. A feature gets them in its constructor and keeps references
// to those that it uses. They are only declared here, so a file depends on the services that it includes.
//
// All of them outlive the shard's features, and are used on the shard's own thread only.
#pragma once

#include "ottla/ports.h"

namespace ottla {
class Codecs;
class Logger;
class Metrics;
}  // namespace ottla
namespace ottla::storage {
class LogStore;
}  // namespace ottla::storage

namespace ottla::broker {

class ControllerClient;
class LimitLog;
class MetadataView;
class PartitionTable;
class RequestedMoves;
class ShardRouter;
class TopicCreator;
struct NodeFacts;

struct Services {
    Ports ports;
    const NodeFacts& node;
    Logger& log;
    Metrics& metrics;
    LimitLog& limits;
    Codecs& codecs;
    ShardRouter& router;
    MetadataView& metadata;
    PartitionTable& partitions;
    storage::LogStore& store;
    ControllerClient& controller;
    TopicCreator& topic_creator;
    RequestedMoves& log_moves;
};

}  // namespace ottla::broker
