// SPDX-License-Identifier: Apache-2.0
// Controller: brokers, controllers, producer ids and the first records of a cluster.
#include <algorithm>
#include <limits>

#include <fmt/format.h>

#include "base/settings/process.h"
#include "base/settings/quorum.h"
#include "base/settings/replication.h"
#include "base/uuid.h"
#include "controller/broker_records.h"
#include "controller/controller.h"
#include "controller/feature_updates.h"
#include "controller/isr_changes.h"
#include "metadata/extensions.h"
#include "metadata/mirrors.h"
#include "metadata/topic_guards.h"

namespace ottla::controller {
namespace {

using protocol::AllocateProducerIdsRequest;
using protocol::AllocateProducerIdsResponse;
using protocol::BrokerRegistrationRequest;
using protocol::BrokerRegistrationResponse;
using protocol::ControllerRegistrationRequest;
using protocol::ControllerRegistrationResponse;
using protocol::UnregisterBrokerRequest;
using protocol::UnregisterBrokerResponse;

template <class Record, class Request>
void copy_listeners_and_features(const Request& request, Record& record) {
    for (const auto& listener : request.listeners) {
        record.end_points.push_back(
            {listener.name, listener.host, listener.port, listener.security_protocol});
    }
    for (const auto& feature : request.features) {
        record.features.push_back(
            {feature.name, feature.min_supported_version, feature.max_supported_version});
    }
}

bool has_directories_of(const metadata::Broker& old, const BrokerRegistrationRequest& request) {
    return std::ranges::all_of(old.log_dirs, [&request](const Uuid& directory) {
        return std::ranges::find(request.log_dirs, directory) != request.log_dirs.end();
    });
}

}  // namespace

Controller::Controller(std::string cluster_id, const Settings& settings, TestFaults faults)
    : cluster_id_(std::move(cluster_id)),
      faults_(faults),
      effective_(settings, BrokerId{static_cast<int32_t>(settings.number(setting::kNodeId))}),
      sessions_(std::chrono::milliseconds(settings.number(setting::kBrokerSessionTimeoutMs)),
                settings.is_set(setting::kBrokerSessionTimeoutMs)) {}

Controller::Controller(const Controller& other, Collisions collisions)
    : cluster_id_(other.cluster_id_),
      faults_(other.faults_),
      effective_(other.effective_),
      image_(other.image_),
      slow_disks_(other.slow_disks_),
      sessions_(other.sessions_),
      handovers_(other.handovers_),
      replaced_incarnations_(other.replaced_incarnations_),
      collisions_(std::move(collisions)) {}

Controller Controller::copy_for_elections() const { return {*this, Collisions()}; }

std::vector<protocol::MetadataRecord> Controller::activate(
    std::vector<protocol::MetadataRecord> features) const {
    if (image_.metadata_version() != 0) return {};
    if (features.empty()) {
        for (const auto& level : metadata::levels_of_new_clusters()) features.emplace_back(level);
    }
    std::vector<protocol::MetadataRecord> records;
    records.emplace_back(protocol::BeginTransactionRecord{"Bootstrap records"});
    const auto finalizes_elr = [](const protocol::MetadataRecord& record) {
        const auto* level = std::get_if<protocol::FeatureLevelRecord>(&record);
        return level != nullptr && level->name == metadata::kEligibleReplicasVersion &&
               level->feature_level > 0;
    };
    const bool elr = std::ranges::any_of(features, finalizes_elr);
    std::ranges::move(features, std::back_inserter(records));
    if (elr) {
        // Every controller must judge eligibility by the same number, so the cluster has one.
        std::ranges::move(agree_on_min_insync(image_, settings()), std::back_inserter(records));
    }
    records.emplace_back(protocol::EndTransactionRecord{});
    return records;
}

ElectionView Controller::view() const {
    return {
        .image = image_,
        .min_insync_replicas = static_cast<int32_t>(settings().number(setting::kMinInsyncReplicas)),
        .unclean_elections = settings().flag(setting::kUncleanLeaderElectionEnable),
        .sessions = &sessions_,
        .faults = faults_,
        .slow_disks = &slow_disks_};
}

ElectionView Controller::view_of_leaving(BrokerId broker) const {
    ElectionView leaving = view();
    leaving.leaving = broker;
    return leaving;
}

ElectionView Controller::view_of_coming(BrokerId broker) const {
    ElectionView coming = view();
    coming.coming = broker;
    return coming;
}

/// Two processes with one id must not both serve (DESIGN 9): the older one is gone when its time is up, or when the
/// newcomer has its directories, which it locks, and nobody hears the older one any more.
OldIncarnation Controller::fate_of(const metadata::Broker& old,
                                   const BrokerRegistrationRequest& request) const {
    if (sessions_.is_silent(old)) return OldIncarnation::is_gone;
    // This controller may be new itself: then the epoch that the newcomer found on its disks must continue.
    const bool continues =
        !sessions_.was_heard(old) && request.previous_broker_epoch == old.epoch.value();
    // There may be no such epoch after a crash, perhaps of all nodes at once.
    const bool silent = sessions_.is_disconnected(old) || continues || sessions_.never_called(old);
    return has_directories_of(old, request) && silent ? OldIncarnation::is_gone
                                                      : OldIncarnation::may_live;
}

/// After a crash the epoch before may be unknown. What was acknowledged is on the disks all the same: without one of them
/// it is missing. Where eligible replicas are kept, KIP-966 asks for the epoch.
bool Controller::may_lack_records(const metadata::Broker& old,
                                  const BrokerRegistrationRequest& request) const {
    const bool continues = request.previous_broker_epoch == old.epoch.value();
    if (image_.keeps_eligible_replicas()) return !continues;
    return !continues && !has_directories_of(old, request);
}

Status Controller::check_registration(const BrokerRegistrationRequest& request,
                                      OldIncarnation old) const {
    if (request.cluster_id != cluster_id_) {
        return fail(ErrorCode::inconsistent_cluster_id,
                    fmt::format("broker {} has cluster id {}, but the controller has cluster id {}",
                                request.broker_id, request.cluster_id, cluster_id_));
    }
    if (request.log_dirs.empty()) {
        return fail(ErrorCode::invalid_registration,
                    "the broker registration lists no log directories");
    }
    for (const auto& [id, broker] : image_.brokers) {
        if (id == BrokerId{request.broker_id}) continue;
        for (const Uuid& directory : request.log_dirs) {
            if (std::ranges::find(broker->log_dirs, directory) == broker->log_dirs.end()) continue;
            return fail(ErrorCode::invalid_registration,
                        fmt::format("log directory {} is already registered by broker {}",
                                    to_string(directory), id.value()));
        }
    }
    const metadata::Broker* known = image_.broker(BrokerId{request.broker_id});
    const bool another = known != nullptr && known->incarnation != request.incarnation_id;
    // A late request of a dead process must not displace its successor, which starts out fenced.
    const auto replaced = replaced_incarnations_.find(BrokerId{request.broker_id});
    const bool is_late =
        replaced != replaced_incarnations_.end() && replaced->second == request.incarnation_id;
    if (another && (is_late || (!known->fenced && old == OldIncarnation::may_live &&
                                fate_of(*known, request) == OldIncarnation::may_live))) {
        return fail(
            ErrorCode::duplicate_broker_registration,
            fmt::format("broker {} is already registered by another process", request.broker_id));
    }
    for (const auto& [name, level] : image_.features) {
        const auto range =
            std::ranges::find(request.features, name, &BrokerRegistrationRequest::Feature::name);
        if (range == request.features.end() || level < range->min_supported_version ||
            level > range->max_supported_version) {
            return fail(ErrorCode::unsupported_version,
                        fmt::format("broker {} does not support {} at level {}", request.broker_id,
                                    name, level));
        }
    }
    const auto own = std::ranges::find(request.features, metadata::kOttlaVersion,
                                       &BrokerRegistrationRequest::Feature::name);
    const std::vector<std::string> mirrors = metadata::MirrorEntry::all_names(image_);
    if (!mirrors.empty() &&
        (own == request.features.end() || own->max_supported_version < metadata::kMirrorLevel))
        return fail(ErrorCode::unsupported_version,
                    fmt::format("broker {} does not support mirrors: delete mirror {} first",
                                request.broker_id, mirrors.front()));
    if (own != request.features.end()) {
        if (own->max_supported_version >= metadata::kTrashLevel) return {};
        const std::string topic = metadata::find_protected_topic(image_);
        if (topic.empty()) return {};
        return fail(ErrorCode::unsupported_version,
                    fmt::format("broker {} does not support ottla.deletion.protection of topic {}: "
                                "unset it first",
                                request.broker_id, topic));
    }
    const std::string setting = metadata::find_extension_setting(image_);
    if (setting.empty()) return {};
    return fail(
        ErrorCode::unsupported_version,
        fmt::format("broker {} does not support {}: unset it first", request.broker_id, setting));
}

Decision<BrokerRegistrationResponse> Controller::register_broker(
    const BrokerRegistrationRequest& request, OldIncarnation old, Offset next_offset) const {
    if (Status ok = check_registration(request, old); !ok) {
        return refused<BrokerRegistrationResponse>(ok.error());
    }
    Decision<BrokerRegistrationResponse> decision;
    // The fence comes first and the registration last, so a crash between batches leaves a fenced
    // broker with some partitions still to be taken from it: the next registration does that.
    decision.atomic = false;
    const BrokerId id{request.broker_id};
    const metadata::Broker* known = image_.broker(id);
    const bool same = known != nullptr && known->incarnation == request.incarnation_id;
    if (known != nullptr && !same) {
        // Followers and the broker itself rely on it: what the old incarnation had in memory and
        // not on the disk belonged to leader epochs that are over now (DESIGN 7.2).
        if (!known->fenced) decision.records.push_back(fenced_record(*known, kSet));
    }
    if (!same && !faults_.planted("restart-keeps-leader-epochs")) {
        ElectionView leaving = view_of_leaving(id);
        leaving.unclean = known == nullptr || may_lack_records(*known, request);
        append_elections(leaving, Cause::failure, decision);
    }
    protocol::RegisterBrokerRecord record;
    record.broker_id = request.broker_id;
    record.incarnation_id = request.incarnation_id;
    copy_listeners_and_features(request, record);
    record.rack = request.rack;
    record.log_dirs = request.log_dirs;
    if (known != nullptr && known->cordoned_log_dirs) {
        // They stay cordoned until a heartbeat says otherwise.
        record.cordoned_log_dirs = known->cordoned_log_dirs;
        std::erase_if(*record.cordoned_log_dirs, [&](const Uuid& directory) {
            return std::ranges::find(request.log_dirs, directory) == request.log_dirs.end();
        });
    }
    record.fenced = !same || known->fenced;
    record.in_controlled_shutdown = same && known->in_controlled_shutdown;
    record.broker_epoch =
        same ? known->epoch.value()
             : (next_offset + static_cast<int64_t>(decision.records.size())).value();
    decision.response.broker_epoch = record.broker_epoch;
    decision.records.emplace_back(std::move(record));
    return decision;
}

Result<const metadata::Broker*> Controller::registered(int32_t broker, int64_t epoch) const {
    const metadata::Broker* known = image_.broker(BrokerId{broker});
    if (known == nullptr) {
        return fail(ErrorCode::stale_broker_epoch,
                    fmt::format("broker {} is not registered", broker));
    }
    if (known->epoch.value() != epoch) {
        return fail(ErrorCode::stale_broker_epoch,
                    fmt::format("broker {} has epoch {}, but the request has epoch {}", broker,
                                known->epoch.value(), epoch));
    }
    return known;
}

Decision<UnregisterBrokerResponse> Controller::unregister_broker(
    const UnregisterBrokerRequest& request) const {
    Decision<UnregisterBrokerResponse> decision;
    const metadata::Broker* const known = image_.broker(BrokerId{request.broker_id});
    const auto refuse = [&decision](ErrorCode code, std::string why) {
        decision.response.error_code = wire_code(code);
        decision.response.error_message = std::move(why);
    };
    if (known == nullptr) {
        refuse(ErrorCode::broker_id_not_registered,
               fmt::format("Broker ID {} is not currently registered", request.broker_id));
        return decision;
    }
    if (!known->fenced) {
        // Kafka lets it go, and its clients lose a broker that serves them.
        refuse(ErrorCode::invalid_request,
               fmt::format("Broker {} is still running: stop it first", request.broker_id));
        return decision;
    }
    decision.atomic = false;
    ElectionView leaving = view_of_leaving(known->id);
    leaving.unclean = true;  // Whatever it has will not come back.
    append_elections(leaving, Cause::failure, decision);
    // A later broker with this id is another machine.
    const std::string resource = std::to_string(request.broker_id);
    if (image_.config_value(metadata::ResourceType::broker, resource, "cordoned.log.dirs")) {
        decision.records.emplace_back(
            protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::broker), resource,
                                   "cordoned.log.dirs", std::nullopt});
    }
    protocol::UnregisterBrokerRecord record;
    record.broker_id = request.broker_id;
    record.broker_epoch = known->epoch.value();
    decision.records.emplace_back(record);
    return decision;
}

