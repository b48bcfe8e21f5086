// SPDX-License-Identifier: Apache-2.0
// Partition: one replica on the shard that owns it; glue of the log, the replica set and who waits.
//
//   leader     partition.cc: appends and waits;  partition_read.cc: consumers and followers read
//   follower   partition_follower.cc: what a leader sends is kept as it is, and where its log parts from
//              ours, ours is cut. Whoever fetches (features/followers/replica_fetcher.h) brings it here
//
// Roles change in memory, at once. Only a cut that is under way is waited for: this replica leads, and is
// asked, when it is over.
//
// Walk A steps 5-8 and walk B steps 5-7 (docs/ARCHITECTURE.md). An append is synchronous: validate,
// sequence check, copy into the journal chunk. What the client is told depends on `wait_durable`
// (acks=1) or `wait_committed` (acks=all). A read is synchronous while the hot tail has it and goes
// to the segment files otherwise.
//
// Invariants: high_watermark <= durable_end <= log_end; whoever waits names the leader epoch in which the
// records were written, so that others at the same offsets are not taken for them; no transaction begins here that its coordinator
// does not know about (admissions.h); everything that suspends stands inside `gate_`, so close() returns
// only when nobody can touch the log any more. Belongs to one shard. Errors are Kafka's own for
// Produce, Fetch and ListOffsets; epochs are checked before leadership (trap 51).
#pragma once

#include <memory>
#include <string>

#include "ottla/buffer.h"
#include "ottla/sync.h"
#include "ottla/witness.h"
#include "records/control.h"
#include "records/validate.h"
#include "replication/admissions.h"
#include "replication/follower_position.h"
#include "replication/purges.h"
#include "replication/remote_tier.h"
#include "replication/replica_set.h"
#include "replication/waiters.h"
#include "storage/log/local_start.h"
#include "storage/log/log.h"

