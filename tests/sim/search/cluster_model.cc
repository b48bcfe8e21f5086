// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/search/cluster_model.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace ottla::search {
namespace {

using Input = LeaderInput::Kind;

bool is_fault(Event::Kind kind) {
    return kind != Event::Kind::unfence && kind != Event::Kind::replace_directory &&
           kind != Event::Kind::assign_directory;
}

bool may_be_elected(const metadata::Partition& partition, BrokerId broker) {
    return partition.in_isr(broker) || std::ranges::count(partition.eligible, broker) > 0;
}

bool spend_fault(State& state) {
    if (state.faults_left == 0) return false;
    --state.faults_left;
    return true;
}

}  // namespace

int32_t Log::end() const { return records[0] == 0 ? 0 : records[1] == 0 ? 1 : 2; }

int32_t Log::common_with(const Log& other) const {
    const auto differs = std::ranges::mismatch(records, other.records).in1 - records.begin();
    return std::min(static_cast<int32_t>(differs), end());
}

Log Log::prefix(int32_t length) const {
    Log shorter;
    std::ranges::copy_n(records.begin(), length, shorter.records.begin());
    return shorter;
}

std::string to_string(const Step& step) {
    const auto by_broker = [&step](std::string_view what) {
        return fmt::format("broker {} {}", step.broker, what);
    };
    switch (step.kind) {
        case Step::Kind::event: return to_string(step.event);
        case Step::Kind::metadata: return by_broker("applies the metadata");
        case Step::Kind::append: return by_broker("appends a record");
        case Step::Kind::report: return by_broker("reports its log end");
        case Step::Kind::copy: return by_broker("copies from its leader and reports");
        case Step::Kind::review: return by_broker("looks for lagging followers");
        case Step::Kind::response: return by_broker("gets its AlterPartition response");
        case Step::Kind::timeout: return by_broker("gives up on an AlterPartition request");
        case Step::Kind::late_request: break;
    }
    return "a late AlterPartition request arrives";
}

ClusterModel::ClusterModel(Scope scope, TestFaults faults)
    : scope_(std::move(scope)), faults_(faults), images_(faults), leaders_(images_, faults) {}

std::vector<State> ClusterModel::initial_states() {
    std::vector<State> states;
    for (const int32_t min_isr : {1, 2}) {
        State& state = states.emplace_back();
        state.faults_left = scope_.faults;
        state.image = images_.create(scope_.replicas, min_isr);
        for (const int32_t id : scope_.fenced) {
            state.image = images_.after(state.image, {Event::Kind::fence, id});
        }
        for (int32_t id = 1; id <= kBrokers; ++id) apply_metadata(id, state);
    }
    return states;
}

std::string_view ClusterModel::expand(const State& from, std::vector<Successor>& successors) {
    list_steps(from);
    if (from.faults_left > 0) list_faults(from);
    bool has_progress = false;
    for (const Step& step : steps_) {
        State to = from;
        has_unclean_election_ = false;
        contradicts_acknowledged_ = false;
        if (!take(step, to)) continue;
        normalize(to);
        if (to == from) continue;
        has_progress = has_progress || is_progress(step, from, to);
        if (!has_unclean_election_) successors.push_back({step, to, check(to)});
    }
    return has_progress ? std::string_view() : check_at_rest(from);
}

