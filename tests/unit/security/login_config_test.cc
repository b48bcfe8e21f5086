// SPDX-License-Identifier: Apache-2.0
#include "security/login_config.h"

#include <gtest/gtest.h>

#include "security/bearer.h"
#include "security/bearer_login.h"
#include "tests/unit/broker/configured.h"
#include "tests/unit/security/tokens.h"

namespace ottla::security {
namespace {

constexpr WallTime kNow{1'800'000'000'000};

Result<SaslIdentity> login(std::string_view mechanism,
                           const std::string& options,
                           const std::map<std::string, std::string>& settings = {}) {
    return read_login(*parse_jaas_entry("Module required " + options + ";"),
                      test::configured(settings), "INSIDE", mechanism);
}

TEST(LoginConfig, KerberosNeedsOneServiceNameAndASourceOfTickets) {
    const std::string keytab = R"(useKeyTab=TRUE keyTab="file:/k" principal="kafka/a@B")";
    const auto read =
        login(kGssapi, keytab, {{"listener.name.inside.sasl.kerberos.service.name", "kafka"}});
    ASSERT_TRUE(read) << read.error().detail;
    EXPECT_EQ(read->kerberos.service, "kafka");
    EXPECT_EQ(read->kerberos.keytab, "FILE:/k");
    EXPECT_TRUE(login(kGssapi, "useTicketCache=true serviceName=kafka"));
    EXPECT_FALSE(login(kGssapi, keytab));
    EXPECT_FALSE(login(kGssapi, keytab + " serviceName=a", {{"sasl.kerberos.service.name", "b"}}));
    EXPECT_FALSE(login(kGssapi, "serviceName=kafka"));
    EXPECT_FALSE(login(kGssapi, "serviceName=kafka useKeyTab=true"));
}

TEST(LoginConfig, OAuthSettingsWinOverOptionsOfTheModule) {
    const auto read = login(kBearer, R"(clientId=old clientSecret=b scope="x y&z")",
                            {{"sasl.oauthbearer.token.endpoint.url", "https://issuer/token"},
                             {"sasl.oauthbearer.client.credentials.client.id", "a"}});
    ASSERT_TRUE(read) << read.error().detail;
    EXPECT_EQ(token_authorization(*read->bearer), "Basic YTpi");
    EXPECT_EQ(token_form(*read->bearer), "grant_type=client_credentials&scope=x%20y%26z");
    EXPECT_FALSE(login(kBearer, "clientId=a clientSecret=b"));
    EXPECT_FALSE(
        login(kBearer, "", {{"sasl.oauthbearer.token.endpoint.url", "https://issuer/token"}}));
}

TEST(BearerLogin, ATokenIsRefreshedAfterThreeQuartersOfItsLifetime) {
    const auto token =
        parse_token_response(fmt::format(R"({{"access_token":"{}"}})", test::kEs256), kNow);
    ASSERT_TRUE(token);
    EXPECT_EQ(token->expires.value() - kNow.value(), 3'600'000);
    EXPECT_EQ(token->refresh_at.value() - kNow.value(), 2'700'000);
    EXPECT_FALSE(parse_token_response(R"({"error":"invalid_client"})", kNow));
    EXPECT_FALSE(parse_token_response(R"({"access_token":"a\u0001b=c"})", kNow));
}

TEST(BearerLogin, AnUnsecuredTokenCountsOnlyWhereItIsAllowed) {
    const auto read = login(kBearer, R"(unsecuredLoginStringClaim_sub="a \"b" extension_trace=1)");
    ASSERT_TRUE(read);
    for (const bool is_allowed : {true, false}) {
        const TokenRules rules{.is_unsecured = is_allowed};
        BearerServer server(std::make_shared<WebKeys>(*WebKeys::parse(test::kKeys)), rules, kNow);
        BearerClient client(*read->bearer, unsecured_token(*read->bearer, kNow).text);
        ASSERT_TRUE(client.step(*server.step(*client.step(""))));
        EXPECT_EQ(client.is_done(), is_allowed);
        EXPECT_EQ(server.user(), is_allowed ? "a \"b" : "");
    }
}

}  // namespace
}  // namespace ottla::security
