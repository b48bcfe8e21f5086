// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/store_state.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/listener_settings.h"
#include "base/printable.h"
#include "base/settings/tls.h"
#include "config/tls_settings.h"
#include "security/pem.h"
#include "security/revocation.h"

namespace ottla::node {

namespace {

using security::RevocationLists;
using security::TlsStores;

/// A trust store without a certificate. An empty one would mean the system's.
constexpr std::string_view kTrustNobody = "\n";

size_t fingerprint_of(const TlsUse& use, const StoreInput& input) {
    std::string parts;
    for (const TextKey key : broker::kStoreSettings)
        parts += listener_text(input.settings, use.listener(), key).value_or("") + '\0';
    for (const auto& [path, content] : input.files)
        parts += fmt::format("{}={} ", path, std::hash<std::string_view>()(content.text()));
    for (const std::string& why : input.provider_errors) parts += why;
    return std::hash<std::string>()(parts);
}

std::shared_ptr<const RevocationLists> crls_of(const TlsStores& stores) {
    return std::make_shared<const RevocationLists>(stores.all_crls());
}

/// The CRL of a trust store that may be refused stays in force.
std::shared_ptr<const RevocationLists> crls_of(const TlsStores& in_use, const TlsStores& offered) {
    if (in_use.trust.certificates == offered.trust.certificates) return crls_of(offered);
    return std::make_shared<const RevocationLists>(in_use.trust.crls + offered.all_crls());
}

void describe_stores(const TlsUse& use, StoreState& state) {
    const auto crls = crls_of(state.in_use);
    state.summary = security::summarize_stores(state.in_use.own.certificates,
                                               state.in_use.trust.certificates, *crls);
    state.crl_expiries.clear();
    for (const auto& [issuer, next_update] : crls->expiries())
        state.crl_expiries.emplace_back(issuer, next_update);
    const Status login =
        use.warns_of_login ? security::check_node_login(state.in_use, use.login) : Status();
    state.login_problem = login ? "" : login.error().detail;
}

std::unexpected<Error> bad_change(const TlsUse& use, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("{}: {}", use.owner(), why));
}

/// An empty trust store would mean the system's, and an empty key store would end every login.
broker::ReadStores read_usable_stores(const TlsUse& use,
                                      const TlsStores& in_use,
                                      const StoreInput& input,
                                      const KeyRenewal* renewal) {
    broker::ReadStores read =
        broker::read_stores(input.settings, use.listener(), input.key_files());
    if (read.trust && read.trust->certificates.empty() && !in_use.trust.certificates.empty())
        read.trust = bad_change(use, "the trust store is empty, and cannot be removed at run time");
    if (!read.own || *read.own == in_use.own) return read;
    const TlsProfile profile = with_stores(use.first_profile(), {.own = *read.own});
    if (profile.key.empty()) {
        read.own = bad_change(use, "the key store is empty, and cannot be removed at run time");
    } else if (const Status serves = broker::check_serving_key(profile, use.name);
               use.serving && !serves) {
        read.own = std::unexpected(serves.error());
    } else if (const Status loads = renewal != nullptr ? renewal->check_keys(profile) : Status();
               !loads) {
        read.own = bad_change(use, loads.error().detail);
    }
    return read;
}

void read_crl_files(const TlsUse& use, const StoreInput& input, StoreState& state) {
    std::map<std::string, std::string> last = std::exchange(state.crl_files, {});
    state.offered.crls.clear();
    state.unread_crl.clear();
    const auto paths = listener_text(input.settings, use.listener(), setting::kSslCrlLocation);
    for (const std::string& path : split_list(paths.value_or(""))) {
        Result<std::string> lists = fail(ErrorCode::invalid_config, "the file cannot be read");
        if (const auto file = input.files.find(path); file != input.files.end())
            lists = security::read_crls(file->second.text());
        if (lists) {
            last[path] = *std::move(lists);
        } else if (std::string why = fmt::format("{}={}: {}", setting::kSslCrlLocation.name, path,
                                                 lists.error().detail);
                   last.contains(path) || !use.verifies_peers()) {
            state.errors.push_back(std::move(why));
        } else {
            state.unread_crl = std::move(why);
        }
        if (last.contains(path)) state.offered.crls += state.crl_files[path] = last[path];
    }
}

/// A CRL that is removed or rolled back gets a warning, because that is also how an operator undoes a
/// mistake. Where CRLs are required, the last one and those of trusted CAs cannot be removed.
void follow_lost_crls(const TlsStores& previous, bool requires_crl, StoreState& state) {
    const std::string former = std::exchange(state.undone_crls, {}) + previous.all_crls();
    state.undone_expiries.clear();
    TlsStores& offered = state.offered;
    if (former == offered.all_crls()) return;
    const auto next = crls_of(offered);
    const std::set<std::string> uncovered =
        security::summarize_stores(offered.own.certificates, offered.trust.certificates, *next)
            .without_crl;
    const bool has_same_cas = previous.trust.certificates == offered.trust.certificates;
    for (const RevocationLists::Loss& loss : RevocationLists(former).losses_in(*next)) {
        const bool is_needed = loss.undoes_revocation && uncovered.contains(loss.issuer);
        if (requires_crl && !loss.is_rolled_back && (is_needed || next->empty())) {
            offered.crls += loss.pem;
            state.errors.push_back(fmt::format(
                "the CRL of {} is gone, but KAFKA_OPTS has -Dcom.sun.net.ssl.checkRevocation=true",
                in_quotes(loss.issuer)));
        } else if (state.fingerprint && loss.undoes_revocation &&
                   (loss.is_rolled_back || is_needed || has_same_cas)) {
            state.undone_crls += loss.pem;
            state.undone_expiries.emplace_back(loss.issuer, loss.next_update);
        }
    }
}

bool has_misplaced_crl(const TlsUse& use, const StoreInput& input, const std::string& crls) {
    const auto text = [&](TextKey key) {
        return listener_text(input.settings, use.listener(), key).value_or("");
    };
    std::string store = text(setting::kSslKeystoreCertificateChain);
    if (const auto file = input.files.find(text(setting::kSslKeystoreLocation));
        file != input.files.end())
        store += file->second.text();
    const auto blocks = security::pem_blocks(store, "CRL");
    return blocks && std::ranges::any_of(*blocks, [&crls](const security::PemBlock& block) {
               return !crls.contains(security::to_pem(block));
           });
}

void read_offer(const TlsUse& use,
                const StoreInput& input,
                KeyRenewal& renewal,
                StoreState& state) {
    broker::ReadStores read = read_usable_stores(use, state.in_use, input, &renewal);
    const TlsStores previous = state.offered;
    state.errors = input.provider_errors;
    const auto take = [&state](auto& part, auto& into) {
        if (part) {
            into = *std::move(part);
        } else {
            state.errors.push_back(part.error().detail);
        }
    };
    take(read.own, state.offered.own);
    read_crl_files(use, input, state);
    state.has_read_trust_store = state.has_read_trust_store || read.trust.has_value();
    if (!state.has_read_trust_store && input.requires_crl && state.crl_files.empty() &&
        use.verifies_peers()) {
        // The trust store in the configuration file may lack revocations of the dynamic one.
        state.unread_crl = read.trust.error().detail;
    } else {
        take(read.trust, state.offered.trust);
    }
    follow_lost_crls(previous, input.requires_crl, state);
    state.has_misplaced_crl = has_misplaced_crl(use, input, state.offered.all_crls());
    state.crls.reset();
}

security::Renewal judge_offer(const TlsUse& use, StoreState& state, WallTime now) {
    if (!use.login.exists()) return {state.offered};
    if (!state.crls) state.crls = crls_of(state.in_use, state.offered);
    security::Renewal verdict =
        security::judge_renewal(state.in_use, state.offered, *state.crls, use.login, now);
    if (verdict.stores.own == state.in_use.own || verdict.trust_error.empty()) return verdict;
    return security::judge_renewal(verdict.stores, state.offered, *state.crls, use.login, now);
}

std::vector<std::string_view> differences(const TlsStores& old,
                                          const TlsStores& next,
                                          bool with_crls) {
    std::vector<std::string_view> names;
    if (next.own != old.own) names.emplace_back("key store");
    if (next.trust.certificates != old.trust.certificates) names.emplace_back("trust store");
    if (with_crls && next.all_crls() != old.all_crls()) names.emplace_back("CRLs");
    return names;
}

/// Kafka applies these to a dynamic change on every listener, for the sake of its clients.
Status check_dynamic_names(const TlsUse& use,
                           const Settings& settings,
                           const std::string& old,
                           const std::string& next) {
    if (!settings.flag(setting::kSslAllowDnChanges) && !security::have_same_subject(old, next))
        return bad_change(use,
                          "the new certificate has a different subject (see ssl.allow.dn.changes)");
    if (!settings.flag(setting::kSslAllowSanChanges) &&
        !std::ranges::includes(security::alternative_names(next), security::alternative_names(old)))
        return bad_change(use,
                          "the new certificate lacks subject alternative names of the old one (see "
                          "ssl.allow.san.changes)");
    return {};
}

}  // namespace

