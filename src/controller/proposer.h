// SPDX-License-Identifier: Apache-2.0
// Proposer: the one writer of the active controller. It decides requests in turn, proposes their records to the
// quorum and advances the controller's image. The long parts run on a worker thread, so the control shard goes on
// serving the quorum and heartbeats.
//
// Invariants:
//   - The image changes only under the lock, so a worker may read it while its caller holds the lock.
//     That worker may also change the index of topic names, which is only used under the lock.
//     The broker sessions change at any time, so a worker gets a copy of them.
//   - Records are replayed before they are proposed, so the log gets none that a node could not apply.
//   - All batches of a decision are proposed in one step, in which its handovers change too.
//   - A decision that names the offset of its records is written there, or not at all.
//   - Every write names its cause, for the audit log (automatic_changes.h).
//   - A broker's request waits for at most one administrative request, and a heartbeat that changes nothing
//     for none.
// Belongs to the control shard.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "audit/queue.h"
#include "controller/answers.h"
#include "controller/clocks.h"
#include "controller/upkeep.h"
#include "ottla/sync.h"
#include "raft/driver.h"

namespace ottla::controller {

/// Nothing for another request, or a malformed one.
std::optional<protocol::BrokerHeartbeatRequest> heartbeat_in(const ControllerAsk& request);

/// Every call fails with not_controller, and has proposed nothing, unless this node leads `epoch`.
class Proposer {
public:
    /// Background work runs inside `gate`.
    Proposer(Runtime& runtime,
             Gate& gate,
             Controller& controller,
             raft::RaftDriver& raft,
             const Settings& settings,
             const raft::RaftOptions& options);

    /// The node keeps it up to date (node/quorum/clock_watch.h). These two work without an epoch.
    [[nodiscard]] Clocks& clocks() { return clocks_; }
    [[nodiscard]] ClusterTime cluster_time() const;
    /// From now on the trash waits for the clocks of other nodes.
    void compare_clocks() { compares_clocks_ = true; }
    /// `queue` is null without an audit log.
    void audit_to(audit::Queue* queue) { audit_ = queue; }
    /// `listener` hears of each decision with elections or handovers, once it is proposed. The records are gone by then.
    void on_elections(std::move_only_function<void(const Changes&)> listener) {
        on_elections_ = std::move(listener);
    }

    /// Waits until no work of an earlier epoch is left, and gives the controller this image.
    Task<Status> load(metadata::ImagePtr committed, LeaderEpoch epoch);
    /// Returns the response once what it depends on is committed. request_timed_out: records were proposed, and
    /// this node lost the leadership.
    Task<Result<Buffer>> serve(ControllerAsk request, LeaderEpoch epoch);
    /// Proposes the next step of `maintenance`. False: there is nothing to do.
    Task<Result<bool>> maintain(Upkeep& maintenance, LeaderEpoch epoch);
    /// For records that no other decision can invalidate.
    Task<Status> propose(std::vector<protocol::MetadataRecord> records,
                         LeaderEpoch epoch,
                         std::string cause);
    /// Calls `decide` under the lock. Its records take effect together.
    Task<Status> propose_atomically(std::move_only_function<Changes()> decide,
                                    LeaderEpoch epoch,
                                    std::string cause);

private:
    [[nodiscard]] Status check_leader(LeaderEpoch epoch) const;
    Task<Result<Buffer>> serve_heartbeat(ControllerAsk request,
                                         protocol::BrokerHeartbeatRequest heartbeat,
                                         LeaderEpoch epoch);
    /// A pass over all partitions would be a long step.
    [[nodiscard]] bool is_cluster_large() const;
    [[nodiscard]] bool is_for_worker(const ControllerAsk& request) const;
    Task<Result<EncodedDecision>> decide_request(Controller& on,
                                                 const ControllerAsk& request,
                                                 LeaderEpoch epoch,
                                                 bool on_worker);
    Task<Result<EncodedDecision>> decide_heartbeat_on_worker(
        const ControllerAsk& request,
        const protocol::BrokerHeartbeatRequest& heartbeat,
        LeaderEpoch epoch);
    /// Under the lock.
    Task<> index_topic_names();
    /// Under the lock. It takes the decision's records, and does not suspend after it has proposed them.
    /// False: there were none. `cause` is empty if a client has asked for exactly these records.
    Task<Result<bool>> write(EncodedDecision& decision, LeaderEpoch epoch, std::string cause);
    Task<Result<bool>> write_records(std::vector<protocol::MetadataRecord> records,
                                     bool is_atomic,
                                     HandoverTable handovers,
                                     LeaderEpoch epoch,
                                     std::string cause);
    Task<> audit_when_committed(raft::Proposed end,
                                std::string cause,
                                std::vector<std::string> changes);
    /// Without a lock. Waits for the handovers that an administrative request has asked for, and sets its response.
    Task<> conclude(EncodedDecision& decision, LeaderEpoch epoch);
    Task<Result<Buffer>> wait_for_commit(Result<EncodedDecision> decision, Result<bool> written);

    Runtime& runtime_;
    Gate& gate_;
    Controller& controller_;
    raft::RaftDriver& raft_;
    Logger* log_;
    std::move_only_function<void(const Changes&)> on_elections_;
    audit::Queue* audit_ = nullptr;
    Instant next_warning_;
    MutationQuotas quotas_;
    Clocks clocks_;
    bool compares_clocks_ = false;
    const Instant started_;
    raft::BatchLimits limits_;
    /// A decision with more records is encoded, replayed and freed by a worker.
    size_t max_inline_records_ = 256;
    size_t max_inline_partitions_ = 1000;
    Budget lock_;
    /// Taken before `lock_`.
    Budget administration_lock_;
};

}  // namespace ottla::controller