void ClusterModel::list_steps(const State& state) {
    steps_.clear();
    const Image& image = newest(state);
    for (int32_t id = 1; id <= kBrokers; ++id) {
        const BrokerState& broker = state.broker(id);
        const auto add = [this, id](Event::Kind kind) { steps_.push_back({.event = {kind, id}}); };
        if (broker.is_offline != 0) {
            add(Event::Kind::replace_directory);
            continue;
        }
        if (image.broker(id).fenced) add(Event::Kind::unfence);
        const bool is_placed =
            image.partition.directory_of(BrokerId{id}) == image.broker(id).log_dirs[0];
        if (image.partition.has_replica(BrokerId{id}) && !is_placed)
            add(Event::Kind::assign_directory);
        if (broker.view != equivalent_view(state.image, id)) {
            steps_.push_back({Step::Kind::metadata, id});
        }
        if (broker.leader == 0) {
            if (!can_fetch(state, id)) continue;
            steps_.push_back({Step::Kind::report, id});
            steps_.push_back({Step::Kind::copy, id});
            continue;
        }
        if (state.appended < scope_.records) steps_.push_back({Step::Kind::append, id});
        steps_.push_back({Step::Kind::review, id});
        if (broker.in_flight == 0) continue;
        steps_.push_back({Step::Kind::response, id});
        if (state.faults_left > 0) steps_.push_back({Step::Kind::timeout, id});
    }
    for (size_t i = 0; i < state.late.size(); ++i) {
        if (state.late[i] != 0)
            steps_.push_back({Step::Kind::late_request, 0, static_cast<int32_t>(i)});
    }
}

void ClusterModel::list_faults(const State& state) {
    using Kind = Event::Kind;
    const Image& image = newest(state);
    const auto add = [this](Kind kind, int32_t value) {
        steps_.push_back({.event = {kind, value}});
    };
    for (int32_t id = 1; id <= kBrokers; ++id) {
        if (!image.partition.has_replica(BrokerId{id})) continue;
        add(Kind::fence, id);
        if (state.broker(id).is_offline != 0 || !scope_.has_all_faults) continue;
        for (const Kind kind : {Kind::restart, Kind::restart_unclean, Kind::lose_directory}) {
            add(kind, id);
        }
    }
    for (const int32_t min_isr : {1, 2, 3}) {
        if (min_isr != image.min_isr) add(Kind::set_min_isr, min_isr);
    }
    if (!scope_.has_all_faults) return;
    for (const int32_t replicas : {0, 0b0110, 0b1010, 0b1100, 0b1110})
        add(Kind::reassign, replicas);
}

bool ClusterModel::take(const Step& step, State& state) {
    if (step.kind == Step::Kind::event) return take_event(step.event, state);
    if (step.kind == Step::Kind::late_request) {
        decide(std::exchange(state.late.at(static_cast<size_t>(step.value)), 0), state);
        return true;
    }
    BrokerState& broker = state.broker(step.broker);
    switch (step.kind) {
        case Step::Kind::metadata: apply_metadata(step.broker, state); return true;
        case Step::Kind::append:
            broker.log.records.at(static_cast<size_t>(broker.log.end())) = ++state.appended;
            give(step.broker, {.kind = Input::durable}, state);
            return true;
        case Step::Kind::review: {
            const ProposalId before = broker.in_flight;
            const auto in_sync = std::ranges::count_if(
                leaders_[broker.leader].observe(), &replication::ReplicaSet::Observed::is_in_sync);
            give(step.broker, {.kind = Input::review}, state);
            if (broker.in_flight == before) return true;
            const auto& proposed = leaders_.proposal(broker.in_flight).proposal.members;
            return std::ssize(proposed) > in_sync || spend_fault(state);
        }
        case Step::Kind::response:
            respond(step.broker, decide(broker.in_flight, state), state);
            return true;
        case Step::Kind::timeout:
            state.late.front() = broker.in_flight;  // They are sorted, and no more than faults.
            respond(step.broker, {ErrorCode::request_timed_out}, state);
            return spend_fault(state);
        default: return follow(step, state);
    }
}

