// SPDX-License-Identifier: Apache-2.0
#include "security/revocation.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <map>

#include "security/certificate_name.h"

namespace ottla::security {

namespace {

/// Empty without one.
std::string issuer_key_id(const X509_CRL& list) {
    const std::unique_ptr<AUTHORITY_KEYID, Freed<AUTHORITY_KEYID_free>> id(
        static_cast<AUTHORITY_KEYID*>(
            X509_CRL_get_ext_d2i(&list, NID_authority_key_identifier, nullptr, nullptr)));
    return id && id->keyid != nullptr ? std::string(view_of(id->keyid)) : std::string();
}

bool is_signed_by(X509_CRL& list, const X509& authority) {
    // A handshake may be in progress, and its errors must stay as they are.
    ERR_set_mark();
    const bool is_signed = X509_CRL_verify(&list, X509_get0_pubkey(&authority)) == 1;
    ERR_pop_to_mark();
    return is_signed;
}

/// Two CAs may have the same name. A chain ends at a trusted certificate, so `issuer` may be null.
bool is_from_issuer_of(X509_CRL& list, X509& certificate, const X509* issuer) {
    if (issuer != nullptr) return is_signed_by(list, *issuer);
    if (X509_self_signed(&certificate, 0) == 1) return is_signed_by(list, certificate);
    const ASN1_OCTET_STRING* const wanted = X509_get0_authority_key_id(&certificate);
    const std::string id = issuer_key_id(list);
    return wanted == nullptr || id.empty() || id == view_of(wanted);
}

}  // namespace

RevocationLists::RevocationLists(std::string_view pem) {
    const Bio in = reader(pem);
    while (Crl list{PEM_read_bio_X509_CRL(in.get(), nullptr, nullptr, nullptr)}) {
        // OpenSSL would sort the entries at the first lookup, on whichever thread makes it.
        sk_X509_REVOKED_sort(X509_CRL_get_REVOKED(list.get()));
        lists_.push_back(std::move(list));
    }
    ERR_clear_error();
}

bool RevocationLists::revokes(const STACK_OF(X509) * chain) const {
    for (int i = 0; i < sk_X509_num(chain); ++i) {
        X509* const certificate = sk_X509_value(chain, i);
        const auto names_it = [&](const Crl& list) {
            X509_REVOKED* entry = nullptr;
            return X509_CRL_get0_by_cert(list.get(), &entry, certificate) == 1 &&
                   is_from_issuer_of(*list, *certificate, sk_X509_value(chain, i + 1));
        };
        if (std::ranges::any_of(lists_, names_it)) return true;
    }
    return false;
}

bool RevocationLists::covers(X509& authority) const {
    return std::ranges::any_of(lists_, [&authority](const Crl& list) {
        return X509_NAME_cmp(X509_CRL_get_issuer(list.get()), X509_get_subject_name(&authority)) ==
                   0 &&
               is_signed_by(*list, authority);
    });
}

std::vector<RevocationLists::Expiry> RevocationLists::expiries() const {
    std::map<std::pair<std::string, std::string>, WallTime> newest;
    for (const Crl& list : lists_) {
        const ASN1_TIME* const next = X509_CRL_get0_nextUpdate(list.get());
        const WallTime time = next == nullptr ? WallTime{INT64_MAX} : to_wall_time(*next);
        std::pair issuer{certificate_name(*X509_CRL_get_issuer(list.get())), issuer_key_id(*list)};
        WallTime& latest = newest.try_emplace(std::move(issuer), time).first->second;
        latest = std::max(latest, time);
    }
    std::vector<Expiry> all;
    all.reserve(newest.size());
    for (const auto& [issuer, time] : newest) all.push_back({issuer.first, time});
    return all;
}

}  // namespace ottla::security
