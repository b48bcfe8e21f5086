// SPDX-License-Identifier: Apache-2.0
#include "controller/handovers.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "controller/reassignments.h"
#include "controller/slow_disks.h"

namespace ottla::controller {
namespace {

using Phase = Handover::Phase;

/// After this time any replica that has the records succeeds the leader, not only the first in the ranking.
constexpr Duration kWaitForBestSuccessor = std::chrono::milliseconds(250);
constexpr Duration kPostponement = std::chrono::seconds(5);
/// Brokers apply each decision as a whole, and producers wait for that, so a large handover goes in portions.
constexpr size_t kMaxStartsPerHeartbeat = 2'000;
/// Bounds the size of a heartbeat and of its response.
constexpr size_t kMaxAnnounced = 10'000;

struct NamedPartition {
    const metadata::Topic& topic;
    PartitionIndex index;
    const metadata::Partition& state;

    [[nodiscard]] PartitionId id() const { return {topic.id, index}; }
};

/// The work of one heartbeat.
class HandoverStep {
public:
    HandoverStep(const ElectionView& view,
                 const HandoverTable& table,
                 const protocol::BrokerHeartbeatRequest& request,
                 Decision<protocol::BrokerHeartbeatResponse>& decision)
        : view_(view),
          request_(request),
          decision_(decision),
          listing_(decision.response.ottla_handovers),
          broker_(request.broker_id),
          known_(table.of(broker_)),
          now_(view.sessions->now()) {
        if (request.want_shut_down) view_.leaving = broker_;
        listing_ = {.last_id = table.last_id()};
        for (const auto& report : request.ottla_handover_reports) reports_[report.id] = &report;
    }

    void run() {
        for (const auto& [id, handover] : known_) {
            const metadata::TopicPtr topic = view_.image.topic(id.first);
            const metadata::Partition* const state = topic ? topic->partition(id.second) : nullptr;
            if (state != nullptr && has_role(*state)) {
                advance({*topic, id.second, *state}, handover);
            } else {
                end(id);
            }
        }
        if (!request_.want_shut_down) return;
        begin_shutdown(/*as_leader=*/true);
        begin_shutdown(/*as_leader=*/false);
    }

private:
    [[nodiscard]] bool has_role(const metadata::Partition& state) const {
        return request_.want_shut_down ? state.in_isr(broker_) : state.leader == broker_;
    }

    /// A broker that takes no part in handovers may send its next heartbeat only seconds later.
    [[nodiscard]] bool may_start_another() const {
        return !request_.ottla_hands_over ||
               (starts_ < kMaxStartsPerHeartbeat && listing_.partitions.size() < kMaxAnnounced);
    }

    void begin_shutdown(bool as_leader) {
        for (const auto& [id, topic] : view_.image.topics_by_id) {
            for (const auto& [index, state] : topic->partitions) {
                if (!has_role(*state) || (state->leader == broker_) != as_leader) continue;
                const NamedPartition partition{*topic, index, *state};
                if (known_.contains(partition.id())) continue;
                if (!may_start_another()) {
                    listing_.is_pending = true;
                    return;
                }
                advance(partition, {.cause = Cause::shutdown});
            }
        }
    }

    void advance(const NamedPartition& partition, Handover handover) {
        if (request_.want_shut_down) handover.cause = Cause::shutdown;
        if (waits(partition, handover)) return keep(partition, handover);
        const bool is_announced = handover.phase == Phase::announced;
        if (!is_announced && !may_start_another()) return keep(partition, handover);
        if (is_announced && !handover.since) handover.since = now_;

        std::optional<PartitionGoal> goal = goal_of(partition, handover.cause);
        if (!goal) return end(partition.id());
        goal->progress = progress_of(partition, handover);
        PartitionChange change = change_partition(view_, partition.topic, partition.index,
                                                  partition.state, *std::move(goal));
        if (!is_announced && (change.record || change.awaited == broker_)) ++starts_;
        if (change.awaited != broker_) {
            change.is_forced = change.is_forced || (change.record && handover.has_given_up_replica);
            if (change.is_forced && change.leader == partition.state.leader)
                change.cause = handover.cause;
            decision_.add(std::move(change));
            return end(partition.id());
        }
        handover.cause = change.cause;
        if (change.record) decision_.records.emplace_back(*std::move(change.record));
        if (is_overdue(handover)) return drop(partition, handover);
        announce(partition, handover);
    }

