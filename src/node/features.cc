// SPDX-License-Identifier: Apache-2.0
#include "node/features.h"

#include "config/node_facts.h"
#include "features/administration/administration.h"
#include "features/backup/backup.h"
#include "features/console/console.h"
#include "features/fetch/fetch.h"
#include "features/followers/replicas.h"
#include "features/groups/feature.h"
#include "features/observability/admin.h"
#include "features/produce/produce.h"
#include "features/share/feature.h"
#include "features/telemetry/telemetry.h"
#include "features/tiering/tiering.h"
#include "features/transactions/transaction_coordinators.h"
#include "server/frontend.h"

namespace ottla::node {

Features add_features(broker::Shard& shard, const broker::NodeView& node) {
    auto& frontend = shard.add<server::Frontend>();
    auto& replicas = shard.add<broker::Replicas>();
    auto& transactions = shard.add<broker::TransactionCoordinators>(frontend);
    broker::ShareFeatures share = broker::make_share_features(shard.services(), frontend);
    for (auto& feature : share.features) shard.add(std::move(feature));
    broker::GroupsFeature groups =
        broker::make_groups(shard.services(), frontend, transactions, share.state, share.reporter);
    shard.add(std::move(groups.feature));
    auto& produce = shard.add<broker::Produce>(frontend, replicas, transactions);
    shard.add<broker::Fetch>(frontend, replicas);
    if (!shard.services().node.object_stores.empty()) {
        tiering::TieringFeature tiering = tiering::make_tiering(shard.services());
        shard.add(std::move(tiering.feature));
        shard.add(backup::make_backup(shard.services(), tiering.logs));
    }
    telemetry::TelemetryFeature clients = telemetry::make_telemetry(shard.services(), frontend);
    shard.add(std::move(clients.feature));
    auto& monitor = shard.add<admin::ShardMonitor>(clients.reporter, frontend, groups.reporter);
    auto& health = shard.add<admin::Admin>(monitor, node);
    auto& calls = shard.add<console::Calls>(frontend, health, node);
    shard.add<console::Console>(calls, node);
    shard.add<broker::Administration>(frontend, replicas, calls, health);
    return {frontend, produce};
}

}  // namespace ottla::node