namespace ottla::replication {

/// What a topic's settings mean for one of its partitions.
struct PartitionConfig {
    storage::LogConfig log;
    ProduceRules rules;
    int32_t min_in_sync = 1;
    /// What is replicated of it is held to this broker's rate for the side that it is on (KIP-73).
    bool is_throttled_leader = false;
    bool is_throttled_follower = false;
    /// Of a mirror, also after the promotion: the log has gaps that compaction did not make.
    bool has_copied_gaps = false;
    /// If set, only this mirror appends.
    std::string mirror{};
};

class Partition;

/// What a partition needs of its shard to be one of several replicas. Told in the middle of other work: take
/// note, and act later.
class ReplicaLink {
public:
    /// It leads, follows or has left: Partition::leadership.
    virtual void role_changed(Partition& partition) = 0;
    /// Partition::isr_proposal has to reach the controller.
    virtual void isr_proposed(Partition& partition) = 0;
    /// A follower has something new to tell its leader, or can ask it for more again.
    virtual void follower_moved(Partition& partition) = 0;

protected:
    ~ReplicaLink() = default;
};

/// What the partitions of a shard share; outlives them.
struct ReplicaSurroundings {
    ReplicaTerms terms;
    ReplicaLink* link = nullptr;  ///< null: every partition is alone (tests)
    Witness* witness = nullptr;   ///< of the simulator
    RemoteTier* remote = nullptr;  ///< not null if a log can be tiered
};

struct AppendAsk {
    /// One partition's records field: a slice of the frame.
    std::optional<Buffer> records;
    int16_t acks = -1;
    bool zstd_allowed = true;
    AppendOrigin origin = AppendOrigin::client;
    /// transaction.partition.verification.enable: who begins a transaction here was admitted before.
    bool must_be_admitted = true;
    RecordCheck* check = nullptr;
};

struct Appended {
    Offset base_offset;
    /// Behind the last record: what durable_end or the high watermark must reach.
    Offset end;
    /// In which it was written; who waits for `end` names it.
    LeaderEpoch epoch;
    /// kNoTimestamp unless the topic uses LogAppendTime (trap 33).
    WallTime log_append_time = kNoTimestamp;
    Offset log_start;
    /// For the metrics.
    Uuid topic_id{};
    size_t bytes = 0;
};

struct AppendRefusal {
    Error error;
    std::vector<RecordError> records;
    Offset log_start = kNoOffset;
};

struct FetchAsk {
    Offset from;
    size_t max_bytes = 0;
    /// Even if it is larger than max_bytes (trap 42).
    bool at_least_one = false;
    LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
    /// Of the last record that the reader has: the answer says where it parts from this log (KIP-595, 320).
    LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
    /// Of a follower, with the epoch of its registration and the start of its log.
    BrokerId replica = kNoBroker;
    BrokerEpoch replica_epoch{-1};
    Offset replica_log_start = kNoOffset;
    /// A consumer that may read from any replica (KIP-392), and its rack if it wants a near one.
    bool from_any = false;
    std::shared_ptr<const std::string> rack;
    /// Nothing behind the last stable offset, and what was aborted below it (read_committed).
    bool committed = false;
    storage::ReadUse use = storage::ReadUse::fetch;
    /// The caller watches the partition while remote records are downloaded. Otherwise `fetch` waits for them.
    bool may_defer = false;
};

constexpr FetchIsolation consumer_isolation(bool committed) {
    return committed ? FetchIsolation::last_stable_offset : FetchIsolation::high_watermark;
}
/// Whoever names a replica is a follower, whatever else the request says.
constexpr FetchIsolation isolation_of(const FetchAsk& ask) {
    return ask.replica > kNoBroker ? FetchIsolation::log_end : consumer_isolation(ask.committed);
}

struct FetchAnswer {
    ErrorCode error = ErrorCode::none;
    Offset high_watermark = kNoOffset;
    Offset last_stable_offset = kNoOffset;
    Offset log_start = kNoOffset;
    /// Where the reader's log parts from this one; it has to go back there, and gets no records.
    std::optional<storage::EpochEnd> diverging;
    /// Another replica is nearer: the reader is to ask that one, and gets no records.
    BrokerId preferred = kNoBroker;
    /// That overlap the records, by first offset; only for who asked for `committed`.
    std::vector<storage::AbortedTransaction> aborted;
    Chain records;
    /// How far this reader could read: what it may wait behind (Partition::watch).
    Offset readable_end = kNoOffset;
    /// More is readable behind `records` than this read returned.
    bool has_more = false;
    /// The offset after `records`, if there are any.
    Offset records_end = kNoOffset;
    /// For a follower that catches up.
    PurgeInfo purges{};
    /// Set if the records are being downloaded: how long a fetch should wait for them.
    std::optional<Duration> remote_wait{};
    /// Counts the calls of Partition::wake_remote_readers.
    uint32_t remote_wakeups = 0;

    /// What is told at once, and instead of records.
    [[nodiscard]] bool has_other_word() const {
        return error != ErrorCode::none || diverging || preferred != kNoBroker;
    }
};

/// What a reader knows about the partition when it begins to wait.
struct FetchView {
    /// The end up to which it may read, and where it was.
    FetchIsolation isolation = FetchIsolation::high_watermark;
    Offset readable_end = kNoOffset;
    Offset log_start = kNoOffset;
    LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
    /// Followers hear of it, too, though at leisure.
    Offset high_watermark = kNoOffset;
    bool from_any = false;
    /// Set if it waits for a download.
    std::optional<uint32_t> remote_wakeups{};

