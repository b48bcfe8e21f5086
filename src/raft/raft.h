// SPDX-License-Identifier: Apache-2.0
// Raft: the consensus of one KRaft node as a pure state machine (KIP-595, 630, 996). Every input carries what it needs
// of the world: `now`, what came from others, what the disk has done, and a seed for its timeouts. Effects come out of
// take_output(); the driver (raft/driver.h) performs them in the order of the fields:
//
//   inputs    tick(now)  propose(now, batch)  persisted(end)  resign(now)
//             vote, begin_epoch, end_epoch, fetch      what others ask; the result is the answer
//             answered(now, request, reply)            what others answer
//   output    1. quorum_state     make it durable, before anything below and before any answer leaves
//             2. send             requests to others
//             3. leadership       somebody else leads, or nobody: tell whoever acts on it
//             4. truncate_to      another leader's records win: the log ends here now
//             5. install          a snapshot from the leader takes the place of the whole log; then persisted(end)
//             6. high_watermark   everything below it is committed: apply it
//             7. append           write and sync these batches, then call persisted(end)
//             8. next_deadline    call tick() no later
//             and notes: what the person who runs this node should know
//
//   unattached ---> prospective ---> candidate ---> leader ---> resigned ---> unattached
//    no leader       would I get      asks for       has a       a majority
//                    the votes?       them           majority    is silent
//
// and from everywhere to follower, when somebody else leads; to unattached, when a newer epoch has begun. A sole voter
// needs nobody: it takes the next epoch and leads it in one step. Who does not vote follows, and never stands.
// Followers fetch; a fetch says what is durable there, and so commits. A follower whose leader refuses connections or is
// silent stands for election; who comes first is a matter of turns, so that votes are rarely split. How long a silence
// may last is learned from the intervals between the leader's answers (base/rhythm.h, docs/adr/0088). A connection that
// is reset is replaced first, within a grace that grows with the round trip (docs/adr/0103).
//
// Invariants, checked here where one node can see them. The epoch never goes back, and there is one vote in each. A
// leader led no epoch before this process took it. The first batch of an epoch is its LeaderChange record; the high
// watermark moves only once a majority has that record (a leader commits what came before by committing its own epoch),
// and never beyond what is durable here. Batches follow each other without a gap. What is committed is never truncated.
// Voters are those of the newest record in the log, committed or not; they go back with it.
// Errors: not_controller when a proposal was built for another epoch or position; inconsistent_cluster_id when a leader
// contradicts what is committed: nothing changed; rebootstrap_required when a recovery has dropped records of this
// log, which has to be replaced (raft_history.cc).
// pure
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/rhythm.h"
#include "base/round_trip.h"
#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"
#include "raft/ballot.h"
#include "raft/contacts.h"
#include "raft/followers.h"
#include "raft/history_file.h"
#include "raft/jitter.h"
#include "raft/messages.h"
#include "raft/quorum_history.h"
#include "raft/quorum_state.h"
#include "raft/quorum_timeouts.h"
#include "raft/voters.h"
#include "storage/segment/leader_epochs.h"

namespace ottla::raft {

/// Who leads the quorum, as far as this node knows.
struct Leadership {
    BrokerId leader = kNoBroker;
    LeaderEpoch epoch{0};
    /// Behind the leader's own first record: once that is committed it knows everything that was
    /// committed before it. Only where this node leads.
    Offset own_end = kNoOffset;
    bool operator==(const Leadership&) const = default;
};

/// What a follower got that was too far behind.
struct FetchedSnapshot {
    SnapshotId id;
    Buffer bytes;
    Snapshot content;
};

struct RaftOutput {
    std::optional<QuorumState> quorum_state;
    std::vector<Outgoing> send;
    std::optional<Leadership> leadership;
    std::optional<Offset> truncate_to;
    std::optional<FetchedSnapshot> install;
    std::optional<Offset> high_watermark;
    std::vector<Buffer> append;
    Instant next_deadline = kNever;
    std::vector<std::string> notes;

