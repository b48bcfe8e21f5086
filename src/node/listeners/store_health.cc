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

bool requires_expired_issuer(const TlsUse& use, const StoreState& state, WallTime now) {
    return use.serving && use.serving->client_certificate == ClientCertificate::required &&
           state.summary.trusted_until && now > *state.summary.trusted_until;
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
    return !state.is_out_of_date(now) && !requires_expired_issuer(use, state, now);
}

}  // namespace ottla::node
