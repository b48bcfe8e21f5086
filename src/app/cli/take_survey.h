// SPDX-License-Identifier: Apache-2.0
// Asks every broker for its own view (health/survey.h), and the active controller for the state of the quorum.
#pragma once

#include "app/cli/cli.h"
#include "client/administration.h"
#include "health/cluster.h"

namespace ottla::app {

using health::Survey;
using health::SurveyedBroker;

/// All that health::assess needs.
Task<Result<health::ClusterState>> survey_cluster(Session session);
/// Fails only if no bootstrap server responds. Takes at most two seconds more if brokers do not.
Task<Result<Survey>> take_survey(Session session);
/// The address of the node that knows most; nothing for the bootstrap server.
std::optional<Endpoint> source_of(const Survey& survey);
Task<Result<client::Connection*>> connect_to_source(Session session,
                                                    std::optional<Endpoint> source);
/// Waits for an active controller for a few seconds at most.
Task<Result<client::Quorum>> request_quorum(Session session, std::optional<Endpoint> source);
/// The same once every voter has either fetched again or is overdue: the first response may still count voters that
/// have just failed.
Task<Result<client::Quorum>> request_confirmed_quorum(Session session,
                                                      std::optional<Endpoint> source);
/// Why, if the broker that the session talks to has no active controller.
Task<std::optional<std::string>> find_lost_quorum(Session session);

}  // namespace ottla::app
