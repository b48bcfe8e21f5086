// SPDX-License-Identifier: Apache-2.0
#include "security/renewal.h"

#include <gtest/gtest.h>

#include "security/certificate_checks.h"
#include "security/revocation.h"
#include "tests/unit/security/authority.h"

namespace ottla::security {
namespace {

using test::at_hour;
using test::Holder;

class RenewedStores : public testing::Test {
protected:
    [[nodiscard]] Renewal judge(const TlsStores& offered, int64_t hour = 1) const {
        const RevocationLists crls(in_use.all_crls() + offered.all_crls());
        return judge_renewal(in_use, offered, crls, login, at_hour(hour));
    }
    TlsStores renewed(const test::CertificateOrder& order) {
        return {issuer.issue(order).own(issuer.pem()), in_use.trust};
    }

    Holder root{"root"};
    Holder issuer = root.intermediate("issuer");
    Holder node = issuer.issue({.until = 72});
    Holder other_root{"root"};
    TlsStores in_use{node.own(issuer.pem()), {root.pem(), ""}};
    NodeLogin login{
        .as_server = true, .as_client = true, .hosts = {"localhost"}, .keeps_subject = true};
};

TEST_F(RenewedStores, AKeyThatNodesCannotLogInWithIsTakenOnlyWhereTheyDoNot) {
    const std::pair<TlsStores, std::string_view> cases[] = {
        {renewed({.usage = "serverAuth"}), "clientAuth"},
        {renewed({.usage = "clientAuth"}), "serverAuth"},
        {renewed({.name = "other"}), "ssl.allow.dn.changes"},
        {renewed({.hosts = "DNS:elsewhere"}), "localhost"},
        {renewed({.until = 0}), "expired"},
        {renewed({.from = 2}), "not yet valid"},
        {{issuer.issue().own(), in_use.trust}, "intermediate"},
        {{other_root.issue().own(), in_use.trust}, "CA is missing"}};
    for (const auto& [offered, why] : cases) {
        const Renewal result = judge(offered);
        EXPECT_TRUE(result.stores == in_use) << why;
        EXPECT_TRUE(result.key_error.contains(why)) << result.key_error;
    }
    const TlsStores good = renewed({});
    EXPECT_TRUE(judge(good).stores == good);
    login = {};
    for (const auto& [offered, why] : cases) EXPECT_TRUE(judge(offered).stores == offered) << why;
}

TEST_F(RenewedStores, OnlyWhatOtherNodesCheckCounts) {
    login.keeps_subject = false;
    EXPECT_EQ(judge(renewed({.name = "other", .hosts = "DNS:localhost"})).key_error, "");
    login.as_client = false;
    EXPECT_EQ(judge(renewed({.usage = "serverAuth"})).key_error, "");
}

TEST_F(RenewedStores, ACaIsReplacedThroughATrustStoreWithBoth) {
    TlsStores offered{other_root.issue().own(), {other_root.pem(), ""}};
    const Renewal at_once = judge(offered);
    EXPECT_TRUE(at_once.stores == in_use);
    EXPECT_NE(at_once.trust_error, "");
    login.is_alone = true;
    EXPECT_TRUE(judge(offered).stores == offered);
    EXPECT_TRUE(judge({in_use.own, offered.trust}).stores == in_use);
    login.is_alone = false;

    offered.trust.certificates = root.pem() + other_root.pem();
    EXPECT_TRUE(judge(offered).stores == offered);
    in_use = offered;
    offered.trust.certificates = other_root.pem();
    EXPECT_TRUE(judge(offered).stores == offered);
}

TEST_F(RenewedStores, AfterExpiryOrRevocationOnlyTheNewTrustStoreDecides) {
    TlsStores offered{other_root.issue({.name = "other", .usage = "serverAuth"}).own(),
                      {other_root.pem(), ""}};
    EXPECT_TRUE(judge(offered, 71).stores == in_use);
    EXPECT_TRUE(judge(offered, 73).stores == offered);
    for (const std::string& crl : {issuer.crl({&node}), root.crl({&issuer})}) {
        offered.crls = crl;
        EXPECT_TRUE(judge(offered).stores == offered);
    }
    offered.trust = in_use.trust;
    EXPECT_TRUE(judge(offered, 73).stores.own == in_use.own);
}

TEST_F(RenewedStores, ARevokedKeyIsNotTakenButEveryCrlIs) {
    const Holder next = issuer.issue();
    const TlsStores offered{next.own(issuer.pem()), {other_root.pem(), issuer.crl({&next})}};
    const Renewal result = judge(offered);
    EXPECT_TRUE(result.key_error.contains("revoked"));
    EXPECT_EQ(result.stores.trust.certificates, root.pem());
    EXPECT_EQ(result.stores.all_crls(), offered.trust.crls);
}

TEST_F(RenewedStores, ABadKeyThatAStartHasTakenCanBeCorrected) {
    const TlsStores good = in_use;
    in_use = renewed({.name = "other", .usage = "serverAuth"});
    EXPECT_FALSE(check_node_login(in_use, login));
    EXPECT_TRUE(check_node_login(good, login));
    EXPECT_TRUE(judge(good).stores == good);

    in_use = renewed({.name = "other"});
    EXPECT_NE(judge(good).key_error, "");
    login.first_certificates = good.own.certificates;
    EXPECT_EQ(judge(good).key_error, "");
    login.first_certificates.clear();
    login.principals = PrincipalRules::parse("DEFAULT").value();
    login.super_users = {{"User:CN=node"}};
    EXPECT_EQ(judge(good).key_error, "");
}

TEST_F(RenewedStores, ACrlRejectsOnlyWhatItsOwnCaHasRevoked) {
    const auto accepts = [this](const std::string& crls, const std::string& trusted) {
        const RevocationLists lists(crls);
        return verify_chain(in_use.own.certificates, trusted, {.now = at_hour(9), .crls = &lists})
            .has_value();
    };
    for (const std::string& trusted :
         {root.pem(), issuer.pem(), root.pem() + issuer.pem(), node.pem()}) {
        EXPECT_TRUE(accepts(root.crl({}), trusted)) << "the issuer has no CRL";
        EXPECT_TRUE(accepts(issuer.crl({}, 1), trusted)) << "its CRL has expired";
        EXPECT_FALSE(accepts(issuer.crl({}) + issuer.crl({&node}, 1), trusted));
    }
    EXPECT_FALSE(accepts(root.crl({&issuer}), root.pem() + issuer.pem()));
    EXPECT_TRUE(accepts(other_root.crl({&issuer}), root.pem()))
        << "same name and serial, other key";
}

TEST_F(RenewedStores, CrlsAreReadAsPemAndAsDer) {
    const std::string der = root.crl_der({&issuer});
    const std::string pem = to_pem({.label = "X509 CRL", .der = der});
    EXPECT_EQ(read_crls(der + der), pem + pem);
    EXPECT_EQ(read_crls("text\r\n" + root.pem() + pem), pem);
    EXPECT_EQ(read_trust_store(pem + root.pem(), "").value().crls, pem);
    for (const std::string& bad :
         {std::string(), root.pem(), pem.substr(0, 90), der.substr(0, 90), der + "x"})
        EXPECT_FALSE(read_crls(bad));
    EXPECT_FALSE(read_trust_store(root.pem() + pem.substr(0, 90), ""));
}

TEST_F(RenewedStores, TheSummaryNamesWhatExpiresAndWhatHasNoCrl) {
    Holder brief = root.intermediate("brief", 5);
    const Holder leaf = brief.issue({.until = 72});
    const RevocationLists crls(brief.crl({&leaf}, 1) + brief.crl({}, 3));
    const StoreSummary summary = summarize_stores(leaf.pem() + brief.pem(), root.pem(), crls);
    EXPECT_EQ(summary.own->validity.lifetime_seconds(), 72 * 3600);
    EXPECT_EQ(summary.issuer->validity.until, at_hour(5));
    EXPECT_EQ(summary.root->subject, "CN=root");
    EXPECT_TRUE(summary.is_revoked);
    EXPECT_EQ(summary.without_crl, std::set<std::string>{"CN=root"});
    ASSERT_EQ(crls.expiries().size(), 1U);
    EXPECT_EQ(crls.expiries().front().next_update, at_hour(3));
}

}  // namespace
}  // namespace ottla::security
