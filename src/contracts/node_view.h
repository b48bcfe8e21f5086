// SPDX-License-Identifier: Apache-2.0
// NodeView: what only the node as a whole knows. Implemented by node/broker.cc, and called on shard 0
// once all features are constructed.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/listener_protection.h"
#include "health/node.h"
#include "ottla/task.h"
#include "protocol/describe_log_dirs.h"

namespace ottla::broker {

/// By listener name.
using Protections = std::map<std::string, ListenerProtectionPtr, std::less<>>;

using TrashListing = std::vector<protocol::DescribeLogDirsResponse::OttlaTrashTopic>;

/// Null where a mirror's login has no such TLS properties.
struct MirrorKeys {
    std::shared_ptr<const TlsProfile> source;
    std::shared_ptr<const TlsProfile> registry;
};

class NodeView {
public:
    [[nodiscard]] virtual health::Phase phase() const = 0;
    /// With the phase, the active controller, the certificates, and the problems of listeners and addresses.
    [[nodiscard]] virtual Task<health::NodeState> state() const = 0;
    /// False after a crash or a kill, and at the first start.
    [[nodiscard]] virtual Task<bool> had_clean_shutdown() const = 0;
    /// The listeners can change while the node runs.
    [[nodiscard]] virtual Protections protections() const = 0;
    /// Unless `held` is zero, only that topic, which then withstands disk pressure for a while.
    [[nodiscard]] virtual Task<TrashListing> trash(Uuid held) const = 0;
    /// For a mirror whose login is in the node's configuration: connections that are opened with this
    /// profile get the renewed keys. It is null without TLS. Any shard may call it.
    [[nodiscard]] virtual std::shared_ptr<const TlsProfile> mirror_profile(
        std::string_view mirror) const = 0;
    /// The keys that such a mirror has now, for its HTTP requests.
    [[nodiscard]] virtual MirrorKeys mirror_keys(std::string_view mirror) const = 0;

protected:
    ~NodeView() = default;
};

}  // namespace ottla::broker
