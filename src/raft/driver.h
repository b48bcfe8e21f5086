// SPDX-License-Identifier: Apache-2.0
// RaftDriver: performs what the core asks for, in its order - quorum-state, requests to others, append and sync, then
// committed batches to the listener - and knows nothing about what records mean. Proposals made while
// a sync is under way share the next one. The listener is called from a task of its own: while it replays, the node
// goes on fetching, voting and appending.
//
//   open (load, recover) -> start -> propose ... -> close
//
// Other nodes are reached through a QuorumLink and served by answer(); without a link this node is alone, and leads at
// once. Followers read what is appended while this node syncs it. Their fetches wait here for news: a batch, a higher
// watermark, another leader.
//
// Leadership comes and goes: the listener hears of it, and a wait for a commit names the epoch that proposed.
// It fails when that epoch ends first, so that another leader's record at the same offset never releases the
// answer of a request that was lost.
//
// Everything runs on the control shard. Whoever proposes builds the batch for `raft().log_end()` and
// `raft().epoch()` and calls propose without waiting in between. A failed write or sync is final:
// the listener is told once, waiting proposals fail, nothing is written any more, and the owner
// ends the process, because a sync that failed cannot be repeated (contract 5 of ottla/file.h).
// Errors: not_controller (not leading, another epoch, closed), and those of MetadataLog.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "ottla/log.h"
#include "ottla/ports.h"
#include "ottla/sync.h"
#include "ottla/witness.h"
#include "protocol/api_key.h"
#include "raft/fetch_size.h"
#include "raft/founding.h"
#include "raft/metadata_log.h"
#include "raft/quorum_contact.h"
#include "raft/quorum_link.h"
#include "raft/quorum_timeouts.h"
#include "raft/raft.h"
#include "raft/recent_batches.h"
#include "storage/journal/disk_activity.h"

namespace ottla::raft {

/// Receives the committed log, in order, each batch once since the process started.
class RaftListener {
public:
    /// First of all: the newest snapshot (empty for a cluster that never made one). Again while running when this
    /// node was too far behind and got one from the leader: what was given before is void then.
    virtual Status load_snapshot(const SnapshotId& id, const Snapshot& snapshot) = 0;
    /// Control batches included. An error is final, as a failed sync is.
    virtual Task<Status> committed(std::span<const Buffer> batches) = 0;
    /// Batches that are about to be truncated.
    virtual void truncated(std::span<const Buffer> /*batches*/) {}
    /// Everything that is committed has been given: a good moment to publish.
    virtual Task<> caught_up() = 0;
    /// The leader of the quorum is another one now, or there is none. Behind the quorum-state that says so.
    virtual void leadership_changed(const Leadership& now) = 0;
    /// Nothing more will ever be committed here; end the process.
    virtual void failed(const Error& why) = 0;

protected:
    ~RaftListener() = default;
};

/// Where the log ends behind a proposal, and who made it.
struct Proposed {
    Offset end{0};
    LeaderEpoch epoch{0};
};

struct RaftOptions {
    /// `<metadata.log.dir>/__cluster_metadata-0`.
    std::string directory;
    VoterKey self;
    /// Others must name it, or none.
    std::string cluster_id;
    /// controller.quorum.voters, for logs formatted without dynamic voters (kraft.version 0).
    VoterSet static_voters;
    /// controller.quorum.bootstrap.servers: who may know the leader, as long as this node knows no voter.
    std::vector<Endpoint> bootstrap_servers;
    /// Where others reach the controller listeners of this node; empty without the role.
    std::vector<VoterEndpoint> own_endpoints;
    /// The first of controller.listener.names, on which this node connects to controllers.
    std::string listener;
    /// process.roles has `controller`. Otherwise this node only reads the log.
    bool may_vote = true;
    /// controller.quorum.auto.join.enable: becomes a voter by itself, once it has caught up.
    bool joins_by_itself = false;
    /// ottla.votes.without.log
    bool votes_without_log = false;
    /// ottla.allow.new.cluster
    bool may_found = true;
    /// ottla.new.cluster.requires.all.voters
    bool founding_needs_all = false;
    QuorumTimeouts timeouts;
    /// Null: there is nobody else. Outlives the driver.
    QuorumLink* link = nullptr;
    /// Hears who leads, and why that changes. Null: nobody does. Outlives the driver.
    Logger* log = nullptr;
    storage::SegmentLimits limits;
    MetadataRetention retention;
    LastWriter last_writer = LastWriter::ours;
    std::optional<storage::MetadataEnd> known_end;
    TestFaults faults;
    Witness* witness = nullptr;  ///< of the simulator
};

class RaftDriver {
public:
    /// Reads and syncs; the first changes to the directory are those of start(). `inspector` may
    /// be null and is not kept.
    static Task<Result<std::unique_ptr<RaftDriver>>> open(Ports ports,
                                                          RaftOptions options,
                                                          RaftListener& listener,
                                                          LogInspector* inspector = nullptr);

