// SPDX-License-Identifier: Apache-2.0
#include "peers/controller_channel.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/ip_address.h"
#include "ottla/check.h"
#include "peers/common_version.h"
#include "protocol/create_topics.h"
#include "protocol/envelope.h"
#include "protocol/principal.h"

namespace ottla::peers {
namespace {

using controller::ControllerAsk;
using protocol::ApiKey;

constexpr int16_t kEnvelopeVersion = 0;
constexpr int16_t kPrincipalVersion = 0;

constexpr ApiKey kForwarded[] = {
    ApiKey::create_topics,
    ApiKey::delete_topics,
    ApiKey::create_acls,
    ApiKey::delete_acls,
    ApiKey::alter_configs,
    ApiKey::create_partitions,
    ApiKey::create_delegation_token,
    ApiKey::renew_delegation_token,
    ApiKey::expire_delegation_token,
    ApiKey::elect_leaders,
    ApiKey::incremental_alter_configs,
    ApiKey::alter_partition_reassignments,
    ApiKey::list_partition_reassignments,
    ApiKey::alter_client_quotas,
    ApiKey::alter_user_scram_credentials,
    ApiKey::describe_quorum,
    ApiKey::update_features,
    ApiKey::unregister_broker,
    ApiKey::unregister_controller,
    ApiKey::add_raft_voter,
    ApiKey::remove_raft_voter,
};

Buffer encode_principal(const controller::Asker& asker) {
    protocol::DefaultPrincipalData principal;
    principal.type = asker.principal_type;
    principal.name = asker.principal;
    protocol::Writer out;
    out.int16(kPrincipalVersion);
    protocol::encode(out, kPrincipalVersion, principal);
    return out.finish().flatten();
}

protocol::EnvelopeRequest envelop(const ControllerAsk& ask) {
    protocol::RequestHeader header;
    header.request_api_key = static_cast<int16_t>(ask.key);
    header.request_api_version = ask.version;
    header.client_id = ask.asker.client_id;
    protocol::EnvelopeRequest envelope;
    envelope.request_data = protocol::request_bytes(header, ask.body);
    envelope.request_principal = encode_principal(ask.asker);
    if (const auto address = parse_ip_address(ask.asker.host)) {
        envelope.client_host_address = Buffer::copy_of(address->span());
    }
    return envelope;
}

Result<Buffer> unwrap(const protocol::EnvelopeResponse& envelope, const ControllerAsk& ask) {
    const auto code = static_cast<ErrorCode>(envelope.error_code);
    if (code != ErrorCode::none) {
        return fail(code, fmt::format("the controller returned {}", name_of(code)));
    }
    const Buffer whole = envelope.response_data.value_or(Buffer{});
    protocol::Reader in(whole);
    TRY_STATUS(protocol::decode_response_header(in, ask.key, ask.version));
    return whole.slice(in.position(), in.remaining());
}

/// Answers to a broker's own requests begin with throttle_time_ms and error_code, but for topics that it creates.
ErrorCode own_error(const ControllerAsk& ask, const Buffer& body) {
    if (ask.key == ApiKey::create_topics) {
        const auto response = protocol::decode<protocol::CreateTopicsResponse>(body, ask.version);
        const bool has_one = response && !response->topics.empty();
        return has_one ? static_cast<ErrorCode>(response->topics.front().error_code)
                       : ErrorCode::none;
    }
    protocol::Reader in(body);
    in.int32();
    return static_cast<ErrorCode>(in.int16());
}

}  // namespace

bool is_forwarded(ApiKey key) { return std::ranges::find(kForwarded, key) != std::end(kForwarded); }

ControllerChannel::ControllerChannel(
    Runtime& runtime, BrokerId self, QuorumView& quorum, Peers& peers, Duration socket_timeout)
    : runtime_(runtime),
      self_(self),
      quorum_(quorum),
      peers_(peers),
      socket_timeout_(socket_timeout),
      changed_(runtime),
      inside_(runtime) {}

Task<Result<Buffer>> ControllerChannel::ask(ControllerAsk ask, Instant deadline) {
    const Gate::Pass inside = inside_.enter();
    Error last{ErrorCode::not_controller, "the metadata quorum currently has no leader"};
    for (Backoff backoff(runtime_, kFailoverBackoff); !inside_.is_closed();) {
        const BrokerId controller = quorum_.active_controller();
        if (controller != kNoBroker) {
            auto trying = try_once(ask, controller, deadline);
            Attempt attempt = co_await std::move(trying);
            CHECK(!attempt.again || !attempt.answer, "what was answered is not asked again");
            if (!attempt.again || ask.is_single_attempt) co_return std::move(attempt.answer);
            last = attempt.answer.error();
        }
        if (runtime_.now() >= deadline) co_return std::unexpected(last);
        co_await backoff.sleep_unless(changed_, deadline);
    }
    co_return fail(ErrorCode::not_controller, "this node is stopping");
}

/// One attempt, which goes on when whoever asked has gone.
struct ControllerChannel::Call {
    Call(Runtime& runtime, BrokerId to) : controller(to), ended(runtime) {}
    const BrokerId controller;
    Event ended;
    bool is_sent = false;
    bool is_abandoned = false;
    std::optional<Attempt> outcome;
};

Task<ControllerChannel::Attempt> ControllerChannel::try_once(ControllerAsk ask,
                                                             BrokerId controller,
                                                             Instant deadline) {
    const bool twice_is_once = !is_forwarded(ask.key) || ask.asker.is_this_process;
    const bool is_here = controller == self_;
    const auto call = std::make_shared<Call>(runtime_, controller);
    runtime_.spawn(carry_out(call, std::move(ask), deadline));
    while (!call->outcome) {
        const BrokerId active = quorum_.active_controller();
        const bool is_replaced = active != controller && active != kNoBroker;
        // A connection keeps the deadline by itself, and this node's controller answers when it is replaced.
        call->is_abandoned = is_here ? runtime_.now() >= deadline : is_replaced;
        if (call->is_abandoned) {
            co_return Attempt{fail(ErrorCode::request_timed_out,
                                   "timed out waiting for the controller to commit the request; it "
                                   "may still be applied"),
                              !is_here && (twice_is_once || !call->is_sent)};
        }
        auto ended = call->ended.wait();
        if (is_here) {
            (void)co_await with_deadline(runtime_, ended, deadline);
        } else {
            auto news = changed_.wait();
            (void)co_await when_any(ended, news);
        }
    }
    co_return *std::move(call->outcome);
}

Task<> ControllerChannel::carry_out(std::shared_ptr<Call> call,
                                    ControllerAsk ask,
                                    Instant deadline) {
    const Gate::Pass inside = inside_.enter();
    auto asking = call->controller == self_ ? ask_here(std::move(ask))
                                            : ask_remote(*call, std::move(ask), deadline);
    call->outcome = co_await std::move(asking);
    call->ended.notify_all();
}

Task<ControllerChannel::Attempt> ControllerChannel::ask_here(ControllerAsk ask) {
    const bool twice_is_once = !is_forwarded(ask.key);
    Result<Buffer> answer = co_await quorum_.answer_here(std::move(ask));
    Attempt attempt{std::move(answer), false};
    if (attempt.answer) co_return attempt;
    const ErrorCode code = attempt.answer.error().code;
    attempt.again = code == ErrorCode::not_controller ||
                    (code == ErrorCode::request_timed_out && twice_is_once);
    co_return attempt;
}

Task<ControllerChannel::Attempt> ControllerChannel::ask_remote(Call& call,
                                                               ControllerAsk ask,
                                                               Instant deadline) {
    const Traffic traffic =
        is_forwarded(ask.key) && !ask.asker.is_this_process ? Traffic::forwarded : Traffic::own;
    auto reaching = peers_.reach({PeerRole::controller, call.controller}, deadline, traffic);
    const Result<client::Connection*> reached = co_await std::move(reaching);
    if (!reached) co_return Attempt{std::unexpected(reached.error()), true};
    if (call.is_abandoned) co_return Attempt{fail(ErrorCode::cancelled), false};
    call.is_sent = true;
    deadline = std::min(deadline, runtime_.now() + socket_timeout_);
    client::Connection& connection = **reached;
    if (traffic == Traffic::forwarded) {
        co_return co_await forward(connection, std::move(ask), deadline);
    }
    co_return co_await ask_as_itself(connection, std::move(ask), deadline);
}

Task<ControllerChannel::Attempt> ControllerChannel::forward(client::Connection& connection,
                                                            ControllerAsk ask,
                                                            Instant deadline) {
    auto calling = connection.call_version<protocol::EnvelopeRequest>(envelop(ask),
                                                                      kEnvelopeVersion, deadline);
    const Result<protocol::EnvelopeResponse> envelope = co_await std::move(calling);
    if (!envelope) {
        co_return Attempt{
            fail(ErrorCode::request_timed_out,
                 fmt::format("lost the connection to the controller while the request was in "
                             "flight; it may have been applied: {}",
                             envelope.error().detail)),
            false};
    }
    Attempt attempt{unwrap(*envelope, ask), false};
    attempt.again = envelope->error_code == wire_code(ErrorCode::not_controller);
    co_return attempt;
}

Task<ControllerChannel::Attempt> ControllerChannel::ask_as_itself(client::Connection& connection,
                                                                  ControllerAsk ask,
                                                                  Instant deadline) {
    auto calling = call_in_common_version(connection, ask.key, ask.version, ask.body, deadline);
    Result<Buffer> answer = co_await std::move(calling);
    if (!answer) {
        const bool never = answer.error().code == ErrorCode::unsupported_version;
        co_return Attempt{std::unexpected(answer.error()), !never};
    }
    if (own_error(ask, *answer) == ErrorCode::not_controller) {
        co_return Attempt{fail(ErrorCode::not_controller, "the active controller has changed"),
                          true};
    }
    co_return Attempt{std::move(answer), false};
}

Task<> ControllerChannel::close() {
    changed_.notify_all();
    co_await inside_.close();
}

}  // namespace ottla::peers
