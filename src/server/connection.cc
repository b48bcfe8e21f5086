// SPDX-License-Identifier: Apache-2.0
#include "server/connection.h"
#include "audit/queue.h"
#include "ottla/check.h"
#include "ottla/receive_window.h"
#include "server/client_quotas.h"
#include "server/held_memory.h"

#include <fmt/format.h>

namespace ottla::server {

using broker::Limit;
using broker::RequestClass;

namespace {

/// One write: what is sent of a large answer is let go, and the client is seen to read.
constexpr size_t kWriteBytes = 1024UZ * 1024;
/// Answers that one connection may hold while the shard has no memory left for slow clients.
constexpr size_t kLeastQueued = 64UZ * 1024;
/// Enough for ApiVersions, SASL and the first request of the authenticated user.
constexpr uint64_t kOpeningRequests = 8;

/// What a request in progress costs besides its frame: coroutine frames, timers, the response.
constexpr size_t kRequestOverhead = 8UZ * 1024;
/// A connection with nothing in flight starts a request of up to this size without a pool. Heartbeats,
/// ApiVersions and most fetches therefore never wait, whatever other connections hold.
constexpr size_t kFreeRequestBytes = 4096;
/// One turn in a pool's queue admits pipelined requests up to this cost, so that they stay a batch.
constexpr size_t kMaxCredit = broker::RequestPool::kMaxBurst;

size_t bytes_of(std::span<const Buffer> frames) {
    size_t bytes = 0;
    for (const Buffer& frame : frames) bytes += frame.size();
    return bytes;
}

/// These wait for the same request of other members, so they must not hold memory that those need.
/// Their content is part of the group's state by then.
bool waits_for_other_clients(const Request& request) {
    const auto key = static_cast<protocol::ApiKey>(request.header.request_api_key);
    return key == protocol::ApiKey::join_group || key == protocol::ApiKey::sync_group;
}

}  // namespace

Connection::Connection(ConnectionServices& services,
                       std::unique_ptr<Stream> stream,
                       std::string listener,
                       broker::ListenerProtectionPtr protection,
                       std::unique_ptr<Authentication> authentication)
    : services_(services),
      stream_(std::move(stream)),
      protection_(std::move(protection)),
      session_(services.runtime, std::move(listener), stream_->local(), stream_->peer()),
      frames_(services.limits.max_frame_bytes),
      arriving_(services.memory.arriving(RequestClass::produce), *this),
      unsent_(services.memory.responses(RequestClass::general), *this),
      pool_waiter_(services.runtime),
      changed_(services.runtime),
      writable_(services.runtime),
      inside_(services.runtime) {
    session_.authentication = std::move(authentication);
    session_.has_tls = protection_ && protection_->has_tls();
}

Task<> Connection::run() { (void)co_await run_here(); }

Task<std::unique_ptr<MovingConnection>> Connection::run_here() {
    services_.runtime.spawn(write_loop());
    co_await read_loop();
    arriving_.wait_for_client(false);
    arriving_.end_frame();
    services_.dispatcher.left(session_);
    co_await drain();
    close();
    co_await inside_.close();
    co_await services_.dispatcher.forget(session_);
    if (moving_) pack_session();
    if (session_.share_sessions) co_await session_.share_sessions->closed(services_.runtime.shard());
    co_return std::move(moving_);
}

/// Returns when all responses are written, or cannot be.
Task<> Connection::drain() {
    // Nodes do not half-close, and a follower's fetch must not outlive its connection.
    const Duration timeout = is_node_ ? Duration() : services_.limits.drain_timeout;
    const Instant deadline = services_.runtime.now() + timeout;
    while (!closing_ && !answers_.empty() && services_.runtime.now() < deadline) {
        auto changed = changed_.wait();
        auto over = services_.runtime.sleep_until(deadline);
        (void)co_await when_any(changed, over);
    }
    tell_gone();
    while (!closing_ && (!answers_.empty() || writing_)) (void)co_await changed_.wait();
}

void Connection::close() {
    if (closing_) return;
    closing_ = true;
    tell_gone();
    stream_->close();
    changed_.notify_all();
    writable_.notify_all();
    arriving_.cancel();
    pool_waiter_.cancel();
}

void Connection::evict(const std::string& why) {
    say_closing(why);
    close();
}

void Connection::say_closing(const std::string& why) {
    services_.log.write(LogLevel::warning, fmt::format("closing the connection from {}: {}",
                                                       to_string(session_.peer), why));
}

void Connection::tell_gone() {
    session_.is_gone = true;
    session_.gone.notify_all();
}

Task<> Connection::read_loop() {
    if (!carried_.empty()) {
        arriving_.hold(bytes_of(carried_) + frames_.pending());
        const Status started = co_await start_all(std::exchange(carried_, {}));
        credit_.give_back();
        if (!started) co_return;
    }
    while (!closing_) {
        // Reading goes on during a long poll, to notice a reset. It waits if a login may change the
        // frame limit, or if a partial frame would take memory before it can be served.
        const bool waits_for_alone = session_.is_stranger() || frames_.block();
        const Status room = co_await wait_for_turn({.waits_for_alone = waits_for_alone});
        if (!room) co_return;
        Result<std::vector<Buffer>> frames = co_await read_frames();
        if (!frames) {
            if (frames.error().code == ErrorCode::malformed) {
                // Before the first bytes arrived only a TLS handshake can be malformed.
                if (!is_met_) audit_handshake({}, std::unexpected(frames.error()));
                refuse(frames.error());
            } else if (frames.error().code != ErrorCode::end_of_stream) {
                close();
            }
            co_return;
        }
        if (!frames->empty() && may_move()) {
            const auto target = session_.affinity.take_target(services_.runtime.shard());
            if (target) co_await try_to_move(*target, *frames);
            if (moving_) co_return;
        }
        const Status started = co_await start_all(*std::move(frames));
        credit_.give_back();
        if (!started) co_return;
    }
}

Task<Status> Connection::start_all(std::vector<Buffer> frames) {
    size_t left = bytes_of(frames);
    if (!frames.empty()) {
        heard_at_ = services_.runtime.now();
        if (services_.stages != nullptr) read_at_ = services_.stages->now();
    }
    for (size_t i = 0; i < frames.size(); ++i) {
        left -= frames[i].size();
        CO_TRY_STATUS(co_await start(std::move(frames[i]), std::span(frames).subspan(i + 1)));
        arriving_.end_frame();
        arriving_.hold(left + frames_.pending());
    }
    co_return Status();
}

Task<> Connection::wait_to_grow() {
    const std::span<const std::byte> head(frames_.block()->data(), frames_.pending());
    const RequestClass request_class = services_.dispatcher.classify(session_, head);
    const size_t size = frames_.pending_frame_size();
    if (!arriving_.may_grow(services_.memory.arriving(request_class), size)) {
        frames_.shrink();
        co_await arriving_.wait_for_grant(size);
    }
    arriving_.wait_for_client(true);
}

Task<Result<std::vector<Buffer>>> Connection::read_frames() {
    CO_TRY_STATUS(broken_);
    const bool is_torn = static_cast<bool>(frames_.block());
    if (is_torn) {
        co_await wait_to_grow();
        if (closing_) co_return fail(ErrorCode::cancelled, "the connection is closing");
    }
    const Instant deadline = silence_limit();
    auto reading = is_torn ? fill(deadline) : borrow(deadline);
    Result<std::vector<Buffer>> frames = co_await std::move(reading);
    if (frames) {
        if (!frames->empty()) arriving_.wait_for_client(false);
        arriving_.hold(bytes_of(*frames) + frames_.pending());
    }
    if (frames) CO_TRY_STATUS(meet_peer());
    const bool silent = !frames && frames.error().code == ErrorCode::request_timed_out;
    const bool may_wait = (!answers_.empty() || writing_) && !session_.is_stranger();
    if (silent && may_wait) co_return std::vector<Buffer>{};
    co_return frames;
}

/// Also says how much may come by then.
Instant Connection::silence_limit() {
    constexpr size_t kAroundToken = 1024;
    const bool is_stranger = session_.is_stranger();
    frames_.limit(is_stranger
                      ? session_.authentication->rules().max_token_bytes + kAroundToken
                      : services_.limits.max_frame_bytes);
    return idle_deadline();
}

Instant Connection::idle_deadline() const {
    const Instant idle = services_.runtime.now() + services_.limits.max_idle;
    if (!is_unauthenticated()) return idle;
    return std::min(idle, session_.since + services_.limits.stranger_patience);
}

/// With the first bytes of a TLS connection its certificate is known, if it has one.
Status Connection::meet_peer() {
    if (std::exchange(is_met_, true) || !protection_ || protection_->has_sasl()) return {};
    const std::string name = stream_->peer_principal();
    if (name.empty()) return {};
    Result<std::string> principal = protection_->principals.apply(name);
    if (!principal) {
        audit_handshake(name, std::unexpected(principal.error()));
        return fail(ErrorCode::malformed, principal.error().detail);
    }
    audit_handshake(*principal, Status());
    session_.become(*std::move(principal));
    return {};
}

void Connection::audit_handshake(std::string_view user, const Status& outcome) {
    if (!outcome && session_.has_tls) services_.dispatcher.handshake_failed(session_);
    if (services_.audit == nullptr) return;
    audit::Login login{.user = user,
                       .host = session_.peer.host,
                       .listener = session_.listener,
                       .mechanism = "TLS",
                       .allowed = outcome.has_value()};
    if (!outcome) login.reason = outcome.error().detail;
    services_.audit->record(login, services_.runtime.wall_time());
}

Task<Result<std::vector<Buffer>>> Connection::borrow(Instant deadline) {
    std::vector<Buffer> frames;
    auto read = stream_->read();
    auto timed = with_deadline(services_.runtime, read, deadline);
    CO_TRY(Buffer lent, co_await timed);
    broken_ = frames_.feed(lent, frames);  // What came before the damage is served first.
    if (!broken_) services_.limit_log.reached(Limit::request_size, services_.limits.max_frame_bytes);
    co_return frames;
}

Task<Result<std::vector<Buffer>>> Connection::fill(Instant deadline) {
    std::vector<Buffer> frames;
    const std::span<std::byte> into = frames_.destination();
    const BlockRef block = frames_.block();
    const auto offset = static_cast<size_t>(into.data() - block->data());
    // Without a grant the bytes are counted only afterwards, so one read at most doubles them.
    const size_t step = arriving_.has_grant()
                            ? into.size()
                            : std::max(frames_.pending(), broker::ReceiveMemory::kSmallFrame);
    const size_t max_bytes = std::min({into.size(), step, services_.limits.fill_bytes});
    while (true) {
        const Instant review = services_.runtime.now() + broker::ReceiveMemory::kReviewInterval;
        const Instant until = arriving_.has_grant() ? std::min(deadline, review) : deadline;
        auto read = stream_->read_into(block, offset, max_bytes);
        auto timed = with_deadline(services_.runtime, read, until);
        const Result<size_t> count = co_await timed;
        if (count) {
            frames_.filled(*count, frames);
            co_return frames;
        }
        const bool was_silent = count.error().code == ErrorCode::request_timed_out;
        if (!was_silent || until == deadline) co_return std::unexpected(count.error());
        arriving_.review();
        if (closing_) co_return fail(ErrorCode::cancelled, "the connection is closing");
    }
}

Result<Request> Connection::admit(Buffer frame) {
    if (session_.is_stranger() && ++stranger_frames_ > services_.limits.stranger_frames) {
        return fail(ErrorCode::illegal_sasl_state, "too many requests before authentication");
    }
    return services_.dispatcher.admit(session_, std::move(frame));
}

Task<Status> Connection::pass_entry_gate() {
    credit_.give_back();
    arriving_.wait_for_client(arriving_.has_grant());
    auto entering = std::exchange(entry_gate_, nullptr)->enter(entry_id_, session_, is_node_);
    const Status entered = co_await std::move(entering);
    arriving_.wait_for_client(false);
    if (!entered) close();
    co_return entered;
}

Task<Status> Connection::start(Buffer frame, std::span<const Buffer> following) {
    const size_t bytes = frame.size();
    // What this frame is, and whether it is allowed, may depend on a SASL step that is still running.
    if (running_.has_one_alone() && session_.authentication) {
        CO_TRY_STATUS(co_await wait_for_turn({.waits_for_alone = true}));
    }
    Result<Request> request = admit(std::move(frame));
    if (!request) {
        refuse(request.error());
        co_return std::unexpected(request.error());
    }
    const int16_t key = request->header.request_api_key;
    if (key != static_cast<int16_t>(protocol::ApiKey::api_versions)) has_asked_ = true;
    if (is_between_nodes(request->request_class)) is_node_ = true;
    if (!session_.client && !session_.is_stranger()) {
        const ClientKey client = session_.client_key(request->header.client_id.value_or(""));
        pool_waiter_.set_client(client);
        arriving_.set_client(client);
    }
    if (entry_gate_ != nullptr && !session_.is_stranger() &&
        key != static_cast<int16_t>(protocol::ApiKey::api_versions)) {
        CO_TRY_STATUS(co_await pass_entry_gate());
    }
    CO_TRY_STATUS(co_await wait_for_turn({.request = &*request}));
    if (request->is_metered) {
        request->throttle = co_await services_.dispatcher.charge(session_, *request);
        if (closing_) co_return fail(ErrorCode::cancelled, "the connection is closing");
        paused_until_ = std::max(paused_until_, services_.runtime.now() + request->throttle);
    }
    if (request->is_metered || first_sequence_ < kOpeningRequests) fit_window_to_quota(*request);
    const Instant arrived = services_.runtime.now();
    Charge charge;
    if (!answers_.empty() || bytes > kFreeRequestBytes) {
        charge = {&services_.memory.requests(request->request_class), bytes + kRequestOverhead};
        if (credit_.pool != charge.pool || credit_.bytes < charge.bytes) {
            CO_TRY_STATUS(co_await take_credit(*charge.pool, charge.bytes, following));
        }
        credit_.bytes -= charge.bytes;
    }
    if (key == static_cast<int16_t>(protocol::ApiKey::fetch)) {
        unsent_.move_to(services_.memory.responses(request->request_class));
    }
    const uint64_t sequence = first_sequence_ + answers_.size();
    CHECK(answers_.size() < services_.limits.in_flight, "requests in flight are bounded");
    answers_.emplace_back().timing = start_timing(*request, arrived);
    running_.start(request->flow, request->pipeline);
    services_.runtime.spawn(serve(sequence, *std::move(request), charge));
    co_return Status();
}

/// A request times out from when it is sent, so the socket must not take more than the quota lets through soon.
/// A window that was offered cannot be taken back, so a low quota does not wait for the first throttling.
void Connection::fit_window_to_quota(const Request& request) {
    constexpr double kKafkaDefaultBytes = 100 * 1024;
    constexpr double kLargeWindowBytes = 4 * 1024 * 1024;
    if (services_.quotas == nullptr || is_node_ || session_.is_stranger()) return;
    const auto quota = services_.quotas->rules().find(
        metadata::QuotaType::produced_bytes, session_.principal, request.header.client_id.value_or(""));
    if (!quota || (quota->limit >= kLargeWindowBytes && request.throttle == Duration())) return;
    const auto bytes = static_cast<int>(std::clamp(quota->limit, kKafkaDefaultBytes, kLargeWindowBytes));
    if (std::exchange(window_bytes_, bytes) == bytes) return;
    if (auto* window = dynamic_cast<ReceiveWindow*>(stream_.get())) window->limit_receive_window(bytes);
}

size_t Connection::max_unsent_bytes() const {
    const size_t usual = services_.limits.queued_answer_bytes;
    return unsent_.memory().is_full() ? std::min(kLeastQueued, usual) : usual;
}

bool Connection::may_start(Next next) const {
    if (answers_.size() >= services_.limits.in_flight) return false;
    if (unsent_.bytes() > max_unsent_bytes() && !arriving_.has_grant()) return false;
    if (next.request == nullptr) return !next.waits_for_alone || !running_.has_one_alone();
    if (next.request->flow == Flow::alone) return answers_.empty();
    return running_.allows(next.request->flow, next.request->pipeline);
}

/// What arrived already waits too, and goes with its client when others need the memory.
Task<> Connection::wait_out_pause() {
    const bool holds_bytes = arriving_.bytes() != 0;
    if (holds_bytes) arriving_.wait_for_client(true);
    while (!closing_ && services_.runtime.now() < paused_until_) {
        auto changed = changed_.wait();
        auto over = services_.runtime.sleep_until(paused_until_);
        (void)co_await when_any(changed, over);
    }
    if (holds_bytes) arriving_.wait_for_client(false);
}

/// Other connections wait for the memory of a granted frame, so neither a quota nor unread answers
/// hold that frame back; they apply to the next one.
Task<Status> Connection::wait_for_turn(Next next) {
    const bool is_paused = services_.runtime.now() < paused_until_ && !arriving_.has_grant();
    if (is_paused || !may_start(next)) credit_.give_back();
    if (is_paused) co_await wait_out_pause();
    if (answers_.size() >= services_.limits.in_flight) {
        services_.limit_log.reached(Limit::requests_in_flight, services_.limits.in_flight);
    } else if (unsent_.bytes() > max_unsent_bytes() && arriving_.bytes() != 0) {
        services_.limit_log.reached(Limit::queued_responses, max_unsent_bytes());
    }
    const bool blocks_others = arriving_.has_grant() && !may_start(next);
    if (blocks_others) arriving_.wait_for_client(true);
    while (!closing_ && !may_start(next)) (void)co_await changed_.wait();
    if (blocks_others) arriving_.wait_for_client(false);
    // The response that it waited for may have throttled the client.
    if (services_.runtime.now() < paused_until_ && !arriving_.has_grant()) co_await wait_out_pause();
    if (closing_) co_return fail(ErrorCode::cancelled, "the connection is closing");
    co_return Status();
}

void Connection::Charge::give_back() {
    if (bytes != 0) pool->give_back(std::exchange(bytes, 0));
}

Task<Status> Connection::take_credit(broker::RequestPool& pool,
                                     size_t cost,
                                     std::span<const Buffer> following) {
    credit_.give_back();
    const size_t max_cost = std::min(kMaxCredit, pool.capacity() / 4);
    const size_t free_slots = services_.limits.in_flight - answers_.size() - 1;
    for (const Buffer& next : following.first(std::min(following.size(), free_slots))) {
        if (cost + next.size() + kRequestOverhead > max_cost) break;
        cost += next.size() + kRequestOverhead;
    }
    if (!pool.try_take(cost)) {
        const bool taken = co_await pool.take(pool_waiter_, cost);
        if (!taken) co_return fail(ErrorCode::cancelled, "the connection is closing");
    }
    credit_ = {&pool, cost};
    co_return Status();
}

Connection::Timing Connection::start_timing(const Request& request, Instant arrived) {
    if (services_.stages == nullptr) return {};
    const ConnectionStages* const stages =
        services_.stages->of(request.header.request_api_key, request.request_class);
    if (stages == nullptr) return {};
    stages->queue.observe(std::max(read_at_, services_.runtime.now()) - arrived);
    return {stages, arrived, {}};
}

/// Without `write_began` there was nothing to send, as with acks=0.
void Connection::finish_timings(std::optional<Instant> write_began) {
    if (sending_.empty()) return;
    const Instant now = services_.stages->now();
    for (const Timing& timing : sending_) {
        timing.stages->sending.observe(now - write_began.value_or(now));
        timing.stages->total.observe(now - timing.arrived);
    }
    sending_.clear();
}

Task<> Connection::serve(uint64_t sequence, Request request, Charge charge) {
    const Gate::Pass pass = inside_.enter();
    const Flow flow = request.flow;
    const size_t request_bytes = request.body.size();
    if (waits_for_other_clients(request)) charge.give_back();
    Answer answer;
    if (!session_.has_failed) {
        answer = co_await services_.dispatcher.serve(session_, std::move(request));
    }
    if (answer.close) session_.has_failed = true;
    session_.affinity.note_size(std::max(request_bytes, answer.frame.size()));
    charge.give_back();
    running_.finish(flow);
    put(sequence, std::move(answer));
}

void Connection::put(uint64_t sequence, Answer answer) {
    if (answer.close) say_closing(answer.close_reason);
    const uint64_t place = sequence - first_sequence_;
    CHECK(place < answers_.size() && !answers_[place].done, "each request is answered once");
    Slot& slot = answers_[place];
    const bool must_wait = writing_ || sequence != first_sequence_;
    // A copy is avoided only while memory is plentiful.
    const broker::ClientBytes& memory = unsent_.memory();
    const size_t spare = memory.limit() / 2 - std::min(memory.limit() / 2, memory.held());
    const size_t held = limit_held_memory(answer.frame, must_wait ? 0 : spare);
    const size_t unused_bytes = held - answer.frame.size();
    unsent_.hold(unsent_.bytes() + held);
    if (answer.pause > Duration()) services_.limit_log.reached(Limit::client_quota);
    paused_until_ = std::max(paused_until_, services_.runtime.now() + answer.pause);
    slot = {std::move(answer), true, unused_bytes, slot.timing};
    slot.timing.answered = services_.runtime.now();
    changed_.notify_all();
    if (answers_.front().done) writable_.notify_all();
}

void Connection::refuse(const Error& why) {
    const uint64_t sequence = first_sequence_ + answers_.size();
    answers_.emplace_back();
    put(sequence, Answer::closing(why.detail));
}

Task<> Connection::write_loop() {
    const Gate::Pass pass = inside_.enter();
    while (!closing_) {
        if (answers_.empty() || !answers_.front().done) {
            (void)co_await writable_.wait();
            continue;
        }
        const bool go_on = co_await write_ready();
        if (!go_on) close();
    }
}

/// Everything that is complete from the front on, together. False: the connection ends here.
Task<bool> Connection::write_ready() {
    bool last = false;
    size_t unused_bytes = 0;
    Chain together = take_ready(last, unused_bytes);
    std::optional<Instant> write_began;
    if (!together.empty()) {
        if (!sending_.empty()) write_began = services_.stages->now();
        writing_ = true;
        unsent_.wait_for_client(true);
        auto sending = write(std::move(together));
        const Status written = co_await std::move(sending);
        unsent_.wait_for_client(false);
        writing_ = false;
        if (!written) co_return false;
        unsent_.hold(unsent_.bytes() - unused_bytes);
    }
    finish_timings(write_began);
    changed_.notify_all();
    co_return !last;
}

Chain Connection::take_ready(bool& last, size_t& unused_bytes) {
    Chain together;
    while (!last && !answers_.empty() && answers_.front().done && together.size() < kWriteBytes) {
        Answer answer = std::move(answers_.front().answer);
        unused_bytes += answers_.front().unused_bytes;
        if (const Timing& timing = answers_.front().timing; timing.stages != nullptr) {
            timing.stages->response_queue.observe(services_.runtime.now() - timing.answered);
            sending_.push_back(timing);
        }
        answers_.pop_front();
        ++first_sequence_;
        last = answer.close;
        together.append(std::move(answer.frame));
    }
    return together;
}

/// A large answer goes in several writes, and what is sent is let go.
Task<Status> Connection::write(Chain together) {
    if (together.size() <= kWriteBytes) co_return co_await write_part(std::move(together));
    Chain::Pieces pieces = together.pieces();
    together = Chain();
    Chain part;
    for (Buffer& piece : pieces) {
        const Buffer whole = std::move(piece);
        for (size_t at = 0; at < whole.size();) {
            const size_t size = std::min(whole.size() - at, kWriteBytes - part.size());
            part.append(whole.slice(at, size));
            at += size;
            if (part.size() < kWriteBytes) continue;
            CO_TRY_STATUS(co_await write_part(std::exchange(part, Chain())));
        }
    }
    if (part.empty()) co_return Status();
    co_return co_await write_part(std::move(part));
}

Task<Status> Connection::write_part(Chain part) {
    const size_t bytes = part.size();
    const Duration timeout = idle_deadline() - services_.runtime.now();
    auto sending = write_unless_stalled(services_.runtime, *stream_, std::move(part), timeout, this);
    CO_TRY_STATUS(co_await std::move(sending));
    unsent_.hold(unsent_.bytes() - bytes);
    unsent_.progressed();
    changed_.notify_all();
    co_return Status();
}

}  // namespace ottla::server
