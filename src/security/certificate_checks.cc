// SPDX-License-Identifier: Apache-2.0
#include "security/certificate_checks.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "base/ip_address.h"
#include "security/certificate_name.h"
#include "security/openssl_handles.h"
#include "security/revocation.h"

namespace ottla::security {

namespace {

struct FreeChain {
    void operator()(STACK_OF(X509) * all) const { sk_X509_pop_free(all, X509_free); }
};
using CertificateChain = std::unique_ptr<STACK_OF(X509), FreeChain>;

CertificateChain all_certificates(std::string_view pem) {
    CertificateChain all(sk_X509_new_null());
    const Bio in = reader(pem);
    while (X509* const one = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr))
        sk_X509_push(all.get(), one);
    ERR_clear_error();
    return all;
}

std::vector<X509*> members_of(const CertificateChain& chain) {
    std::vector<X509*> members(static_cast<size_t>(std::max(sk_X509_num(chain.get()), 0)));
    for (size_t i = 0; i < members.size(); ++i)
        members[i] = sk_X509_value(chain.get(), static_cast<int>(i));
    return members;
}

/// Null without one.
Certificate first_certificate(std::string_view pem) {
    Certificate first(PEM_read_bio_X509(reader(pem).get(), nullptr, nullptr, nullptr));
    ERR_clear_error();
    return first;
}

NamedValidity named_validity(const X509& certificate) {
    return {certificate_name(*X509_get_subject_name(&certificate)),
            {to_wall_time(*X509_get0_notBefore(&certificate)),
             to_wall_time(*X509_get0_notAfter(&certificate))}};
}

struct Verification {
    int error = X509_V_OK;
    /// As far as it could be built.
    CertificateChain path;
};

using AnchorStore = std::unique_ptr<X509_STORE, Freed<X509_STORE_free>>;

AnchorStore store_of(const CertificateChain& anchors) {
    AnchorStore store(X509_STORE_new());
    for (X509* const anchor : members_of(anchors)) X509_STORE_add_cert(store.get(), anchor);
    return store;
}

/// `purpose` is OpenSSL's name for a side of TLS, or null.
Verification build_path(const CertificateChain& sent,
                        const AnchorStore& store,
                        const char* purpose,
                        std::optional<WallTime> now) {
    const std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
    X509_STORE_CTX_init(check.get(), store.get(), sk_X509_value(sent.get(), 0), sent.get());
    if (purpose != nullptr) X509_STORE_CTX_set_default(check.get(), purpose);
    // As in Java, every certificate of a trust store is an anchor.
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
    if (now) {
        X509_STORE_CTX_set_time(check.get(), 0, now->value() / 1000);
    } else {
        X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    }
    Verification result;
    if (X509_verify_cert(check.get()) != 1)
        result.error = std::max(X509_STORE_CTX_get_error(check.get()), X509_V_ERR_UNSPECIFIED);
    result.path.reset(X509_STORE_CTX_get1_chain(check.get()));
    ERR_clear_error();
    return result;
}

/// A CA that was renewed with the same key may be in a store twice.
NamedValidity latest_edition(const X509& authority, const std::vector<X509*>& candidates) {
    NamedValidity latest = named_validity(authority);
    for (const X509* const other : candidates) {
        if (X509_subject_name_cmp(&authority, other) != 0 ||
            EVP_PKEY_eq(X509_get0_pubkey(&authority), X509_get0_pubkey(other)) != 1)
            continue;
        NamedValidity edition = named_validity(*other);
        if (edition.validity.until > latest.validity.until) latest = std::move(edition);
    }
    return latest;
}

}  // namespace

std::optional<Validity> validity_of(std::string_view certificates) {
    const Certificate first = first_certificate(certificates);
    return first ? std::optional(named_validity(*first).validity) : std::nullopt;
}

std::string subject_of(std::string_view certificates) {
    const Certificate first = first_certificate(certificates);
    return first ? named_validity(*first).subject : std::string();
}

