// SPDX-License-Identifier: Apache-2.0
// Syncer: the periodic work of one mirror, on the first shard of one broker. A round reads the
// source's group offsets, then its topics, then their ends. Offsets and settings wait until the
// partition leaders have caught up with them, and offsets also for the source's other mirrors, its
// siblings. Promotions run between rounds. It stores nothing but
// the names and marks of the groups, so another broker can take over at any time.
//
// Invariant: a promotion has every record and offset that the source had acknowledged when its attempt began.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "base/background.h"
#include "features/mirroring/findings/summary.h"
#include "features/mirroring/sync/group_sync.h"
#include "features/mirroring/sync/progress_watch.h"
#include "features/mirroring/sync/schema_import.h"
#include "features/mirroring/sync/switchover.h"
#include "features/mirroring/sync/topic_sync.h"

namespace ottla::mirroring {

class Syncer;
/// By mirror. Empty unless this is the syncing broker.
using Syncers = std::map<std::string, std::shared_ptr<Syncer>>;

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

    /// One attempt. would_block: nothing was promoted, and the text names the obstacle.
    /// `findings` gets those that the attempt was decided by, if it came that far.
    Task<Status> promote(client::MirrorCommand command, std::optional<Findings>& findings);

    void stop();
    Task<> close();

private:
    struct Promotion;
    /// Since when the source has had the same ends and offsets.
    struct Standstill {
        OffsetReading reading;
        /// What moved last.
        std::string moved;
        Instant since;
        /// The first and the last attempt of the running command, and when all siblings had read their groups since.
        Instant began_at = kLongAgo;
        Instant attempted_at = kLongAgo;
        std::optional<Instant> siblings_read_at{};
        /// When the siblings were told to store their offsets.
        Instant flushed_at = kLongAgo;
    };
    struct Snapshot {
        SourceMetadata cluster;
        SourceGroups groups;
        OffsetReading reading;
        /// An error if a topic or partition of the source could not be created here.
        Status topics;
    };

    Task<> run();
    Task<> import_schemas();
    Task<> round();
    Task<Result<Snapshot>> read_source(bool reads_groups, bool requires_stable);
    Task<Status> add_topics(Snapshot& snapshot);
    Task<> read_ends(Snapshot& snapshot);
    Task<> read_expired(const SourceMetadata& cluster, const Topics& topics);
    void await_records(const Snapshot& snapshot);
    Task<> summarize();
    void collect_settings();
    /// Applies the offsets and settings whose records have arrived.
    Task<> settle();
    /// Whether those mirrors have all that the source had at that time.
    Progress progress_of_siblings(const std::vector<std::string>& names, Instant since);
    /// Those that still copy group offsets.
    [[nodiscard]] std::vector<std::shared_ptr<Syncer>> siblings_with_groups() const;
    /// For the promotion of a sibling. True once offsets of that time or later are stored, even ahead of their records.
    bool flush_offsets(Instant since);
    Task<Status> copy_acls(const SourceMetadata& cluster);
    void set_problem(const std::string& subject,
                     const Status& status,
                     Problem::Blocks blocks = Problem::Blocks::nothing);

    Task<Status> attempt(Promotion& promotion);
    Task<Status> prepare(Promotion& promotion, Topics& topics);
    /// Sets the promotion's findings, and fails with the first that blocks it.
    /// Unless `is_final`, it does not know yet which groups keep the source's offsets out.
    Task<Status> judge(Promotion& promotion, bool is_final);
    /// What a promotion in a sibling means for the groups of this mirror.
    Task<Findings> judge_for_sibling();
    void watch_siblings(Standstill& standstill);
    Status flush_siblings(Standstill& standstill, bool accepts_loss);
    /// `read_at`: when the snapshot's offsets were read.
    Task<Status> copy_the_rest(Snapshot snapshot, const Topics& topics, Instant read_at);
    Task<Status> commit_for_promotion(OffsetReading reading, const Topics& topics, Instant read_at);

    Destination& destination_;
    Definition mirror_;
    broker::SchemaRegistry& registry_;
    const Syncers& all_;
    Source source_;
    TopicSync topics_;
    SchemaImport schemas_;
    SyncState state_;
    GroupSync groups_;
    Summary summary_;
    Survey survey_;
    std::optional<OffsetReading> pending_;
    /// The siblings for which it waits.
    std::vector<std::string> pending_siblings_;
    /// The time of the last reading whose offsets were stored, and the one that `flush_offsets` wants.
    Instant stored_at_ = kLongAgo;
    Instant flush_since_ = kLongAgo;
    ProgressWatch watch_;
    /// When the source's ends were last read.
    Instant ends_read_at_ = kLongAgo;
    /// When SyncState::first_unexpired was read, and for which topics and retention.
    Instant expired_read_at_ = kLongAgo;
    std::map<int64_t, std::vector<TopicPartition>> expired_read_for_;
    /// When the last complete round began.
    Instant last_round_ = kLongAgo;
    Instant next_round_;
    std::deque<std::shared_ptr<Promotion>> promotions_;
    /// By the topics that a command names.
    std::map<std::vector<std::string>, Standstill> standstills_;
    std::string last_obstacle_;
    Event changed_;
    Event round_ended_;
    Background background_;
};

}  // namespace ottla::mirroring