    /// Of who has asked and was answered so.
    static FetchView after(const FetchAsk& ask, const FetchAnswer& answer) {
        return {.isolation = isolation_of(ask),
                .readable_end = answer.readable_end,
                .log_start = answer.log_start,
                .current_leader_epoch = ask.current_leader_epoch,
                .high_watermark = answer.high_watermark,
                .from_any = ask.from_any,
                .remote_wakeups =
                    answer.remote_wait ? std::optional(answer.remote_wakeups) : std::nullopt};
    }
};

struct ListOffsetsAsk {
    int64_t timestamp = 0;
    LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
    /// Followers see the log to its end.
    BrokerId replica = kNoBroker;
    /// Offsets from the last stable one on do not count (read_committed).
    bool committed = false;
    /// Of a search in remote segments.
    Duration timeout = std::chrono::seconds(30);
};

class Partition final : public storage::LogObserver {
public:
    Partition(Runtime& runtime,
              BrokerId self,
              storage::Log& log,
              PartitionConfig config,
              const ReplicaSurroundings& surroundings);
    Partition(const Partition&) = delete;
    Partition& operator=(const Partition&) = delete;

    /// The one transition for a metadata image: role, ISR and settings change together.
    void apply(const Leadership& leadership, PartitionConfig config);
    /// The same for an image that changed brokers, but not this partition. Ignored unless `active` is newer.
    void apply_brokers(const ActiveBrokersPtr& active);
    /// This broker has no part in it any more: who waits is told `why`, nobody is served.
    void leave(const Error& why);
    /// After that: returns when nobody is inside; the log may go.
    Task<> close() { return gate_.close(); }

    /// would_block in the refusal: the journal has no room; nothing happened, wait and ask again.
    std::expected<Appended, AppendRefusal> append_as_leader(const AppendAsk& ask,
                                                            WallTime now,
                                                            Codecs& codecs);
    /// The caller refuses these records with a retriable error: the producer's later batches must not pass them.
    void note_refused(const Buffer& records);
    /// The end of a transaction, as its coordinator orders it. Refusals are those of
    /// ProducerState::check_marker, and the log's.
    std::expected<Appended, AppendRefusal> append_marker(const TransactionMarker& marker,
                                                         WallTime now);
    /// One batch of a mirror, at its own offsets, if this broker still leads in `epoch` with min ISR.
    Status append_mirrored(LeaderEpoch epoch, std::span<const std::byte> batch);
    [[nodiscard]] Admissions& admissions() { return admissions_; }
    [[nodiscard]] Purges& purges() { return purges_; }
    /// acks=1: on stable storage here. `epoch`: in which the records were written; not_leader_or_follower if
    /// another broker has led since, also while it waited.
    Task<Status> wait_durable(Offset end, LeaderEpoch epoch);
    /// acks=all: on stable storage of every in-sync replica; request_timed_out at the deadline.
    Task<Status> wait_committed(Offset end, LeaderEpoch epoch, Instant deadline);
    /// Sets `stamp.reached_at` when the log is durable up to `stamp.end`.
    void stamp_when_durable(OffsetStamp& stamp);
    /// wait_committed would succeed at once.
    [[nodiscard]] bool is_committed(Offset end, LeaderEpoch epoch) const;

    Task<FetchAnswer> fetch(FetchAsk ask);
    /// Everything of an answer but its records.
    FetchAnswer look(const FetchAsk& ask);
    /// Parks a fetch here, until the end that `watch` names moves. False, and not parked, when the reader's
    /// view is out of date or this broker cannot serve it any more.
    bool watch(FetchWatch& watch, const FetchView& seen);
    Task<Result<storage::TimestampedOffset>> list_offsets(ListOffsetsAsk ask);
    /// Where the records of a leader epoch end here (trap 55): what a reader of another leader may keep.
    [[nodiscard]] Result<storage::EpochEnd> end_of_epoch(LeaderEpoch epoch,
                                                         LeaderEpoch current) const;
    /// DeleteRecords: the low watermark, once it is durable on all live or electable replicas. kNoOffset: up to the
    /// high watermark. policy_violation: a topic that only compacts; offset_out_of_range: above the high
    /// watermark; request_timed_out: not everywhere by then.
    Task<Result<Offset>> delete_records(Offset before, Instant deadline);