const security::NamedValidity* StoreState::shortest_lived() const {
    if (summary.issuer) return &*summary.issuer;
    return summary.own ? &*summary.own : nullptr;
}

bool StoreState::is_out_of_date(WallTime now) const {
    return summary.own &&
           (now < summary.own->validity.from || now > shortest_lived()->validity.until);
}

broker::KeyFiles StoreInput::key_files() const {
    broker::KeyFiles all;
    for (const auto& [path, content] : files) all.emplace(path, content.text());
    return all;
}

TlsProfile with_stores(const TlsProfile& profile, const TlsStores& stores) {
    TlsProfile result = profile;
    broker::set_stores(result, stores);
    return result;
}

StoreStatePtr first_state(const TlsUse& use) {
    const TlsProfile& profile = use.first_profile();
    // The profile does not say where its CRLs are from, so all stay until the trust store was read.
    const TlsStores stores{{profile.certificates, profile.key}, {profile.trusted, profile.crls}};
    StoreState state{.in_use = stores, .offered = stores};
    describe_stores(use, state);
    return std::make_shared<const StoreState>(std::move(state));
}

StoreStatePtr reload_stores(const TlsUse& use,
                            StoreStatePtr before,
                            const StoreInput& input,
                            bool may_refuse,
                            KeyRenewal& renewal,
                            WallTime now) {
    const size_t fingerprint = fingerprint_of(use, input);
    const bool is_read = fingerprint == before->fingerprint;
    // A refusal can end with time, when one certificate expires or the other becomes valid.
    if (is_read && before->rejections.empty()) return before;
    StoreState state = *before;
    if (!is_read) read_offer(use, input, renewal, state);
    state.fingerprint = fingerprint;

    security::Renewal verdict =
        may_refuse ? judge_offer(use, state, now) : security::Renewal{state.offered};
    state.rejections.clear();
    state.reloaded.clear();
    for (const std::string& why : {verdict.key_error, verdict.trust_error}) {
        if (!why.empty()) state.rejections.push_back(why);
    }
    if (verdict.stores != state.in_use || state.unread_crl != before->unread_crl) {
        TlsStores effective = verdict.stores;
        if (!state.unread_crl.empty()) effective.trust.certificates = kTrustNobody;
        Status renewed;
        for (const TlsProfilePtr& known : {use.serving, use.connecting}) {
            if (known && renewed)
                renewed = renewal.renew_keys(known, with_stores(*known, effective));
        }
        if (renewed) {
            state.reloaded =
                differences(state.in_use, verdict.stores, before->fingerprint.has_value());
            state.in_use = std::move(verdict.stores);
            describe_stores(use, state);
        } else {
            state.rejections.push_back(renewed.error().detail);
        }
    }
    if (state.rejections.empty()) state.crls.reset();
    return std::make_shared<const StoreState>(std::move(state));
}

