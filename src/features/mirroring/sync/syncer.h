// SPDX-License-Identifier: Apache-2.0
// Syncer: the periodic work of one mirror, on the first shard of one broker. A round reads the
// source's group offsets, then its topics, then their ends. Offsets and settings wait until the
// partition leaders have caught up with them. Promotions run between rounds. It stores nothing, so
// another broker can take over at any time.
//
// Invariant: a promotion has every record and offset that the source had acknowledged when its attempt began.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "base/background.h"
#include "features/mirroring/sync/schema_import.h"
#include "features/mirroring/sync/switchover.h"
#include "features/mirroring/sync/topic_sync.h"

namespace ottla::mirroring {

struct GroupStatus {
    bool is_share = false;
    /// waiting, mirrored, ahead or moved.
    std::string_view state = "waiting";
    size_t partitions = 0;
    /// When the offsets that are stored here were read.
    std::optional<Instant> read_at;
    std::string error;
};

/// What only the syncing broker knows.
struct SyncState {
    /// By what is not being copied.
    std::map<std::string, std::string> problems;
    std::vector<std::string> notes;
    std::map<std::string, GroupStatus> groups;
    /// The source's ends, also of paused, stopped and promoted partitions.
    Offsets source_ends;
    int64_t offsets_after_promotion = 0;
};

class Syncer {
public:
    Syncer(Destination& destination, Definition mirror, broker::SchemaRegistry& registry);

    void start();
    [[nodiscard]] const Definition& definition() const { return mirror_; }
    /// For one that connects like the current one.
    void update(Definition mirror);
    [[nodiscard]] const SyncState& state() const { return state_; }
    /// Brings the state up to date, if the source responds within a few seconds.
    Task<> refresh();

    /// One attempt. would_block: nothing was promoted, and the text names the obstacle.
    Task<Status> promote(client::MirrorCommand command);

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
    };
    struct Snapshot {
        SourceMetadata cluster;
        SourceGroups groups;
        OffsetReading reading;
        /// An error if a topic or partition of the source could not be created here.
        Status topics;
        /// An error if a local topic has the name of one that should be copied.
        Status conflicts;
    };

    Task<> run();
    Task<> import_schemas();
    Task<> round();
    Task<Result<Snapshot>> read_source(bool reads_groups, bool requires_stable);
    Task<Status> add_topics(Snapshot& snapshot);
    Task<> read_ends(Snapshot& snapshot);
    void await_records(Snapshot& snapshot);
    /// Applies the offsets and settings whose records have arrived.
    Task<> settle();
    Task<Status> commit(OffsetReading reading, bool is_ahead);
    Task<Status> copy_acls(const SourceMetadata& cluster);
    void set_problem(const std::string& subject, const Status& status);

    Task<Status> attempt(Promotion& promotion);
    Task<Status> prepare(const client::MirrorCommand& command, Topics& topics);
    [[nodiscard]] Status check_caught_up(const Snapshot& snapshot, const Topics& topics) const;
    Task<Status> copy_the_rest(Snapshot snapshot, const Topics& topics);

    Destination& destination_;
    Definition mirror_;
    broker::SchemaRegistry& registry_;
    Source source_;
    TopicSync topics_;
    SchemaImport schemas_;
    SyncState state_;
    Survey survey_;
    std::optional<OffsetReading> pending_;
    /// When the source's ends were last read.
    Instant ends_read_at_ = kLongAgo;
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