bool ClusterModel::take_event(const Event& event, State& state) {
    using Kind = Event::Kind;
    const ImageId before = state.image;
    const ImageId after = images_.after(before, event);
    if (after == before || (is_fault(event.kind) && !spend_fault(state))) return false;
    publish(after, state);
    const bool restarts = event.kind == Kind::restart || event.kind == Kind::restart_unclean ||
                          event.kind == Kind::replace_directory;
    if (!restarts && event.kind != Kind::lose_directory) return true;
    // Its requests are not kept: the controller refuses those of an older broker epoch or partition epoch.
    BrokerState& broker = state.broker(event.value);
    broker = {.log = event.kind == Kind::restart ? broker.log : Log{},
              .is_offline = static_cast<uint16_t>(restarts ? 0 : 1)};
    if (restarts) apply_metadata(event.value, state);
    return true;
}

bool ClusterModel::can_fetch(const State& state, int32_t id) const {
    const metadata::Partition& partition = view_of(state, id).partition;
    if (partition.leader == kNoBroker || !partition.has_replica(BrokerId{id})) return false;
    const LeaderId leader = state.broker(partition.leader.value()).leader;
    return leader != 0 && leaders_[leader].epoch() == partition.leader_epoch;
}

bool ClusterModel::follow(const Step& step, State& state) {
    const Image& view = view_of(state, step.broker);
    const int32_t leader_id = view.partition.leader.value();
    const BrokerState& leader = state.broker(leader_id);
    Log& log = state.broker(step.broker).log;
    const int32_t common = log.common_with(leader.log);
    if (step.kind == Step::Kind::copy) {
        const int32_t end = common < log.end() ? common : std::min(common + 1, leader.log.end());
        log = leader.log.prefix(end);
    } else if (common < log.end()) {
        return false;
    }
    const auto epoch = static_cast<int32_t>(view.broker(step.broker).epoch.value());
    give(leader_id, {Input::fetch, static_cast<uint32_t>(step.broker), epoch, log.end()}, state);
    return true;
}

void ClusterModel::apply_metadata(int32_t id, State& state) {
    BrokerState& broker = state.broker(id);
    const ImageId image = state.image;
    if (faults_.planted("apply-min-isr-first") && broker.leader != 0) {
        give(id, {Input::metadata, broker.view, 0, images_[image].min_isr}, state);
    }
    broker.view = equivalent_view(image, id);
    const metadata::Partition& partition = images_[image].partition;
    if (!partition.has_replica(BrokerId{id})) broker.log = {};
    if (partition.leader == BrokerId{id}) {
        give(id, {Input::metadata, image}, state);
    } else {
        broker.leader = 0;
    }
    // The response to a proposal that the metadata has overtaken is ignored.
    if (broker.leader == 0 || !leaders_[broker.leader].proposal()) broker.in_flight = 0;
}

void ClusterModel::give(int32_t id, LeaderInput input, State& state) {
    BrokerState& broker = state.broker(id);
    input.log_end = broker.log.end();
    const BrokerEpoch epoch = view_of(state, id).broker(id).epoch;
    const LeaderOutput output = leaders_.after(broker.leader, {BrokerId{id}, epoch}, input);
    broker.leader = output.next;
    if (output.sends != 0) broker.in_flight = output.sends;
    const Log committed = broker.log.prefix(output.high_watermark);
    const int32_t common = committed.common_with(state.acknowledged);
    if (common < std::min(committed.end(), state.acknowledged.end()))
        contradicts_acknowledged_ = true;
    if (committed.end() > state.acknowledged.end()) state.acknowledged = committed;
}

void ClusterModel::respond(int32_t id, const replication::IsrResponse& response, State& state) {
    state.broker(id).in_flight = 0;
    give(id, {Input::response, static_cast<uint32_t>(response.error), response.partition_epoch},
         state);
}

replication::IsrResponse ClusterModel::decide(ProposalId request, State& state) {
    const SentProposal& sent = leaders_.proposal(request);
    const auto altered = images_.alter(state.image, request, sent.leader, sent.proposal);
    if (altered.image != state.image) publish(altered.image, state);
    return altered.response;
}

