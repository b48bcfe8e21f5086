// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/store_health.h"

#include <fmt/format.h>

#include "base/printable.h"

namespace ottla::node {

namespace {

using health::certificate_condition;
using health::Verdict;

std::optional<health::Condition> judge_validity(std::string owner,
                                                const security::Validity& validity,
                                                WallTime now) {
    const int64_t left_ms = validity.until.value() - now.value();
    return health::judge_certificate(
        {std::move(owner), left_ms < 0 ? -1 : left_ms / 1000, validity.lifetime_seconds()});
}

void add_own_conditions(const TlsUse& use,
                        const StoreState& state,
                        WallTime now,
                        std::vector<health::Condition>& found) {
    const security::StoreSummary& summary = state.summary;
    const std::string advice =
        use.is_stored
            ? fmt::format("give it a new one with `ottla mirror alter {} --source-config FILE`",
                          use.name)
            : std::string(health::kRenewCertificate);
    const auto add = [&](Verdict severity, std::string_view what) {
        found.push_back(certificate_condition(
            severity, fmt::format("the certificate of {} {}", use.owner(), what), advice));
    };
    if (auto expiry = judge_validity(use.owner(), summary.own->validity, now)) {
        expiry->advice = advice;
        found.push_back(*std::move(expiry));
    }
    if (now < summary.own->validity.from)
        add(Verdict::weak, "is not valid yet by this node's clock");
    if (summary.is_revoked) add(Verdict::weak, "is revoked");
    if (!state.login_problem.empty())
        add(Verdict::good, "may not let nodes log in: " + state.login_problem);
    for (const auto& authority : {summary.issuer, summary.root}) {
        if (!authority) continue;
        auto expiry =
            judge_validity("the CA " + in_quotes(authority->subject), authority->validity, now);
        if (expiry) found.push_back(*std::move(expiry));
    }
}

void add_crl_conditions(const StoreState& state,
                        WallTime now,
                        std::vector<health::Condition>& found) {
    for (const auto& [issuer, next_update] : state.crl_expiries) {
        if (now <= next_update) continue;
        found.push_back(certificate_condition(
            Verdict::good,
            fmt::format("the CRL of {} has expired; it still applies, but lacks later revocations",
                        in_quotes(issuer)),
            "replace it with the CA's current CRL"));
    }
    health::Tally uncovered;
    for (const std::string& subject : state.summary.without_crl) uncovered.add(in_quotes(subject));
    if (uncovered.count == 0) return;
    found.push_back(certificate_condition(
        Verdict::good,
        fmt::format("{} CA(s) have no CRL, so all their certificates are accepted: {}",
                    uncovered.count, uncovered.text()),
        "add their CRLs to ssl.crl.location or to the trust store"));
}

void add_unused_crl_conditions(const TlsUse& use,
                               const StoreState& state,
                               WallTime now,
                               std::vector<health::Condition>& found) {
    if (!state.unread_crl.empty()) {
        found.push_back(certificate_condition(
            Verdict::weak,
            fmt::format("{} rejects every peer's certificate until it can read a CRL: {}",
                        use.owner(), state.unread_crl),
            "restore that file with a current CRL, or change the setting"));
    }
    for (const auto& [issuer, next_update] : state.undone_expiries) {
        if (now > next_update) continue;
        found.push_back(certificate_condition(
            Verdict::good,
            fmt::format("the CRL of {} was removed or replaced by an older one, so certificates "
                        "that it had revoked are accepted again",
                        in_quotes(issuer)),
            "give the node the CA's current CRL"));
    }
    if (state.has_misplaced_crl) {
        found.push_back(certificate_condition(
            Verdict::good,
            fmt::format("the key store of {} has a CRL, which does not apply there", use.owner()),
            "move it to the trust store or to a file in ssl.crl.location"));
    }
}

bool requires_client_certificate(const TlsUse& use) {
    return use.serving && use.serving->client_certificate == ClientCertificate::required;
}

bool requires_expired_issuer(const TlsUse& use, const StoreState& state, WallTime now) {
    return requires_client_certificate(use) && state.summary.trusted_until &&
           now > *state.summary.trusted_until;
}

}  // namespace

std::vector<health::Condition> store_conditions(const TlsUse& use,
                                                const StoreState& state,
                                                bool requires_crl,
                                                WallTime now) {
    std::vector<health::Condition> found;
    if (use.shows_certificate() && state.summary.own) add_own_conditions(use, state, now, found);
    if (use.verifies_peers() && (requires_crl || !state.crl_expiries.empty()))
        add_crl_conditions(state, now, found);
    if (use.verifies_peers()) add_unused_crl_conditions(use, state, now, found);
    if (requires_expired_issuer(use, state, now)) {
        found.push_back(certificate_condition(
            Verdict::weak,
            fmt::format("every certificate in the trust store of {} has expired", use.owner()),
            "add the current CA to the trust store"));
    }
    return found;
}

std::vector<health::Condition> reload_conditions(const TlsUse& use, const StoreState& state) {
    std::vector<health::Condition> found;
    const std::string prefix = use.kind == TlsUse::Kind::listener ? use.owner() + ": " : "";
    for (const auto* reasons : {&state.errors, &state.rejections}) {
        for (std::string_view why : *reasons) {
            if (why.starts_with(prefix)) why.remove_prefix(prefix.size());
            found.push_back(certificate_condition(
                Verdict::weak,
                fmt::format("failed to reload a TLS store of {}, still using the previous one: {}",
                            use.owner(), why),
                "correct the file before this node restarts, because a start has only the file"));
        }
    }
    return found;
}

bool can_serve(const TlsUse& use, const StoreState& state, WallTime now) {
    return !state.is_out_of_date(now) && !requires_expired_issuer(use, state, now) &&
           (state.unread_crl.empty() || !requires_client_certificate(use));
}

bool is_invalid(const TlsUse& use, const StoreState& state, WallTime now) {
    // Clients may have a later edition of the root, but nodes have this trust store.
    const auto& root = state.summary.root;
    return state.summary.is_revoked || !can_serve(use, state, now) ||
           (use.login.exists() && root && now > root->validity.until);
}

std::optional<health::Condition> judge_node_rights(const TlsUse& use,
                                                   const StoreState& state,
                                                   const security::Authorizer& authorizer) {
    const security::NodeLogin& login = use.login;
    if (!login.super_users || !state.summary.own || login.first_certificates.empty() ||
        security::have_same_subject(state.in_use.own.certificates, login.first_certificates))
        return std::nullopt;
    const std::string& subject = state.summary.own->subject;
    const Result<std::string> name = login.principals.apply(subject);
    const std::string principal = "User:" + name.value_or("");
    // An ACL may be limited to the node's address.
    const std::string host = login.hosts.empty() ? "" : login.hosts.front();
    if (name && authorizer.allows({principal, host}, security::Operation::cluster_action,
                                  security::ResourceType::cluster, security::kCluster))
        return std::nullopt;
    return certificate_condition(
        Verdict::weak,
        fmt::format("this node now logs in as {}, which is not in its super.users and has no ACL "
                    "for ClusterAction, so other nodes may deny its next connections",
                    in_quotes(subject)),
        "before you restart any node, allow that user all operations on the cluster, or put the "
        "old certificate back");
}

}  // namespace ottla::node
