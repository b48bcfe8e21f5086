// SPDX-License-Identifier: Apache-2.0
#include "remote/store/credential_chain.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "base/backoff.h"
#include "base/ip_address.h"
#include "base/java_text.h"
#include "base/uri.h"
#include "remote/store/s3_responses.h"
#include "remote/store/s3_signature.h"
#include "storage/segment/atomic_file.h"

namespace ottla::remote {

namespace {

constexpr Duration kMinRenewalInterval = std::chrono::seconds(1);
/// While the old credentials are still valid.
constexpr BackoffPolicy kRenewalBackoff{2 * kMinRenewalInterval, std::chrono::seconds(10)};
constexpr Duration kFileRenewalInterval = std::chrono::minutes(1);
constexpr Duration kRenewalTimeout = std::chrono::seconds(5);
constexpr Duration kInstanceTokenTimeout = std::chrono::seconds(1);
constexpr int64_t kMaxRenewalIntervalMs = 3'600'000;
constexpr uint64_t kMaxCredentialsFileBytes = 1U << 20U;

/// By CredentialSource.
constexpr std::string_view kCredentialSourceNames[] = {"the settings",
                                                       "rsm.config.storage.aws.credentials.file",
                                                       "AWS_ACCESS_KEY_ID",
                                                       "the web identity token",
                                                       "the shared credentials file",
                                                       "the container's agent",
                                                       "the instance metadata service"};

/// The agent's token may travel without TLS only to this machine, or to the link-local addresses of ECS and EKS.
bool is_container_agent(std::string_view url) {
    if (!url.starts_with("http://")) return url.starts_with("https://");
    const std::string_view authority = url.substr(7, url.find('/', 7) - 7);
    if (authority.contains('@')) return false;
    const std::string host(authority.substr(
        0, authority.starts_with('[') ? authority.find(']') + 1 : authority.find(':')));
    return host == "localhost" || host == "[::1]" || host == "169.254.170.2" ||
           host == "169.254.170.23" || host == "[fd00:ec2::23]" ||
           (host.starts_with("127.") && parse_ip_address(host));
}

}  // namespace

Task<Result<AwsCredentials>> CredentialChain::get(Instant deadline) {
    if (!is_renewing_ && runtime_.now() >= next_renewal_)
        co_await renew(std::min(deadline, runtime_.now() + kRenewalTimeout));
    if (is_renewing_ && !current_)
        CO_TRY_STATUS(co_await with_deadline(runtime_, renewed_.wait(), deadline));
    if (!current_) co_return std::unexpected(current_.error());
    co_return current_->keys;
}

void CredentialChain::expire() { next_renewal_ = last_renewal_ + kMinRenewalInterval; }

std::string_view CredentialChain::source_name() const {
    return kCredentialSourceNames[static_cast<size_t>(source_)];
}

Task<> CredentialChain::renew(Instant deadline) {
    if (current_ && current_->expires != kNoTimestamp && current_->expires <= runtime_.wall_time())
        current_ = fail(ErrorCode::not_found);
    is_renewing_ = true;
    Found found = co_await search(deadline);
    is_renewing_ = false;
    Duration interval = kMinRenewalInterval;
    if (found) failed_renewals_ = 0;
    if (!found && current_) interval = kRenewalBackoff.after(failed_renewals_++, runtime_.random());
    if (found && found->expires == kNoTimestamp) {
        interval = kFileRenewalInterval;
    } else if (found) {
        const int64_t left_ms = found->expires.value() - runtime_.wall_time().value();
        interval = std::chrono::milliseconds(std::min(left_ms / 2, kMaxRenewalIntervalMs));
    }
    if (found || !current_) current_ = std::move(found);
    last_renewal_ = runtime_.now();
    next_renewal_ = last_renewal_ + std::max(interval, kMinRenewalInterval);
    renewed_.notify_all();
}

Task<CredentialChain::Found> CredentialChain::search(Instant deadline) {
    for (size_t i = 0; i < std::size(kCredentialSourceNames); ++i) {
        const auto source = static_cast<CredentialSource>(i);
        if (config_.only_source.value_or(source) != source) continue;
        Found found = co_await load(source, deadline);
        if (found) source_ = source;
        if (found || found.error().code == ErrorCode::cancelled) co_return found;
        if (found.error().code == ErrorCode::not_found) continue;
        co_return fail(ErrorCode::invalid_config,
                       fmt::format("failed to get credentials from {}: {}",
                                   kCredentialSourceNames[i], found.error().detail));
    }
    co_return fail(ErrorCode::invalid_config,
                   "found no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give "
                   "the node a role (docs/REMOTE_STORES.md)");
}

Task<CredentialChain::Found> CredentialChain::load(CredentialSource source, Instant deadline) {
    FoundCredentials found;
    switch (source) {
        case CredentialSource::settings: found.keys = config_.credentials; break;
        case CredentialSource::properties_file: {
            if (config_.credentials_file.empty()) break;
            CO_TRY(const std::string text, co_await read_text(config_.credentials_file));
            co_return parse_credentials_properties(text);
        }
        case CredentialSource::environment:
            found.keys = {variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                          variable("AWS_SESSION_TOKEN")};
            break;
        case CredentialSource::web_identity: co_return co_await load_web_identity(deadline);
        case CredentialSource::profile: co_return co_await load_profile();
        case CredentialSource::container: co_return co_await load_container(deadline);
        case CredentialSource::instance: co_return co_await load_instance(deadline);
    }
    if (found.keys.access_key.empty()) co_return fail(ErrorCode::not_found);
    if (found.keys.secret_key.empty())
        co_return fail(ErrorCode::invalid_config, "the secret key is not set");
    co_return found;
}

Task<CredentialChain::Found> CredentialChain::load_profile() {
    std::string path = variable("AWS_SHARED_CREDENTIALS_FILE");
    const std::string profile = variable("AWS_PROFILE");
    const bool is_chosen = !path.empty() || !profile.empty();
    if (path.empty()) path = variable("HOME") + "/.aws/credentials";
    const auto text = co_await read_text(path);
    if (!text)
        co_return fail(is_chosen ? ErrorCode::invalid_config : ErrorCode::not_found,
                       text.error().detail);
    Found found = parse_credentials_profile(*text, profile.empty() ? "default" : profile);
    if (!found && is_chosen) found.error().code = ErrorCode::invalid_config;
    co_return found;
}

Task<CredentialChain::Found> CredentialChain::load_web_identity(Instant deadline) {
    const std::string path = variable("AWS_WEB_IDENTITY_TOKEN_FILE");
    if (path.empty()) co_return fail(ErrorCode::not_found);
    if (variable("AWS_ROLE_ARN").empty())
        co_return fail(ErrorCode::invalid_config, "AWS_ROLE_ARN is not set");
    CO_TRY(const std::string token, co_await read_text(path));
    const std::string session = variable("AWS_ROLE_SESSION_NAME");
    HttpRequest request;
    request.method = "POST";
    request.url = first_variable(config_.environment, {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
    if (request.url.empty())
        request.url = aws_endpoint("sts", config_.region.empty() ? "us-east-1" : config_.region);
    request.headers["content-type"] = "application/x-www-form-urlencoded";
    request.body =
        Buffer::copy_of(canonical_query({{"Action", "AssumeRoleWithWebIdentity"},
                                         {"Version", "2011-06-15"},
                                         {"RoleArn", variable("AWS_ROLE_ARN")},
                                         {"RoleSessionName", session.empty() ? "ottla" : session},
                                         {"WebIdentityToken", token}}));
    CO_TRY(const std::string body, co_await fetch(std::move(request), deadline));
    co_return parse_credentials_xml(body);
}

Task<CredentialChain::Found> CredentialChain::load_container(Instant deadline) {
    const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    HttpRequest request;
    request.url = relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                   : "http://169.254.170.2" + relative;
    if (request.url.empty()) co_return fail(ErrorCode::not_found);
    if (!is_container_agent(request.url))
        co_return fail(
            ErrorCode::invalid_config,
            "its URL must use https, or name a loopback address or the agent of ECS or EKS");
    request.bypasses_proxy = true;
    std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    if (const std::string path = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        !path.empty()) {
        CO_TRY(token, co_await read_text(path));
    }
    if (!token.empty()) request.headers["authorization"] = token;
    CO_TRY(const std::string body, co_await fetch(std::move(request), deadline));
    co_return parse_credentials_json(body);
}

Task<CredentialChain::Found> CredentialChain::load_instance(Instant deadline) {
    if (ascii_lower(variable("AWS_EC2_METADATA_DISABLED")) == "true")
        co_return fail(ErrorCode::not_found);
    std::string service = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT");
    if (service.empty()) service = "http://169.254.169.254";
    if (service.ends_with('/')) service.pop_back();
    HttpRequest request;
    request.bypasses_proxy = true;
    request.method = "PUT";
    request.url = service + "/latest/api/token";
    request.headers["x-aws-ec2-metadata-token-ttl-seconds"] = "60";
    const auto token =
        co_await fetch(request, std::min(deadline, runtime_.now() + kInstanceTokenTimeout));
    // No response means that this is not an EC2 instance.
    if (!token)
        co_return fail(token.error().code == ErrorCode::cancelled ? ErrorCode::cancelled
                                                                  : ErrorCode::not_found);
    request.method = "GET";
    request.url = service + "/latest/meta-data/iam/security-credentials/";
    request.headers = {{"x-aws-ec2-metadata-token", *token}};
    CO_TRY(const std::string roles, co_await fetch(request, deadline));
    request.url += uri_encoded(roles.substr(0, roles.find('\n')), "+=,@");
    CO_TRY(const std::string body, co_await fetch(request, deadline));
    co_return parse_credentials_json(body);
}

Task<Result<std::string>> CredentialChain::read_text(std::string path) {
    const auto bytes =
        co_await storage::read_file(files_, std::move(path), kMaxCredentialsFileBytes);
    if (!bytes) co_return fail(ErrorCode::invalid_config, bytes.error().detail);
    CO_TRY(const std::string text, decode_text_file(bytes->text()));
    co_return std::string(java_trim(text));
}

Task<Result<std::string>> CredentialChain::fetch(HttpRequest request, Instant deadline) {
    CO_TRY(const HttpResponse response, co_await http_.send(std::move(request), deadline));
    if (response.status != 200)
        co_return fail(ErrorCode::invalid_config, status_and_code(response));
    co_return std::string(java_trim(response.body.text()));
}

std::string CredentialChain::variable(const char* name) const {
    return first_variable(config_.environment, {name});
}

}  // namespace ottla::remote
