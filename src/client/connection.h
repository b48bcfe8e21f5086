// SPDX-License-Identifier: Apache-2.0
// One connection to one broker, for whoever speaks Kafka's protocol as a client: peers, the CLI,
// benches and simulated workloads. Several requests may be in flight; brokers answer in order, so
// answers are matched with requests first in, first out, and a wrong correlation id ends the
// connection.
//
// Invariants: requests are written in the order of the calls; a request that ran into its deadline
// ends the connection (its answer would be taken for another's); after the end every call fails
// with the reason. Versions: the newest that both sides know, unless the caller names one. Close it
// and let `close` return before it dies (simulation excepted).
//
// A deadline limits stalls: while a request or response is partly transferred and moves, it moves every
// call's deadline to the same distance from now as at the start of that call. A response may have any size.
//
// A SASL session that ends is renewed before that (KIP-368); requests made meanwhile are held back.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottla/ports.h"
#include "ottla/sync.h"
#include "protocol/api_versions.h"
#include "protocol/frame.h"
#include "security/sasl.h"

namespace ottla::client {

class SaslLogin;

/// socket.connection.setup.timeout.ms and socket.connection.setup.timeout.max.ms. They cover the DNS lookup, TCP, TLS,
/// ApiVersions and SASL.
struct SetupTimeout {
    Duration first{};
    Duration max{};
};

struct ConnectionOptions {
    std::string client_id = "ottla";
    TlsProfilePtr tls{};  ///< null: plaintext
    security::SaslIdentity sasl{};
    /// Applied by a Connector. Without it, only the caller's deadline limits the setup.
    std::optional<SetupTimeout> setup{};
    /// Ends the connection if a response is awaited and no byte arrives for so long.
    std::optional<Duration> stall_timeout{};
    /// If set, the handshake with a broker of another cluster fails with inconsistent_cluster_id.
    std::string cluster_id{};
};

class Connection final {
public:
    /// Connects, asks for the broker's versions and proves who we are: sasl_authentication_failed,
    /// unsupported_sasl_mechanism.
    static Task<Result<std::unique_ptr<Connection>>> open(Ports ports,
                                                          Endpoint endpoint,
                                                          ConnectionOptions options,
                                                          Instant deadline);
    Connection(Ports ports, std::unique_ptr<Stream> stream, ConnectionOptions options);
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;
    /// What `open` does once it has a stream.
    Task<Status> handshake(std::string host, Instant deadline);

    /// The newest version of `key` that this client and the broker have; unsupported_version if
    /// none.
    [[nodiscard]] Result<int16_t> version_of(protocol::ApiKey key, int16_t at_most = 32767) const;

    /// Sends and waits for the answer. Errors: request_timed_out, connection_reset, end_of_stream,
    /// cancelled (closed here), malformed.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> call(M request, Instant deadline, int16_t at_most = 32767) {
        CO_TRY(const int16_t version, version_of(M::kApiKey, at_most));
        co_return co_await call_version<M>(std::move(request), version, deadline);
    }
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> call_version(M request, int16_t version, Instant deadline) {
        const int32_t id = next_id_++;
        Chain frame = protocol::request_frame(id, options_.client_id, version, request);
        constexpr bool kIsSasl = M::kApiKey == protocol::ApiKey::sasl_handshake ||
                                 M::kApiKey == protocol::ApiKey::sasl_authenticate;
        CO_TRY(Buffer answer, co_await exchange(std::move(frame), id, deadline, kIsSasl));
        protocol::Reader in(std::move(answer));
        CO_TRY_STATUS(read_header(in, M::kApiKey, version, id));
        typename M::Response response;
        CO_TRY_STATUS(protocol::decode(in, version, response));
        CO_TRY_STATUS(in.finished());
        co_return response;
    }
    /// The same with bodies as their bytes, for who passes on what somebody else asks.
    Task<Result<Buffer>> call_encoded(protocol::ApiKey key,
                                      int16_t version,
                                      Buffer body,
                                      Instant deadline);
    /// Sends a request that gets no answer (Produce with acks=0).
    template <protocol::RequestMessage M>
    Status send(const M& request, int16_t version) {
        if (ended_) return std::unexpected(reason_);
        post(protocol::request_frame(next_id_++, options_.client_id, version, request));
        return {};
    }

    /// When a frame that takes several reads or writes last made progress.
    [[nodiscard]] Instant progressed_at() const { return progressed_at_; }
    [[nodiscard]] bool has_ended() const { return ended_; }
    [[nodiscard]] const Error& reason() const { return reason_; }
    /// Wakes when it ends, for who has to know before the next request.
    auto wait_end() { return end_event_.wait(); }
    [[nodiscard]] const Endpoint& peer() const { return stream_->peer(); }
    /// Fails what is in flight with `cancelled`, returns when nothing of it runs any more.
    Task<> close();
    /// The same without waiting; `close` has to follow.
    void abort() { end({ErrorCode::cancelled, "the connection was closed locally"}); }

private:
    /// One request that waits for its answer, in the frame of its caller.
    struct Answer : Link {
        Answer(Runtime& runtime, int32_t correlation_id) : id(correlation_id), done(runtime) {}
        void finish(Result<Buffer> outcome) {
            result = std::move(outcome);
            done.notify_all();
        }
        const int32_t id;
        std::optional<Result<Buffer>> result;
        Event done;
    };
    /// Frames that are not written yet, and who waits for answers (Answer), oldest first.
    struct Queue {
        Chain frames;
        LinkList<Answer> waiting;
    };
    /// `is_sasl`: it is not held back.
    Task<Result<Buffer>> exchange(Chain frame, int32_t id, Instant deadline, bool is_sasl = false);
    Task<Status> ask_versions(Instant deadline);
    Task<Status> authenticate(std::string host, Instant deadline);
    /// Returns the lifetime of the session; zero: unlimited.
    Task<Result<Duration>> run_login(SaslLogin& login, std::string first_token, Instant deadline);
    Task<> renew_loop(std::string host, Duration lifetime);
    void warn_of_login(const Error& why) const;
    static Status read_header(protocol::Reader& in,
                              protocol::ApiKey key,
                              int16_t version,
                              int32_t id);
    Queue& post(Chain frame, bool is_sasl = false);
    void end(Error reason);
    void answered(Buffer frame);
    Task<> read_loop();
    Task<> write_loop();
    Task<> stall_loop();
    Task<Status> check_cluster(Instant deadline);

    Ports ports_;
    std::unique_ptr<Stream> stream_;
    ConnectionOptions options_;
    std::vector<protocol::ApiVersionsResponse::ApiVersion> versions_;
    int32_t next_id_ = 1;
    Instant silent_since_;  // with a stall timeout
    Instant progressed_at_;
    Queue active_;
    Queue held_;  // while the session is renewed
    bool is_renewing_ = false;
    Event outgoing_changed_;
    Event end_event_;
    Gate inside_;  // The loops and every exchange.
    bool ended_ = false;
    Error reason_;
};

}  // namespace ottla::client
