// SPDX-License-Identifier: Apache-2.0
#include "security/scram.h"

#include <gtest/gtest.h>

#include "base/base64.h"

namespace ottla::security {
namespace {

class Users final : public ScramUsers {
public:
    [[nodiscard]] std::optional<ScramCredential> find(ScramMechanism mechanism,
                                                      std::string_view user) const override {
        if (user != "user" && user != "a=b,c") return std::nullopt;
        return make_credential(mechanism, "pencil", *from_base64("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096);
    }
    [[nodiscard]] std::optional<TokenHolder> find_token(ScramMechanism mechanism,
                                                        std::string_view id) const override {
        if (id != "token") return std::nullopt;
        return TokenHolder{make_credential(mechanism, "hmac", "salt", 4096), "alice", WallTime{7}};
    }
    [[nodiscard]] std::string secret() const override { return "of this process"; }
};

/// RFC 7677, section 3.
TEST(Scram, SpeaksTheExampleOfTheStandard) {
    const Users users;
    ScramServer server(ScramMechanism::sha256, users, "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");
    ScramClient client(ScramMechanism::sha256, {"", "user", "pencil"}, "rOprNGfwEbeRWgbNEkqO");
    const std::string first = *client.step("");
    EXPECT_EQ(first, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
    const std::string challenge = *server.step(first);
    EXPECT_EQ(
        challenge,
        "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
    const std::string proof = *client.step(challenge);
    EXPECT_EQ(proof,
              "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
              "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
    const std::string end = *server.step(proof);
    EXPECT_EQ(end, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    EXPECT_TRUE(server.is_done());
    EXPECT_EQ(server.user(), "user");
    EXPECT_TRUE(client.step(end));
    EXPECT_TRUE(client.is_done());
}

/// The end of a conversation between the two, whoever refuses it.
Result<std::string> converse(ScramMechanism mechanism, std::string user, std::string password) {
    const Users users;
    ScramServer server(mechanism, users, "server");
    ScramClient client(mechanism, {"", std::move(user), std::move(password)}, "client");
    TRY(const std::string first, client.step(""));
    TRY(const std::string challenge, server.step(first));
    TRY(const std::string proof, client.step(challenge));
    TRY(const std::string end, server.step(proof));
    TRY_STATUS(client.step(end));
    return server.user();
}

TEST(Scram, BothHashesAndOddNamesWork) {
    EXPECT_EQ(converse(ScramMechanism::sha512, "user", "pencil"), "user");
    EXPECT_EQ(converse(ScramMechanism::sha256, "a=b,c", "pencil"), "a=b,c");
}

TEST(Scram, AWrongPasswordAndAnUnknownUserAreRefusedAlike) {
    const auto wrong = converse(ScramMechanism::sha256, "user", "pen");
    const auto unknown = converse(ScramMechanism::sha256, "nobody", "pencil");
    ASSERT_FALSE(wrong);
    ASSERT_FALSE(unknown);
    EXPECT_EQ(wrong.error(), unknown.error());
    EXPECT_FALSE(converse(ScramMechanism::sha256, "nobody", ""));
}

TEST(Scram, AnUnknownUserHasASaltThatStaysTheSame) {
    const Users users;
    const auto salt_of = [&users](const std::string& name) {
        ScramServer server(ScramMechanism::sha256, users, "server");
        return server.step("n,,n=" + name + ",r=client").value_or("");
    };
    EXPECT_EQ(salt_of("nobody"), salt_of("nobody"));
    EXPECT_NE(salt_of("nobody"), salt_of("somebody"));
}

TEST(Scram, ADelegationTokenStandsForItsOwner) {
    const Users users;
    for (const bool by_token : {true, false}) {
        ScramServer server(ScramMechanism::sha512, users, "server");
        ScramClient client(ScramMechanism::sha512, {"", "token", "hmac", by_token}, "client");
        const std::string first = *client.step("");
        const std::string proof = *client.step(*server.step(first));
        EXPECT_EQ(server.step(proof).has_value(), by_token) << "its id alone is no user";
        if (!by_token) continue;
        EXPECT_EQ(server.user(), "alice");
        EXPECT_TRUE(server.is_by_token());
        EXPECT_EQ(server.valid_until(), WallTime{7});
    }
}

/// The client's part of the nonce, then that and the server's.
TEST(Scram, ANonceMayBeginTwiceAsOldLibrdkafkaHasIt) {
    const Users users;
    const auto enter = [&users](const std::string& nonce) {
        ScramServer server(ScramMechanism::sha256, users, "server");
        const std::string challenge = *server.step("n,,n=user,r=client");
        const std::string salted =
            stretch(Hash::sha256, "pencil", *from_base64("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096);
        const std::string key = hmac(Hash::sha256, salted, "Client Key");
        const std::string end = "c=biws,r=" + nonce;
        const std::string all = "n=user,r=client," + challenge + "," + end;
        std::string proof = hmac(Hash::sha256, digest(Hash::sha256, key), all);
        for (size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ key[i]);
        return server.step(end + ",p=" + to_base64(proof)).has_value();
    };
    EXPECT_TRUE(enter("clientserver"));
    EXPECT_TRUE(enter("clientclientserver"));
    EXPECT_FALSE(enter("clientserver2")) << "an older conversation cannot be played again";
}

TEST(Scram, GarbageIsRefusedAtEveryStep) {
    const Users users;
    for (const char* const token :
         {"", "n", "n,,", "n,,n=user", "p=tls-unique,,n=user,r=x", "n,,n==2X,r=x",
          "n,a=other,n=user,r=x", "n,,n=user,r=", "\0\0\0"}) {
        ScramServer server(ScramMechanism::sha256, users, "server");
        EXPECT_FALSE(server.step(token)) << token;
    }
    for (const char* const token : {"", "c=biws", "c=biws,r=clientserver",
                                    "c=biws,r=clientserver,p=", "c=biws,r=clientserver,p=AAAA",
                                    "c=eSws,r=clientserver,p=AAAA", ",p="}) {
        ScramServer server(ScramMechanism::sha256, users, "server");
        ASSERT_TRUE(server.step("n,,n=user,r=client"));
        EXPECT_FALSE(server.step(token)) << token;
    }
    ScramClient client(ScramMechanism::sha256, {"", "user", "pencil"}, "client");
    (void)client.step("");
    EXPECT_FALSE(client.step("r=clientserver,s=AAAA,i=2000000000")) << "it would never end";
    EXPECT_FALSE(client.step("r=other,s=AAAA,i=4096"));
}

// covers base/base64
TEST(Crypto, Base64OfTheStandard) {
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"", ""}, {"f", "Zg=="}, {"fo", "Zm8="}, {"foo", "Zm9v"}, {"foobar", "Zm9vYmFy"}};
    for (const auto& [plain, encoded] : cases) {
        EXPECT_EQ(to_base64(plain), encoded);
        EXPECT_EQ(from_base64(encoded), plain);
    }
    for (const char* const bad : {"Zg=", "Z===", "=AAA", "Zm9v!AAA", "Zg==Zg=="}) {
        EXPECT_FALSE(from_base64(bad)) << bad;
    }
}

}  // namespace
}  // namespace ottla::security
