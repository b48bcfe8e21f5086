// SPDX-License-Identifier: Apache-2.0
#include "client/mirrors.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/json_writer.h"
#include "base/tls_profile.h"
#include "client/retry.h"
#include "protocol/describe_cluster.h"
#include "security/msk_iam.h"

namespace ottla::client {
namespace {

using namespace std::chrono_literals;
using TextMap = std::map<std::string, std::string>;

/// Writes the members that a `visit` function names.
struct MemberWriter {
    void operator()(const char* name, const std::string& value) { out.key(name).text(value); }
    void operator()(const char* name, bool value) { out.key(name).flag(value); }
    void operator()(const char* name, Duration value) { out.key(name).number(value / 1ms); }
    void operator()(const char* name, const std::vector<std::string>& values) {
        out.key(name).list(values);
    }
    void operator()(const char* name, const TextMap& values) {
        out.key(name).open('{');
        for (const auto& [key, value] : values) out.key(key).text(value);
        out.close('}');
    }
    JsonWriter out;
};

/// Reads them. One that is missing keeps its default.
struct MemberReader {
    void operator()(const char* name, std::string& value) const {
        value = in.text(name).value_or(value);
    }
    void operator()(const char* name, bool& value) const {
        if (const Json* const found = in.find(name)) value = found->is_true();
    }
    void operator()(const char* name, Duration& value) const {
        if (const auto found = in.integer(name))
            value = std::clamp<int64_t>(*found, 0, 1h / 1ms) * 1ms;
    }
    void operator()(const char* name, std::vector<std::string>& values) const {
        if (const Json* const found = in.find(name))
            std::ranges::transform(found->items(), std::back_inserter(values), &Json::value);
    }
    void operator()(const char* name, TextMap& values) const {
        const Json* const found = in.find(name);
        for (size_t i = 0; found != nullptr && i < found->keys().size(); ++i)
            values[found->keys()[i]] = found->items()[i].value();
    }
    const Json& in;
};

void visit_command(auto& member, auto& command) {
    member("timeout_ms", command.timeout);
    member("verb", command.verb);
    member("name", command.name);
    member("source", command.source);
    member("login", command.login);
    member("set", command.set);
    member("unset", command.unset);
    member("topics", command.topics);
    member("all_topics", command.all_topics);
    member("execute", command.executes);
    member("adopt", command.adopts);
    member("accept_loss", command.accepts_loss);
}

void visit_login(auto& member, auto& login) {
    member("client_id", login.connection.client_id);
    member("mechanism", login.connection.sasl.mechanism);
    member("user", login.connection.sasl.user);
    member("password", login.connection.sasl.password);
    member("is_token", login.connection.sasl.by_token);
    member("request_timeout_ms", login.request_timeout);
    member("setup_timeout_ms", login.setup_timeout);
    member("registry_user", login.registry.user);
    member("registry_token", login.registry.token);
    member("registry_url", login.registry.url);
    member("registry_expiry_buffer_ms", login.registry.expiry_buffer);
    member("registry_headers", login.registry.headers);
    member("registry_proxy", login.registry.proxy);
    member("registry_timeout_ms", login.registry.timeout);
    member("registry_error", login.registry.error);
}

void visit_tls(auto& member, auto& tls) {
    member("tls_certificates", tls.certificates);
    member("tls_key", tls.key);
    member("tls_trusted", tls.trusted);
    member("tls_crls", tls.crls);
    member("tls_protocols", tls.protocols);
    member("tls_ciphers", tls.ciphers);
    member("tls_checks_host", tls.checks_host);
}

void visit_bearer(auto& member, auto& bearer) {
    member("oauth_url", bearer.url);
    member("oauth_client_id", bearer.client_id);
    member("oauth_client_secret", bearer.client_secret);
    member("oauth_scope", bearer.scope);
    member("oauth_claims", bearer.unsecured_claims);
    member("oauth_extensions", bearer.extensions);
    member("oauth_tls", bearer.tls_options);
}

void visit_aws(auto& member, auto& aws) {
    member("aws_access_key", aws.keys.access_key);
    member("aws_secret_key", aws.keys.secret_key);
    member("aws_session_token", aws.keys.session_token);
    member("aws_profile", aws.profile);
    member("aws_role", aws.role);
    member("aws_role_session", aws.role_session);
    member("aws_role_external_id", aws.role_external_id);
    member("aws_sts_region", aws.sts_region);
    member("aws_region", aws.region);
}

bool names_file(const security::BearerLogin& bearer) {
    const security::UrlScheme scheme = security::scheme_of(bearer.url);
    const bool is_web = scheme == security::UrlScheme::http || scheme == security::UrlScheme::https;
    const auto is_file = [](const auto& option) { return option.first.ends_with(".location"); };
    return (!is_web && !bearer.url.empty()) || std::ranges::any_of(bearer.tls_options, is_file);
}

/// Whether it has only ASCII letters, digits and `others`.
bool consists_of(std::string_view text, std::string_view others) {
    return std::ranges::all_of(text, [others](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               others.contains(c);
    });
}

/// No part may begin another line of a request, or name a file.
Status check_registry_login(const RegistryLogin& login) {
    if (std::ranges::any_of(login.token, [](char c) { return c <= ' ' || c > '~'; }))
        return fail(ErrorCode::invalid_config, "bearer.auth.token is not a token");
    for (const auto& [name, value] : login.headers) {
        if (name.empty() || !consists_of(name, "-_.") ||
            std::ranges::any_of(value, [](char c) { return c < ' ' || c > '~'; }))
            return fail(ErrorCode::invalid_config,
                        "request.header.*, bearer.auth.logical.cluster or "
                        "bearer.auth.identity.pool.id is not valid in an HTTP header");
    }
    if (!consists_of(login.proxy, "-_.:[]"))
        return fail(ErrorCode::invalid_config, "proxy.host must be a host name or an address");
    if (login.oauth && (login.oauth->url.empty() || names_file(*login.oauth)))
        return fail(ErrorCode::invalid_config,
                    "bearer.auth.issuer.endpoint.url must be an http or https URL");
    return {};
}

Status check_by_value(const security::SaslIdentity& sasl) {
    constexpr std::string_view kMechanisms[] = {
        "", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", security::kMskIam};
    if (std::ranges::count(kMechanisms, sasl.mechanism) == 0)
        return fail(
            ErrorCode::invalid_config,
            "a mirror logs in with PLAIN, SCRAM, OAUTHBEARER, AWS_MSK_IAM or a client certificate");
    if (!sasl.bearer || !names_file(*sasl.bearer)) return {};
    return fail(ErrorCode::invalid_config,
                "the OAUTHBEARER login of a mirror cannot name a file: use an http or https token "
                "endpoint, and ssl.truststore.certificates");
}

Task<Result<Json>> send_command(Client& client, const MirrorCommand& command) {
    // The broker responds at the timeout, unless a change is being committed.
    constexpr Duration kGrace = 15s;
    const Instant deadline = client.runtime().now() + command.timeout;
    CO_TRY(Connection* const connection, co_await client.any(deadline));
    protocol::DescribeClusterRequest request;
    request.console_call.name = command.is_read_only() ? kDescribeMirrors : kAlterMirrors;
    request.console_call.params = Buffer::copy_of(std::string_view(command.encode()));
    CO_TRY(const auto response, co_await connection->call(std::move(request), deadline + kGrace));
    const auto& result = response.console_result;
    const ErrorCode code{result.code};
    if (!result.is_present || code == ErrorCode::unsupported_version)
        co_return fail(ErrorCode::unsupported_version,
                       "this broker runs Kafka or an Ottla without mirrors: --bootstrap-server "
                       "must name the destination");
    if (code != ErrorCode::none) co_return fail(code, std::string(result.body.text()));
    co_return Json::parse(result.body.text());
}

}  // namespace

std::map<std::string, std::string> issuer_tls_options(const TlsProfile& profile) {
    return {{"ssl.truststore.certificates", profile.trusted},
            {"ssl.keystore.certificate.chain", profile.certificates},
            {"ssl.keystore.key", profile.key}};
}

Result<std::string> MirrorLogin::encode() const {
    TRY_STATUS(check_by_value(connection.sasl));
    TRY_STATUS(check_registry_login(registry));
    MemberWriter writer;
    writer.out.open('{');
    visit_login(writer, *this);
    if (connection.tls) visit_tls(writer, *connection.tls);
    if (registry.tls) {
        writer.out.key("registry_tls").open('{');
        visit_tls(writer, *registry.tls);
        writer.out.close('}');
    }
    if (registry.oauth) {
        writer.out.key("registry_oauth").open('{');
        visit_bearer(writer, *registry.oauth);
        writer.out.close('}');
    }
    if (connection.sasl.bearer) visit_bearer(writer, *connection.sasl.bearer);
    if (connection.sasl.bearer && connection.sasl.bearer->aws)
        visit_aws(writer, *connection.sasl.bearer->aws);
    return writer.out.close('}').take();
}

Result<MirrorLogin> MirrorLogin::decode(std::string_view text) {
    constexpr size_t kMaxClientIdBytes = 1000;
    TRY(const Json json, Json::parse(text));
    const MemberReader reader{json};
    MirrorLogin login;
    login.connection.client_id = "ottla-mirror";
    visit_login(reader, login);
    if (login.connection.client_id.size() > kMaxClientIdBytes)
        return fail(ErrorCode::invalid_config, "client.id is too long");
    if (json.find("tls_trusted") != nullptr) {
        const auto tls = std::make_shared<TlsProfile>();
        visit_tls(reader, *tls);
        login.connection.tls = tls;
    }
    if (const Json* const own = json.find("registry_tls")) {
        const auto tls = std::make_shared<TlsProfile>();
        const MemberReader inner{*own};
        visit_tls(inner, *tls);
        login.registry.tls = tls;
    }
    if (const Json* const own = json.find("registry_oauth")) {
        login.registry.oauth = std::make_shared<security::BearerLogin>();
        const MemberReader inner{*own};
        visit_bearer(inner, *login.registry.oauth);
    }
    TRY_STATUS(check_registry_login(login.registry));
    const bool is_iam = login.connection.sasl.mechanism == security::kMskIam;
    if (is_iam || login.connection.sasl.mechanism == "OAUTHBEARER") {
        login.connection.sasl.bearer = std::make_shared<security::BearerLogin>();
        visit_bearer(reader, *login.connection.sasl.bearer);
        if (is_iam || json.find("aws_access_key") != nullptr)
            visit_aws(reader, login.connection.sasl.bearer->aws.emplace());
    }
    TRY_STATUS(check_by_value(login.connection.sasl));
    return login;
}

bool MirrorLogin::has_secret() const {
    return !connection.sasl.mechanism.empty() || !registry.user.empty() ||
           !registry.token.empty() || registry.oauth || !registry.headers.empty() ||
           (registry.tls && !registry.tls->key.empty()) ||
           (connection.tls && !connection.tls->key.empty());
}

bool MirrorLogin::uses_own_identity() const {
    const auto& bearer = connection.sasl.bearer;
    return bearer && bearer->aws && bearer->aws->is_of_process();
}

std::string MirrorCommand::encode() const {
    MemberWriter writer;
    writer.out.open('{');
    visit_command(writer, *this);
    return writer.out.close('}').take();
}

Result<MirrorCommand> MirrorCommand::decode(std::string_view text) {
    constexpr size_t kMaxBytes = 2UZ * 1024 * 1024;
    if (text.size() > kMaxBytes)
        return fail(ErrorCode::invalid_request, "the command is larger than 2 MiB");
    TRY(const Json json, Json::parse(text));
    const MemberReader reader{json};
    MirrorCommand command;
    visit_command(reader, command);
    return command;
}

Task<Result<Json>> run_mirror_command(Client& client, MirrorCommand command) {
    constexpr Duration kPollInterval = 500ms;
    Runtime& runtime = client.runtime();
    const Instant deadline = runtime.now() + command.timeout;
    const bool waits = command.verb == "promote" && command.executes;
    Backoff backoff(runtime, {kDefaultBackoff.first, kPollInterval});
    for (bool is_first = true;; is_first = false) {
        Result<Json> report = co_await send_command(client, command);
        // A cluster that cannot be reached at all is reported at once.
        const bool repeats = report ? waits && report->find("obstacle") != nullptr
                                    : report.error().code == ErrorCode::not_coordinator ||
                                          (waits && !is_first && is_retriable(report.error().code));
        if (!repeats || runtime.now() + 2 * kPollInterval >= deadline) co_return report;
        // Each attempt of a promotion reads the source, so that keeps its pace.
        const Duration pause = report ? kPollInterval : backoff.next();
        CO_TRY_STATUS(co_await runtime.sleep_for(pause));
        command.timeout = deadline - runtime.now();
    }
}

}  // namespace ottla::client
