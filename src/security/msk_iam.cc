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
    return identity;
}

std::string region_of_msk_host(std::string_view host) {
    const std::string name = ascii_lower(host);
    for (const std::string_view domain : {".amazonaws.com", ".amazonaws.com.cn", ".api.aws"}) {
        if (!name.ends_with(domain)) continue;
        const std::string front = name.substr(0, name.size() - domain.size());
        return front.substr(front.rfind('.') + 1);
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