    /// Spawns the loop; the listener hears of everything committed so far and then of what follows.
    void start();
    [[nodiscard]] const Raft& raft() const { return raft_; }
    [[nodiscard]] bool is_leader() const { return !stopped() && raft_.is_leader(); }
    [[nodiscard]] int16_t kraft_version() const { return raft_.quorum().kraft_version(); }
    [[nodiscard]] const QuorumContact& contact() const { return contact_; }
    /// It has just refused a request of another cluster that has the same id.
    [[nodiscard]] bool hears_other_cluster() const;
    /// `ottla restore` has written this node, and its log has nothing beyond the restored snapshot.
    [[nodiscard]] bool awaits_restored_quorum() const {
        return is_restored_ && raft_.log_end() <= Offset{1};
    }
    /// What is committed of it.
    [[nodiscard]] int16_t applied_kraft_version() const {
        return raft_.quorum().kraft_version_before(applied_);
    }
    [[nodiscard]] const VoterSet& applied_voters() const {
        const VoterSet* const named = raft_.quorum().voters_before(applied_);
        return applied_kraft_version() > 0 && named != nullptr ? *named : raft_.voters();
    }
    /// Takes its place in the log at once.
    Result<Proposed> propose(Buffer batch);
    /// Where the log ends now, for who has to wait for all of it.
    [[nodiscard]] Proposed proposed() const { return {raft_.log_end(), raft_.epoch()}; }
    /// Returns when everything before `what.end` is committed and was given to the listener, while this
    /// node led `what.epoch` all along; else not_controller.
    /// request_timed_out: nobody can tell yet.
    Task<Status> wait_committed(Proposed what, Instant deadline = kNever);
    /// Makes `content` (encode_snapshot) stand for everything before `id.end`, which was given to the listener,
    /// and removes what is not kept any more. The log goes on meanwhile, and if it fails.
    Task<Status> store_snapshot(SnapshotId id, Buffer content);
    /// What another node asks: Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch and FetchSnapshot of the metadata log,
    /// AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter. Refusals are answers, broker_not_available once closed; errors:
    /// malformed, unsupported_version. A response names the leader's endpoint for `listener`, on which the request
    /// came; if that is empty, for this node's own.
    Task<Result<Buffer>> answer(protocol::ApiKey key,
                                int16_t version,
                                Buffer body,
                                std::string listener = "");
    /// Where the controller listener of a voter or of the leader is, as far as anybody said.
    [[nodiscard]] std::optional<Endpoint> endpoint_of(BrokerId id) const;
    /// Returns when this node has applied everything that was committed in the quorum when it was called, as the
    /// leader says. Errors: request_timed_out, not_controller once closed.
    Task<Status> catch_up(Instant deadline);
    /// From static voters to dynamic ones, when all of them have said that they know how (UpdateFeatures of
    /// kraft.version). Errors: invalid_update_version, and those of a proposal.
    Task<Status> raise_kraft_version(int16_t level);
    /// When the loop began the write that it waits for; kNever: it waits for none.
    [[nodiscard]] Instant busy_since() const { return busy_since_; }
    /// The appends since the last call.
    [[nodiscard]] storage::DiskActivity take_activity() { return std::exchange(activity_, {}); }
    /// Leads no more; stands for a new epoch as soon as it may.
    void resign();
    /// Ends the loop after what it is doing and closes the log cleanly; open proposals fail. One
    /// that was never started leaves the log as it is.
    Task<Status> close();
    /// Of the log, once close() has succeeded.
    [[nodiscard]] std::optional<storage::MetadataEnd> metadata_end() const {
        return log_->file_end();
    }

private:
    RaftDriver(Ports ports,
               std::unique_ptr<MetadataLog> log,
               Raft raft,
               RaftOptions options,
               RaftListener& listener);
    [[nodiscard]] bool stopped() const { return closing_ || is_leaving_ || failure_.has_value(); }

