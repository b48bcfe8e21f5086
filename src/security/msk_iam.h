// SPDX-License-Identifier: Apache-2.0
// The client's side of Amazon MSK's IAM login. Both of its forms present a signed request for the
// action kafka-cluster:Connect: the mechanism AWS_MSK_IAM as JSON, and OAUTHBEARER as a URL.
// pure
#pragma once

#include <string>
#include <string_view>

#include "base/aws_identity.h"
#include "security/jaas.h"
#include "security/sasl.h"

namespace ottla::security {

inline constexpr std::string_view kMskIam = "AWS_MSK_IAM";

/// From the options of the login module. An unknown one is invalid_config.
Result<AwsIdentity> read_aws_identity(const JaasModule& module);

struct StsEndpoint {
    std::string region;
    /// Empty unless the login has awsShouldUseFips.
    std::string fips_url;
};
/// AwsIdentity::sts_region has that option as AWS's pseudo regions do: as the prefix "fips-".
StsEndpoint sts_endpoint_of(const AwsIdentity& identity);

/// The region in a host name of AWS, such as that of a broker, a VPC endpoint or a load balancer; empty if it has none.
std::string region_of_msk_host(std::string_view host);

std::string msk_bearer_token(const AwsKeys& keys, const std::string& region, WallTime now);

class MskIamClient final : public SaslClient {
public:
    MskIamClient(const AwsKeys& keys,
                 const std::string& region,
                 const std::string& host,
                 WallTime now);
    Result<std::string> step(std::string_view token) override;
    [[nodiscard]] bool is_done() const override { return is_done_; }

private:
    /// Empty once it is sent.
    std::string request_;
    bool is_done_ = false;
};

}  // namespace ottla::security
