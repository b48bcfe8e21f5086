// SPDX-License-Identifier: Apache-2.0
#include "security/msk_iam.h"

#include <gtest/gtest.h>

namespace ottla::security {
namespace {

TEST(MskIam, TheRegionIsFoundWhereverAwsPutsItInAName) {
    const std::pair<const char*, const char*> cases[] = {
        {"b-1.demo.abc123.c2.kafka.eu-west-1.amazonaws.com", "eu-west-1"},
        {"B-1.DEMO.ABC123.C2.KAFKA.EU-WEST-1.AMAZONAWS.COM.", "eu-west-1"},
        {"boot-abc.c1.kafka-serverless.ap-southeast-2.amazonaws.com", "ap-southeast-2"},
        {"b-1.us-east-1.abc123.c2.kafka.us-gov-west-1.amazonaws.com", "us-gov-west-1"},
        {"b-1.demo.abc123.c2.kafka.cn-northwest-1.amazonaws.com.cn", "cn-northwest-1"},
        {"b-1.demo.abc123.c2.kafka.il-central-1.api.aws", "il-central-1"},
        {"vpce-0a1b-c2d3-us-east-1a.vpce-svc-0123.us-east-1.vpce.amazonaws.com", "us-east-1"},
        {"kafka-0123.elb.eu-north-1.amazonaws.com", "eu-north-1"},
        {"my-east-1234.sa-east-1.elb.amazonaws.com", "sa-east-1"},
        {"ec2-192-0-2-1.us-west-2.compute.amazonaws.com", "us-west-2"},
        {"ec2-192-0-2-1.compute-1.amazonaws.com", ""},
        {"kafka.eu-west-1.example.com", ""},
        {".amazonaws.com", ""},
        {"", ""}};
    for (const auto& [host, region] : cases) EXPECT_EQ(region_of_msk_host(host), region) << host;
}

Result<StsEndpoint> sts_of_login(const std::string& options) {
    TRY(const JaasModule module,
        parse_jaas_entry("software.amazon.msk.auth.iam.IAMLoginModule required " + options + ";"));
    TRY(AwsIdentity identity, read_aws_identity(module));
    identity.region = "us-east-2";
    return sts_endpoint_of(identity);
}

TEST(MskIam, FipsSelectsTheEndpointOfStsAndKeepsTheRegion) {
    EXPECT_EQ(sts_of_login("awsShouldUseFips=false")->fips_url, "");
    EXPECT_EQ(sts_of_login("awsShouldUseFips=true")->fips_url,
              "https://sts-fips.us-east-2.amazonaws.com");
    const auto named = sts_of_login("awsShouldUseFips=true awsStsRegion=\"us-gov-west-1\"");
    EXPECT_EQ(named->region, "us-gov-west-1");
    EXPECT_EQ(named->fips_url, "https://sts.us-gov-west-1.amazonaws.com");
    EXPECT_FALSE(sts_of_login("awsShouldUseFips=yes"));
}

}  // namespace
}  // namespace ottla::security
