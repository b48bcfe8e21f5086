// SPDX-License-Identifier: Apache-2.0
#include "node/node.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/interval.h"
#include "base/settings/logs.h"
#include "base/settings/quorum.h"
#include "base/settings/requests.h"
#include "base/uuid.h"
#include "config/cordoned.h"
#include "config/peer_options.h"
#include "config/topic_config.h"
#include "features/observability/cluster_view.h"
#include "node/lifecycle/run_on.h"
#include "node/listeners/listener_checks.h"
#include "node/listeners/protection.h"
#include "node/partitions/tiered_topics.h"
#include "node/quorum/cluster_search.h"
#include "storage/segment/atomic_file.h"

namespace ottla::node {

namespace {

using namespace std::chrono_literals;

/// How long a node waits for its own metadata before it says that something is wrong.
constexpr Duration kStartLimit = 60s;
constexpr Duration kApplyLimit = 30s;
/// How long the active controller is looked for, as clients wait for their brokers.
constexpr Duration kControllerPatience = 30s;
/// Bounds how long a lost AlterPartition request can make a leader wait for a dead follower.
constexpr Duration kAttemptTimeout = 5s;
/// Where the log may have to say what is missing.
constexpr Duration kShortPatience = 2s;

Task<Status> prepare_store(broker::Shard& shard,
                           std::vector<storage::ServedDirectory> directories) {
    co_return co_await shard.store().prepare(std::move(directories));
}

Task<Status> set_cluster_id(broker::NodeFacts& facts, std::string id) {
    facts.cluster_id = std::move(id);
    co_return Status();
}

client::ConnectionOptions options_for(const broker::NodeFacts& facts) {
    return broker::peer_options(facts.to_controllers, facts.settings);
}

Uuid next_id(Runtime& runtime) {
    const uint64_t high = runtime.random();
    const uint64_t low = runtime.random();
    return make_uuid(high, low);
}

}  // namespace

Node::Node(broker::NodeFacts& facts,
           QuorumSetup setup,
           std::span<broker::Shard* const> shards,
           server::Frontend& frontend)
    : facts_(facts),
      control_(*shards.back()),
      frontend_(frontend),
      ports_(frontend.services().ports),
      log_(frontend.services().log),
      partitions_(facts, control_, log_),
      incarnation_(ports_.files, facts.id),
      setup_(std::move(setup)),
      link_(ports_, options_for(facts)),
      isr_shrinks_(frontend.services().metrics.counter(
          "ottla_isr_shrinks_total", "Replicas that left the ISR of a partition led here.")),
      isr_expands_(frontend.services().metrics.counter(
          "ottla_isr_expands_total", "Replicas that joined the ISR of a partition led here.")),
      peer_listeners_(broker::peer_listeners(facts.settings)),
      peers_(ports_, options_for(facts)),
      channel_(ports_.runtime,
               facts.id,
               *this,
               peers_,
               interval_of(facts.settings.number(setting::kControllerSocketTimeoutMs))),
      patience_(ports_.runtime, log_),
      membership_(ports_,
                  membership_options(facts.id, facts.settings, options_for(facts)),
                  channel_,
                  *this,
                  log_),
      addresses_(ports_, log_),
      published_changed_(ports_.runtime),
      applied_(ports_.runtime),
      failed_(ports_.runtime),
      background_(ports_.runtime) {
    for (broker::Shard* shard : shards) shard->join(shards, *this, *this);
}

Task<Status> Node::open(storage::StorageSettings storage) {
    CO_TRY(directories_, co_await LogDirectories::open(ports_, facts_, storage));
    CO_TRY_STATUS(co_await format_directories());
    CO_TRY_STATUS(co_await open_quorum());
    CO_TRY_STATUS(check_found_settings());
    if (!setup_.others.empty()) {
        const bool has_acl = quorum_->found().has_acl_for_nodes();
        CO_TRY_STATUS(check_controllers_are_admitted(facts_, has_acl, log_));
    }
    const std::vector<std::string> paths = directories_->paths();
    auto checking = check_no_tiered_logs(ports_.files, paths, quorum_->found().tiered_topics());
    CO_TRY_STATUS(co_await std::move(checking));
    const auto given_up = facts_.settings.list(setting::kOttlaLostDirectories);
    std::vector<Uuid> expected = quorum_->found().log_dirs_of(facts_.id);
    std::erase_if(expected, [&given_up](const Uuid& id) {
        return std::ranges::find(given_up, to_string(id)) != given_up.end();
    });
    auto formatting = directories_->format_added(std::move(expected));
    const auto formatted = co_await std::move(formatting);
    if (!formatted) {
        co_await directories_->leave_as_found();
        co_return std::unexpected(formatted.error());
    }
    for (const std::string& line : *formatted) log_.write(LogLevel::info, line);
    CO_TRY_STATUS(co_await directories_->replay_and_serve());
    for (const std::string& line : directories_->damage()) {
        log_.write(LogLevel::warning, "corruption detected: " + line);
    }
    partitions_.found(directories_->logs(), directories_->copies(), directories_->served());
    const auto served = directories_->served();
    CO_TRY_STATUS(co_await incarnation_.open(paths, !directories_->damage().empty()));
    for (uint32_t index = 0; index < facts_.shard_count; ++index) {
        auto work = [served](broker::Shard& there) { return prepare_store(there, served); };
        auto opening = control_.on(ShardIndex{index}, std::move(work));
        CO_TRY_STATUS(co_await std::move(opening));
    }
    stores_open_ = true;
    co_return Status();
}

Task<Status> Node::format_directories() {
    CO_TRY(std::optional<std::string> cluster, directories_->wanted_cluster_id());
    if (directories_->are_new() && setup_.beginning == raft::Beginning::alone &&
        !facts_.settings.flag(setting::kOttlaAllowNewCluster)) {
        co_await directories_->leave_as_found();
        co_return fail(
            ErrorCode::invalid_config,
            fmt::format("{} is empty and ottla.allow.new.cluster=false, so this node will not "
                        "create a new cluster: check that its disk is mounted. To join an existing "
                        "cluster, list its controllers in controller.quorum.bootstrap.servers",
                        directories_->paths().front()));
    }
    if (directories_->are_new() && setup_.beginning == raft::Beginning::joins) {
        auto learning = learn_cluster_id(ports_, setup_.others, options_for(facts_),
                                         cluster, patience_);
        const Result<std::string> learned = co_await std::move(learning);
        if (!learned) {
            co_await directories_->leave_as_found();
            co_return std::unexpected(learned.error());
        }
        if (cluster && *cluster != *learned) {
            co_await directories_->leave_as_found();
            co_return fail(
                ErrorCode::inconsistent_cluster_id,
                fmt::format(
                    "cluster.id={} (CLUSTER_ID), but the configured controllers belong to cluster "
                    "{}: correct the cluster id or the controller addresses",
                    *cluster, *learned));
        }
        cluster = *learned;
    }
    CO_TRY_STATUS(co_await directories_->format(setup_.beginning, std::move(cluster)));
    // Shard 0 serves metrics already, which have the cluster id.
    auto setting = set_cluster_id(facts_, directories_->identity().cluster_id);
    co_return co_await run_on(ports_.runtime, ShardIndex{0}, std::move(setting));
}

Task<Status> Node::join(std::vector<AdvertisedListener> listeners) {
    CO_TRY_STATUS(partitions_.refuse_tiered_logs(*quorum_->image()));
    // Before the metadata forgets where they were.
    CO_TRY_STATUS(co_await wait_for_lost_logs());
    // A quorum that never knew this broker may have been founded anew: these logs may be the last copies.
    const bool is_known = quorum_->image()->broker(facts_.id) != nullptr;
    if (facts_.is_broker) CO_TRY_STATUS(co_await register_broker(std::move(listeners)));
    CO_TRY_STATUS(co_await load_image());
    if (is_known) partitions_.finish_deletions(quorum_->found().topics());
    ports_.runtime.spawn(apply_loop());
    if (facts_.is_broker) CO_TRY_STATUS(co_await membership_.wait_until_live(patience_));
    ports_.runtime.spawn(watch_controller());
    if (facts_.is_broker) ports_.runtime.spawn(watch_quorum());
    if (facts_.is_broker) {
        stalls_.emplace(frontend_, *quorum_, membership_, metadata_directory());
        stalls_->follow(*quorum_->image());
    }
    assign_misplaced();
    partitions_.report_strays();
    co_return Status();
}

/// The node keeps its place in the quorum meanwhile, which the election of other leaders may need.
Task<Status> Node::wait_for_lost_logs() {
    while (true) {
        CO_TRY(std::string awaited, partitions_.check_lost_logs(*quorum_->image()));
        awaits_rebuild_ = !awaited.empty();
        if (!awaits_rebuild_) co_return Status();
        while (published_.size() > 1) published_.pop_front();  // load_image reads only the last.
        const bool go_on = co_await patience_.wait_for(std::move(awaited));
        if (!go_on) co_return fail(ErrorCode::cancelled, "the node was stopped before it joined");
    }
}

Task<Status> Node::open_quorum() {
    controller::ControllerOptions options = quorum_options(facts_, setup_);
    options.raft.witness = facts_.witness;
    options.audit = frontend_.audit();
    options.events = &controller_events_;
    options.bootstrap = directories_->identity().bootstrap;
    options.raft.directory = directories_->identity().metadata_log;
    options.raft.last_writer = directories_->last_writer();
    options.raft.known_end = directories_->metadata_end();
    options.raft.self = {facts_.id, directories_->identity().directory_id};
    if (facts_.is_controller) options.raft.own_endpoints = LogDirectories::voter_endpoints(facts_);
    options.raft.link = &link_;
    options.raft.log = &log_;
    auto opening = controller::ControllerDriver::open(ports_, std::move(options), *this);
    CO_TRY(quorum_, co_await std::move(opening));
    co_return Status();
}

std::string Node::metadata_directory() const {
    return storage::parent_path(directories_->identity().metadata_log);
}

Settings Node::found_settings() const {
    const auto& found = quorum_->found().settings_of(std::to_string(facts_.id.value()));
    return metadata::with_dynamic(facts_.settings, {found.begin(), found.end()});
}

/// What the cluster's own settings say about protection counts as if it were configured here.
Status Node::check_found_settings() const {
    Settings all = facts_.settings;
    for (const std::string& broker : {std::string(), std::to_string(facts_.id.value())}) {
        for (const auto& [name, value] : quorum_->found().settings_of(broker)) {
            // One that does not fit was never in force.
            (void)all.set(name, value, Settings::Source::command_line);
        }
    }
    const Status checked = check_found_protection(facts_.settings, all);
    if (checked) return {};
    return fail(
        checked.error().code,
        fmt::format("unsupported dynamic broker configuration in the cluster metadata: {}; change "
                    "it with kafka-configs while running Apache Kafka",
                    checked.error().detail));
}

Task<Status> Node::join_quorum() {
    ports_.runtime.spawn(start_quorum());
    const std::string awaited = missing_controllers();
    while (!quorum_started_) {
        const bool go_on = co_await patience_.wait_for(awaited);
        if (!go_on)
            co_return fail(ErrorCode::cancelled,
                           "the node was stopped before it reached the other controllers");
    }
    CO_TRY_STATUS(*quorum_started_);
    if (!setup_.others.empty()) CO_TRY_STATUS(check_served_levels(*quorum_->image()));
    if (facts_.is_controller) CO_TRY_STATUS(co_await register_controller());
    co_return Status();
}

Task<> Node::start_quorum() {
    const Gate::Pass pass = background_.enter();
    quorum_started_ = co_await quorum_->start();
    patience_.stir();
}

/// Who may be missing as long as this node has no leader to follow; empty where it is alone.
std::string Node::missing_controllers() const {
    std::vector<std::string> names;
    for (const Endpoint& one : setup_.others) names.push_back(to_string(one));
    if (names.empty()) return {};
    const bool joins = setup_.beginning == raft::Beginning::joins;
    return fmt::format("{} {}",
                       joins ? "the controllers of this cluster:"
                             : "a majority of the controllers, which are this node and",
                       fmt::join(names, ", "));
}

Task<Status> Node::register_controller() {
    const auto request =
        controller_registration(facts_, *quorum_->image(), next_id(ports_.runtime));
    while (true) {
        auto registering = ask_for_node(request, kShortPatience);
        const auto response = co_await std::move(registering);
        if (response && response->error_code == 0) co_return Status();
        if (response) {
            co_return fail(static_cast<ErrorCode>(response->error_code),
                           "the active controller rejected the registration of this controller");
        }
        const bool go_on = co_await patience_.wait_for(
            fmt::format("an active controller: {}", response.error().detail));
        if (!go_on)
            co_return fail(ErrorCode::cancelled,
                           "the node was stopped before its controller was registered");
    }
}

Task<Status> Node::register_broker(std::vector<AdvertisedListener> listeners) {
    auto request = broker_registration(facts_, *quorum_->image(), std::move(listeners));
    request.log_dirs = directories_->directory_ids();
    request.incarnation_id = incarnation_id_ = next_id(ports_.runtime);
    const BrokerEpoch clean = directories_->previous_broker_epoch();
    const bool lacks_logs =
        partitions_.report_missing(*quorum_->image(), directories_->absent_logs());
    const BrokerEpoch previous =
        lacks_logs ? BrokerEpoch{-1}
                   : incarnation_.previous_epoch(*quorum_->image(), request.log_dirs, clean);
    request.previous_broker_epoch = previous.value();
    co_await incarnation_.begin(request.incarnation_id, previous, clean.value() >= 0);
    co_return co_await membership_.enter(std::move(request), patience_);
}

/// The first image that knows this incarnation. What was published before it is history: it named
/// the leader epochs of an older one.
Task<Status> Node::load_image() {
    const Instant deadline = ports_.runtime.now() + kStartLimit;
    while (published_.empty() || published_.back().image->end.value() <= broker_epoch().value()) {
        if (failure_) co_return std::unexpected(*failure_);
        auto wait = published_changed_.wait();
        auto timed = with_deadline(ports_.runtime, wait, deadline);
        CO_TRY_STATUS(co_await timed);
    }
    metadata::ImagePtr image = published_.back().image;
    published_.clear();
    CO_TRY_STATUS(check_not_replaced(*image));
    applied_end_ = image->end;
    CO_TRY_STATUS(co_await note_durability(image));
    CO_TRY_STATUS(co_await partitions_.load(image));
    report_cordoned();
    membership_.applied(*image);
    co_return Status();
}

/// Shards take roles and the broker epoch from the image: they must never see those of another process (KIP-903).
Status Node::check_not_replaced(const metadata::MetadataImage& image) const {
    const metadata::Broker* const self = image.broker(facts_.id);
    if (!facts_.is_broker || self == nullptr || self->incarnation == incarnation_id_) return {};
    return fail(ErrorCode::duplicate_broker_registration,
                fmt::format("another process has registered as broker {}: this one was replaced, "
                            "or two nodes have the same node.id",
                            facts_.id.value()));
}

void Node::report_cordoned() {
    const Settings& settings = frontend_.services().metadata.settings();
    std::vector<Uuid> cordoned;
    for (const storage::ServedDirectory& served : directories_->served()) {
        if (served.failure) continue;
        if (broker::is_cordoned(settings, served.path)) cordoned.push_back(served.directory_id);
    }
    membership_.cordon(std::move(cordoned));
}

Task<> Node::advertise(std::vector<AdvertisedListener> listeners) {
    membership_.amend(
        broker_registration(facts_, *quorum_->image(), std::move(listeners)).listeners);
    co_return;
}

Task<Status> Node::note_durability(metadata::ImagePtr image) {
    const auto is_relaxed = [](const auto& config) { return broker::is_relaxed(*config.second); };
    const bool any = facts_.settings.text(setting::kOttlaDurability) == "relaxed" ||
                     std::ranges::any_of(image->configs, is_relaxed);
    if (!any) co_return Status();
    co_return co_await incarnation_.note_relaxed();
}

void Node::published(metadata::ImagePtr image, metadata::MetadataChanges changes) {
    peers_.learn(*image, peer_listeners_.broker, peer_listeners_.controller);
    follow_controllers();
    if (stalls_) stalls_->follow(*image);
    const Offset before = published_.empty() ? applied_end_ : published_.back().image->end;
    CHECK(image->end >= before, "images come in the order of the metadata log");
    const admin::IsrChanges isr = admin::isr_changes(changes, facts_.id);
    isr_shrinks_.add(isr.shrinks);
    isr_expands_.add(isr.expands);
    published_.push_back({std::move(image), std::move(changes)});
    published_changed_.notify_all();
}

Task<> Node::apply_loop() {
    const Gate::Pass pass = background_.enter();
    while (pass && !leaving_) {
        if (!to_recreate_.empty()) {
            co_await partitions_.recreate(std::exchange(to_recreate_, {}));
            continue;
        }
        if (published_.empty()) {
            co_await published_changed_.wait();
            continue;
        }
        Published next = std::move(published_.front());
        published_.pop_front();
        const metadata::ImagePtr image = next.image;
        Status applied = check_not_replaced(*image);
        const bool has_configs = !next.changes.configs.empty();
        if (applied && has_configs) applied = co_await note_durability(image);
        if (applied) applied = co_await partitions_.apply(image, std::move(next.changes));
        if (!applied) {
            fail_with(applied.error());
            co_return;
        }
        applied_end_ = image->end;
        applied_.notify_all();
        if (has_configs) report_cordoned();
        membership_.applied(*image);
        patience_.stir();
        assign_misplaced();
    }
}

Task<Status> Node::show_committed() {
    const Instant deadline = ports_.runtime.now() + kApplyLimit;
    if (active_controller_ != facts_.id) CO_TRY_STATUS(co_await quorum_->catch_up(deadline));
    const Offset end = quorum_->image()->end;
    while (applied_end_ < end && !leaving_) {
        auto wait = applied_.wait();
        auto timed = with_deadline(ports_.runtime, wait, deadline);
        CO_TRY_STATUS(co_await timed);
    }
    co_return Status();
}

Instant Node::metadata_valid_until() {
    const raft::QuorumContact& contact = quorum_->contact();
    if (applied_end_ >= contact.committed_end()) valid_until_ = contact.valid_until();
    return valid_until_;
}

Task<Result<Buffer>> Node::ask(controller::ControllerAsk ask) {
    const Duration timeout = interval_of(facts_.settings.number(setting::kRequestTimeoutMs));
    if (ask.is_single_attempt) {
        const Instant deadline = ports_.runtime.now() + std::min(timeout, kAttemptTimeout);
        co_return co_await channel_.ask(std::move(ask), deadline);
    }
    auto asking = channel_.ask(std::move(ask), ports_.runtime.now() + timeout);
    CO_TRY(Buffer answer, co_await std::move(asking));
    // Until the rebuild no metadata is applied here, and the brokers that it waits for may need this
    // response to start.
    if (!awaits_rebuild_) (void)co_await show_committed();
    co_return answer;
}

template <protocol::RequestMessage M>
Task<Result<typename M::Response>> Node::ask_for_node(M request, Duration limit) {
    controller::Asker self;
    self.is_this_process = true;
    auto asking =
        channel_.ask(controller::make_ask(request, std::move(self)), ports_.runtime.now() + limit);
    Result<Buffer> answer = co_await std::move(asking);
    co_return controller::read_answer<M>(std::move(answer));
}

Task<Result<Buffer>> Node::answer_here(controller::ControllerAsk ask) {
    return quorum_->answer(std::move(ask));
}

Task<Result<Buffer>> Node::answer_quorum(protocol::ApiKey key, int16_t version, Buffer body) {
    return quorum_->raft_answer(key, version, std::move(body));
}

void Node::controller_changed(BrokerId active) {
    active_controller_ = active;
    follow_controllers();
    channel_.leadership_changed();
    membership_.beat_now();
}

BrokerId Node::heard_controller() const {
    if (!quorum_) return kNoBroker;
    const bool is_heard = quorum_->raft().is_leader() || quorum_->raft().has_live_leader();
    return is_heard ? active_controller_ : kNoBroker;
}

void Node::follow_controllers() {
    std::map<BrokerId, Endpoint> controllers;
    for (const raft::Voter& voter : quorum_->raft().voters().voters) {
        controllers[voter.key.id] = quorum_->endpoint_of(voter.key.id).value_or(Endpoint());
    }
    const BrokerId leader = quorum_->raft().leader();
    if (leader != kNoBroker)
        controllers[leader] = quorum_->endpoint_of(leader).value_or(Endpoint());
    std::erase_if(controllers, [this](const auto& controller) {
        return controller.first != facts_.id && controller.second.host.empty();
    });
    for (const auto& [id, endpoint] : controllers) {
        if (id != facts_.id) peers_.learn({peers::PeerRole::controller, id}, endpoint);
    }
    if (facts_.is_broker) membership_.beat_to(std::move(controllers));
}

Task<Status> Node::assign_directories(std::vector<broker::AssignedLog> logs) {
    if (leaving_) co_return fail(ErrorCode::not_controller, "the node is stopping");
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = facts_.id.value();
    request.broker_epoch = broker_epoch().value();
    for (const storage::ServedDirectory& served : directories_->served()) {
        protocol::AssignReplicasToDirsRequest::DirectoryData wanted;
        wanted.id = served.directory_id;
        for (const broker::AssignedLog& log : logs) {
            if (log.log_dir != served.path) continue;
            const bool same =
                !wanted.topics.empty() && wanted.topics.back().topic_id == log.key.topic_id;
            auto& topic = same ? wanted.topics.back() : wanted.topics.emplace_back();
            topic.topic_id = log.key.topic_id;
            topic.partitions.push_back({log.key.index.value()});
        }
        if (!wanted.topics.empty()) request.directories.push_back(std::move(wanted));
    }
    auto assigning = ask_for_node(std::move(request), kControllerPatience);
    CO_TRY(const auto response, co_await std::move(assigning));
    if (response.error_code != 0) {
        const auto code = static_cast<ErrorCode>(response.error_code);
        co_return fail(code, fmt::format("the controller returned {}", name_of(code)));
    }
    co_return co_await show_committed();
}

void Node::recreate_log(const broker::PartitionKey& key, LeaderEpoch epoch) {
    to_recreate_[key] = epoch;
    published_changed_.notify_all();
}

void Node::log_moved(const broker::AssignedLog& log) { partitions_.moved(log); }

/// In the background: it waits for metadata that this node has to apply.
void Node::assign_misplaced() {
    if (broker_epoch().value() < 0) return;
    std::vector<broker::AssignedLog> logs = partitions_.take_misplaced();
    if (!logs.empty()) ports_.runtime.spawn(assign_in_background(std::move(logs)));
}

Task<> Node::assign_in_background(std::vector<broker::AssignedLog> logs) {
    const Gate::Pass pass = background_.enter();
    for (bool is_first = true; pass && !leaving_; is_first = false) {
        const Status assigned = co_await assign_directories(logs);
        std::erase_if(logs, [this](const auto& log) { return !partitions_.is_unplaced(log.key); });
        if (logs.empty() || leaving_) co_return;
        if (is_first) {
            log_.write(
                LogLevel::warning,
                fmt::format(
                    "the controller has not yet recorded the log directory of {} replica(s), "
                    "retrying: {}",
                    logs.size(),
                    assigned ? "a replica on a new disk stays offline until another replica leads "
                               "its partition"
                             : assigned.error().detail));
        }
        auto pause = ports_.runtime.sleep_for(kShortPatience);
        auto leaving = failed_.wait();
        co_await when_any(pause, leaving);
    }
}

void Node::snapshot_taken(const Status& how) {
    if (how) return;
    log_.write(LogLevel::warning,
               fmt::format("failed to write a metadata snapshot, so the metadata log keeps "
                           "growing: {}",
                           how.error().detail));
}

void Node::quorum_failed(const Error& why) {
    if (why.code == ErrorCode::inconsistent_cluster_id) return fail_with(why);
    fail_with({why.code, fmt::format("the metadata log has failed: {}", why.detail)});
}

void Node::directory_lost(const std::string& log_dir, const Error& why) {
    if (!lost_directories_.insert(log_dir).second) return;
    if (directories_) {
        for (const storage::ServedDirectory& served : directories_->served()) {
            if (served.path == log_dir && !served.failure) membership_.lost(served.directory_id);
        }
    }
    if (directories_ && lost_directories_.size() == directories_->served().size()) {
        fail_with({why.code, fmt::format("all log directories are offline; the last to fail was "
                                         "{}: {}",
                                         log_dir, why.detail)});
    }
}

void Node::fail_with(Error why) {
    if (failure_) return;
    log_.write(LogLevel::error, fmt::format("this node cannot continue: {}", why.detail));
    failure_ = std::move(why);
    patience_.end();  // A start that is under way ends too.
    published_changed_.notify_all();
    failed_.notify_all();
}

Task<Error> Node::failed() {
    while (!failure_ && !leaving_) co_await failed_.wait();
    if (failure_) co_return *failure_;
    co_return Error{ErrorCode::cancelled, "the node was stopped"};
}

void Node::give_up_waiting() { patience_.end(); }

}  // namespace ottla::node
