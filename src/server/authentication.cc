// SPDX-License-Identifier: Apache-2.0
#include "server/authentication.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.h"
#include "base/external_auth.h"
#include "base/printable.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "controller/delegation_tokens.h"
#include "ottla/log.h"
#include "ottla/workers.h"
#include "protocol/api_table.h"
#include "protocol/metadata_records.h"
#include "server/token_keys.h"
#include "shard/limit_log.h"
#include "shard/metadata_view.h"

namespace ottla::server {

namespace {

using protocol::ApiKey;
using namespace std::chrono_literals;

constexpr Duration kExternalTimeout = 10s;
constexpr size_t kMostOfClaimedName = 256;
/// The largest ticket of Active Directory.
constexpr size_t kMostKerberosBytes = 64UZ * 1024;
/// A token may name an end that no Duration holds.
constexpr std::chrono::milliseconds kLongestSession = 24h * 365 * 100;

std::string copy_as_text(const Buffer& bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

security::ScramCredential credential_of(const protocol::UserScramCredentialRecord& record) {
    return {copy_as_text(record.salt), copy_as_text(record.stored_key),
            copy_as_text(record.server_key), record.iterations};
}

}  // namespace

void Authentication::Users::capture() {
    image_ = services_.metadata.image_pointer();
    now_ = services_.ports.runtime.wall_time();
}

std::optional<security::ScramCredential> Authentication::Users::find(
    security::ScramMechanism mechanism, std::string_view user) const {
    const metadata::ScramUser key{std::string(user), static_cast<int8_t>(mechanism)};
    const auto* const found = image_->scram_credentials.find(key);
    if (found == nullptr) return std::nullopt;
    return credential_of(**found);
}

std::optional<security::ScramCredential> Authentication::Users::sample(
    security::ScramMechanism mechanism, size_t choice) const {
    constexpr size_t kMostLookedAt = 64;
    std::vector<const protocol::UserScramCredentialRecord*> records;
    size_t looked_at = 0;
    for (const auto& [key, record] : image_->scram_credentials) {
        if (record->mechanism == static_cast<int8_t>(mechanism)) records.push_back(&*record);
        if (++looked_at == kMostLookedAt) break;
    }
    if (records.empty()) return std::nullopt;
    return credential_of(*records[choice % records.size()]);
}

std::optional<security::TokenHolder> Authentication::Users::find_token(
    security::ScramMechanism mechanism, std::string_view id) const {
    const auto* const found = image_->delegation_tokens.find(std::string(id));
    const std::string master = controller::token_master(services_.node.settings);
    if (found == nullptr || master.empty()) return std::nullopt;
    const protocol::DelegationTokenRecord& token = **found;
    const WallTime until{token.expiration_timestamp};
    if (until <= now_) return std::nullopt;
    const auto owner = security::split_principal(token.owner);
    if (!owner) return std::nullopt;
    const std::string password = to_base64(controller::token_hmac(master, id));
    const std::string salt =
        security::make_salt(fmt::format("{} {} {}", secret(), security::name_of(mechanism), id));
    return security::TokenHolder{
        security::make_credential(mechanism, password, salt, security::kLeastIterations),
        std::string(owner->second), until};
}

/// A cluster's id is often copied from an example. Directory ids are random, and no client of a broker is told them.
std::string Authentication::Users::secret() const {
    const auto& brokers = image_->brokers;
    if (brokers.empty() || brokers.begin()->second->log_dirs.empty())
        return services_.node.cluster_id;
    return services_.node.cluster_id +
           to_string(std::ranges::min(brokers.begin()->second->log_dirs));
}

Authentication::Authentication(const broker::Services& services,
                               broker::ListenerProtectionPtr protection,
                               TokenKeys* token_keys)
    : services_(services),
      protection_(std::move(protection)),
      users_(services),
      token_keys_(token_keys) {}

Authentication::~Authentication() = default;

Status Authentication::admit(ApiKey key) const {
    if (has_failed_)
        return fail(ErrorCode::illegal_sasl_state,
                    "unexpected request after failed authentication");
    if (key == ApiKey::sasl_handshake) return {};
    // During the exchange, the handler of ApiVersions responds with an error.
    if (is_under_way() && (key == ApiKey::sasl_authenticate || key == ApiKey::api_versions))
        return {};
    if (is_stranger() && key == ApiKey::api_versions) {
        if (!has_versions_) return {};
        return fail(ErrorCode::illegal_sasl_state,
                    "unexpected second ApiVersions request before authentication");
    }
    const std::string_view name = protocol::find_api(static_cast<int16_t>(key))->name;
    if (is_stranger() || is_under_way()) {
        return fail(ErrorCode::illegal_sasl_state,
                    fmt::format("unexpected {} request before authentication; check that the "
                                "client is configured for SASL",
                                name));
    }
    if (!expires_ || services_.ports.runtime.now() < *expires_) return {};
    return fail(ErrorCode::illegal_sasl_state,
                fmt::format("{} request after the SASL session of {} expired", name, user_));
}

std::string Authentication::fresh_nonce() const {
    const uint64_t first = services_.ports.runtime.random();
    const uint64_t second = services_.ports.runtime.random();
    return fmt::format("{:016x}{:016x}", first, second);
}

std::unique_ptr<security::SaslServer> Authentication::begin(const std::string& mechanism) const {
    if (const auto scram = security::scram_mechanism_named(mechanism)) {
        return std::make_unique<security::ScramServer>(*scram, users_, fresh_nonce());
    }
    if (mechanism == security::kBearer) {
        return std::make_unique<security::BearerServer>(
            token_keys_ != nullptr ? token_keys_->current() : nullptr, rules().bearer->tokens,
            services_.ports.runtime.wall_time());
    }
    return std::make_unique<security::PlainServer>(rules().plain_users);
}

Task<Status> Authentication::wait_until_ready(std::string mechanism) {
    if (mechanism != security::kBearer || token_keys_ == nullptr) co_return Status();
    co_return co_await token_keys_->wait_for_first();
}

Status Authentication::choose(const std::string& mechanism, bool raw) {
    if (is_under_way()) {
        return fail(ErrorCode::illegal_sasl_state,
                    "unexpected second SaslHandshake request during authentication");
    }
    const auto& offered = rules().mechanisms;
    if (std::ranges::find(offered, mechanism) == offered.end()) {
        return fail(ErrorCode::unsupported_sasl_mechanism,
                    fmt::format("SASL mechanism {} is not enabled on this listener", mechanism));
    }
    if (!is_stranger() && mechanism != mechanism_) {
        return fail(ErrorCode::illegal_sasl_state,
                    fmt::format("{} authenticated with {} and cannot re-authenticate with {}",
                                user_, mechanism_, mechanism));
    }
    if (mechanism == security::kGssapi) {
        gssapi_ = services_.node.external_auth->accept(services_.ports.runtime.shard(),
                                                       rules().gssapi->login);
    } else {
        exchange_ = begin(mechanism);
    }
    chosen_ = mechanism;
    claimed_user_.clear();
    is_raw_ = raw;
    return {};
}

/// No longer than what he proved it with is good, nor than the listener lets sessions last (KIP-368).
Duration Authentication::session_of(std::optional<WallTime> valid_until) const {
    const auto most = rules().sessions.find(chosen_);
    const Duration limit = most == rules().sessions.end() ? Duration() : most->second;
    if (!valid_until) return std::max(limit, Duration());
    const std::chrono::milliseconds span(valid_until->value() -
                                         services_.ports.runtime.wall_time().value());
    const Duration left = std::clamp(span, 1ms, kLongestSession);
    return limit > Duration() ? std::min(limit, left) : left;
}

/// The reason for a rejection is for the log only.
std::unexpected<Error> Authentication::conceal(const Error& why) const {
    if (why.detail.ends_with("logins are waiting already")) {
        services_.limits.reached(broker::Limit::external_logins);
    }
    constexpr size_t kMostOfReason = 500;
    if (why.code != ErrorCode::sasl_authentication_failed) return std::unexpected(why);
    services_.log.write(LogLevel::warning,
                        fmt::format("{} authentication was rejected: {}", chosen_,
                                    in_quotes(why.detail, kMostOfReason)));
    return security::wrong_credentials(chosen_);
}

Task<Result<Authentication::Step>> Authentication::ask_kerberos(std::string_view token) {
    if (token.size() > kMostKerberosBytes) co_return security::wrong_credentials(chosen_);
    auto stepping =
        gssapi_->step(std::string(token), services_.ports.runtime.now() + kExternalTimeout);
    Result<GssapiStep> step = co_await std::move(stepping);
    if (!step) co_return conceal(step.error());
    if (!step->is_done) co_return Step{.token = std::move(step->token)};
    claimed_user_ = step->principal;
    const auto user = rules().gssapi->names.apply(step->principal, step->default_realm);
    if (!user) co_return conceal(user.error());
    co_return Step{.is_done = true, .user = *user, .session = session_of({}), .is_silent = true};
}

Task<Result<Authentication::Step>> Authentication::ask_directory(security::PlainCredentials given) {
    claimed_user_ = given.user;
    auto checking = services_.node.external_auth->check_password(
        services_.ports.runtime.shard(), {rules().saslauthd_socket, given.user, given.password},
        services_.ports.runtime.now() + kExternalTimeout);
    const Status checked = co_await std::move(checking);
    if (!checked) co_return conceal(checked.error());
    co_return Step{.is_done = true, .user = given.user, .session = session_of({})};
}

Task<Result<Authentication::Step>> Authentication::advance(std::string_view token) {
    if (!is_under_way())
        co_return fail(ErrorCode::illegal_sasl_state,
                       "received a SASL token before a SaslHandshake request");
    if (token.size() > rules().max_token_bytes) co_return security::wrong_credentials(chosen_);
    if (gssapi_) co_return co_await ask_kerberos(token);
    if (chosen_ == security::kPlain && !rules().saslauthd_socket.empty()) {
        auto given = security::directory_credentials(token, rules().plain_users);
        if (given) co_return co_await ask_directory(*std::move(given));
    }
    // SCRAM may derive a key, and OAUTHBEARER verifies a signature.
    users_.capture();
    auto verify = [this, token] { return exchange_->step(token); };
    Result<std::string> stepped =
        co_await run_on_worker(services_.ports.runtime, verify, chosen_ != security::kPlain);
    users_.release();
    claimed_user_ = exchange_->claimed_user().substr(0, kMostOfClaimedName);
    CO_TRY(std::string answer, std::move(stepped));
    if (!exchange_->is_done()) {
        if (chosen_ == security::kBearer && token_keys_ != nullptr) token_keys_->doubt();
        co_return Step{.token = std::move(answer)};
    }
    co_return Step{.token = std::move(answer),
                   .is_done = true,
                   .user = exchange_->user(),
                   .by_token = exchange_->is_by_token(),
                   .session = session_of(exchange_->valid_until())};
}

Task<Result<Authentication::Step>> Authentication::step(std::string_view token, bool renews) {
    Result<Step> step = co_await advance(token);
    if (step && !step->is_done) co_return step;
    exchange_.reset();
    gssapi_.reset();
    if (step && !is_stranger() && step->user != user_) {
        step = fail(ErrorCode::sasl_authentication_failed,
                    fmt::format("Cannot change principals during re-authentication from {} to {}",
                                user_, step->user));
    }
    if (!step) {
        has_failed_ = true;
        co_return step;
    }
    user_ = step->user;
    mechanism_ = chosen_;
    expires_.reset();
    // Whoever cannot renew it has to connect again.
    if (step->session > Duration()) expires_ = services_.ports.runtime.now() + step->session;
    if (!renews) step->session = {};
    co_return step;
}

}  // namespace ottla::server
