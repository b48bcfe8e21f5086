// SPDX-License-Identifier: Apache-2.0
#include "client/connection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.h"
#include "base/send_progress.h"
#include "client/sasl_login.h"
#include "ottla/log.h"
#include "protocol/metadata.h"
#include "protocol/sasl_authenticate.h"
#include "protocol/sasl_handshake.h"

namespace ottla::client {

using protocol::ApiKey;
using protocol::ApiVersionsRequest;

namespace {

using namespace std::chrono_literals;

/// Kafka closes a connection that re-authenticates twice in a second.
constexpr Duration kLeastBetweenLogins = 1100ms;
constexpr std::chrono::milliseconds kLongestSession = 24h * 365;
constexpr Duration kCredentialsTimeout = 5s;
/// It waits behind the requests in flight, and a JoinGroup takes minutes.
constexpr Duration kRenewalTimeout = 10min;
constexpr size_t kMostOfReason = 500;
/// The first bytes of another protocol must not pass for the length of a response.
constexpr size_t kMaxFirstResponseBytes = 100UZ * 1024 * 1024;
/// The sending of a request of this size is watched, and so much acknowledged in an interval is progress.
constexpr size_t kWatchedRequestBytes = 16UZ * 1024;
constexpr uint64_t kMinSendProgress = 1024;
constexpr Duration kSendWatchInterval = 500ms;

/// The next bytes of `stream`. The rest of a frame that has begun is read where it belongs, without a copy.
Task<Status> receive(Stream& stream, protocol::FrameReader& reader, std::vector<Buffer>& frames) {
    const std::span<std::byte> rest = reader.destination();
    if (rest.empty()) {
        CO_TRY(const Buffer lent, co_await stream.read());
        co_return reader.feed(lent, frames);
    }
    const auto offset = static_cast<size_t>(rest.data() - reader.block()->data());
    CO_TRY(const size_t count, co_await stream.read_into(reader.block(), offset, rest.size()));
    reader.filled(count, frames);
    co_return Status();
}

}  // namespace

Connection::Connection(Ports ports, std::unique_ptr<Stream> stream, ConnectionOptions options)
    : ports_(ports),
      stream_(std::move(stream)),
      options_(std::move(options)),
      outgoing_changed_(ports.runtime),
      end_event_(ports.runtime),
      inside_(ports.runtime) {
    ports_.runtime.spawn(read_loop());
    ports_.runtime.spawn(write_loop());
    if (options_.stall_timeout) ports_.runtime.spawn(stall_loop());
}

Task<Result<std::unique_ptr<Connection>>> Connection::open(Ports ports,
                                                           Endpoint endpoint,
                                                           ConnectionOptions options,
                                                           Instant deadline) {
    CO_TRY(auto stream, co_await ports.transport.connect(endpoint, deadline, options.tls));
    auto connection = std::make_unique<Connection>(ports, std::move(stream), std::move(options));
    const Status greeted = co_await connection->handshake(endpoint.host, deadline);
    if (!greeted) {
        co_await connection->close();
        co_return std::unexpected(greeted.error());
    }
    co_return connection;
}

Task<Status> Connection::handshake(std::string host, Instant deadline) {
    CO_TRY_STATUS(co_await ask_versions(deadline));
    const Status done = co_await authenticate(std::move(host), deadline);
    if (!done && done.error().code != ErrorCode::cancelled) warn_of_login(done.error());
    if (!done || options_.cluster_id.empty()) co_return done;
    co_return co_await check_cluster(deadline);
}

Task<Status> Connection::check_cluster(Instant deadline) {
    protocol::MetadataRequest request;
    request.topics.emplace();
    CO_TRY(const auto response, co_await call(std::move(request), deadline));
    if (response.cluster_id == options_.cluster_id) co_return Status();
    co_return fail(
        ErrorCode::inconsistent_cluster_id,
        fmt::format("{} belongs to cluster {}, not to {}", to_string(peer()),
                    in_quotes(response.cluster_id.value_or("")), in_quotes(options_.cluster_id)));
}

Task<Status> Connection::ask_versions(Instant deadline) {
    ApiVersionsRequest request;
    request.client_software_name = "ottla";
    request.client_software_version = "1";
    auto response = co_await call_version<ApiVersionsRequest>(request, 3, deadline);
    // Kafka before 2.4 refuses that version, in the format of version 0.
    if (!ended_ && (!response || response->error_code == wire_code(ErrorCode::unsupported_version)))
        response = co_await call_version<ApiVersionsRequest>(request, 0, deadline);
    CO_TRY(auto answer, std::move(response));
    if (answer.error_code != 0) {
        co_return fail(static_cast<ErrorCode>(answer.error_code),
                       "the broker rejected the ApiVersions request");
    }
    versions_ = std::move(answer.api_keys);
    co_return Status{};
}

Task<Status> Connection::authenticate(std::string host, Instant deadline) {
    if (options_.sasl.mechanism.empty()) co_return Status{};
    SaslLogin login(ports_, options_.sasl);
    CO_TRY(std::string first, co_await login.begin(host, deadline));
    CO_TRY(const Duration lifetime, co_await run_login(login, std::move(first), deadline));
    if (lifetime > Duration()) ports_.runtime.spawn(renew_loop(std::move(host), lifetime));
    co_return Status{};
}

Task<Result<Duration>> Connection::run_login(SaslLogin& login,
                                             std::string first_token,
                                             Instant deadline) {
    constexpr int16_t kWithHeaders = 1;
    const protocol::SaslHandshakeRequest choice{.mechanism = options_.sasl.mechanism};
    auto choosing = call_version<protocol::SaslHandshakeRequest>(choice, kWithHeaders, deadline);
    CO_TRY(const auto chosen, co_await std::move(choosing));
    if (chosen.error_code != 0) {
        co_return fail(
            static_cast<ErrorCode>(chosen.error_code),
            fmt::format("{} does not enable SASL mechanism {}; enabled mechanisms: {}",
                        to_string(peer()), choice.mechanism, fmt::join(chosen.mechanisms, ", ")));
    }
    std::optional<std::string> token = std::move(first_token);
    std::chrono::milliseconds lifetime{};
    while (token) {
        protocol::SaslAuthenticateRequest request;
        request.auth_bytes = Buffer::copy_of(*token);
        CO_TRY(const auto answer, co_await call(std::move(request), deadline));
        if (answer.error_code != 0) {
            login.rejected();
            co_return fail(static_cast<ErrorCode>(answer.error_code),
                           answer.error_message.value_or("authentication failed"));
        }
        lifetime = std::chrono::milliseconds(answer.session_lifetime_ms);
        CO_TRY(token, co_await login.answer(std::string(answer.auth_bytes.text()), deadline));
    }
    co_return std::clamp(lifetime, 0ms, kLongestSession);
}

/// The broker closes a connection whose session has expired, and to a controller that is a dead broker.
Task<> Connection::renew_loop(std::string host, Duration lifetime) {
    const Gate::Pass pass = inside_.enter();
    Runtime& runtime = ports_.runtime;
    while (!ended_ && lifetime > Duration()) {
        auto due = runtime.sleep_for(std::max(lifetime / 5 * 4, kLeastBetweenLogins));
        auto closed = end_event_.wait();
        (void)co_await when_any(due, closed);
        if (ended_) co_return;
        SaslLogin login(ports_, options_.sasl);
        Result<std::string> first = co_await login.begin(host, runtime.now() + kCredentialsTimeout);
        if (!first) {
            warn_of_login(first.error());
            lifetime = std::max(lifetime / 10, kLeastBetweenLogins);
            continue;
        }
        is_renewing_ = true;
        auto renewing = run_login(login, *std::move(first), runtime.now() + kRenewalTimeout);
        const Result<Duration> renewed = co_await std::move(renewing);
        is_renewing_ = false;
        if (!renewed) {
            if (!ended_) warn_of_login(renewed.error());
            end(renewed.error());
            co_return;
        }
        lifetime = *renewed;
        post(std::exchange(held_.frames, {})).waiting.splice(held_.waiting);
    }
}

void Connection::warn_of_login(const Error& why) const {
    if (options_.sasl.log == nullptr) return;
    options_.sasl.log->write(
        LogLevel::warning,
        fmt::format("authentication to {} with {} failed: {}", to_string(peer()),
                    options_.sasl.mechanism, in_quotes(why.detail, kMostOfReason)));
}

Result<int16_t> Connection::version_of(ApiKey key, int16_t at_most) const {
    const protocol::ApiRow* ours = protocol::find_api(static_cast<int16_t>(key));
    CHECK(ours != nullptr, "requests are made for APIs that exist");
    for (const auto& theirs : versions_) {
        if (theirs.api_key != static_cast<int16_t>(key)) continue;
        const int16_t version = std::min({ours->max_version, theirs.max_version, at_most});
        if (version >= std::max(ours->min_version, theirs.min_version)) return version;
        break;
    }
    return fail(ErrorCode::unsupported_version,
                fmt::format("{} supports no {} version that this client supports{}",
                            to_string(peer()), ours->name,
                            key == ApiKey::metadata ? "; it may be a controller listener" : ""));
}

Connection::Queue& Connection::post(Chain frame, bool is_sasl) {
    Queue& queue = is_renewing_ && !is_sasl ? held_ : active_;
    queue.frames.append(std::move(frame));
    outgoing_changed_.notify_all();
    return queue;
}

Task<Result<Buffer>> Connection::exchange(Chain frame, int32_t id, Instant deadline, bool is_sasl) {
    if (ended_) co_return std::unexpected(reason_);
    const Gate::Pass pass = inside_.enter();
    if (options_.stall_timeout && active_.waiting.empty()) {
        // The progress of a request cannot be seen, so it gets the time that a very slow link needs.
        constexpr Duration kPerByte = 250us;
        silent_since_ = ports_.runtime.now() + kPerByte * static_cast<int64_t>(frame.size());
    }
    Runtime& runtime = ports_.runtime;
    const bool is_watched = frame.size() >= kWatchedRequestBytes && deadline != kNever;
    const Duration timeout = deadline - runtime.now();
    Answer answer(runtime, id);
    post(std::move(frame), is_sasl).waiting.push_back(answer);
    uint64_t acknowledged = is_watched ? acknowledged_bytes(*stream_) : 0;
    do {
        auto done = answer.done.wait();
        const Instant next_look = is_watched ? runtime.now() + kSendWatchInterval : kNever;
        (void)co_await with_deadline(runtime, done, std::min(deadline, next_look));
        if (answer.result) co_return *std::move(answer.result);
        if (is_watched) {
            const uint64_t before = std::exchange(acknowledged, acknowledged_bytes(*stream_));
            if (acknowledged >= before + kMinSendProgress) progressed_at_ = runtime.now();
        }
        if (deadline != kNever) deadline = std::max(deadline, progressed_at_ + timeout);
    } while (runtime.now() < deadline);
    end({ErrorCode::request_timed_out,
         fmt::format("a request to {} timed out; it may still take effect", to_string(peer()))});
    co_return std::unexpected(reason_);
}

Status Connection::read_header(protocol::Reader& in, ApiKey key, int16_t version, int32_t id) {
    TRY(const int32_t answered, protocol::decode_response_header(in, key, version));
    if (answered != id)
        return fail(ErrorCode::malformed, "the response has an unexpected correlation id");
    return {};
}

Task<Result<Buffer>> Connection::call_encoded(ApiKey key,
                                              int16_t version,
                                              Buffer body,
                                              Instant deadline) {
    protocol::RequestHeader header;
    header.request_api_key = static_cast<int16_t>(key);
    header.request_api_version = version;
    header.correlation_id = next_id_++;
    header.client_id = options_.client_id;
    Chain frame = protocol::encoded_request_frame(header, body);
    CO_TRY(const Buffer answer,
           co_await exchange(std::move(frame), header.correlation_id, deadline));
    protocol::Reader in(answer);
    CO_TRY_STATUS(read_header(in, key, version, header.correlation_id));
    co_return answer.slice(in.position(), in.remaining());
}

void Connection::answered(Buffer frame) {
    if (active_.waiting.empty()) {
        end({ErrorCode::malformed, "received a response with no request in flight"});
        return;
    }
    Answer& oldest = active_.waiting.pop_front();
    if (frame.size() >= 4 && protocol::Reader(frame.slice(0, 4)).int32() == oldest.id)
        return oldest.finish(std::move(frame));
    oldest.finish(fail(ErrorCode::malformed, "the response has an unexpected correlation id"));
    end({ErrorCode::malformed, "responses are out of order: correlation id mismatch"});
}

Task<> Connection::read_loop() {
    Gate::Pass pass = inside_.enter();
    protocol::FrameReader reader(kMaxFirstResponseBytes);
    std::vector<Buffer> frames;
    while (!ended_) {
        const bool was_partial = reader.pending() != 0;
        auto receiving = receive(*stream_, reader, frames);
        const Status fed = co_await std::move(receiving);
        if (fed && (was_partial || reader.pending() != 0)) progressed_at_ = ports_.runtime.now();
        if (!frames.empty()) reader.limit(INT32_MAX);
        if (options_.stall_timeout) silent_since_ = ports_.runtime.now();
        for (Buffer& frame : frames) answered(std::move(frame));
        frames.clear();
        if (!fed) end(fed.error());
    }
}

Task<> Connection::write_loop() {
    Gate::Pass pass = inside_.enter();
    while (!ended_) {
        if (active_.frames.empty()) {
            (void)co_await outgoing_changed_.wait();
            continue;
        }
        const Status written = co_await stream_->write(std::exchange(active_.frames, {}));
        if (!written) end(written.error());
    }
}

Task<> Connection::stall_loop() {
    const Gate::Pass pass = inside_.enter();
    const Duration timeout = *options_.stall_timeout;
    while (!ended_) {
        auto closed = end_event_.wait();
        (void)co_await with_deadline(ports_.runtime, closed, ports_.runtime.now() + timeout / 4);
        if (active_.waiting.empty() || ports_.runtime.now() - silent_since_ < timeout) continue;
        end({ErrorCode::request_timed_out,
             fmt::format("{} has sent nothing for {} s", to_string(peer()), timeout / 1s)});
    }
}

void Connection::end(Error reason) {
    if (ended_) return;
    ended_ = true;
    reason_ = std::move(reason);
    active_.waiting.splice(held_.waiting);
    while (!active_.waiting.empty()) active_.waiting.pop_front().finish(std::unexpected(reason_));
    outgoing_changed_.notify_all();
    end_event_.notify_all();
    stream_->close();
}

Task<> Connection::close() {
    abort();
    co_await inside_.close();
}

}  // namespace ottla::client