    // Tiered storage.
    /// The partition and its log stay while the pass is held, which must not be during a wait for the store.
    [[nodiscard]] Gate::Pass enter() { return gate_.enter(); }
    void wake_remote_readers();
    /// The leader's retention, which the followers learn with their next fetch.
    Status advance_log_start(Offset start);
    /// Of a follower in `epoch`: storage::restart_behind_remote.
    Task<Status> restart_behind_remote(LeaderEpoch epoch, storage::RemoteState base);
    /// Null unless its topic is tiered.
    [[nodiscard]] RemoteTier* remote_tier() const {
        return config_.log.tiering.is_enabled ? surroundings_.remote : nullptr;
    }

    // The ISR, while it leads.
    [[nodiscard]] const ReplicaSet& replicas() const { return replicas_; }
    [[nodiscard]] const std::optional<IsrProposal>& isr_proposal() const {
        return replicas_.proposal();
    }
    /// Returns ReplicaSet::Effects::needs_epoch_bump.
    [[nodiscard]] bool isr_responded(const IsrProposal& sent, const IsrResponse& response);
    /// Time has passed.
    void review_replicas();

    // A follower, in the epoch of its leader: each fails with not_leader_or_follower in any other.
    [[nodiscard]] bool is_following() const {
        return leadership_.leader != self_ && leadership_.leader != kNoBroker;
    }
    /// Nobody changes the log's end, and `position` promises nothing that a power cut could take back: it is
    /// durable, or below the leader's high watermark, where it commits nothing and joins no ISR.
    [[nodiscard]] bool may_fetch() const;
    /// For how long this follower has lacked records that its leader has committed, as far as its fetches show.
    [[nodiscard]] Duration time_behind() const {
        return behind_since_ ? runtime_.now() - *behind_since_ : Duration();
    }
    [[nodiscard]] FollowerPosition position() const;
    /// Whole batches as the leader has them. would_block: the journal took only some, or none; corrupt: a
    /// checksum is wrong, and what stands before it was taken.
    Status append_as_follower(LeaderEpoch epoch, const Buffer& records);
    /// The leader's ends, which come with every answer.
    void learn_ends(LeaderEpoch epoch, Offset high_watermark, Offset log_start);
    /// The logs part: ours goes back to what both have, perhaps in several steps (KIP-279).
    Task<Status> part_at(LeaderEpoch epoch, storage::EpochEnd leaders);
    /// The leader has nothing any more of what follows here: the log begins anew at `start`, or where the
    /// first of `records` does, which is the batch that holds it.
    Task<Status> begin_anew(LeaderEpoch epoch, Offset start, Buffer records);

    [[nodiscard]] const Leadership& leadership() const { return leadership_; }
    /// Without a break: what it wrote in that epoch is still there.
    [[nodiscard]] bool has_led_since(LeaderEpoch epoch) const {
        return replicas_.is_leading() && epoch >= led_since_;
    }
    [[nodiscard]] Offset high_watermark() const {
        return std::max(log_.noted_high_watermark(), log_.local_log_start());
    }
    [[nodiscard]] storage::Log& log() { return log_; }
    [[nodiscard]] const TopicPartition& log_name() const { return log_.name(); }
    [[nodiscard]] const Uuid& topic_id() const { return log_.topic_id(); }
    [[nodiscard]] const PartitionConfig& config() const { return config_; }