    [[nodiscard]] bool nothing_to_do() const {
        return !quorum_state && send.empty() && !leadership && !truncate_to && !install &&
               append.empty() && !high_watermark && notes.empty();
    }
};

/// What the disk holds when a process starts, and what its configuration says.
struct RaftStart {
    VoterKey self;
    /// Has the controller role. Otherwise it only reads.
    bool may_vote = true;
    /// controller.quorum.voters; they count as long as the log names none (kraft.version 0).
    VoterSet static_voters;
    /// controller.quorum.auto.join.enable
    bool joins_by_itself = false;
    /// A voter of a static quorum without a log may have lost the disk on which it acknowledged what is committed: it
    /// votes for nobody who has more than founders have. This says that there is nothing to wait for.
    bool votes_without_log = false;
    /// ottla.allow.new.cluster. Without it, a candidate with an empty log is never this node, nor gets its vote.
    bool may_found = true;
    /// ottla.new.cluster.requires.all.voters: with an empty log, this node needs every vote to win.
    bool founding_needs_all = false;
    /// The first batch of the log is known to be committed.
    bool is_founded = false;
    /// Who may know the leader, when no voter is known.
    std::vector<VoterEndpoint> bootstrap_servers;
    std::vector<VoterEndpoint> own_endpoints;
    /// On which this node connects to controllers. Empty: the first of `own_endpoints`.
    std::string listener;
    QuorumTimeouts timeouts;
    HandshakeCost handshake;
    uint64_t seed = 0;
    TestFaults faults;
    /// If only the bootstrap checkpoint names voters, the first leader copies them into its first batch.
    QuorumHistory quorum;
    QuorumState state;
    /// Everything before it is in a snapshot, and so committed; the log begins there at the latest.
    SnapshotId snapshot;
    /// Which epochs wrote the log from there on.
    storage::LeaderEpochs epochs;
    /// Everything on the disk was synced when the log was opened.
    Offset log_end{0};
    HistoryFile history;
};

enum class Role : uint8_t { unattached, prospective, candidate, leader, resigned, follower };

class Raft {
public:
    /// invalid_argument without anybody who could lead, and when the only voter is this node's id with another
    /// directory: nobody would ever lead.
    static Result<Raft> create(RaftStart start);

    /// `now` moved on, or something else happened: everything that follows from it is done here. `wall` stamps the
    /// control records that this may write.
    void tick(Instant now, WallTime wall);
    /// `batch` was built with base offset log_end() and leader epoch epoch(); answers where the log
    /// ends behind it, which is committed when the high watermark gets there.
    Result<Offset> propose(Instant now, Buffer batch);
    /// Leads no more and says so to the others; it may lead a later epoch.
    void resign(Instant now);
    /// A part of the response to a fetch arrived at that time, so the leader was not silent.
    void fetch_progressed(Instant at);
    /// Everything handed out in `append` up to `end` is durable.
    void persisted(Offset end);
    /// The quorum state is durable. The time that this took does not count against an election or a leader.
    void quorum_state_stored(Duration took);
    /// A fetch of what is durable already, for a voter that waits for its disk. It tells the leader that this node still
    /// follows. Its response is not reported back.
    [[nodiscard]] std::optional<Outgoing> keepalive_fetch() const;
    /// A snapshot stands for everything before `id.end` now; the log may still begin earlier.
    void snapshot_taken(const SnapshotId& id);
    /// The log has nothing before `start` any more.
    void log_begins(Offset start);
    RaftOutput take_output();

    /// Changes of the voter set by its leader, one at a time (KIP-853); each answers where the log ends behind it. The
    /// new set counts at once. Errors are those of the answers: not_leader_or_follower, unsupported_version for a static
    /// quorum, request_timed_out when it is too early, duplicate_voter, voter_not_found, invalid_request.
    /// `by_itself`: nobody else decided that it should join.
    Result<Offset> add_voter(Instant now,
                             WallTime wall,
                             const Voter& voter,
                             bool by_itself = false);
    Result<Offset> remove_voter(Instant now, WallTime wall, const VoterKey& key);
    /// Of a static quorum the leader only remembers it, for a raise of kraft.version.
    Result<Offset> update_voter(Instant now, WallTime wall, const Voter& voter);
    /// From static voters to dynamic ones: the log names them from here on.
    Result<Offset> raise_kraft_version(Instant now, WallTime wall, int16_t level);
    /// The voters that raise_kraft_version would write on the leader, or why it would be refused.
    [[nodiscard]] Result<VoterSet> voters_at_kraft_version(int16_t level) const;

