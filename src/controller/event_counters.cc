// SPDX-License-Identifier: Apache-2.0
#include "controller/event_counters.h"

namespace ottla::controller {

EventCounters::EventCounters(Metrics& metrics)
    : metrics_(metrics),
      fencings_(metrics.counter("ottla_broker_fencings_total",
                                "Brokers that were fenced outside a controlled shutdown.")),
      elections_(metrics.counter("ottla_leader_elections_total", "Partition leaders elected.")),
      unclean_elections_(metrics.counter("ottla_unclean_leader_elections_total",
                                         "Elections that may have lost acknowledged records.")) {
    // An alert on an increase needs the series before the first event.
    for (size_t i = 0; i < kCauseNames.size(); ++i) {
        const auto cause = static_cast<Cause>(i);
        (void)counter_of(ElectionOutcome::elected, cause);
        if (!is_planned(cause)) continue;
        (void)counter_of(is_mandatory(cause) ? ElectionOutcome::forced : ElectionOutcome::dropped,
                         cause);
    }
}

Counter& EventCounters::counter_of(ElectionOutcome outcome, Cause cause) {
    Counter*& counter = by_cause_[{outcome, cause}];
    if (counter != nullptr) return *counter;
    const std::string label = "cause=\"" + std::string(cause_name(cause)) + '"';
    if (outcome == ElectionOutcome::elected) {
        counter = &metrics_.counter("ottla_leader_changes_total",
                                    "Partition leaders elected, by cause.", label);
    } else if (outcome == ElectionOutcome::dropped) {
        counter = &metrics_.counter("ottla_handovers_dropped_total",
                                    "Optional leader changes whose handover timed out.", label);
    } else {
        counter = &metrics_.counter(
            "ottla_handover_failures_total",
            "Handovers that timed out and went on, which may lose records with acks=1.", label);
    }
    return *counter;
}

void EventCounters::count(const Changes& changes) {
    for (const auto& [kind, tally] : changes.elections)
        counter_of(kind.first, kind.second).add(tally.count);
}

bool is_unclean_election(const metadata::Partition& before, const metadata::Partition& after) {
    return before.leader_recovery_state == 0 && after.leader_recovery_state != 0 &&
           before.replicas.size() != 1;
}

void EventCounters::count(const metadata::MetadataImage& before,
                          const metadata::MetadataImage& after,
                          const metadata::MetadataChanges& changes) {
    for (const BrokerId id : changes.brokers) {
        const metadata::Broker* const now = after.broker(id);
        const bool was_serving = before.is_alive(id) && !before.broker(id)->in_controlled_shutdown;
        if (was_serving && now != nullptr && now->fenced && !now->in_controlled_shutdown)
            fencings_.add();
    }
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.before || !change.after) continue;
        for (const PartitionIndex index : change.partitions) {
            const metadata::Partition* const old = change.before->partition(index);
            const metadata::Partition* const now = change.after->partition(index);
            if (old == nullptr || now == nullptr) continue;
            if (now->leader != kNoBroker && now->leader != old->leader) elections_.add();
            if (is_unclean_election(*old, *now)) unclean_elections_.add();
        }
    }
}

}  // namespace ottla::controller