Decision<ControllerRegistrationResponse> Controller::register_controller(
    const ControllerRegistrationRequest& request) const {
    Decision<ControllerRegistrationResponse> decision;
    protocol::RegisterControllerRecord record;
    record.controller_id = request.controller_id;
    record.incarnation_id = request.incarnation_id;
    copy_listeners_and_features(request, record);
    decision.records.emplace_back(std::move(record));
    return decision;
}

Decision<protocol::AlterPartitionResponse> Controller::alter_partition(
    const protocol::AlterPartitionRequest& request, int16_t version) const {
    const auto known = registered(request.broker_id, request.broker_epoch);
    if (!known) return refused<protocol::AlterPartitionResponse>(known.error());
    return controller::alter_partition(view_of_coming((*known)->id), request, version);
}

Decision<AllocateProducerIdsResponse> Controller::allocate_producer_ids(
    const AllocateProducerIdsRequest& request) const {
    const auto known = registered(request.broker_id, request.broker_epoch);
    if (!known) return refused<AllocateProducerIdsResponse>(known.error());
    const int64_t first = image_.next_producer_id;
    if (first > std::numeric_limits<int64_t>::max() - kProducerIdBlock) {
        return refused<AllocateProducerIdsResponse>(
            {ErrorCode::unknown_server_error, "all producer ids are exhausted"});
    }
    Decision<AllocateProducerIdsResponse> decision;
    decision.response.producer_id_start = first;
    decision.response.producer_id_len = kProducerIdBlock;
    protocol::ProducerIdsRecord record;
    record.broker_id = request.broker_id;
    record.broker_epoch = request.broker_epoch;
    record.next_producer_id = first + kProducerIdBlock;
    decision.records.emplace_back(record);
    return decision;
}

}  // namespace ottla::controller
