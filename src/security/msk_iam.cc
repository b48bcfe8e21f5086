// SPDX-License-Identifier: Apache-2.0
#include "security/msk_iam.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/base64.h"
#include "base/java_text.h"
#include "base/json_writer.h"
#include "security/aws_signature.h"

namespace ottla::security {
namespace {

constexpr const char* kMskUserAgent = "ottla";
constexpr std::string_view kAwsDomains[] = {".amazonaws.com", ".amazonaws.com.cn", ".amazonaws.eu",
                                            ".api.aws", ".on.aws"};
constexpr std::string_view kFipsPrefix = "fips-";

/// Such as eu-west-1 or us-gov-east-1.
bool is_aws_region(std::string_view label) {
    const size_t dash = label.rfind('-');
    if (dash == std::string_view::npos || dash + 1 == label.size() ||
        label.find_first_not_of("0123456789", dash + 1) != std::string_view::npos)
        return false;
    const std::string_view place = label.substr(0, dash);
    return place.find('-') <= 4 && place.find_first_of("0123456789") == std::string_view::npos &&
           (place.ends_with("north") || place.ends_with("south") || place.ends_with("east") ||
            place.ends_with("west") || place.ends_with("central"));
}

/// The query of the request to `host`, with its signature.
std::map<std::string, std::string> signed_connect(const AwsKeys& keys,
                                                  const std::string& region,
                                                  const std::string& host,
                                                  WallTime now) {
    const AwsSigner signer(region, "kafka-cluster", now);
    std::map<std::string, std::string> query{
        {"Action", "kafka-cluster:Connect"},
        {"X-Amz-Algorithm", kAwsAlgorithm},
        {"X-Amz-Credential", keys.access_key + "/" + signer.scope()},
        {"X-Amz-Date", signer.time()},
        {"X-Amz-Expires", "900"},
        {"X-Amz-SignedHeaders", "host"}};
    if (!keys.session_token.empty()) query["X-Amz-Security-Token"] = keys.session_token;
    const std::string canonical = fmt::format("GET\n/\n{}\nhost:{}\n\nhost\n{}",
                                              canonical_query(query), host, sha256_hex(""));
    query["X-Amz-Signature"] = signer.sign(keys.secret_key, canonical);
    return query;
}

}  // namespace

Result<AwsIdentity> read_aws_identity(const JaasModule& module) {
    AwsIdentity identity;
    std::string fips = "false";
    // The first four tune AWS's own library.
    const std::map<std::string_view, std::string*> options{
        {"awsDebugCreds", nullptr},
        {"awsMaxBackOffTimeMs", nullptr},
        {"awsMaxRetries", nullptr},
        {"awsAddDefaultProviders", nullptr},
        {"awsProfileName", &identity.profile},
        {"awsRoleAccessKeyId", &identity.keys.access_key},
        {"awsRoleArn", &identity.role},
        {"awsRoleExternalId", &identity.role_external_id},
        {"awsRoleSecretAccessKey", &identity.keys.secret_key},
        {"awsRoleSessionName", &identity.role_session},
        {"awsRoleSessionToken", &identity.keys.session_token},
        {"awsShouldUseFips", &fips},
        {"awsStsRegion", &identity.sts_region}};
    for (const auto& [name, value] : module.options) {
        const auto option = options.find(name);
        if (option == options.end())
            return fail(ErrorCode::invalid_config,
                        fmt::format("the IAM login has no option {}", name));
        if (option->second != nullptr) *option->second = value;
    }
    if (identity.keys.access_key.empty() != identity.keys.secret_key.empty())
        return fail(ErrorCode::invalid_config,
                    "awsRoleAccessKeyId and awsRoleSecretAccessKey must be given together");
    fips = ascii_lower(fips);
    if (fips != "true" && fips != "false")
        return fail(ErrorCode::invalid_config, "awsShouldUseFips must be true or false");
    if (fips == "true" && !identity.sts_region.starts_with(kFipsPrefix))
        identity.sts_region.insert(0, kFipsPrefix);
    return identity;
}

StsEndpoint sts_endpoint_of(const AwsIdentity& identity) {
    const bool is_fips = identity.sts_region.starts_with(kFipsPrefix);
    std::string region = identity.sts_region.substr(is_fips ? kFipsPrefix.size() : 0);
    if (region.empty()) region = identity.region;
    if (!is_fips) return {region, ""};
    // The ordinary endpoints of GovCloud are the FIPS ones.
    return {region, fmt::format("https://sts{}.{}.amazonaws.com",
                                region.starts_with("us-gov-") ? "" : "-fips", region)};
}

std::string region_of_msk_host(std::string_view host) {
    const std::string name =
        ascii_lower(host.substr(0, host.size() - (host.ends_with('.') ? 1 : 0)));
    const auto is_in = [&name](std::string_view domain) { return name.ends_with(domain); };
    if (std::ranges::none_of(kAwsDomains, is_in)) return {};
    // A service's name may follow the region, and what the customer has named comes before it.
    for (std::string_view rest = name; rest.contains('.'); rest = rest.substr(0, rest.rfind('.'))) {
        const std::string_view label = rest.substr(rest.rfind('.') + 1);
        if (is_aws_region(label)) return std::string(label);
    }
    return {};
}

std::string msk_bearer_token(const AwsKeys& keys, const std::string& region, WallTime now) {
    const std::string host = fmt::format("kafka.{}.amazonaws.com", region);
    return to_url_base64(fmt::format("https://{}/?{}&User-Agent={}", host,
                                     canonical_query(signed_connect(keys, region, host, now)),
                                     kMskUserAgent));
}

MskIamClient::MskIamClient(const AwsKeys& keys,
                           const std::string& region,
                           const std::string& host,
                           WallTime now) {
    JsonWriter out;
    out.open('{').key("version").text("2020_10_22").key("host").text(host);
    out.key("user-agent").text(kMskUserAgent);
    for (const auto& [name, value] : signed_connect(keys, region, host, now))
        out.key(ascii_lower(name)).text(value);
    request_ = out.close('}').take();
}

Result<std::string> MskIamClient::step(std::string_view /*token*/) {
    // The broker rejects a login with an error code, and its response proves nothing.
    is_done_ = request_.empty();
    return std::exchange(request_, {});
}

}  // namespace ottla::security
