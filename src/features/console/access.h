// SPDX-License-Identifier: Apache-2.0
// Who may use the console at all, and for what. The user's ACLs then decide about each resource.
//
// Invariant: without a login, a call runs only on a node where no listener authenticates its clients.
#pragma once

#include <cstdint>
#include <string_view>

#include "contracts/node_view.h"
#include "shard/services.h"

namespace ottla::console {

/// What a call can do.
enum class Reach : uint8_t {
    describe,  ///< names, sizes, offsets and states
    read,      ///< records, settings and ACLs
    preview,   ///< checks a change, so it needs the same access
    write,
};

/// The node with the browser adds this parameter to each call of one that may only `describe`. A browser cannot take it
/// back, because a repeated key is refused.
inline constexpr std::string_view kIsRemoteParameter = "isRemoteBrowser";

/// The rules that depend on the node's settings. Both the node with the browser and the node that runs a call apply them.
Status check_node_access(const broker::Services& services,
                         const broker::NodeView& node_view,
                         Reach reach,
                         bool is_authenticated);

}  // namespace ottla::console