bool have_same_subject(std::string_view certificates, std::string_view others) {
    const std::string subject = subject_of(certificates);
    return !others.empty() && subject == subject_of(others);
}

std::set<std::string> alternative_names(std::string_view certificates) {
    const Certificate first = first_certificate(certificates);
    if (!first) return {};
    const std::unique_ptr<GENERAL_NAMES, Freed<GENERAL_NAMES_free>> names(
        static_cast<GENERAL_NAMES*>(
            X509_get_ext_d2i(first.get(), NID_subject_alt_name, nullptr, nullptr)));
    std::set<std::string> encoded;
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i)
        encoded.insert(
            to_der<GENERAL_NAME>(i2d_GENERAL_NAME, sk_GENERAL_NAME_value(names.get(), i)));
    return encoded;
}

bool is_valid_for_host(std::string_view certificates, const std::string& host) {
    const Certificate first = first_certificate(certificates);
    if (!first) return false;
    if (parse_ip_address(host)) return X509_check_ip_asc(first.get(), host.c_str(), 0) == 1;
    return X509_check_host(first.get(), host.data(), host.size(), 0, nullptr) == 1;
}

Status verify_chain(std::string_view certificates,
                    std::string_view trusted,
                    const ChainRules& rules) {
    const CertificateChain sent = all_certificates(certificates);
    const AnchorStore anchors = store_of(all_certificates(trusted));
    if (trusted.empty()) X509_STORE_set_default_paths(anchors.get());
    const Verification found = build_path(sent, anchors, nullptr, rules.now);
    if (found.error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
        found.error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
        found.error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT)
        return bad_store(
            "it does not lead to the trust store: an intermediate certificate or a CA is missing");
    if (found.error != X509_V_OK) return bad_store(X509_verify_cert_error_string(found.error));
    if (rules.crls != nullptr && rules.crls->revokes(found.path.get()))
        return bad_store("it is revoked");
    if (rules.as_server && build_path(sent, anchors, "ssl_server", rules.now).error != X509_V_OK)
        return bad_store("its key usage does not allow server authentication (serverAuth)");
    if (rules.as_client && build_path(sent, anchors, "ssl_client", rules.now).error != X509_V_OK)
        return bad_store("its key usage does not allow client authentication (clientAuth)");
    return {};
}

StoreSummary summarize_stores(std::string_view certificates,
                              std::string_view trusted,
                              const RevocationLists& crls) {
    const CertificateChain sent = all_certificates(certificates);
    const CertificateChain anchors = all_certificates(trusted);
    StoreSummary summary;
    const auto note_crl = [&](X509& certificate) {
        if (X509_check_ca(&certificate) != 0 && !crls.covers(certificate))
            summary.without_crl.insert(named_validity(certificate).subject);
    };
    for (X509* const anchor : members_of(anchors)) {
        const WallTime until = named_validity(*anchor).validity.until;
        summary.trusted_until = std::max(summary.trusted_until.value_or(until), until);
        note_crl(*anchor);
    }
    if (certificates.empty()) return summary;

    const Verification found = build_path(sent, store_of(anchors), nullptr, std::nullopt);
    const std::vector<X509*> path = members_of(found.path);
    if (path.empty()) return summary;
    summary.own = named_validity(*path.front());
    summary.is_revoked = crls.revokes(found.path.get());
    if (path.size() == 1) return summary;
    const std::vector<X509*> own_store = members_of(sent);
    const auto is_issuer = [&path](const X509* one) { return X509_cmp(one, path[1]) == 0; };
    if (X509_self_signed(path[1], 0) != 1 && std::ranges::any_of(own_store, is_issuer)) {
        NamedValidity issuer = latest_edition(*path[1], own_store);
        if (issuer.validity.until < summary.own->validity.until) summary.issuer = std::move(issuer);
    }
    for (size_t i = 1; i < path.size(); ++i) note_crl(*path[i]);
    if (found.error != X509_V_OK) return summary;
    summary.root = latest_edition(*path.back(), members_of(anchors));
    return summary;
}

}  // namespace ottla::security
