// SPDX-License-Identifier: Apache-2.0
// The events of the audit log, and their text: the members of a JSON object without its braces.
// audit/chain.h makes lines of them. Clients choose most of the values, so each is escaped and
// limited in length. docs/AUDIT.md describes the fields.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ottla/types.h"
#include "protocol/api_key.h"
#include "security/authorizer.h"

namespace ottla::audit {

/// A longer value is cut and ends with "...".
inline constexpr size_t kMaxValueBytes = 2048;

/// One authorization decision.
struct Decision {
    security::Actor actor;
    std::string_view client_id{};
    std::string_view listener{};  ///< empty: the active controller decided
    protocol::ApiKey api{};
    security::Operation operation{};  ///< unknown: the request needs no permission
    security::ResourceType type{};
    std::string_view resource{};
    std::string_view request{};  ///< what an administrative request asks for, without secrets
    bool allowed = false;
    std::string_view http_api{};  ///< names the API instead of `api`
};

/// One attempt to authenticate, by SASL or in a TLS handshake.
struct Login {
    std::string_view user{};  ///< after a failure: the name that was claimed, if any
    std::string_view host{};
    std::string_view listener{};
    std::string_view mechanism{};
    bool by_token = false;
    bool allowed = false;
    std::string_view reason{};  ///< of a failure
};

/// One change that a user has requested in the web console or the schema registry.
struct ConsoleChange {
    security::Actor actor;
    std::string_view api;
    std::string_view request;  ///< without the contents of records and the values of settings
    std::string_view error;    ///< empty if all of it was done
    std::string_view event = "console";
};

/// Changes that Ottla has made by itself to ACLs, users or settings.
struct AutomaticChange {
    std::string_view cause;
    /// It names them, without passwords and values, in at most kMaxValueBytes.
    std::string_view changes;
    /// If it is false, the controller has lost its leadership first, and the next one may still commit them.
    bool is_committed = true;
};

/// `authorizer` tells which rule decided; null: the node has none.
std::string describe(const Decision& decision, const security::Authorizer* authorizer);
std::string describe(const Login& login);
std::string describe(const ConsoleChange& change);
std::string describe(const AutomaticChange& change);
/// Adds an item to the last of the lines, or begins a new line if that one would get too long.
void append_item(std::vector<std::string>& lines, std::string_view item);
/// Puts the time in front of an event's other members.
std::string with_time(WallTime time, std::string_view members);

}  // namespace ottla::audit