    /// What others ask. The answer must not leave before the quorum state of promises() is durable.
    VoteAnswer vote(Instant now, const VoteRequest& request);
    Answer begin_epoch(Instant now, const BeginEpochRequest& request);
    Answer end_epoch(Instant now, const EndEpochRequest& request);
    /// Notes how far the replica is.
    FetchAnswer fetch(Instant now, const FetchRequest& request);
    /// The same without taking note: for a fetch that waited, and whose moment may have come. Batches are read by the
    /// driver.
    [[nodiscard]] FetchAnswer answer_fetch(const FetchRequest& request) const;
    /// Who leads, and whether this node may answer with a piece of a snapshot.
    SnapshotAnswer fetch_snapshot(Instant now, const SnapshotRequest& request);

    /// A founder that has always been the only voter gives out nothing before it is durable here, so nobody can have a
    /// record or an epoch that it lacks. Who has belongs to the cluster that this node founded before it lost its disk,
    /// and must get no answer: it would truncate what is committed there (docs/adr/0099).
    [[nodiscard]] bool is_of_another_founding(const Request& request) const;
    /// Not none if the request comes from another history, and must not be served.
    [[nodiscard]] ErrorCode check_history(const Request& request) const;
    /// The sender is of a later history, so the epoch and the leader known here are not its own.
    [[nodiscard]] bool is_superseded_by(const Request& request) const;
    [[nodiscard]] HistoryFile history_file() const;
    /// `ottla quorum recover` has prepared this node, which has not joined the new quorum yet.
    [[nodiscard]] bool is_recovering() const { return !recovery_voters_.voters.empty(); }
    /// Others may read the log up to here.
    [[nodiscard]] Offset readable_end() const {
        return was_always_alone(durable_end_) ? durable_end_ : log_end_;
    }

    /// What became of a request. An error is final; every other trouble is lived with.
    Status answered(Instant now, const Outgoing& asked, const Result<Reply>& reply);

    /// How often the quorum state changed: a counter that names each of them.
    [[nodiscard]] uint64_t promises() const { return promises_; }
    [[nodiscard]] Role role() const { return role_; }
    [[nodiscard]] bool is_leader() const { return role_ == Role::leader; }
    /// It follows a leader that responds, not one that another node has merely named.
    [[nodiscard]] bool has_live_leader() const {
        return role_ == Role::follower && (hears_leader_ || resets_ > 0);
    }
    /// Of a leader: when a majority of the voters had last fetched.
    [[nodiscard]] Instant majority_heard(Instant now) const {
        return followers_.heard_majority(voters(), self_, now);
    }
    /// Of a leader: the other voters that fetch are a majority, so a successor would not need this node's disk.
    [[nodiscard]] bool is_replaceable(Instant now) const;
    /// Resigned, and somebody may still hear of it.
    [[nodiscard]] bool is_saying_goodbye() const {
        return role_ == Role::resigned && !untold_.empty();
    }
    /// Is one of the voters, as the log has it now.
    [[nodiscard]] bool is_voter() const { return may_vote_ && voters().has(self_); }
    [[nodiscard]] LeaderEpoch epoch() const { return state_.epoch; }
    /// Never this node unless it leads.
    [[nodiscard]] BrokerId leader() const;
    [[nodiscard]] KnownLeader known_leader() const;
    /// The last leader, if this node gave it up for its silence and has followed nobody since.
    [[nodiscard]] BrokerId silent_leader() const { return silent_leader_; }
    /// The leader's endpoint for a node that connects on `listener`, if one is known.
    [[nodiscard]] std::optional<VoterEndpoint> leader_endpoint_on(
        const std::string& listener) const;
    [[nodiscard]] const std::string& listener() const { return listener_; }
    /// Of the leader or a voter, on this node's listener if it has that; nothing if nobody said.
    [[nodiscard]] std::optional<VoterEndpoint> endpoint_of(BrokerId id) const;
    [[nodiscard]] const QuorumState& quorum_state() const { return state_; }
    [[nodiscard]] const VoterKey& self() const { return self_; }
    [[nodiscard]] const VoterSet& voters() const;
    [[nodiscard]] const QuorumHistory& quorum() const { return quorum_; }
    /// Of this leader's epoch.
    [[nodiscard]] const Followers& followers() const { return followers_; }
    /// The latest that any input said.
    [[nodiscard]] Instant now() const { return now_; }
    [[nodiscard]] Offset log_end() const { return log_end_; }
    [[nodiscard]] Offset durable_end() const { return durable_end_; }
    [[nodiscard]] LeaderEpoch last_epoch() const;
    /// kNoOffset until something of this leader's epoch was committed, or a leader said what is.
    [[nodiscard]] Offset high_watermark() const { return high_watermark_; }
    /// Where this leader's epoch began.
    [[nodiscard]] Offset epoch_start() const { return epoch_start_; }

private:
    explicit Raft(RaftStart start);

