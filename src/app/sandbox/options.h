// SPDX-License-Identifier: Apache-2.0
// The command line of `ottla sandbox`, and the settings that it gives to each node.
#pragma once

#include <string>
#include <vector>

#include "app/common/arguments.h"
#include "base/properties.h"
#include "ottla/transport.h"
#include "protocol/create_topics.h"

namespace ottla::app::sandbox {

inline constexpr int64_t kMaxTimeoutMs = 86'400'000;

struct Options {
    int32_t nodes = 1;
    /// The port of node 1, which those of the others follow. 0 chooses free ones.
    uint16_t port = 0;
    std::vector<protocol::CreateTopicsRequest::CreatableTopic> topics;
    KeyValues overrides;
    Duration timeout{};
};
/// An override that a node would refuse or ignore, or that would cut it off from the sandbox, is an error.
Result<Options> read_options(Arguments& arguments);

/// A node's addresses and files. They last as long as the sandbox.
struct NodeLayout {
    int32_t id = 0;
    Endpoint broker;
    Endpoint controller;
    Endpoint admin;
    Endpoint registry;
    std::string data;
    std::string log;
};
struct Layout {
    std::string cluster_id;
    std::string folder;
    /// Their ids count from 1.
    std::vector<NodeLayout> nodes;
};

/// The words after `ottla` that run the node.
std::vector<std::string> start_words(const Options& options,
                                     const Layout& layout,
                                     const NodeLayout& node);

}  // namespace ottla::app::sandbox
