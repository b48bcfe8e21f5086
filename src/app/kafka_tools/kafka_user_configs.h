// SPDX-License-Identifier: Apache-2.0
// kafka-configs for users, client ids and addresses: their quotas, and users' SCRAM credentials.
#pragma once

#include "app/cli/cli.h"
#include "client/configs.h"
#include "client/quotas.h"

namespace ottla::app {

/// Whose they are; nothing when the command line is about something else. Both ways of Kafka: --entity-type users
/// --entity-name U, and --user U.
struct QuotaEntities {
    client::QuotaEntity entity;
    bool is_all = false;  ///< everyone of its types: only their types were named
};
Result<std::optional<QuotaEntities>> take_quota_entities(Arguments& arguments);

std::unique_ptr<Command> describe_user_configs(QuotaEntities whose);
Result<std::unique_ptr<Command>> alter_user_configs(client::QuotaEntity entity,
                                                    const std::vector<client::ConfigChange>& changes);

}  // namespace ottla::app
