// SPDX-License-Identifier: Apache-2.0
// How a Connection leaves its shard and goes on at another (moving_connection.h).
#include "server/connection.h"

namespace ottla::server {

namespace {

/// New requests wait this long for the running ones to be answered; then the connection stays.
constexpr Duration kMoveDrainTimeout = std::chrono::milliseconds(50);

}  // namespace

/// Other nodes choose their shard by their source port.
bool Connection::may_move() const {
    const bool is_logging_in = session_.is_stranger() ||
                               (session_.authentication && session_.authentication->is_under_way());
    return services_.moves != nullptr && !is_node_ && entry_gate_ == nullptr && !is_logging_in &&
           !closing_ && broken_ && !session_.has_failed && !arriving_.has_grant() &&
           services_.runtime.now() >= paused_until_;
}

Task<> Connection::try_to_move(ShardIndex target, std::vector<Buffer>& frames) {
    const bool has_capacity = co_await services_.moves->has_capacity_on(target);
    if (!has_capacity) co_return;
    const Instant deadline = services_.runtime.now() + kMoveDrainTimeout;
    const auto is_idle = [this] { return answers_.empty() && !writing_; };
    while (!closing_ && !is_idle() && services_.runtime.now() < deadline) {
        auto changed = changed_.wait();
        auto over = services_.runtime.sleep_until(deadline);
        (void)co_await when_any(changed, over);
    }
    if (!is_idle() || !may_move()) co_return;
    std::unique_ptr<DetachedStream> stream = stream_->detach();
    if (!stream) co_return;
    if (services_.faults.planted("move-drops-request")) frames.erase(frames.begin());
    protocol::FrameReader reader = std::exchange(frames_, protocol::FrameReader(0));
    moving_ = std::make_unique<MovingConnection>(MovingConnection{.target = target,
                                                                  .stream = std::move(stream),
                                                                  .frames = std::move(frames),
                                                                  .reader = std::move(reader)});
}

void Connection::pack_session() {
    MovingConnection& moving = *moving_;
    moving.listener = session_.listener;
    moving.principal = session_.principal;
    moving.is_by_token = session_.is_by_token;
    moving.is_librdkafka = session_.is_librdkafka;
    moving.software_name = session_.software_name;
    moving.software_version = session_.software_version;
    moving.since = session_.since;
    if (session_.authentication) moving.login = session_.authentication->login();
    if (session_.fetch_session) session_.fetch_session->leave();
    moving.fetch_session = std::move(session_.fetch_session);
    moving.share_sessions = std::move(session_.share_sessions);
    moving.affinity = session_.affinity;
}

void Connection::resume(MovingConnection moved) {
    is_met_ = has_asked_ = true;
    carried_ = std::move(moved.frames);
    frames_ = std::move(moved.reader);
    session_.become(std::move(moved.principal));
    session_.is_by_token = moved.is_by_token;
    session_.is_librdkafka = moved.is_librdkafka;
    session_.software_name = moved.software_name;
    session_.software_version = moved.software_version;
    session_.since = moved.since;
    if (moved.login) session_.authentication->resume(*std::move(moved.login));
    session_.fetch_session = std::move(moved.fetch_session);
    if (session_.fetch_session) session_.fetch_session->arrive(services_.runtime.shard());
    session_.share_sessions = std::move(moved.share_sessions);
    session_.affinity = moved.affinity;
}

}  // namespace ottla::server
