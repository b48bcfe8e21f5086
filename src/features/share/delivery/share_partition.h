// SPDX-License-Identifier: Apache-2.0
// SharePartition: one share group in one partition that this shard leads. It is the shell of a
// Window: it loads and stores the state, reads the log, runs the lock timer, writes dead
// letters and wakes parked fetches.
//
//   loading -> active -> closed     a closed one is replaced when the group fetches again
//
// Invariants:
//  - one write is in flight, and it is repeated until it succeeds or the coordinator refuses it.
//    Changes gather behind it. A refusal closes the share partition;
//  - all writes name the epochs of the load, so they fail once another leader has loaded the state;
//  - it closes when no member uses it and everything is stored, because nobody tells a leader that the
//    offsets of an empty group were reset. Only a queue with records to retry stays, because a load would
//    start their back-off again.
#pragma once

#include <map>
#include <memory>

#include "contracts/share_state.h"
#include "features/share/queue/queue_window.h"
#include "features/share/state/group_options.h"
#include "features/share/state/log_piece.h"
#include "features/share/state/session_table.h"
#include "ottla/metrics.h"
#include "replication/partition.h"
#include "shard/services.h"

namespace ottla::share {

class DeadLetters;
class StateClient;

/// What the share partitions of one shard have in common.
struct DeliveryServices {
    const broker::Services& shard;
    StateClient& state;
    DeadLetters& dead_letters;
    Gate& background;
    Counter& dropped_dead_letters;
    /// How many more share partitions may keep records that were read ahead.
    size_t free_read_buffers = 0;
    std::shared_ptr<QueueMemory> queue_memory;
    /// The broker is about to stop, so no record is acquired any more.
    bool is_draining = false;
};

/// A fetch in the queue of one share partition.
struct ParkedFetch : Link {
    Event* wake = nullptr;
};

class SharePartition final : public std::enable_shared_from_this<SharePartition>,
                             private replication::EndListener {
public:
    SharePartition(DeliveryServices& services,
                   ShareKey key,
                   LeaderEpoch leader_epoch,
                   DeliveryCounters counters);
    virtual ~SharePartition() = default;

    void start();
    void close(Error why);
    /// Catches up with the leadership, the settings, the log's start and the time. True if it is active.
    bool refresh();
    /// Null unless it is closed.
    [[nodiscard]] const Error* closed_by() const { return closed_by_ ? &*closed_by_ : nullptr; }
    [[nodiscard]] bool was_loaded() const { return finished_end_ != kNoOffset; }
    /// Records are in flight, or a change or a dead letter is not stored yet.
    [[nodiscard]] bool is_busy() const;
    [[nodiscard]] Instant last_used() const { return last_used_; }
    [[nodiscard]] const DeliveryCounters& counters() const { return counters_; }
    /// Null once another broker has led the partition.
    [[nodiscard]] replication::Partition* led_partition() const;
    void report(std::vector<broker::ShareDelivery>& deliveries) const;

    /// The member fetches from here.
    void attach(const SessionMember& member);
    [[nodiscard]] bool is_attached(const SessionMember& member) const;
    /// With `releases`, its records become available. Ignored if the member has a newer session.
    void detach(const SessionMember& member, bool releases);

    Status acknowledge(const SessionMember& member, std::span<const AckRange> ranges);
    /// For `wait_stored`: covers all changes so far.
    [[nodiscard]] uint64_t version() const { return window_ ? window_->version() : 0; }
    /// For `wait_stored`, before acquired records are sent: proves that no other leader had taken over at
    /// `since`, if given. With order by key, the proof is always recent.
    uint64_t confirm_leadership(std::optional<Instant> since);
    Task<Status> wait_stored(uint64_t version, Instant deadline);

    /// Whether a fetch would find records. It is as current as the last `refresh`.
    [[nodiscard]] bool has_available() const { return next_readable(Offset{0}) != kNoOffset; }
    [[nodiscard]] size_t available_bytes() const;
    /// Appends the batches of what it acquires to `records`.
    Task<Status> acquire(const SessionMember& member,
                         FetchBudget& budget,
                         Acquisition& taken,
                         Chain& records);
    /// When a fetch of the member has to return, so that it can send the acknowledgements that other records wait for.
    [[nodiscard]] Instant acknowledge_by(const SessionMember& member) const;
    void cancel(const Acquisition& taken);
    /// Fetches that take any amount are woken one at a time, in order. The others hear of every change.
    void park(ParkedFetch& fetch, bool has_min_bytes);

private:
    struct Member {
        Holder holder;
        uint64_t generation = 0;
        bool is_attached = false;
        /// An upper bound: expired locks are not subtracted.
        int64_t held = 0;
        Instant acquired_at;
    };

    void gained(replication::FetchWatch& watch, size_t bytes) override;
    void stirred(replication::FetchWatch& watch) override;

    /// Runs `task` in the background, and keeps `self` alive for it.
    static Task<> run(std::shared_ptr<SharePartition> self, Task<> task);
    void spawn(Task<> task);
    /// Returns at the deadline, or when it is closed.
    Task<> pause_until(Instant deadline);
    /// Retries until there is a result or it is closed.
    Task<Result<StoredState>> call_coordinator(StateOperation operation, StoredState state);
    Task<> load();
    Task<Result<StoredState>> read_state();
    /// Forgets what the state says of offsets that the log has lost since, as in an unclean election.
    Task<Result<StoredState>> rewind_to_log(StoredState stored);
    Task<Result<Offset>> initial_offset();
    Task<> write_changes();
    Task<> write_dead_letters();
    Task<> run_timer();
    void set_options(GroupOptions options);
    [[nodiscard]] bool wants_records() const;
    void start_indexing();
    /// Shows the log to the queue, piece by piece.
    Task<> index_records();
    Status index_piece(const LogPiece& piece);
    [[nodiscard]] bool wants_preview() const;
    Task<> preview_records();
    /// After a compaction, reads the queue's pending records again to find those that are gone.
    Task<> remove_compacted();
    [[nodiscard]] std::vector<AckRange> gaps_of(const LogPiece& piece, const LogBatch& batch) const;
    [[nodiscard]] int64_t late_seconds() const;
    [[nodiscard]] bool lacks_locks() const;
    void count_limits();
    /// Closes it after an error of the coordinator.
    void fail_with(const Error& error);
    void warn(std::string_view what);

    /// Starts what a change of the window calls for.
    void react();
    void wake_next();
    void wake_all();
    void check_at(Instant when);
    [[nodiscard]] Offset next_readable(Offset from) const;
    Task<Result<LogPiece>> read(Offset from, size_t max_bytes);
    void take_from(const LogPiece& piece, FetchBudget& budget, Acquisition& taken, Chain& records);
    /// Finishes the acquired offsets of `batch` that have no record. False if no other one is left.
    bool drop_gaps(const LogPiece& piece, const LogBatch& batch, Acquisition& taken);
    /// False if the shard has no read buffer left.
    bool hold_read_buffer();
    void drop_read_buffer();

    DeliveryServices& services_;
    Runtime& runtime_;
    const ShareKey key_;
    const LeaderEpoch leader_epoch_;
    /// The partition's leader epoch and log end at the last `refresh`.
    LeaderEpoch log_epoch_ = kNoLeaderEpoch;
    Offset log_end_{0};
    int32_t state_epoch_ = 0;
    GroupOptions options_;
    Offset options_image_end_ = kNoOffset;
    DeliveryCounters counters_;
    /// Present while it is active.
    std::unique_ptr<Window> window_;
    /// The same object, if it is a queue.
    QueueWindow* queue_ = nullptr;
    bool is_indexing_ = false;
    bool is_previewing_ = false;
    /// The log's cleaned end that the queue has been compared with.
    Offset cleaned_end_ = kNoOffset;
    bool is_removing_compacted_ = false;
    /// The settings need another window. Nothing is acquired, and it closes when the records in flight are
    /// acknowledged, or by this time.
    std::optional<Instant> reload_by_;
    int64_t logged_deletions_;
    std::optional<Error> closed_by_;
    /// For reports, also after it has closed: the start offset, and that plus the finished records.
    Offset start_ = kNoOffset;
    Offset finished_end_ = kNoOffset;

    std::map<std::string, Member> members_;
    size_t attached_ = 0;
    uint64_t holders_ = 0;
    Instant last_used_;
    Instant next_warning_;

    uint64_t stored_version_ = 0;
    /// Its write shows that the offsets were not reset while a queue had no members.
    uint64_t rejoin_version_ = 0;
    /// When the last successful call to the coordinator began.
    Instant confirmed_at_;
    bool is_writing_ = false;
    bool is_writing_dead_letters_ = false;
    /// A write has succeeded, or it has closed.
    Event stored_;

    replication::FetchWatch watch_;
    Offset readable_end_{0};
    /// A read found no batch from here to `readable_end_`.
    Offset empty_from_{INT64_MAX};
    /// One fetch reads at a time, or all would read the same records.
    Budget reading_;
    std::optional<LogPiece> read_ahead_;
    size_t bytes_per_record_ = 256;
    LinkList<ParkedFetch> parked_;
    LinkList<ParkedFetch> parked_for_bytes_;
    Instant next_check_ = kNever;
    Event timer_changed_;
};

}  // namespace ottla::share