void ClusterModel::publish(ImageId image, State& state) {
    const metadata::Partition& after = images_[image].partition;
    const bool is_unclean = after.leader != kNoBroker && after.leader_recovery_state != 0 &&
                            !may_be_elected(newest(state).partition, after.leader);
    has_unclean_election_ = has_unclean_election_ || is_unclean;
    state.image = image;
}

/// Takes the steps whose time makes no difference, so that equivalent states are equal.
void ClusterModel::normalize(State& state) {
    // A request for an older partition epoch gets the same refusal whenever it arrives.
    for (ProposalId& request : state.late) {
        const int32_t epoch = newest(state).partition.partition_epoch;
        if (request == 0 || leaders_.proposal(request).proposal.partition_epoch == epoch) continue;
        decide(std::exchange(request, 0), state);
    }
    std::ranges::sort(state.late);
    // A broker that neither leads nor fetches, and will not lead, gains nothing from old metadata.
    for (int32_t id = 1; id <= kBrokers; ++id) {
        const BrokerState& broker = state.broker(id);
        const bool is_idle = broker.leader == 0 && !can_fetch(state, id);
        const bool is_elected = newest(state).partition.leader == BrokerId{id};
        if (is_idle && !is_elected && broker.is_offline == 0) apply_metadata(id, state);
    }
}

std::string_view ClusterModel::check(const State& state) const {
    if (contradicts_acknowledged_) return "two different records were acknowledged at one offset";
    for (int32_t id = 1; id <= kBrokers; ++id) {
        const BrokerState& broker = state.broker(id);
        if (broker.is_offline != 0 || !may_be_elected(newest(state).partition, BrokerId{id}))
            continue;
        if (broker.log.common_with(state.acknowledged) == state.acknowledged.end()) continue;
        return "a member of the ISR or the ELR lacks an acknowledged record";
    }
    return {};
}

/// Progress needs no fault, no new record and nothing from a broker that is fenced or offline, which may be dead.
bool ClusterModel::is_progress(const Step& step, const State& from, const State& to) const {
    if (to.faults_left < from.faults_left || step.kind == Step::Kind::append) return false;
    if (step.kind == Step::Kind::event) return step.event.kind == Event::Kind::assign_directory;
    return step.kind != Step::Kind::late_request && !newest(from).broker(step.broker).fenced;
}

std::string_view ClusterModel::check_at_rest(const State& state) const {
    const BrokerId id = newest(state).partition.leader;
    if (id == kNoBroker) return {};
    const BrokerState& leader = state.broker(id.value());
    if (leader.leader == 0) return "the elected leader never leads";
    const replication::ReplicaSet& set = leaders_[leader.leader];
    if (set.proposal()) return "an ISR proposal is never decided";
    if (set.has_enough_in_sync() && state.acknowledged != leader.log) {
        return "a record is never acknowledged although enough replicas are in sync";
    }
    return {};
}

ImageId ClusterModel::equivalent_view(ImageId image, int32_t id) {
    views_.resize(images_.size());
    std::optional<ImageId>& view = views_[image].at(static_cast<size_t>(id - 1));
    if (view) return *view;
    const metadata::Partition& partition = images_[image].partition;
    if (partition.leader == BrokerId{id}) return view.emplace(image);
    const Role role = {id, images_[image].broker(id).epoch.value(), partition.leader.value(),
                       partition.leader_epoch.value(), partition.has_replica(BrokerId{id}) ? 1 : 0};
    return view.emplace(roles_.try_emplace(role, image).first->second);
}

std::string ClusterModel::describe(const State& state) const {
    std::string text = images_.describe(state.image) + "; logs";
    for (const BrokerState& broker : state.brokers) text += fmt::format(" {}", broker.log.records);
    return fmt::format("{}; acknowledged {}", text, state.acknowledged.records);
}

std::string ClusterModel::statistics() const {
    return fmt::format("{} metadata images, {} replica sets", images_.size(), leaders_.size());
}

}  // namespace ottla::search
