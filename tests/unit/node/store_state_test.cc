// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/store_state.h"

#include <gtest/gtest.h>

#include "config/tls_settings.h"
#include "node/listeners/store_health.h"
#include "security/revocation.h"
#include "tests/unit/security/authority.h"

namespace ottla::node {
namespace {

using ottla::test::at_hour;
using ottla::test::Holder;

class WatchedStores : public testing::Test, public KeyRenewal {
protected:
    WatchedStores() {
        for (const auto& [name, path] : {std::pair{"ssl.keystore.location", "/key"},
                                         {"ssl.truststore.location", "/trust"},
                                         {"ssl.crl.location", "/crl"}})
            EXPECT_TRUE(input.settings.set(name, path, Settings::Source::file));
        put_key(node);
        put("/trust", root.pem());
        put("/crl", root.crl({}, 10));
        use.connecting = broker::connecting_profile(input.settings, "A", input.key_files()).value();
        use.serving = use.connecting;
        state = first_state(use);
        reload();
    }

    Status renew_keys(const TlsProfilePtr& /*known*/, const TlsProfile& now) override {
        renewed = now;
        return {};
    }
    [[nodiscard]] Status check_keys(const TlsProfile& /*profile*/) const override { return {}; }

    void put(const std::string& path, std::string_view content) {
        input.files[path] = Buffer::copy_of(content);
    }
    void put_key(const Holder& holder) { put("/key", holder.own().key + holder.pem()); }
    void reload(int64_t hour = 1) {
        state = reload_stores(use, state, input, true, *this, at_hour(hour));
    }
    [[nodiscard]] std::string warnings(int64_t hour) const {
        std::string all;
        for (const auto& one : store_conditions(use, *state, false, at_hour(hour)))
            all += one.text + '\n';
        return all;
    }
    [[nodiscard]] bool accepts(const Holder& peer) const {
        const security::RevocationLists crls(renewed.crls);
        return security::verify_chain(peer.pem(), renewed.trusted, {.crls = &crls}).has_value();
    }
    void use_crl_files(const std::string& paths) {
        EXPECT_TRUE(input.settings.set("ssl.crl.location", paths, Settings::Source::this_broker));
    }

