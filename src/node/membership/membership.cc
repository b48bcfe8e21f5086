// SPDX-License-Identifier: Apache-2.0
#include "node/membership/membership.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/interval.h"
#include "base/settings/quorum.h"
#include "client/retry.h"
#include "controller/heartbeat_timing.h"
#include "metadata/features.h"
#include "metadata/new_addresses.h"
#include "protocol/api_versions.h"

namespace ottla::node {

namespace {

using namespace std::chrono_literals;

/// Of one attempt to register; between two of them the log may say what is missing.
constexpr Duration kRegistrationLimit = 2s;
/// Until this broker is live, or may stop.
constexpr Duration kHurry = 50ms;
/// To the active controller: it learns each broker's rhythm, and misses soon who falls silent.
constexpr Duration kRhythm = 100ms;
/// To one that is elected and not in office yet: it elects no leaders until it has heard who is there.
constexpr Duration kTakingOffice = 10ms;
/// To the others, until one of them has fenced this broker at its wish.
constexpr Duration kAskingAround = 500ms;
constexpr Duration kShortestAnswer = 1s;
/// Without a controller nobody takes over.
constexpr Duration kNoController = 1s;
/// One that is connected and does not respond for this long will not either.
constexpr Duration kMaxControllerSilence = 5s;
/// Of the pause before a controller is called again that could not be reached: once it is back it may soon be in office,
/// and has to know by then who is there.
constexpr int kMostDoublings = 2;

bool is_unknown(ErrorCode code) {
    return code == ErrorCode::stale_broker_epoch || code == ErrorCode::broker_id_not_registered;
}

/// What has to happen before another attempt helps; empty: nothing.
std::string awaited_after(const Result<protocol::BrokerRegistrationResponse>& answer,
                          BrokerId self) {
    const auto code = answer ? static_cast<ErrorCode>(answer->error_code) : answer.error().code;
    if (code == ErrorCode::duplicate_broker_registration) {
        return fmt::format(
            "the session of another process that is registered as broker {} to expire: either it "
            "has just exited, or two nodes have the same node.id",
            self.value());
    }
    const bool is_final = answer.has_value() || code == ErrorCode::unsupported_version ||
                          code == ErrorCode::malformed;
    if (is_final && !is_transient_rejection(code)) return {};
    return fmt::format("an active controller: {}",
                       answer ? "the active controller has changed" : answer.error().detail);
}

}  // namespace

bool is_transient_rejection(ErrorCode code) {
    return client::is_retriable(code) || code == ErrorCode::unknown_server_error;
}

MembershipOptions membership_options(BrokerId self,
                                     const Settings& settings,
                                     client::ConnectionOptions connection) {
    const Duration session = interval_of(settings.number(setting::kBrokerSessionTimeoutMs));
    return {
        .self = self,
        .heartbeat = interval_of(settings.number(setting::kBrokerHeartbeatIntervalMs)),
        .session_timeout = settings.is_set(setting::kBrokerSessionTimeoutMs) ? session : Duration{},
        .socket_timeout = interval_of(settings.number(setting::kControllerSocketTimeoutMs)),
        .connection = std::move(connection)};
}

Membership::Membership(Ports ports,
                       const MembershipOptions& options,
                       peers::ControllerChannel& channel,
                       peers::QuorumView& quorum,
                       Logger& log)
    : ports_(ports),
      self_(options.self),
      heartbeat_(options.heartbeat),
      session_timeout_(options.session_timeout),
      socket_timeout_(options.socket_timeout),
      connection_(options.connection),
      handshake_(client::handshake_cost(options.connection)),
      channel_(channel),
      quorum_(quorum),
      log_(log),
      wake_(ports.runtime),
      changed_(ports.runtime),
      handovers_listed_(ports.runtime),
      again_(ports.runtime, log),
      inside_(ports.runtime) {}

// Registration.

Task<Status> Membership::enter(protocol::BrokerRegistrationRequest broker, Patience& patience) {
    registration_ = std::move(broker);
    co_return co_await register_now(patience);
}

Task<Status> Membership::register_now(Patience& patience) {
    while (true) {
        controller::Asker self;
        // This process holds the locks of the directories: no other incarnation of the node can be alive.
        self.is_this_process = true;
        auto asking = channel_.ask(controller::make_ask(registration_, std::move(self)),
                                   ports_.runtime.now() + kRegistrationLimit);
        Result<Buffer> body = co_await std::move(asking);
        const auto answer =
            controller::read_answer<protocol::BrokerRegistrationRequest>(std::move(body));
        if (answer && answer->error_code == 0) {
            epoch_ = BrokerEpoch{answer->broker_epoch};
            beat_now();
            co_return Status();
        }
        std::string awaited = awaited_after(answer, self_);
        if (awaited.empty()) {
            const auto code =
                answer ? static_cast<ErrorCode>(answer->error_code) : answer.error().code;
            co_return fail(code, fmt::format("the controller rejected the registration of broker "
                                             "{}: {}",
                                             self_.value(), name_of(code)));
        }
        const bool go_on = co_await patience.wait_for(std::move(awaited));
        if (!go_on)
            co_return fail(ErrorCode::cancelled, "stopped before this broker was registered");
    }
}

Task<> Membership::register_again() {
    const Gate::Pass pass = inside_.enter();
    if (!pass || std::exchange(registering_, true)) co_return;
    log_.write(
        LogLevel::warning,
        fmt::format(
            "the controller no longer has a registration for broker {} with epoch {}: registering "
            "again",
            self_.value(), epoch_.value()));
    registration_.previous_broker_epoch = epoch_.value();
    const Status registered = co_await register_now(again_);
    registering_ = false;
    if (registered || closed_) co_return;
    log_.write(LogLevel::error,
               fmt::format("{}; continuing to send heartbeats", registered.error().detail));
}

void Membership::amend(decltype(protocol::BrokerRegistrationRequest::listeners) listeners) {
    registration_.listeners = std::move(listeners);
    register_amendment();
}

void Membership::end_new_address() {
    std::erase_if(registration_.features,
                  [](const auto& one) { return one.name == metadata::kNewAddressFeature; });
    has_ended_new_address_ = true;
    register_amendment();
}

void Membership::register_amendment() {
    has_amendment_ = true;
    if (!std::exchange(is_amending_, true)) ports_.runtime.spawn(register_amendments());
}

Task<> Membership::register_amendments() {
    const Gate::Pass pass = inside_.enter();
    while (pass && !leaving_ && !closed_ && std::exchange(has_amendment_, false)) {
        std::erase_if(registration_.log_dirs, [this](const Uuid& directory) {
            return std::ranges::count(lost_directories_, directory) > 0;
        });
        const Status registered = co_await register_now(again_);
        if (registered || closed_) continue;
        log_.write(LogLevel::error,
                   fmt::format("failed to update the registration: {}", registered.error().detail));
    }
    is_amending_ = false;
}

Task<Status> Membership::wait_until_live(Patience& patience) {
    while (!live_ && !is_unreachable_) {
        const bool go_on =
            co_await patience.wait_for("the active controller to unfence this broker");
        if (!go_on) co_return fail(ErrorCode::cancelled, "stopped before this broker was unfenced");
    }
    co_return Status();
}

void Membership::applied(const metadata::MetadataImage& image) {
    applied_end_ = image.end;
    const metadata::Broker* const self = image.broker(self_);
    live_ = self != nullptr && !self->fenced && self->epoch == epoch_;
    // A delayed copy of the first registration can undo the amendment.
    if (has_ended_new_address_ && !is_amending_ && metadata::has_new_address(image, self_))
        register_amendment();
    const bool was_cordoned = self != nullptr && self->cordoned_log_dirs.has_value();
    reports_cordoned_ = image.metadata_version() >= metadata::kCordonedRecordsVersion &&
                        (was_cordoned || !cordoned_.empty());
    const auto brokers = image.live_brokers();
    alone_ = std::ranges::all_of(brokers, [this](const auto* one) { return one->id == self_; });
    // Who stops waits until everybody acts on what that changed.
    const bool somebody_leaves =
        std::ranges::any_of(brokers, [](const auto* one) { return one->in_controlled_shutdown; });
    if (!live_ || somebody_leaves) beat_now();
}

void Membership::report_disk_speeds(std::vector<Request::OttlaDiskSpeed> speeds) {
    if (alone_) speeds.clear();
    if (speeds == disk_speeds_) return;
    disk_speeds_ = std::move(speeds);
    // Only a controller in this process gets no heartbeats unless there is news.
    if (quorum_.active_controller() == self_) beat_now();
}

void Membership::report_handovers(std::vector<Request::OttlaHandoverReport> reports) {
    if (reports == handover_reports_) return;
    handover_reports_ = std::move(reports);
    if (!handover_reports_.empty()) beat_now();
}

void Membership::note_handovers(const Response::OttlaHandovers& list) {
    // A controller that has been deposed may still respond.
    if (list.last_id == 0 || list.last_id < last_handover_id_) return;
    last_handover_id_ = list.last_id;
    if (!std::exchange(had_handovers_, !list.partitions.empty()) && !had_handovers_) return;
    handovers_ = list;
    handovers_listed_.notify_all();
}

void Membership::lost(const Uuid& directory) {
    lost_directories_.push_back(directory);
    beat_now();
}

void Membership::cordon(std::vector<Uuid> directories) {
    if (directories == cordoned_) return;
    cordoned_ = std::move(directories);
    beat_now();
}

void Membership::set_unreachable(bool is) {
    is_unreachable_ = is;
    beat_now();
}

void Membership::want_fence(bool wants) {
    if (std::exchange(wants_fence_, wants) == wants) return;
    is_fenced_for_disk_ = false;
    beat_now();
}

// Heartbeats.

void Membership::beat_now() {
    ++news_;
    wake_.notify_all();
}

void Membership::beat_to(std::map<BrokerId, Endpoint> controllers) {
    controllers_ = std::move(controllers);
    for (const auto& [id, endpoint] : controllers_) {
        const auto [line, is_new] = lines_.try_emplace(id, ports_, connection_);
        if (std::exchange(line->second.at, endpoint) != endpoint) line->second.connector.cancel();
        if (is_new) ports_.runtime.spawn(keep_beating(id));
    }
}

Task<> Membership::keep_beating(BrokerId controller) {
    const Gate::Pass pass = inside_.enter();
    Line& line = lines_.at(controller);  // Nobody else removes it.
    while (pass && !closed_ && controllers_.contains(controller)) {
        line.told = news_;
        if (epoch_.value() >= 0) co_await beat(controller);
        if (!closed_) co_await pause(line, controller);
    }
    if (line.connection) co_await line.connection->close();
    if (!closed_) lines_.erase(controller);
}

/// Apache Kafka's controllers log every heartbeat that should have gone to another one.
bool Membership::is_known_to(BrokerId controller, const Line& line) const {
    return !asks_around() && !line.wants_heartbeats && controller != quorum_.active_controller() &&
           line.known_epoch == epoch_ && line.connection && !line.connection->has_ended();
}

Duration Membership::answer_limit() const {
    return std::min(std::max<Duration>(heartbeat_, kShortestAnswer), socket_timeout_);
}

Duration Membership::network_allowance() const {
    Duration allowance{};
    for (const auto& [id, line] : lines_) {
        if (!line.connection || line.connection->has_ended()) continue;
        const RoundTrip& trip = line.round_trip;
        allowance = std::max(allowance, trip.estimate() + 2 * trip.reconnect_time(handshake_));
    }
    return allowance;
}

Task<Status> Membership::ping(Line& line) {
    constexpr int16_t kVersion = 3;
    protocol::ApiVersionsRequest greeting;
    greeting.client_software_name = "ottla";
    greeting.client_software_version = "1";
    const Instant sent = ports_.runtime.now();
    auto calling =
        line.connection->call_version(std::move(greeting), kVersion, sent + answer_limit());
    const auto answer = co_await std::move(calling);
    if (!answer) co_return std::unexpected(answer.error());
    line.round_trip.add_sample(ports_.runtime.now() - sent);
    co_return Status();
}

Task<> Membership::beat(BrokerId controller) {
    Line& line = lines_.at(controller);
    if (is_known_to(controller, line)) {
        const Status stands = co_await ping(line);
        if (stands || closed_) co_return;
    }
    const bool was_open = line.connection && !line.connection->has_ended();
    Request request = heartbeat(line);
    if (controller == quorum_.active_controller() && !std::exchange(line.has_usage, true))
        request.ottla_usage = usage_;
    auto asking = controller == self_ ? ask_here(request) : ask_there(line, request);
    Result<Response> answer = co_await std::move(asking);
    if (!answer && was_open && !closed_) {
        // The controller's grace runs from the loss of the connection, so there is no backoff.
        request = heartbeat(line);
        answer = co_await ask_there(line, request);
    }
    line.failures = answer ? 0 : std::min(line.failures + 1, kMostDoublings);
    line.is_active = answer && answer->error_code == 0;
    line.has_usage = line.has_usage && line.is_active;
    line.wants_heartbeats = answer && answer->ottla_is_standby;
    line.has_handovers = answer && answer->ottla_handovers.is_pending;
    if (!answer) co_return;
    const bool stands_by = answer->error_code == wire_code(ErrorCode::not_controller);
    line.known_epoch = stands_by ? BrokerEpoch{request.broker_epoch} : BrokerEpoch{-1};
    // Another one that believes to be in office is deposed, or of a cluster that was founded again.
    const bool may_not_know = controller != quorum_.active_controller();
    if (may_not_know && is_unknown(static_cast<ErrorCode>(answer->error_code))) co_return;
    judge(request, *answer);
}

Task<Result<Membership::Response>> Membership::ask_here(Request request) {
    controller::Asker self;
    self.is_this_process = true;
    auto asking = quorum_.answer_here(controller::make_ask(request, std::move(self)));
    Result<Buffer> body = co_await std::move(asking);
    co_return controller::read_answer<Request>(std::move(body));
}

Task<Status> Membership::connect(Line& line) {
    if (const auto gone = std::move(line.connection)) co_await gone->close();
    if (closed_) co_return fail(ErrorCode::cancelled, "this broker is stopping");
    line.known_epoch = BrokerEpoch{-1};
    const Instant began = ports_.runtime.now();
    CO_TRY(line.connection, co_await line.connector.open(line.at));
    line.round_trip.add_sample((ports_.runtime.now() - began) / (handshake_.round_trips - 1));
    co_return Status();
}

Task<Result<Membership::Response>> Membership::ask_there(Line& line, Request request) {
    if (!line.connection || line.connection->has_ended()) CO_TRY_STATUS(co_await connect(line));
    const Instant sent = ports_.runtime.now();
    auto calling = line.connection->call(std::move(request), sent + answer_limit());
    CO_TRY(Response response, co_await std::move(calling));
    line.round_trip.add_sample(ports_.runtime.now() - sent);
    co_return response;
}

Task<> Membership::pause(const Line& line, BrokerId controller) {
    if (line.told != news_ && line.failures == 0) co_return;
    const bool in_a_hurry = (!live_ && !is_unreachable_) || leaving_ || line.has_handovers;
    auto wake = wake_.wait();
    // A controller in this process lives as long as its broker.
    if (controller == self_ && !in_a_hurry) {
        (void)co_await wake;
        co_return;
    }
    const bool is_active = line.is_active || controller == quorum_.active_controller();
    Duration span = is_active ? std::min(heartbeat_, kRhythm) : heartbeat_;
    if (line.wants_heartbeats) span = std::min(span, controller::HeartbeatTiming::kStandbyInterval);
    if (in_a_hurry) span = kHurry;
    if (is_active && line.known_epoch == epoch_ && live_ && !wants_fence_) span = kTakingOffice;
    if (asks_around() && !is_active) span = std::min(span, kAskingAround);
    if (line.failures > 0) span = std::min(heartbeat_, kHurry * (1 << line.failures));
    auto over = ports_.runtime.sleep_for(span);
    if (line.connection && !line.connection->has_ended()) {
        auto end = line.connection->wait_end();
        (void)co_await when_any(wake, over, end);
    } else {
        (void)co_await when_any(wake, over);
    }
}

Membership::Request Membership::heartbeat(const Line& line) const {
    Request request;
    controller::declare({.interval = std::min(heartbeat_, kRhythm),
                         .round_trip = line.round_trip.estimate(),
                         .reconnect = line.round_trip.reconnect_time(handshake_),
                         .session_timeout = session_timeout_},
                        request);
    request.broker_id = self_.value();
    request.broker_epoch = epoch_.value();
    // The last one that is applied, not the one behind it.
    request.current_metadata_offset = applied_end_.value() - 1;
    request.want_fence = wants_fence_ || is_unreachable_;
    if (reports_cordoned_) request.cordoned_log_dirs = cordoned_;
    request.want_shut_down = leaving_;
    request.ottla_disk_speeds = disk_speeds_;
    request.ottla_hands_over = true;
    if (line.has_handovers) request.ottla_handover_reports = handover_reports_;
    // Without another broker it would change nothing, but that they are missed when this one starts again.
    if (!alone_) request.offline_log_dirs = lost_directories_;
    return request;
}

void Membership::judge(const Request& request, const Response& response) {
    const auto code = static_cast<ErrorCode>(response.error_code);
    if (code != ErrorCode::not_controller) last_judged_ = ports_.runtime.now();
    if (code == ErrorCode::none) note_handovers(response.ottla_handovers);
    const bool is_granted = code == ErrorCode::none && request.want_fence && response.is_fenced;
    if (is_granted) is_fenced_for_disk_ = wants_fence_;
    const bool is_stale = is_unknown(code) && request.broker_epoch == epoch_.value();
    if (request.want_shut_down && (response.should_shut_down || is_stale)) {
        may_stop_ = true;
        changed_.notify_all();
    } else if (is_stale && !leaving_ && !closed_ && !registering_) {
        ports_.runtime.spawn(register_again());
    }
}

// The end.

bool Membership::reaches_active_controller() const {
    if (quorum_.active_controller() == self_) return true;
    const auto line = lines_.find(quorum_.active_controller());
    return line != lines_.end() && line->second.connection && !line->second.connection->has_ended();
}

Task<bool> Membership::hand_over(Duration limit) {
    if (epoch_.value() < 0 || !live_) co_return false;
    leaving_ = true;
    beat_now();
    const Instant began = ports_.runtime.now();
    Instant reached = began;
    const auto deadline = [&] {
        return std::min(began + limit, std::max(began, last_judged_) + kMaxControllerSilence);
    };
    while (!may_stop_ && ports_.runtime.now() < deadline()) {
        // With many partitions, the controller takes seconds to respond.
        if (reaches_active_controller()) reached = ports_.runtime.now();
        if (ports_.runtime.now() - std::max(reached, last_judged_) >= kNoController)
            co_return false;
        auto changed = changed_.wait();
        (void)co_await with_deadline(ports_.runtime, changed, ports_.runtime.now() + kHurry);
    }
    co_return !may_stop_;
}

Task<> Membership::close() {
    closed_ = true;
    again_.end();
    handovers_listed_.notify_all();
    wake_.notify_all();
    for (auto& [id, line] : lines_) {
        line.connector.cancel();
        if (line.connection) line.connection->abort();
    }
    co_await inside_.close();
}

}  // namespace ottla::node
