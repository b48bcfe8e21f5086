// SPDX-License-Identifier: Apache-2.0
// What health, readiness and the log say about the stores that a node uses.
#pragma once

#include <vector>

#include "health/node.h"
#include "node/listeners/store_state.h"
#include "security/authorizer.h"

namespace ottla::node {

/// Conditions about a CA or a CRL do not name the use, so those of several uses are equal.
std::vector<health::Condition> store_conditions(const TlsUse& use,
                                                const StoreState& state,
                                                bool requires_crl,
                                                WallTime now);
/// The errors and rejections of the last reload.
std::vector<health::Condition> reload_conditions(const TlsUse& use, const StoreState& state);
/// Whether any client can complete a handshake with a listener.
bool can_serve(const TlsUse& use, const StoreState& state, WallTime now);
/// Whether clients or nodes reject the certificate, or the listener rejects all of them.
bool is_invalid(const TlsUse& use, const StoreState& state, WallTime now);
/// For a node that has changed its subject to one without the right to ClusterAction.
std::optional<health::Condition> judge_node_rights(const TlsUse& use,
                                                   const StoreState& state,
                                                   const security::Authorizer& authorizer);

}  // namespace ottla::node