    // driver.cc: the loop.
    Task<> run();
    Task<Status> perform(RaftOutput output, uint64_t promises);
    Task<Status> append(std::vector<Buffer> batches);
    Task<Status> truncate(Offset end);
    Task<Status> install(FetchedSnapshot snapshot);
    void begin_applying(Offset end);
    Task<> keep_applying(Gate::Pass inside);
    Task<Status> apply(Offset end);
    Task<Status> clean();
    Task<Result<std::vector<Buffer>>> read(Offset from, size_t max_bytes);

    // driver_history.cc: the history file, and leaving a history.
    static Task<Result<HistoryFile>> prepare_folder(FileSystem& files, RaftOptions& options);
    /// Soon, in the background.
    void store_history_later();
    Task<> keep_storing_history(Gate::Pass inside);
    Task<> store_history();
    /// Fails this driver. The next `open` finds an empty log, and keeps the present one.
    Task<> leave_history(Term recovery, Error why);
    /// Raft::check_history, with a log line.
    [[nodiscard]] ErrorCode check_history(const Request& request);

    // driver_links.cc: the others.
    Task<> send(Outgoing asked);
    /// The loop sends nothing while it waits for the disk, and a leader that needs this voter would resign.
    Task<> keep_following(Gate::Pass inside);
    Task<Result<Reply>> exchange(VoterEndpoint to, Request request, Instant deadline);
    Task<Result<Reply>> serve(Request request);
    Task<Result<Reply>> serve_fetch(FetchRequest request);
    Task<Reply> serve_snapshot(SnapshotRequest request);
    Task<Result<Voter>> ask_versions(Voter voter, Instant deadline);
    Task<Result<Reply>> change_voters(VoterRequest request);
    Task<Status> keep_promises();
    void witness_vote(const Request& request) const;
    /// True, and logged, if the request comes from another cluster with the same id.
    [[nodiscard]] bool is_from_other_cluster(const Request& request);
    /// What a fetch response tells besides its records.
    void note_fetch_response(const FetchRequest& request, const FetchAnswer& response);
    /// A leader whose disk hangs commits nothing, but would go on answering fetches, and nobody would stand against it.
    void resign_if_stuck();
    /// kNoOffset if nobody can say now.
    Task<Offset> committed_in_quorum(Instant deadline);
    void fail_with(Error why);
    /// A controller of another cluster was asked, or asks: said once, because it goes on for ever.
    void tell_of_stranger(bool& told, const std::string& who) const;

    Ports ports_;
    std::unique_ptr<MetadataLog> log_;
    Raft raft_;
    FetchSize fetch_size_;
    const RaftOptions options_;
    RaftListener& listener_;
    RecentBatches recent_;
    Founding founding_;
    /// As quorum-state has it.
    WallTime stored_founded_at_ = kFoundingUnknown;
    bool is_restored_ = false;
    Instant next_conflict_line_;
    QuorumContact contact_;
    Offset applied_{0};
    /// A high watermark that `apply` has not been called with yet. The log is written up to it.
    std::optional<Offset> to_apply_;
    bool is_applying_ = false;
    /// While `apply` runs: where it began. The listener has not published what follows.
    std::optional<Offset> applying_from_;
    /// How far it was applied while this node led that epoch.
    Proposed led_;
    /// Of Raft::promises(), those that are on the disk.
    uint64_t promises_kept_ = 0;
    Instant busy_since_ = kNever;
    bool is_keeping_alive_ = false;
    storage::DiskActivity activity_;
    /// For the loop: the core may have something to do.
    Event wake_;
    /// For who waits for a commit, an application or a promise.
    Event progress_;
    /// For fetches that wait.
    Event news_;
    size_t waiting_fetches_ = 0;
    /// Readers of the log's files take one each, who removes files takes all.
    Budget files_;
    /// One snapshot at a time is made or taken in.
    Budget snapshots_;
    HistoryFile stored_history_;
    Budget history_lock_;
    bool is_storing_history_ = false;
    bool is_history_due_ = false;
    bool is_leaving_ = false;
    Gate gate_;
    bool asked_stranger_ = false;
    bool heard_stranger_ = false;
    bool heard_predecessor_ = false;
    std::optional<Instant> other_cluster_heard_at_;
    bool started_ = false;
    bool closing_ = false;
    std::optional<Error> failure_;
};

}  // namespace ottla::raft