    void durable_end_moved(storage::Log& log, Offset durable_end) override;
    void log_failed(storage::Log& log, const Error& why) override;
    void log_stalled(storage::Log& log, const Error& why) override { log_failed(log, why); }
    [[nodiscard]] bool may_purge() const override { return !purges_.are_deferred(runtime_.now()); }
    void purged(Offset end) override { purges_.add(end); }

private:
    void lead();
    void follow();
    [[nodiscard]] Status check_epoch(LeaderEpoch asked) const;
    [[nodiscard]] Status check_leader(LeaderEpoch asked) const;
    [[nodiscard]] Status check_reader(LeaderEpoch asked, bool from_any) const;
    [[nodiscard]] Status check_follower(LeaderEpoch epoch) const;
    [[nodiscard]] Status check_written(LeaderEpoch epoch) const;
    void tell_link(void (ReplicaLink::*what)(Partition&));
    /// The end of the log changes: one at a time, and no role begins meanwhile.
    void begin_reshaping() { is_reshaping_ = true; }
    void end_reshaping();
    void follow_high_watermark();
    Task<> report_start();
    void note_high_watermark(Offset end);
    void witness_durable_end() const;
    [[nodiscard]] WitnessedReplica witnessed() const {
        return {self_, topic_id(), log_name(), leadership_.epoch};
    }
    /// Clients may have seen a higher watermark from the leader before (KIP-207).
    [[nodiscard]] bool is_behind() const {
        return replicas_.high_watermark() < replicas_.epoch_start();
    }
    [[nodiscard]] Offset readable_end(FetchIsolation isolation) const;
    /// Fetches that are parked at that end hear of the bytes that it passed.
    void tell_readers(FetchIsolation isolation);
    [[nodiscard]] AppendRefusal refusal(Error error) const;
    [[nodiscard]] std::expected<void, AppendRefusal> check_append(int16_t acks) const;
    std::expected<Appended, AppendRefusal> store(std::span<const std::byte> batch,
                                                 const std::optional<Restamp>& restamp,
                                                 WallTime now);
    void act(const ReplicaSet::Effects& effects);
    /// would_block: the records are being downloaded.
    Task<Result<storage::CommittedSlice>> read(FetchAsk ask, Offset upper);
    Task<Result<storage::CommittedSlice>> read_remote(FetchAsk ask, Offset upper);
    /// Reads on if `slice` has nothing else (empty_batches.h).
    Task<Result<storage::CommittedSlice>> skip_empty_batches(FetchAsk params,
                                                             Offset upper,
                                                             storage::CommittedSlice slice);
    /// Returns when remote readers are woken or the partition changes. Fails at the deadline, or if it has no leader.
    Task<Status> wait_for_remote(Instant deadline);
    Task<Result<std::optional<storage::TimestampedOffset>>> search_both_tiers(WallTime at,
                                                                              Instant deadline);
    [[nodiscard]] storage::TimestampedOffset with_epoch(Offset offset) const;
    [[nodiscard]] storage::TimestampedOffset upload_position(bool is_first_pending);
    Task<Result<storage::TimestampedOffset>> find_timestamp(ListOffsetsAsk ask,
                                                            FetchIsolation isolation);

    Runtime& runtime_;
    const BrokerId self_;
    storage::Log& log_;
    PartitionConfig config_;
    const ReplicaSurroundings& surroundings_;
    Leadership leadership_;
    /// The first of the epochs in which it has led without a break.
    LeaderEpoch led_since_ = kNoLeaderEpoch;
    /// The leader's, while it follows.
    Offset leaders_high_watermark_{0};
    std::optional<Instant> behind_since_;
    bool is_reshaping_ = false;
    uint32_t unsynced_starts_ = 0;
    uint32_t remote_wakeups_ = 0;
    ReplicaSet replicas_;
    OffsetWaiters durable_waiters_;
    LinkList<OffsetStamp> durable_stamps_;
    OffsetWaiters committed_waiters_;
    OffsetWaiters deleted_waiters_;  // by low watermark
    FetchWatches watches_;
    /// Where parked fetches know each end.
    std::array<Offset, kFetchIsolations> told_ends_{};
    Admissions admissions_;
    Purges purges_{log_.log_end()};
    Gate gate_;
};

}  // namespace ottla::replication
