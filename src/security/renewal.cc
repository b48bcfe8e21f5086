// SPDX-License-Identifier: Apache-2.0
#include "security/renewal.h"

#include <fmt/format.h>

#include "base/printable.h"
#include "security/certificate_checks.h"

namespace ottla::security {

namespace {

Status check_host(const std::string& certificates, const std::string& host) {
    if (is_valid_for_host(certificates, host)) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("it is not valid for the host {}", in_quotes(host)));
}

bool is_subject_allowed(const std::string& old, const std::string& next, const NodeLogin& login) {
    if (!login.keeps_subject || have_same_subject(next, old) ||
        have_same_subject(next, login.first_certificates))
        return true;
    // The operator corrects a certificate that a start has taken.
    return login.is_super_user(subject_of(next)) && !login.is_super_user(subject_of(old));
}

Status check_names(const std::string& old, const std::string& next, const NodeLogin& login) {
    if (!is_subject_allowed(old, next, login)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("its subject is {} instead of {} (see ssl.allow.dn.changes)",
                                in_quotes(subject_of(next)), in_quotes(subject_of(old))));
    }
    for (const std::string& host : login.hosts) {
        if (login.keeps_hosts && is_valid_for_host(old, host)) TRY_STATUS(check_host(next, host));
    }
    return {};
}

}  // namespace

bool NodeLogin::is_super_user(const std::string& subject) const {
    if (!super_users) return false;
    const Result<std::string> name = principals.apply(subject);
    return name && super_users->contains("User:" + *name);
}

Renewal judge_renewal(const TlsStores& in_use,
                      const TlsStores& offered,
                      const RevocationLists& crls,
                      const NodeLogin& login,
                      WallTime now) {
    Renewal result{offered};
    const std::string& old = in_use.own.certificates;
    const std::string& next = offered.own.certificates;
    const std::string& trusted = in_use.trust.certificates;
    if (!login.exists() || (next == old && offered.trust.certificates == trusted)) return result;
    ChainRules rules{.as_server = login.as_server, .as_client = login.as_client};
    if (!verify_chain(old, trusted, rules)) return result;

    rules.now = now;
    rules.crls = &crls;
    Status key;
    if (!verify_chain(old, trusted, rules)) {
        if (next != old)
            key = verify_chain(next, offered.trust.certificates, {.now = now, .crls = &crls});
    } else if (login.is_alone && verify_chain(next, offered.trust.certificates, rules) &&
               check_names(old, next, login)) {
        return result;
    } else {
        if (const Status trust = verify_chain(old, offered.trust.certificates, rules); !trust) {
            result.stores.trust = in_use.trust;
            result.stores.crls += offered.trust.crls;
            result.trust_error =
                "the new trust store would reject the certificate that nodes log in with now; to "
                "change the CA, keep both CAs in the trust store until every node has its new "
                "certificate";
        }
        if (next != old) key = verify_chain(next, result.stores.trust.certificates, rules);
        if (key) key = check_names(old, next, login);
    }
    if (key) return result;
    result.stores.own = in_use.own;
    result.key_error = "nodes could not log in with the new certificate: " + key.error().detail;
    return result;
}

Status check_node_login(const TlsStores& stores, const NodeLogin& login) {
    if (!login.exists() || stores.own.certificates.empty()) return {};
    TRY_STATUS(verify_chain(stores.own.certificates, stores.trust.certificates,
                            {.as_server = login.as_server, .as_client = login.as_client}));
    for (const std::string& host : login.hosts)
        TRY_STATUS(check_host(stores.own.certificates, host));
    return {};
}

}  // namespace ottla::security