    // raft.cc: the log, and who this node is.
    void pass(Instant now) { now_ = std::max(now_, now); }
    void become(Role role, QuorumState state);
    void store(const QuorumState& state);
    void tell_leadership();
    void note(std::string what) { output_.notes.push_back(std::move(what)); }
    Status append(Buffer batch);
    void commit_to(Offset end);
    void send(BrokerId to, Request request);
    [[nodiscard]] Instant next_deadline() const;
    [[nodiscard]] bool is_for_me(const VoterKey& voter) const;
    [[nodiscard]] bool is_sole_voter() const;
    /// As far as the log before `end` tells, which must begin at 0.
    [[nodiscard]] bool was_always_alone(Offset end) const;
    /// Voters do, and who was removed does until that is committed: perhaps nobody else has a log that wins.
    [[nodiscard]] bool may_stand() const;

    // raft_election.cc: from no leader to one.
    void begin();
    void time_is_up();
    void become_unattached(LeaderEpoch epoch);
    void become_prospective();
    void become_candidate();
    void lose_round();
    void open_ballot();
    void ask_for_votes();
    void compare_logs(const VoteRequest& request);
    /// Nobody should count on its vote.
    [[nodiscard]] bool has_lost_log() const;
    [[nodiscard]] bool has_partial_log() const;
    void voted(const VoteRequest& asked, BrokerId voter, const VoteAnswer* answer);
    void look_for_leader();
    [[nodiscard]] bool grants(const VoteRequest& request) const;
    [[nodiscard]] Duration election_timeout();
    [[nodiscard]] Duration turn() const;
    [[nodiscard]] Duration pause(Duration first);

    // raft_leading.cc
    void lead(WallTime wall);
    void check_majority();
    void announce();
    void say_goodbye();
    void commit_by_majority();
    [[nodiscard]] ErrorCode refuse_reader(LeaderEpoch epoch) const;
    void check_position(const LogEnd& replica, FetchAnswer& answer) const;

    // raft_following.cc
    void learn(const KnownLeader& leader);
    void follow(const KnownLeader& leader);
    void fetch_failed(ErrorCode code);
    void lost_leader();
    void heard_leader();
    void measure_round_trip(const FetchRequest& asked, const FetchAnswer& answer);
    void leader_timed_out();
    void allow_for_own_delays();
    [[nodiscard]] Duration fetch_wait() const;
    [[nodiscard]] Duration leader_timeout() const;
    [[nodiscard]] bool is_suspected(const KnownLeader& leader) const;
    void fetch_from_leader();
    Status fetched(const FetchRequest& asked, const FetchAnswer& answer);
    Status replicate(const std::vector<Buffer>& batches, Offset high_watermark);
    void begin_catching_up();
    void check_caught_up();
    Status truncate(Offset end);
    [[nodiscard]] Offset where_logs_part(const LogEnd& diverging) const;
    void take_piece(const SnapshotRequest& asked, const SnapshotAnswer& answer);
    void install(const SnapshotId& id, Buffer bytes);