StoreChange store_change(const TlsUse& use, const Settings& current, const Settings& proposed) {
    StoreChange change;
    bool is_dynamic = false;
    for (const TextKey key : broker::kStoreSettings) {
        const std::string own = listener_prefix(use.name).append(key.name);
        is_dynamic = is_dynamic || proposed.source(own) == Settings::Source::this_broker;
        if (listener_text(current, use.name, key) == listener_text(proposed, use.name, key))
            continue;
        if (key.name.starts_with("ssl.key")) change.of_key = true;
        if (key.name.starts_with("ssl.truststore.")) change.of_trust = true;
        if (key.name.starts_with("ssl.crl.")) change.of_crls = true;
    }
    if (change.of_key || change.of_trust || change.of_crls || !is_dynamic) return change;
    // In Kafka, a request that sets a store's location again reloads the file.
    const bool is_reload = std::ranges::all_of(broker_settings(), [&](const Setting& row) {
        return current.find(row.name) == proposed.find(row.name);
    });
    return {is_reload, is_reload, is_reload};
}

Status check_store_change(const TlsUse& use,
                          const StoreState& state,
                          const StoreInput& proposed,
                          StoreChange change,
                          const KeyRenewal* renewal,
                          WallTime now) {
    const TlsStores& old = state.in_use;
    broker::ReadStores read = read_usable_stores(use, old, proposed, renewal);
    if (!change.of_key) read.own = old.own;
    if (!change.of_trust) read.trust = old.trust;
    if (!change.of_crls) read.crls = old.crls;
    TRY(const TlsStores next, std::move(read).all());
    if (old.own.key.empty() != next.own.key.empty() ||
        old.trust.certificates.empty() != next.trust.certificates.empty())
        return bad_change(use, "a key store or trust store cannot be added or removed at run time");
    const bool is_old_usable = !state.is_out_of_date(now) && !state.summary.is_revoked;
    if (next.own != old.own && is_old_usable)
        TRY_STATUS(check_dynamic_names(use, proposed.settings, old.own.certificates,
                                       next.own.certificates));
    const auto verdict = security::judge_renewal(old, next, *crls_of(old, next), use.login, now);
    if (!verdict.trust_error.empty()) return bad_change(use, verdict.trust_error);
    if (!verdict.key_error.empty()) return bad_change(use, verdict.key_error);
    return {};
}

}  // namespace ottla::node
