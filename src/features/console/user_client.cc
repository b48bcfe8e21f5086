// SPDX-License-Identifier: Apache-2.0
#include "features/console/user_client.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <utility>
#include <vector>

#include "protocol/frame.h"
#include "web/forwarded_calls.h"

namespace ottla::console {

namespace {

using protocol::ApiKey;

constexpr Duration kUserRequestTimeout = std::chrono::seconds(8);
constexpr size_t kMaxUserRequestBytes = 100U << 20U;

constexpr std::pair<ApiKey, Reach> kUserRequests[] = {
    {ApiKey::api_versions, Reach::describe},
    {ApiKey::metadata, Reach::describe},
    {ApiKey::describe_cluster, Reach::describe},
    {ApiKey::describe_log_dirs, Reach::describe},
    {ApiKey::find_coordinator, Reach::describe},
    {ApiKey::list_offsets, Reach::describe},
    {ApiKey::offset_fetch, Reach::describe},
    {ApiKey::list_transactions, Reach::describe},
    {ApiKey::describe_transactions, Reach::describe},
    {ApiKey::describe_groups, Reach::describe},
    {ApiKey::describe_configs, Reach::read},
    {ApiKey::fetch, Reach::read},
    {ApiKey::init_producer_id, Reach::write},
    {ApiKey::produce, Reach::write},
    {ApiKey::offset_commit, Reach::write},
    {ApiKey::join_group, Reach::write},
    {ApiKey::sync_group, Reach::write},
    {ApiKey::heartbeat, Reach::write},
    {ApiKey::leave_group, Reach::write},
    {ApiKey::create_topics, Reach::write},
    {ApiKey::alter_user_scram_credentials, Reach::write},
};

/// What web::LocalClient has dialled, and so what a single broker advertises to it.
Endpoint this_node() { return {"localhost", 0}; }

}  // namespace

Task<Result<Buffer>> serve_user_request(server::Frontend& frontend,
                                        const broker::NodeView& node,
                                        broker::ConsoleCall call) {
    protocol::Reader in(call.params);
    CO_TRY(const protocol::RequestHeader header, protocol::decode_request_header(in));
    const auto key = static_cast<ApiKey>(header.request_api_key);
    const int16_t version = header.request_api_version;
    const auto* const row = std::ranges::find(kUserRequests, key, &std::pair<ApiKey, Reach>::first);
    const server::ApiHandler* const api = frontend.apis(false).find(header.request_api_key);
    if (row == std::end(kUserRequests) || api == nullptr || version < api->min_version ||
        version > api->max_version)
        co_return fail(ErrorCode::unsupported_version, "the console does not send this request");
    CO_TRY_STATUS(check_node_access(frontend.services(), node, row->second, call.is_authenticated));
    if (node.phase() != health::Phase::serving)
        co_return fail(ErrorCode::broker_not_available, "this node is starting or stopping");
    Caller caller(frontend, call, /*is_remote_browser=*/false);
    CO_TRY(Buffer body,
           co_await caller.send(key, version, call.params.slice(in.position(), in.remaining())));
    protocol::Writer out;
    protocol::Writer::Hole length = out.hole();
    protocol::encode_response_header(out, key, version, header.correlation_id);
    length.fill(static_cast<int32_t>(out.size() - sizeof(int32_t) + body.size()));
    Chain frame = out.finish();
    frame.append(std::move(body));
    co_return frame.flatten();
}

/// A write completes when its requests have their responses, so no work outlives the stream.
class UserClient::Pipe final : public Stream, private OpOwner {
public:
    Pipe(UserClient& owner, BrokerId broker, Endpoint endpoint)
        : owner_(owner),
          runtime_(owner.caller_.runtime()),
          broker_(broker),
          endpoint_(std::move(endpoint)) {}

