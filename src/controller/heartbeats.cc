// SPDX-License-Identifier: Apache-2.0
// Controller: the life of a registered broker, from its first heartbeat to its last. Unfenced once it has seen its
// own registration; fenced when it asks for it or falls silent; and a stop that its clients do not notice: it
// hands its partitions over (handovers.h), waits until the other brokers act on that, and is fenced.
#include <algorithm>

#include "controller/broker_records.h"
#include "controller/controller.h"
#include "controller/handovers.h"
#include "controller/placement.h"
#include "metadata/features.h"

namespace ottla::controller {
namespace {

using protocol::BrokerHeartbeatRequest;
using protocol::BrokerHeartbeatResponse;

/// Of its directories, those that it says are offline now.
std::vector<Uuid> lost_directories(const metadata::Broker& broker,
                                   const BrokerHeartbeatRequest& request) {
    std::vector<Uuid> lost;
    for (const Uuid& directory : broker.log_dirs) {
        const auto& offline = request.offline_log_dirs;
        if (std::ranges::find(offline, directory) != offline.end()) lost.push_back(directory);
    }
    return lost;
}

/// Nothing if the registration already says what the heartbeat says.
std::optional<protocol::MetadataRecord> cordon_change(const metadata::MetadataImage& image,
                                                      const metadata::Broker& broker,
                                                      const BrokerHeartbeatRequest& request) {
    if (!request.cordoned_log_dirs) return std::nullopt;
    if (image.metadata_version() < metadata::kCordonedRecordsVersion) return std::nullopt;
    std::vector<Uuid> cordoned;
    bool is_new = false;
    for (const Uuid& directory : broker.log_dirs) {
        const bool is_wanted = std::ranges::count(*request.cordoned_log_dirs, directory) > 0;
        if (is_wanted) cordoned.push_back(directory);
        is_new = is_new || is_wanted != broker.is_cordoned(directory);
    }
    if (!is_new) return std::nullopt;
    auto record = change_of(broker);
    record.cordoned_log_dirs = std::move(cordoned);
    return record;
}

}  // namespace

void Controller::fence(const metadata::Broker& broker, Changes& changes) const {
    // Last, so that a crash in between leaves a broker that will be missed again.
    append_elections(view_of_leaving(broker.id), Cause::failure, changes);
    changes.records.push_back(fenced_record(broker, kSet));
}

/// False: it has no directory left.
bool Controller::lose(const metadata::Broker& broker,
                      const std::vector<Uuid>& directories,
                      Changes& changes) const {
    if (directories.size() == broker.log_dirs.size()) return false;
    ElectionView view = view_of_leaving(broker.id);
    view.lost_directories = directories;
    // This may be its first heartbeat of the term, and for its other replicas it vouches.
    if (is_active(image_, broker.id) && !sessions_.is_heard(broker)) view.coming = broker.id;
    append_elections(view, Cause::failure, changes);
    auto record = change_of(broker);
    for (const Uuid& directory : broker.log_dirs) {
        const bool lost = std::ranges::find(directories, directory) != directories.end();
        if (!lost) record.log_dirs.push_back(directory);
    }
    changes.records.emplace_back(std::move(record));
    return true;
}

void Controller::shut_down(const metadata::Broker& broker,
                           const BrokerHeartbeatRequest& request,
                           Decision<BrokerHeartbeatResponse>& decision) const {
    // Also for a broker that leads nothing, so that the metadata tells a clean stop from a failure.
    if (!broker.fenced && !broker.in_controlled_shutdown) {
        auto record = change_of(broker);
        record.in_controlled_shutdown = kSet;
        decision.records.emplace_back(std::move(record));
    }
    // The fence takes a mere follower out of its ISRs.
    const bool stops_at_once =
        !broker.in_controlled_shutdown && slow_disks_.empty() && !leads_any(image_, broker.id);
    if (!broker.fenced && !stops_at_once) {
        advance_handovers(view(), handovers_, request, decision);
        if (!decision.records.empty() || decision.response.ottla_handovers.is_pending ||
            !sessions_.may_stop(image_, broker))
            return;
    }
    if (!broker.fenced) fence(broker, decision);
    decision.response.is_fenced = true;
    decision.response.should_shut_down = true;
}

Decision<BrokerHeartbeatResponse> Controller::heartbeat(
    const BrokerHeartbeatRequest& request) const {
    const auto known = registered(request.broker_id, request.broker_epoch);
    if (!known) return refused<BrokerHeartbeatResponse>(known.error());
    const metadata::Broker& broker = **known;

    Decision<BrokerHeartbeatResponse> decision;
    decision.atomic = false;
    BrokerHeartbeatResponse& response = decision.response;
    // The broker's epoch is the offset of its registration: it must have seen itself.
    response.is_caught_up = request.current_metadata_offset >= request.broker_epoch;
    response.is_fenced = broker.fenced;
    if (auto change = cordon_change(image_, broker, request)) {
        decision.records.push_back(*std::move(change));
    }
    // Only advance_handovers lists those in progress. Without the id, the broker keeps what it has been told before.
    response.ottla_handovers.is_pending = !handovers_.of(broker.id).empty();
    if (!response.ottla_handovers.is_pending)
        response.ottla_handovers.last_id = handovers_.last_id();
    const std::vector<Uuid> lost = lost_directories(broker, request);
    if (request.want_shut_down) {
        shut_down(broker, request, decision);
    } else if (!lost.empty() && lose(broker, lost, decision)) {
        // What else it wants is decided at its next heartbeat, on an image that knows this.
    } else if (request.want_fence || !lost.empty()) {
        if (!broker.fenced) fence(broker, decision);
        response.is_fenced = true;
    } else if (broker.fenced && response.is_caught_up) {
        decision.records.push_back(fenced_record(broker, kCleared));
        append_elections(view_of_coming(broker.id), Cause::recovery, decision);
        response.is_fenced = false;
    } else if (is_active(image_, broker.id) && !sessions_.is_heard(broker)) {
        // Now that somebody is there, those who are not may leave its ISRs.
        append_elections(view_of_coming(broker.id), Cause::recovery, decision);
    } else if (response.ottla_handovers.is_pending) {
        advance_handovers(view(), handovers_, request, decision);
    }
    if (!request.ottla_hands_over) response.ottla_handovers = {};
    return decision;
}

bool Controller::changes_nothing(const BrokerHeartbeatRequest& request) const {
    const auto known = registered(request.broker_id, request.broker_epoch);
    if (!known || !sessions_.is_heard(**known) || request.want_shut_down) return false;
    if (!handovers_.of((*known)->id).empty()) return false;
    // A lost directory or a change of the fence holds elections, which are too long to compute here.
    return lost_directories(**known, request).empty() && (*known)->fenced == request.want_fence &&
           heartbeat(request).records.empty();
}

Changes Controller::fence_silent() const {
    Changes changes;
    for (const auto& [id, broker] : image_.brokers) {
        if (broker->fenced || !sessions_.is_silent(*broker)) continue;
        fence(*broker, changes);
        break;
    }
    return changes;
}

bool Controller::watches_brokers() const {
    return std::ranges::any_of(image_.brokers, [this](const auto& one) {
        return !one.second->fenced && sessions_.may_be_missed(*one.second);
    });
}

}  // namespace ottla::controller
