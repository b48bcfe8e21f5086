// SPDX-License-Identifier: Apache-2.0
#include "node/features.h"

#include "config/node_facts.h"
#include "features/administration/administration.h"
#include "features/backup/backup.h"
#include "features/console/console.h"
#include "features/fetch/fetch.h"
#include "features/followers/replicas.h"
#include "features/groups/feature.h"
#include "features/mirroring/mirroring.h"
#include "features/observability/admin.h"
#include "features/produce/produce.h"
#include "features/registry/registry.h"
#include "features/rest/rest.h"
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
    auto& forwarded = shard.add<web::ForwardedCalls>();
    registry::RegistryFeature registry =
        registry::make_registry(frontend, groups.reporter, forwarded);
    rest::RestFeature rest = rest::make_rest(frontend, registry.schemas, forwarded);
    mirroring::MirroringFeature mirrors = mirroring::make_mirroring(
        frontend, groups.mirrored_offsets, registry.schemas, forwarded, node);
    shard.add(std::move(mirrors.feature));
    // In this order, HTTP requests are drained while the registry runs, and their waits end before the listeners close.
    shard.add(std::move(rest.feature));
    const auto add_listener = [&](const broker::HttpListenerKey& key, web::Api& api) {
        const broker::NodeFacts& config = shard.services().node;
        if (config.is_broker && has_listener(config.settings, key))
            shard.add(web::make_listener(frontend, node, key, api));
    };
    add_listener(broker::kRestListener, rest.api);
    add_listener(broker::kRegistryListener, registry.api);
    shard.add(std::move(registry.feature));
    auto& produce = shard.add<broker::Produce>(frontend, replicas, transactions, registry.validator,
                                               shard.handovers());
    shard.add<broker::Fetch>(frontend, replicas);
    broker::PurgeProgress* purges = nullptr;
    broker::RemoteLogs* remote_logs = nullptr;
    if (!shard.services().node.object_stores.empty()) {
        tiering::TieringFeature tiering = tiering::make_tiering(shard.services());
        shard.add(std::move(tiering.feature));
        remote_logs = &tiering.logs;
        backup::BackupFeature backup = backup::make_backup(shard.services(), tiering.logs);
        shard.add(std::move(backup.feature));
        purges = &backup.purges;
    }
    telemetry::TelemetryFeature clients = telemetry::make_telemetry(shard.services(), frontend);
    shard.add(std::move(clients.feature));
    const auto coordinators = shard.features<broker::Coordinators>();
    auto& monitor = shard.add<admin::ShardMonitor>(clients.reporter, frontend, groups.reporter,
                                                   transactions, coordinators);
    auto& queues = shard.add<admin::QueueMonitor>(share.reporter);
    forwarded.add(admin::QueueMonitor::kCall, queues);
    auto& health = shard.add<admin::Admin>(monitor, queues, mirrors.reporter, node);
    const console::Registry schemas{registry.schemas, registry.validator};
    auto& calls = shard.add<console::Calls>(frontend, health, health, node, schemas);
    shard.add<console::Console>(calls, node);
    forwarded.add("", calls);
    auto& administration =
        shard.add<broker::Administration>(frontend, replicas, forwarded, health, node);
    administration.set_authors(calls);
    administration.set_purges(purges);
    return {frontend, produce, remote_logs};
}

}  // namespace ottla::node
