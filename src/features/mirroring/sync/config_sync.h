// SPDX-License-Identifier: Apache-2.0
// ConfigSync: copies what clients need beside records and offsets: the settings of topics and share groups, ACLs, and
// schemas. A round copies a share of them, and a promotion all that its topics need.
#pragma once

#include "contracts/schema_registry.h"
#include "features/mirroring/findings/view.h"
#include "features/mirroring/sync/group_sync.h"
#include "features/mirroring/sync/schema_import.h"
#include "features/mirroring/sync/sync_context.h"
#include "features/mirroring/sync/topic_sync.h"

namespace ottla::mirroring {

/// The subject of the problem that schemas are not being imported.
inline constexpr const char* kSchemas = "schemas";

class ConfigSync {
public:
    ConfigSync(const SyncContext& context,
               Source& source,
               TopicSync& topics,
               GroupSync& groups,
               broker::SchemaRegistry& registry);

    /// It runs beside the rounds until the context's background is stopped.
    Task<> import_schemas();
    void stop() { schemas_.stop(); }

    /// Its errors become problems.
    Task<> copy_some(const SourceMetadata& cluster);
    Task<Status> copy_all(const SourceMetadata& cluster,
                          const Topics& topics,
                          const Survey& survey);
    /// Puts the settings that are not copied into the SyncState.
    void collect_differences();
    /// Records name the schemas that this registry lacks, so their ids must not be given to others after a promotion.
    Task<Status> reserve_missing_schema_ids();

private:
    Task<Status> copy_acls(const SourceMetadata& cluster);

    const SyncContext& context_;
    Source& source_;
    TopicSync& topics_;
    GroupSync& groups_;
    broker::SchemaRegistry& registry_;
    SchemaImport schemas_;
};

}  // namespace ottla::mirroring