    void start(ReadOp& op) override {
        op.begin(*this);
        reader_ = &op;
        deliver();
    }
    void start(FillOp& op) override {
        op.set_error({ErrorCode::malformed, "a response is incomplete"});
        op.complete_inline();
    }
    void start(WriteOp& op) override {
        op.begin(*this);
        runtime_.spawn(complete(op));
    }
    void close() override {
        is_closed_ = true;
        deliver();
    }
    [[nodiscard]] const Endpoint& local() const override { return endpoint_; }
    [[nodiscard]] const Endpoint& peer() const override { return endpoint_; }

private:
    void cancel(Op& /*op*/) noexcept override { close(); }

    void deliver() {
        if (reader_ == nullptr || (responses_.empty() && !is_closed_)) return;
        if (is_closed_) {
            reader_->set_error({ErrorCode::cancelled, "the connection was closed"});
        } else {
            reader_->bytes = std::move(responses_.front());
            responses_.pop_front();
        }
        runtime_.ready(*std::exchange(reader_, nullptr));
    }

    Task<Status> serve(Buffer bytes) {
        std::vector<Buffer> requests;
        CO_TRY_STATUS(frames_.feed(bytes, requests));
        for (Buffer& request : requests) {
            if (is_closed_) co_return fail(ErrorCode::cancelled, "the connection was closed");
            CO_TRY(Buffer response, co_await owner_.exchange(broker_, std::move(request)));
            responses_.push_back(std::move(response));
            deliver();
        }
        co_return Status();
    }

    Task<> complete(WriteOp& op) {
        co_await runtime_.yield();
        const Status served = co_await serve(op.bytes.flatten());
        if (!served) op.set_error(served.error());
        runtime_.ready(op);
    }

    UserClient& owner_;
    Runtime& runtime_;
    const BrokerId broker_;
    const Endpoint endpoint_;
    protocol::FrameReader frames_{kMaxUserRequestBytes};
    std::deque<Buffer> responses_;
    ReadOp* reader_ = nullptr;
    bool is_closed_ = false;
};

UserClient::UserClient(const Caller& caller, const broker::NodeView& node)
    : caller_(caller),
      node_(node),
      links_(caller.services()),
      client_({caller.runtime(), caller.services().ports.files, *this}, {this_node()}) {}

Instant UserClient::deadline() const { return caller_.runtime().now() + kUserRequestTimeout; }

Task<> UserClient::close() {
    co_await links_.close();
    co_await client_.close();
}

Result<std::unique_ptr<Listener>> UserClient::listen(const Endpoint& /*endpoint*/,
                                                     int /*backlog*/,
                                                     TlsProfilePtr /*tls*/) {
    return fail(ErrorCode::invalid_argument, "a client does not listen");
}

Task<Result<std::unique_ptr<Stream>>> UserClient::connect(Endpoint endpoint,
                                                          Instant /*deadline*/,
                                                          TlsProfilePtr /*tls*/) {
    const broker::NodeFacts& node = caller_.services().node;
    if (endpoint == this_node() && node.is_broker)
        co_return std::make_unique<Pipe>(*this, node.id, endpoint);
    const std::string listener = broker::peer_listeners(node.settings).broker;
    for (const metadata::Broker* const broker :
         caller_.services().metadata.image().live_brokers()) {
        const metadata::ListenerEndpoint* const at = broker->endpoint(listener);
        if (at != nullptr && (endpoint == this_node() || endpoint == Endpoint{at->host, at->port}))
            co_return std::make_unique<Pipe>(*this, broker->id, endpoint);
    }
    co_return fail(ErrorCode::connection_refused,
                   "no live broker has the address " + to_string(endpoint));
}

Task<Result<Buffer>> UserClient::exchange(BrokerId broker, Buffer request) {
    broker::ConsoleCall call = caller_.call();
    call.name = kUserRequestCall;
    call.params = std::move(request);
    if (broker == caller_.services().node.id)
        return serve_user_request(caller_.frontend(), node_, std::move(call));
    return web::forward_call(links_, broker, std::move(call), deadline());
}

}  // namespace ottla::console
