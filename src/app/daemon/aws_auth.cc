// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/aws_auth.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "app/common/environment.h"
#include "app/common/java_web_options.h"
#include "io/curl_client.h"
#include "remote/store/credential_chain.h"
#include "remote/store/s3_responses.h"
#include "remote/store/s3_signature.h"
#include "security/msk_iam.h"

namespace ottla::app {
namespace {

remote::S3Config chain_config(const AwsIdentity& identity) {
    remote::S3Config config;
    const security::StsEndpoint sts = security::sts_endpoint_of(identity);
    config.region = sts.region;
    config.environment = environment_variables();
    // An endpoint that the operator has named goes first.
    if (!sts.fips_url.empty() &&
        remote::first_variable(config.environment, {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"})
            .empty())
        config.environment["AWS_ENDPOINT_URL_STS"] = sts.fips_url;
    if (!identity.is_of_process()) {
        config.credentials = {identity.keys.access_key, identity.keys.secret_key,
                              identity.keys.session_token};
        config.only_source = remote::CredentialSource::settings;
    } else if (!identity.profile.empty()) {
        config.environment["AWS_PROFILE"] = identity.profile;
        config.only_source = remote::CredentialSource::profile;
    }
    return config;
}

}  // namespace

/// The keys of one identity on one shard.
class AwsAuth::Provider {
public:
    Provider(Ports ports, HttpClient& http, AwsIdentity identity)
        : runtime_(ports.runtime),
          http_(http),
          identity_(std::move(identity)),
          config_(chain_config(identity_)),
          chain_(ports.runtime, ports.files, http, config_) {}

    Task<Result<remote::AwsCredentials>> get(Instant deadline) {
        if (identity_.role.empty()) co_return co_await chain_.get(deadline);
        if (runtime_.wall_time() < renew_at_) co_return assumed_.keys;
        Result<remote::FoundCredentials> fresh = co_await assume_role(deadline);
        const WallTime now = runtime_.wall_time();
        if (fresh) {
            assumed_ = *std::move(fresh);
            renew_at_ = WallTime{now.value() + ((assumed_.expires.value() - now.value()) / 2)};
        } else if (now >= assumed_.expires) {
            co_return std::unexpected(fresh.error());
        }
        co_return assumed_.keys;
    }

private:
    Task<Result<remote::FoundCredentials>> assume_role(Instant deadline) {
        constexpr Duration kTimeout = std::chrono::seconds(5);
        CO_TRY(const remote::AwsCredentials own, co_await chain_.get(deadline));
        std::map<std::string, std::string> form{
            {"Action", "AssumeRole"},
            {"Version", "2011-06-15"},
            {"RoleArn", identity_.role},
            {"RoleSessionName", identity_.role_session.empty() ? "ottla" : identity_.role_session}};
        if (!identity_.role_external_id.empty()) form["ExternalId"] = identity_.role_external_id;
        HttpRequest request;
        request.method = "POST";
        request.url = remote::first_variable(config_.environment,
                                             {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
        if (request.url.empty()) request.url = remote::aws_endpoint("sts", config_.region);
        if (!request.url.ends_with('/')) request.url += '/';
        request.headers["content-type"] = "application/x-www-form-urlencoded";
        request.body = Buffer::copy_of(remote::canonical_query(form));
        remote::sign_s3_request(request, own, config_.region, runtime_.wall_time(), "sts");
        CO_TRY(
            const HttpResponse response,
            co_await http_.send(std::move(request), std::min(deadline, runtime_.now() + kTimeout)));
        if (response.status != 200)
            co_return fail(ErrorCode::invalid_config,
                           "failed to assume the role: " + remote::status_and_code(response));
        co_return remote::parse_credentials_xml(response.body.text());
    }

    Runtime& runtime_;
    HttpClient& http_;
    const AwsIdentity identity_;
    const remote::S3Config config_;
    remote::CredentialChain chain_;
    remote::FoundCredentials assumed_;
    WallTime renew_at_{0};
};

struct AwsAuth::OfShard {
    std::unique_ptr<HttpClient> http;
    std::map<AwsIdentity, std::shared_ptr<Provider>> providers;
};

AwsAuth::AwsAuth(io::Backend& backend)
    : backend_(backend),
      others_(backend.external_auth()),
      shards_(backend.data_shard_homes().size()) {}

AwsAuth::~AwsAuth() = default;

Task<Result<AwsKeys>> AwsAuth::aws_keys(ShardIndex shard, AwsIdentity identity, Instant deadline) {
    constexpr size_t kMaxIdentities = 256;
    // They become parts of a host name.
    if (!remote::is_region_name(identity.region) ||
        (!identity.sts_region.empty() && !remote::is_region_name(identity.sts_region)))
        co_return fail(ErrorCode::invalid_config, "the region must be a name such as eu-west-1");
    if (!identity.is_of_process() && identity.role.empty()) co_return identity.keys;
    if (shard.value() >= shards_.size())
        co_return co_await ExternalAuth::aws_keys(shard, std::move(identity), deadline);
    OfShard& own = shards_[shard.value()];
    if (!own.http) {
        CO_TRY(own.http, io::make_curl_client(
                             *backend_.data_shard_homes().at(shard.value()), java_web_options(), 2,
                             remote::first_variable(environment_variables(), {"AWS_CA_BUNDLE"})));
    }
    if (own.providers.size() >= kMaxIdentities) own.providers.clear();
    std::shared_ptr<Provider>& known = own.providers[identity];
    if (!known) known = std::make_shared<Provider>(backend_.ports(shard), *own.http, identity);
    const std::shared_ptr<Provider> provider = known;
    CO_TRY(const remote::AwsCredentials found, co_await provider->get(deadline));
    co_return AwsKeys{found.access_key, found.secret_key, found.session_token};
}

}  // namespace ottla::app