    Holder root{"root"};
    Holder node = root.issue({.until = 72});
    TlsUse use{.name = "A", .login = {.as_server = true, .as_client = true, .keeps_subject = true}};
    StoreInput input;
    StoreStatePtr state;
    TlsProfile renewed;
};

TEST_F(WatchedStores, AStoreThatIsDamagedHoldsBackNoOther) {
    const std::string crl = root.crl({});
    put("/key", "half a file");
    put("/crl", crl);
    reload();
    EXPECT_EQ(renewed.crls, crl);
    EXPECT_EQ(renewed.certificates, node.pem());
    EXPECT_EQ(reload_conditions(use, *state).size(), 1U);

    const Holder next = root.issue();
    put_key(next);
    put("/trust", "");
    input.files.erase("/crl");
    reload();
    EXPECT_EQ(renewed.certificates, next.pem());
    EXPECT_EQ(renewed.trusted, root.pem());
    EXPECT_EQ(renewed.crls, crl);
    EXPECT_EQ(reload_conditions(use, *state).size(), 2U);
}

TEST_F(WatchedStores, ACrlFileThatIsDamagedHoldsBackNoOther) {
    const Holder first = root.issue();
    const Holder second = root.issue();
    use_crl_files("/crl,/other");
    put("/other", root.crl({&first}));
    reload();
    put("/other", "");
    put("/crl", root.crl({&second}));
    reload();
    EXPECT_FALSE(accepts(first));
    EXPECT_FALSE(accepts(second));
    EXPECT_TRUE(accepts(node));
    EXPECT_EQ(reload_conditions(use, *state).size(), 1U);
}

TEST_F(WatchedStores, NoPeerIsTrustedUntilEachCrlFileWasRead) {
    const Holder client = root.issue();
    state = first_state(use);
    use_crl_files("/gone");
    reload();
    EXPECT_FALSE(accepts(client));
    EXPECT_TRUE(warnings(1).contains("until it can read a CRL: ssl.crl.location=/gone"));
    EXPECT_TRUE(reload_conditions(use, *state).empty()) << "there is no previous one";
    put("/gone", root.crl({}));
    reload();
    EXPECT_TRUE(accepts(client));
    EXPECT_EQ(warnings(1), "");
}

TEST_F(WatchedStores, ARequiredCrlOutlastsItsTrustStore) {
    const Holder client = root.issue();
    input.requires_crl = true;
    use_crl_files("");
    put("/trust", root.pem() + root.crl({&client}));
    reload();
    const Holder other("other");
    for (const std::string& rest : {other.pem(), other.pem() + other.crl({})}) {
        put("/trust", root.pem() + rest);
        reload();
        EXPECT_FALSE(accepts(client));
        EXPECT_EQ(renewed.trusted, root.pem() + other.pem());
        EXPECT_EQ(reload_conditions(use, *state).size(), 1U);
    }
    put("/trust", root.pem() + root.crl({}, 10, 1));
    reload();
    EXPECT_TRUE(accepts(client));
    EXPECT_TRUE(reload_conditions(use, *state).empty());
}

TEST_F(WatchedStores, NoPeerIsTrustedUntilTheTrustStoreWithRequiredCrlsWasRead) {
    const Holder client = root.issue();
    state = first_state(use);
    input.requires_crl = true;
    use_crl_files("");
    input.files.erase("/trust");
    reload();
    EXPECT_FALSE(accepts(client));
    put("/trust", root.pem() + root.crl({}));
    reload();
    EXPECT_TRUE(accepts(client));
    input.files.erase("/trust");
    reload();
    EXPECT_TRUE(accepts(client));
}

TEST_F(WatchedStores, ARevocationCanBeUndoneWithAWarning) {
    const Holder client = root.issue();
    put("/crl", root.crl({&client}, 10, 1));
    reload();
    put("/crl", root.crl({}, 10, 0));
    reload();
    put_key(root.issue());
    reload();
    EXPECT_TRUE(accepts(client));
    EXPECT_TRUE(warnings(2).contains("accepted again"));
    put("/crl", root.crl({&client}, 10, 2));
    reload();
    EXPECT_EQ(warnings(2), "");
    use_crl_files("");
    reload();
    EXPECT_TRUE(warnings(2).contains("accepted again"));
    EXPECT_EQ(warnings(11), "");
}

TEST_F(WatchedStores, ACrlInTheKeyStoreGetsAWarning) {
    const std::string crl = root.crl({});
    put("/key", node.own().key + node.pem() + crl);
    reload();
    EXPECT_TRUE(warnings(1).contains("does not apply there"));
    put("/crl", crl);
    reload();
    EXPECT_EQ(warnings(1), "");
}

TEST_F(WatchedStores, AProviderThatCannotReadItsFileFailsTheReload) {
    input.provider_errors = {"ssl.keystore.key: no such file"};
    reload();
    EXPECT_EQ(reload_conditions(use, *state).size(), 1U);
    input.provider_errors.clear();
    reload();
    EXPECT_TRUE(reload_conditions(use, *state).empty());
}

TEST_F(WatchedStores, ANewSubjectWithoutRightsIsReported) {
    use.login.keeps_subject = false;
    use.login.first_certificates = node.pem();
    use.login.principals = security::PrincipalRules::parse("DEFAULT").value();
    use.login.super_users.emplace();
    const security::Authorizer strict({.super_users = {"User:CN=admin"}});
    EXPECT_FALSE(judge_node_rights(use, *state, strict));
    put_key(root.issue({.name = "other"}));
    reload();
    EXPECT_TRUE(judge_node_rights(use, *state, strict));
    const security::Authorizer open({.super_users = {}, .allow_without_rules = true});
    EXPECT_FALSE(judge_node_rights(use, *state, open));
    put_key(root.issue({.name = "admin"}));
    reload();
    EXPECT_FALSE(judge_node_rights(use, *state, strict));
}

TEST_F(WatchedStores, AnExpiredRootMakesTheNodesCertificateInvalid) {
    Holder brief("brief", 5);
    put("/trust", root.pem() + brief.pem());
    put_key(brief.issue());
    reload();
    EXPECT_FALSE(is_invalid(use, *state, at_hour(4)));
    EXPECT_TRUE(is_invalid(use, *state, at_hour(6)));
}

TEST_F(WatchedStores, ARefusedFileIsJudgedAgainWithoutAChange) {
    const StoreStatePtr first = state;
    reload();
    EXPECT_EQ(state, first);
    const Holder other = root.issue({.name = "other"});
    put_key(other);
    reload(71);
    EXPECT_EQ(state->in_use.own.certificates, node.pem());
    reload(73);
    EXPECT_EQ(renewed.certificates, other.pem());
    EXPECT_TRUE(reload_conditions(use, *state).empty());
}

TEST_F(WatchedStores, ARefusedFileBlocksNoOtherDynamicChange) {
    put_key(root.issue({.name = "other"}));
    reload();
    const Settings before = input.settings;
    ASSERT_TRUE(input.settings.set("num.io.threads", "3", Settings::Source::this_broker));
    ASSERT_TRUE(input.settings.set("listener.name.a.ssl.truststore.location", "/both",
                                   Settings::Source::this_broker));
    put("/both", root.pem() + Holder("next").pem());
    const StoreChange change = store_change(use, before, input.settings);
    EXPECT_TRUE(check_store_change(use, *state, input, change, this, at_hour(1)));
    const StoreChange again = store_change(use, input.settings, input.settings);
    EXPECT_FALSE(check_store_change(use, *state, input, again, this, at_hour(1)));
    EXPECT_TRUE(check_store_change(use, *state, input, again, this, at_hour(73)));
}

TEST_F(WatchedStores, WarningsComeInTheLastTenthAndAtMost30DaysAhead) {
    EXPECT_EQ(warnings(9), "");
    EXPECT_TRUE(warnings(11).contains("the CRL of \"CN=root\" has expired"));
    EXPECT_FALSE(warnings(64).contains("expires in"));
    EXPECT_TRUE(warnings(65).contains("the certificate of listener A expires in 7 hours"));
    EXPECT_TRUE(can_serve(use, *state, at_hour(72)));
    EXPECT_FALSE(can_serve(use, *state, at_hour(73)));
    EXPECT_FALSE(can_serve(use, *state, at_hour(-1)));

    put_key(root.issue({.until = 24 * 3650}));
    reload();
    EXPECT_FALSE(warnings(24 * 3619).contains("expires in"));
    EXPECT_TRUE(warnings(24 * 3621).contains("expires in 29 days"));
}

}  // namespace
}  // namespace ottla::node
