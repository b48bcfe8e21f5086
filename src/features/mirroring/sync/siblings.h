// SPDX-License-Identifier: Apache-2.0
// Siblings: what a mirror requests from the other mirrors of its source, because a group may read in one and write in
// another. All run on the same shard. No request waits for a sibling's loop, which may be waiting for this mirror.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "features/mirroring/findings/findings.h"
#include "features/mirroring/sync/plan.h"
#include "features/mirroring/sync/sync_context.h"

namespace ottla::mirroring {

class Syncer;
/// By mirror. Empty unless this is the syncing broker.
using Syncers = std::map<std::string, std::shared_ptr<Syncer>>;

class Siblings {
public:
    Siblings(const SyncContext& context, const Syncers& all) : context_(context), all_(all) {}

    /// Those that may lack records.
    [[nodiscard]] std::vector<std::string> names() const {
        return siblings_of(context_.image(), context_.mirror.name);
    }
    [[nodiscard]] bool all_exist(const std::vector<std::string>& names) const;
    /// Whether those mirrors have all that the source had at that time. The caller repeats it while they are `behind`.
    Progress progress_since(const std::vector<std::string>& names, Instant since);
    /// See OffsetSync::on_backfill.
    void announce_backfill(Instant at);

    /// Makes them read their groups if their last reading is not recent, whatever their sync.interval.ms is.
    void refresh_groups();
    /// An obstacle until all have stored offsets that they have read since then. The caller repeats it.
    Status flush_offsets(Instant since);
    /// What a promotion in this mirror means for their groups.
    Task<Findings> judge_groups(PromotionStage stage);

private:
    /// Those that still copy group offsets.
    [[nodiscard]] std::vector<std::shared_ptr<Syncer>> with_groups() const;

    const SyncContext& context_;
    const Syncers& all_;
};

}  // namespace ottla::mirroring
