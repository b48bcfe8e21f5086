// SPDX-License-Identifier: Apache-2.0
// SaslHandshake and SaslAuthenticate: how strangers become users (server/authentication.h decides). A wrong credential is
// answered late, so that guessing takes time, and in words that tell nothing; the log says who tried.
#include <fmt/format.h>

#include "audit/queue.h"
#include "base/printable.h"
#include "protocol/sasl_authenticate.h"
#include "server/api_row.h"
#include "server/common.h"
#include "server/connection_apis.h"
#include "server/request_counters.h"

namespace ottla::server {

namespace {

std::string_view text_of(const Buffer& bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

void audit_login(const Context& context, const Result<Authentication::Step>& step) {
    if (context.audit() == nullptr || (step && !step->is_done)) return;
    const Session& session = context.session;
    audit::Login login{.user = step ? step->user : session.authentication->claimed_user(),
                       .host = session.peer.host,
                       .listener = session.listener,
                       .mechanism = session.authentication->mechanism(),
                       .by_token = step && step->by_token,
                       .allowed = step.has_value()};
    if (!step) login.reason = step.error().detail;
    context.audit()->record(login, context.runtime().wall_time());
}

/// One token there and one back. An error has been waited out.
Task<Result<Authentication::Step>> take_token(Context context, Buffer token, bool renews) {
    Session& session = context.session;
    // Counted from here, so that the delay hides how long the check took.
    const Instant not_before =
        context.runtime().now() + session.authentication->rules().failure_delay;
    Result<Authentication::Step> step =
        co_await session.authentication->step(text_of(token), renews);
    audit_login(context, step);
    if (step) {
        if (step->is_done) {
            session.become(step->user);
            session.is_by_token = step->by_token;
        }
        co_return step;
    }
    context.frontend().counters().count_failed_login(session.listener,
                                                     session.authentication->mechanism());
    (void)co_await context.runtime().sleep_until(not_before);
    co_return step;
}

/// Clients give up after an authentication error, and try again after a closed connection.
bool is_verdict(const Error& why) {
    return why.code == ErrorCode::sasl_authentication_failed ||
           why.code == ErrorCode::illegal_sasl_state;
}

std::string closing_reason(const Context& context, const Error& why) {
    const Authentication& authentication = *context.session.authentication;
    const std::string& user = authentication.claimed_user();
    return fmt::format("authentication failed{}{}{} on listener {}: {}",
                       user.empty() ? "" : " for user " + in_quotes(user),
                       authentication.mechanism().empty() ? "" : " with ",
                       authentication.mechanism(), context.session.listener,
                       in_quotes(why.detail, 3 * kMostOfValue));
}

}  // namespace

Task<Answer> serve_sasl_handshake(Context context, Buffer body) {
    const auto request =
        decode_body<protocol::SaslHandshakeRequest>(std::move(body), context.version());
    if (!request) co_return Answer::closing(request.error().detail);
    protocol::SaslHandshakeResponse response;
    Answer answer;
    Authentication* const authentication = context.session.authentication.get();
    if (authentication == nullptr || !authentication->accepts_handshake()) {
        response.error_code = to_wire(ErrorCode::illegal_sasl_state);
    } else {
        const Status ready = co_await authentication->wait_until_ready(request->mechanism);
        if (!ready) co_return Answer::closing(closing_reason(context, ready.error()));
        if (!authentication->is_under_way()) response.mechanisms = authentication->rules().mechanisms;
        const Status chosen = authentication->choose(request->mechanism, context.version() == 0);
        if (!chosen) {
            response.error_code = to_wire(chosen.error().code);
            answer = Answer::closing(closing_reason(context, chosen.error()));
        }
    }
    context.count_errors(response);
    answer.frame = protocol::response_frame(context.header.correlation_id, context.version(), response);
    co_return answer;
}

Task<Answer> serve_sasl_authenticate(Context context, Buffer body) {
    constexpr int16_t kFirstThatRenews = 1;
    auto request =
        decode_body<protocol::SaslAuthenticateRequest>(std::move(body), context.version());
    if (!request) co_return Answer::closing(request.error().detail);
    protocol::SaslAuthenticateResponse response;
    Answer answer;
    if (context.session.authentication == nullptr ||
        !context.session.authentication->is_under_way()) {
        response.error_code = to_wire(ErrorCode::illegal_sasl_state);
        response.error_message = "SaslAuthenticate request received after successful authentication";
    } else {
        const bool renews = context.version() >= kFirstThatRenews;
        auto taking = take_token(context, std::move(request->auth_bytes), renews);
        const Result<Authentication::Step> step = co_await std::move(taking);
        if (step) {
            response.auth_bytes = Buffer::copy_of(step->token);
            response.session_lifetime_ms =
                std::chrono::duration_cast<std::chrono::milliseconds>(step->session).count();
        } else if (!is_verdict(step.error())) {
            co_return Answer::closing(closing_reason(context, step.error()));
        } else {
            response.error_code = to_wire(step.error().code);
            response.error_message = step.error().detail;
            answer.close = true;
            answer.close_reason = closing_reason(context, step.error());
        }
    }
    context.count_errors(response);
    answer.frame = protocol::response_frame(context.header.correlation_id, context.version(), response);
    co_return answer;
}

Task<Answer> serve_raw_token(Context context, Buffer token) {
    auto taking = take_token(context, std::move(token), false);
    const Result<Authentication::Step> step = co_await std::move(taking);
    if (!step) co_return Answer::closing(closing_reason(context, step.error()));
    if (step->is_silent) co_return Answer{};
    protocol::Writer out;
    out.int32(static_cast<int32_t>(step->token.size()));
    out.raw(as_bytes(step->token));
    co_return Answer{.frame = out.finish()};
}

}  // namespace ottla::server