    /// Whether it is too early for the leader to hold back its acknowledgements.
    bool waits(const NamedPartition& partition, Handover& handover) const {
        if (!request_.want_shut_down)
            return handover.phase == Phase::postponed && now_ - *handover.since < kPostponement;
        if (handover.has_given_up_replica ||
            !needs_slow_replica(view_, partition.topic, partition.state, broker_))
            return false;
        if (std::exchange(handover.phase, Phase::awaiting_replica) != Phase::awaiting_replica)
            handover.since = now_;
        handover.has_given_up_replica = now_ - *handover.since >= kMaxWaitForSlowReplicas;
        return !handover.has_given_up_replica;
    }

    /// Nothing if the cause has gone away.
    [[nodiscard]] std::optional<PartitionGoal> goal_of(const NamedPartition& partition,
                                                       Cause cause) const {
        if (cause == Cause::cancellation) {
            auto goal = cancellation_goal(view_, partition.topic, partition.index, partition.state);
            return goal ? std::optional(*std::move(goal)) : std::nullopt;
        }
        PartitionGoal goal = usual_goal(view_, partition.topic, partition.state, cause);
        if (cause == Cause::preferred || cause == Cause::balancer || cause == Cause::requested)
            goal.election = Election::preferred;
        return goal;
    }

    [[nodiscard]] Duration time_announced(const Handover& handover) const {
        return handover.phase == Phase::announced ? now_ - *handover.since : Duration();
    }
    [[nodiscard]] bool is_overdue(const Handover& handover) const {
        return time_announced(handover) >= handover_timeout(handover.cause);
    }

    [[nodiscard]] HandoverProgress progress_of(const NamedPartition& partition,
                                               const Handover& handover) const {
        HandoverProgress progress{.leader = broker_,
                                  .takes_part = request_.ottla_hands_over,
                                  .accepts_any = time_announced(handover) >= kWaitForBestSuccessor,
                                  .time_announced = time_announced(handover)};
        const auto report = reports_.find(handover.id);
        // Since an older report, a replica may have lost records and rejoined the ISR.
        if (handover.phase == Phase::announced && report != reports_.end() &&
            handover.partition_epoch == partition.state.partition_epoch) {
            for (const int32_t id : report->second->successors) {
                // Below min ISR the leader assumes of every follower that it has what is committed.
                const BrokerId one{id};
                if (partition.state.in_isr(one) ||
                    std::ranges::count(partition.state.eligible, one) > 0)
                    progress.successors.push_back(one);
            }
        }
        return progress;
    }

    void announce(const NamedPartition& partition, Handover handover) {
        const bool is_new = std::exchange(handover.phase, Phase::announced) != Phase::announced;
        if (is_new) handover.since.reset();
        if (is_new || handover.partition_epoch != partition.state.partition_epoch) {
            handover.id = ++listing_.last_id;
            handover.partition_epoch = partition.state.partition_epoch;
        }
        listing_.partitions.push_back({handover.id, partition.topic.id, partition.index.value(),
                                       partition.state.leader_epoch.value()});
        keep(partition, handover);
    }

    void drop(const NamedPartition& partition, const Handover& handover) {
        decision_.count(ElectionOutcome::dropped, handover.cause, partition.id());
        const PartitionChange rest =
            elect(view_, partition.topic, partition.index, partition.state, Cause::reassignment);
        if (rest.awaited != broker_) return end(partition.id());
        keep(partition, {.cause = rest.cause, .phase = Phase::postponed, .since = now_});
    }

    void keep(const NamedPartition& partition, const Handover& handover) {
        listing_.is_pending = true;
        const Handover* const before = known_.find(partition.id());
        if (before != nullptr && *before == handover) return;
        decision_.handovers.push_back(
            {HandoverUpdate::Kind::set, broker_, partition.id(), handover});
    }

    void end(const PartitionId& id) {
        if (known_.contains(id))
            decision_.handovers.push_back({HandoverUpdate::Kind::end, broker_, id});
    }

    ElectionView view_;
    const protocol::BrokerHeartbeatRequest& request_;
    Decision<protocol::BrokerHeartbeatResponse>& decision_;
    protocol::BrokerHeartbeatResponse::OttlaHandovers& listing_;
    BrokerId broker_;
    HandoverTable::OfBroker known_;
    Instant now_;
    std::map<int64_t, const protocol::BrokerHeartbeatRequest::OttlaHandoverReport*> reports_;
    size_t starts_ = 0;
};

}  // namespace

void advance_handovers(const ElectionView& view,
                       const HandoverTable& table,
                       const protocol::BrokerHeartbeatRequest& request,
                       Decision<protocol::BrokerHeartbeatResponse>& decision) {
    HandoverStep(view, table, request, decision).run();
}

}  // namespace ottla::controller
