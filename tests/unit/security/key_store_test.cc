// SPDX-License-Identifier: Apache-2.0
// covers security/jks
#include "security/key_store.h"

#include <gtest/gtest.h>

#include "security/certificate_checks.h"
#include "tests/unit/security/stores.h"

namespace ottla::security {
namespace {

TEST(KeyStore, EveryFormatHoldsTheSameKey) {
    const auto jks = read_own_key(test::kOwnJks, {test::kStorePassword, test::kKeyPassword});
    const auto pkcs12 = read_own_key(test::kOwnPkcs12, {test::kStorePassword, {}});
    const auto pem = read_own_key(test::kOwnPem, {{}, test::kKeyPassword});
    ASSERT_TRUE(jks) << jks.error().detail;
    ASSERT_TRUE(pkcs12) << pkcs12.error().detail;
    ASSERT_TRUE(pem) << pem.error().detail;
    EXPECT_TRUE(jks->key.starts_with("-----BEGIN PRIVATE KEY-----"));
    EXPECT_EQ(jks->key, pkcs12->key);
    EXPECT_EQ(jks->key, pem->key);
    EXPECT_EQ(jks->certificates, pkcs12->certificates);
    EXPECT_EQ(jks->certificates, pem->certificates);
}

TEST(KeyStore, WhatIsTrustedIsReadWithItsPassword) {
    const std::string certificate =
        read_own_key(test::kOwnPem, {{}, test::kKeyPassword})->certificates;
    EXPECT_EQ(read_trusted(test::kTrustedJks, test::kTrustPassword), certificate);
    EXPECT_EQ(read_trusted(test::kTrustedJks, ""), certificate) << "as Java, which asks for none";
    EXPECT_EQ(read_trusted(test::kTrustedPkcs12, test::kTrustPassword), certificate);
    EXPECT_EQ(read_trusted(certificate, ""), certificate);
    EXPECT_EQ(read_trusted(test::kOwnJks, test::kStorePassword), certificate)
        << "who has the key is trusted";
    EXPECT_EQ(read_trusted(test::kOwnPkcs12, test::kStorePassword), certificate);
}

TEST(KeyStore, ACertificateSaysWhenItRunsOut) {
    constexpr int64_t kYear2126 = 4'951'143'221'000;
    EXPECT_EQ(validity_of(*read_trusted(test::kTrustedJks, ""))->until, WallTime{kYear2126});
    EXPECT_FALSE(validity_of("no certificate"));
}

TEST(KeyStore, WrongPasswordsAndDamageAreRefused) {
    EXPECT_FALSE(read_own_key(test::kOwnJks, {test::kStorePassword, {}})) << "the key has its own";
    EXPECT_FALSE(read_own_key(test::kOwnJks, {"x", test::kKeyPassword}));
    EXPECT_FALSE(read_own_key(test::kOwnPkcs12, {"x", {}}));
    EXPECT_FALSE(read_own_key(test::kOwnPem, {{}, "x"}));
    EXPECT_FALSE(read_own_key(test::kTrustedJks, {test::kTrustPassword, {}})) << "it has no key";
    EXPECT_FALSE(read_trusted("", ""));
    for (size_t size = 0; size < test::kTrustedJks.size(); ++size) {
        EXPECT_FALSE(read_trusted(test::kTrustedJks.substr(0, size), "")) << size;
    }
}

}  // namespace
}  // namespace ottla::security
