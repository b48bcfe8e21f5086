// SPDX-License-Identifier: Apache-2.0
// QuorumWorld: a metadata quorum of pure cores. Time, the network and the disks are simulated here in the few ways that
// matter to them, so that thousands of short histories fit into a second. It performs a core's output as RaftDriver does.
//
// A kill loses what was not synced, up to a batch. Requests are lost, doubled, late or refused; each is reported to its
// sender once. After every event these hold, or `violations` says what does not:
//   one leader in an epoch; one vote of a node in an epoch, on its disk before it is told; what any node calls committed
//   is what every other calls committed there, and is on the disks of a majority.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "raft/raft.h"
#include "tests/sim/random.h"

namespace ottla::raft::test {

struct WorldOptions {
    std::vector<int32_t> voters{1, 2, 3};
    /// Controllers that are no voters yet.
    std::vector<int32_t> standby;
    bool join = false;
    std::vector<int32_t> observers;
    uint64_t seed = 1;
    int16_t kraft_version = 0;
    QuorumTimeouts timeouts;
    /// Of a million requests.
    uint32_t lost = 0;
    uint32_t doubled = 0;
    Duration latency = std::chrono::milliseconds(1);
    Duration sync = std::chrono::milliseconds(2);
};

class QuorumWorld {
public:
    explicit QuorumWorld(WorldOptions options);

    void start(int32_t id);
    /// kill -9: connections to it break at once.
    void kill(int32_t id);
    /// A broken machine: nobody hears of it.
    void power_cut(int32_t id);
    /// Nothing passes between them until heal().
    void cut(int32_t one, int32_t other) { cuts_.insert(std::minmax(one, other)); }
    void heal() { cuts_.clear(); }
    void stop_losing() { options_.lost = options_.doubled = 0; }
    /// Its disk is replaced, while it is down.
    void lose_disk(int32_t id);
    void resign(int32_t id);
    /// One record by whoever leads in the newest epoch; where the log ends behind it. Nothing without a leader that
    /// has committed the first record of its own, as no controller proposes anything before.
    std::optional<Offset> propose();
    /// The leader is asked for another voter set.
    ErrorCode change(VoterRequest::Kind kind, int32_t id);
    ErrorCode raise_kraft_version();
    /// A snapshot of all that `id` has applied, and the log begins there.
    void compact(int32_t id);

    bool step();
    void run_for(Duration span);
    /// False if it was not so within `most`.
    bool run_until(const std::function<bool()>& is_so, Duration most);

    [[nodiscard]] Instant now() const { return now_; }
    [[nodiscard]] bool is_up(int32_t id) const { return nodes_.at(id).raft != nullptr; }
    [[nodiscard]] const Raft& raft(int32_t id) const { return *nodes_.at(id).raft; }
    /// Who leads the newest epoch; 0: nobody.
    [[nodiscard]] int32_t leader() const;
    [[nodiscard]] Offset applied(int32_t id) const { return nodes_.at(id).applied; }
    [[nodiscard]] const std::vector<int32_t>& ids() const { return ids_; }

    std::vector<std::string> violations;
    /// What the nodes noted for those who run them, since somebody cleared it.
    std::vector<std::string> news;

private:
    /// A request that is not answered yet.
    struct Waiting {
        int32_t from = 0;
        uint64_t life = 0;
        Outgoing asked;
        /// Of a fetch: decided when there is news.
        std::optional<Reply> reply;
        uint64_t promise = 0;
        Instant deadline;
    };
    struct Node {
        int32_t id = 0;
        // The disk.
        QuorumState state;
        std::vector<Buffer> log;
        SnapshotId snapshot;
        Buffer snapshot_bytes;
        // The process.
        std::unique_ptr<Raft> raft;
        uint64_t life = 0;
        bool is_busy = false;
        uint64_t promises_kept = 0;
        std::vector<Buffer> readable;
        /// On their way to the disk: a crash keeps as many as it likes.
        std::vector<Buffer> writing;
        std::optional<Instant> timer;
        Offset applied{0};
        std::vector<Waiting> waiting;
    };
    struct Performing {
        RaftOutput output;
        uint64_t promises = 0;
    };
    using Step = void (QuorumWorld::*)(Node&, const std::shared_ptr<Performing>&);

    void at(Instant when, std::function<void()> what);
    /// If the process still lives then.
    void later(Node& node, Duration span, std::function<void()> what);
    void step_later(Node& node, Duration span, Step step, std::shared_ptr<Performing> work);
    void end(Node& node, ErrorCode told);
    void turn(Node& node);
    void keep_promise(Node& node, const std::shared_ptr<Performing>& work);
    void write(Node& node, const std::shared_ptr<Performing>& work);
    void apply(Node& node, const std::shared_ptr<Performing>& work);

    void send(Node& from, const Outgoing& asked);
    void receive(Node& node, int32_t from, uint64_t life, const Outgoing& asked);
    VoterAnswer change_voters(Node& node, const VoterRequest& change);
    void settle(Node& node);
    bool answer(Node& node, Waiting& request);
    void report(
        int32_t to, uint64_t life, Duration after, const Outgoing& asked, Result<Reply> reply);
    [[nodiscard]] Duration delay();
    [[nodiscard]] bool is_cut(int32_t one, int32_t other) const;

    void check_vote(const Node& node, const VoteRequest& asked, const VoteAnswer& told);
    void check_leader(const Node& node);
    void check_committed(Node& node, Offset end);
    void violation(const std::string& what);
    [[nodiscard]] VoterSet voter_set() const;
    [[nodiscard]] Buffer founding_snapshot() const;

    WorldOptions options_;
    sim::Random random_;
    std::vector<int32_t> ids_;
    std::map<int32_t, Node> nodes_;
    Instant now_;
    uint64_t sequence_ = 0;
    std::map<std::pair<Instant, uint64_t>, std::function<void()>> events_;
    std::set<std::pair<int32_t, int32_t>> cuts_;
    int64_t proposals_ = 0;

    std::map<LeaderEpoch, int32_t> leaders_;
    std::map<std::pair<LeaderEpoch, int32_t>, BrokerId> votes_;
    /// By base offset: what is committed there.
    std::map<Offset, Buffer> committed_;
};

}  // namespace ottla::raft::test
