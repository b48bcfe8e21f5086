// SPDX-License-Identifier: Apache-2.0
// Syncer: schedules the periodic work of one mirror, on the first shard of one broker. A round reads the source
// (SourceReader), and copies settings and ACLs (ConfigSync). Offsets and settings then wait until the partition leaders
// have caught up with them (OffsetSync, TopicSync). It stores nothing but the names and marks of the groups, so another
// broker can take over at any time.
//
// Invariant: rounds and promotions (Promoter) run one at a time.
#pragma once

#include <optional>

#include "features/mirroring/findings/summary.h"
#include "features/mirroring/sync/promoter.h"
#include "features/mirroring/sync/switchover.h"

namespace ottla::mirroring {

class Syncer {
public:
    Syncer(Destination& destination,
           Definition mirror,
           broker::SchemaRegistry& registry,
           const Syncers& all);

    void start();
    [[nodiscard]] const Definition& definition() const { return mirror_; }
    /// For one that connects like the current one.
    void update(Definition mirror);
    [[nodiscard]] const SyncState& state() const { return state_; }
    /// Of the last round.
    [[nodiscard]] const Summary& summary() const { return summary_; }
    /// Brings the state up to date, if the source responds within a few seconds.
    Task<> refresh();
    [[nodiscard]] Promoter& promoter() { return promoter_; }

    // Siblings calls these four. None of them waits.
    void request_round();
    Progress progress_since(Instant since);
    bool flush_offsets(Instant since);
    void on_backfill(Instant at);

    void stop();
    Task<> close();

private:
    Task<> run();
    Task<> round();
    Task<> summarize();
    /// Tells this mirror's offsets and those of its siblings what the reader has found.
    void pass_on_backfill();
    /// Applies the offsets and settings whose records have arrived.
    Task<> settle();

    Destination& destination_;
    Definition mirror_;
    SyncState state_;
    const SyncContext context_;
    Source source_;
    TopicSync topics_;
    GroupSync groups_;
    SourceReader reader_;
    ConfigSync configs_;
    Siblings siblings_;
    OffsetSync offsets_;
    Event changed_;
    Promoter promoter_;
    Summary summary_;
    Survey survey_;
    /// The last backfill that was passed on.
    Instant backfill_at_ = kLongAgo;
    /// When the last complete round began.
    Instant last_round_ = kLongAgo;
    Instant next_round_;
    Event round_ended_;
    Background background_;
};

}  // namespace ottla::mirroring
