// SPDX-License-Identifier: Apache-2.0
// Which RequestClass a request belongs to, decided before its body is decoded.
//
// The classes of other nodes need more than a claim in the request: the connection came in on the
// inter-broker or the controller listener, and its principal has ClusterAction. Without an
// authorizer every principal has, as in Kafka; a pretender then competes with the brokers for the
// bounded memory of that class.
#pragma once

#include "controller/access_rules.h"
#include "server/request.h"
#include "server/request_class.h"

namespace ottla::server {

class Context;

/// True if nothing that is known about the connection rules out another node of the cluster.
bool may_be_node(const Session& session, const controller::AccessRules& access);

/// Whether a broker sends the request for itself (shard/broker_links.h), so that it does not count as
/// traffic of clients. This decides only what is counted: quotas and request classes apply as to a client.
bool is_internal(const Context& context);

/// The class that a request claims on a client listener. An empty `body` has not arrived yet: it is
/// taken for a broker's if its API could be.
broker::RequestClass claimed_class(protocol::ApiKey key,
                                   int16_t version,
                                   std::span<const std::byte> body);
/// The same on a controller listener.
broker::RequestClass claimed_controller_class(protocol::ApiKey key);
/// The class of the same API when a client sends it.
broker::RequestClass client_class(protocol::ApiKey key);

}  // namespace ottla::server
