// SPDX-License-Identifier: Apache-2.0
// Asks every broker for its own view (survey.h), and the active controller for the state of the quorum.
#pragma once

#include "app/cli/cli.h"
#include "app/cli/survey.h"
#include "client/administration.h"

namespace ottla::app {

/// Fails only if no bootstrap server responds. Takes at most two seconds more if brokers do not.
Task<Result<Survey>> take_survey(Session session);
/// A connection to the node that knows most.
Task<Result<client::Connection*>> connect_to_source(Session session,
                                                    std::optional<Endpoint> source);
/// Waits for an active controller for a few seconds at most.
Task<Result<client::Quorum>> ask_quorum(Session session, std::optional<Endpoint> source);

}  // namespace ottla::app