    // raft_history.cc
    void load_history(const HistoryFile& history);
    /// Also what earlier processes knew to be committed.
    [[nodiscard]] Offset committed_end() const;
    [[nodiscard]] HistoryId history_id(const Term& recovery) const;
    [[nodiscard]] Request stamped(Request request) const;
    /// False: the response must be ignored.
    Result<bool> check_lineage(const FetchRequest& request, const FetchAnswer& response);
    Result<bool> check_recovery(const FetchAnswer& response, const Agreement& agreement);
    void note_older_leader(const KnownLeader& leader);

    // raft_voters.cc
    [[nodiscard]] Status may_change_voters() const;
    [[nodiscard]] bool has_caught_up(const Follower& follower) const;
    [[nodiscard]] bool would_be_one_of_two(const VoterKey& key) const;
    Offset write_voters(WallTime wall, VoterSet voters);
    [[nodiscard]] Voter own_entry() const;
    /// What this follower has to say about itself, if anything.
    [[nodiscard]] std::optional<VoterRequest> introduction() const;

    VoterKey self_;
    bool may_vote_;
    bool joins_by_itself_;
    bool votes_without_log_;
    bool may_found_;
    bool founding_needs_all_;
    bool is_founded_;
    VoterSet static_voters_;
    std::vector<VoterEndpoint> bootstrap_servers_;
    std::vector<VoterEndpoint> own_endpoints_;
    std::string listener_;
    QuorumTimeouts timeouts_;
    HandshakeCost handshake_;
    Jitter jitter_;
    TestFaults faults_;

    // What is on the disk or on its way there.
    QuorumHistory quorum_;
    QuorumState state_;
    uint64_t promises_ = 0;
    SnapshotId snapshot_;
    SnapshotId log_start_;
    storage::LeaderEpochs epochs_;
    Offset log_end_;
    Offset durable_end_;
    Offset high_watermark_ = kNoOffset;
    Offset stored_committed_end_{0};
    VoterSet recovery_voters_;

    // What this process knows.
    Instant now_;
    bool has_begun_ = false;
    Role role_ = Role::unattached;
    Leadership told_;
    std::vector<VoterEndpoint> leader_endpoints_;
    /// Of the role: when the election or the leader's silence has lasted long enough.
    Instant deadline_;
    Contacts contacts_;
    /// Candidate or prospective.
    Ballot ballot_;
    bool election_is_recovery_ = false;
    Instant candidate_since_;
    /// Leader.
    Followers followers_;
    Offset epoch_start_ = kNoOffset;
    Offset own_end_ = kNoOffset;
    Instant next_announcement_;
    /// Of a static quorum: what the others said about themselves.
    VoterSet introduced_;
    /// Resigned: who should know.
    std::vector<VoterKey> successors_;
    std::vector<VoterKey> untold_;
    /// Follower: the leader answered the last fetch.
    bool hears_leader_ = false;
    /// Its last answer, and how regularly leaders have answered so far.
    std::optional<Instant> leader_heard_;
    Rhythm rhythm_;
    Instant fetch_sent_;
    RoundTrip round_trip_;
    /// Connections to the leader that were reset since its last response.
    int resets_ = 0;
    BrokerId silent_leader_ = kNoBroker;
    Instant last_tick_;
    /// Elections and lost leaders since this node last heard one.
    int troubles_ = 0;
    /// It had none when somebody showed one.
    bool others_have_log_ = false;
    /// Once the log is durable up to here, it holds everything that was committed when it began.
    std::optional<Offset> caught_up_at_;
    /// As the leader said; what of it is not durable here yet is not applied yet.
    Offset leaders_high_watermark_ = kNoOffset;
    /// Nothing until this leader has sent it, which Kafka and Ottla 0.3 never do.
    std::optional<Lineage> leaders_lineage_;
    /// When to log that the leader is in an older epoch than this node.
    Instant older_leader_note_ = kNever;
    /// The own disk was busy: the leader's silence counts from when it is done.
    bool was_writing_ = false;
    /// This leader has heard of it; when it speaks of itself again.
    bool was_introduced_ = false;
    Instant next_introduction_;
    /// The snapshot that is on its way, and its pieces.
    std::optional<SnapshotId> wanted_;
    Chain pieces_;
    /// Unattached: whom to ask next.
    size_t next_server_ = 0;
    RaftOutput output_;
};

}  // namespace ottla::raft
