// SPDX-License-Identifier: Apache-2.0
#include "security/revocation.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <map>

#include "security/certificate_name.h"
#include "security/pem.h"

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

bool have_same_issuer(const X509_CRL& list, const X509_CRL& other) {
    const std::string id = issuer_key_id(list);
    const std::string other_id = issuer_key_id(other);
    return X509_CRL_cmp(&list, &other) == 0 && (id.empty() || other_id.empty() || id == other_id);
}

bool is_older_crl(const X509_CRL& list, const X509_CRL& other) {
    const auto number_of = [](const X509_CRL& one) {
        return std::unique_ptr<ASN1_INTEGER, Freed<ASN1_INTEGER_free>>(static_cast<ASN1_INTEGER*>(
            X509_CRL_get_ext_d2i(&one, NID_crl_number, nullptr, nullptr)));
    };
    const auto number = number_of(list);
    const auto other_number = number_of(other);
    if (number && other_number) return ASN1_INTEGER_cmp(number.get(), other_number.get()) < 0;
    return ASN1_TIME_compare(X509_CRL_get0_lastUpdate(&list), X509_CRL_get0_lastUpdate(&other)) < 0;
}

bool names_more_than(X509_CRL& list, const std::vector<X509_CRL*>& others) {
    const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(&list);
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
        const auto* const serial =
            X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i));
        const auto names_it = [serial](X509_CRL* other) {
            return X509_CRL_get0_by_serial(other, nullptr, serial) == 1;
        };
        if (std::ranges::none_of(others, names_it)) return true;
    }
    return false;
}

WallTime next_update_of(const X509_CRL& list) {
    const ASN1_TIME* const next = X509_CRL_get0_nextUpdate(&list);
    return next == nullptr ? WallTime{INT64_MAX} : to_wall_time(*next);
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
        const WallTime time = next_update_of(*list);
        std::pair issuer{certificate_name(*X509_CRL_get_issuer(list.get())), issuer_key_id(*list)};
        WallTime& latest = newest.try_emplace(std::move(issuer), time).first->second;
        latest = std::max(latest, time);
    }
    std::vector<Expiry> all;
    all.reserve(newest.size());
    for (const auto& [issuer, time] : newest) all.push_back({issuer.first, time});
    return all;
}

std::vector<RevocationLists::Loss> RevocationLists::losses_in(const RevocationLists& next) const {
    std::vector<Loss> losses;
    for (const Crl& list : lists_) {
        std::vector<X509_CRL*> successors;
        for (const Crl& other : next.lists_) {
            if (have_same_issuer(*list, *other)) successors.push_back(other.get());
        }
        const auto is_older = [&list](const X509_CRL* one) { return is_older_crl(*one, *list); };
        if (!std::ranges::all_of(successors, is_older)) continue;
        std::string pem = to_pem({.label = "X509 CRL", .der = to_der(i2d_X509_CRL, list.get())});
        if (std::ranges::count(losses, pem, &Loss::pem) > 0) continue;
        losses.push_back({certificate_name(*X509_CRL_get_issuer(list.get())), next_update_of(*list),
                          std::move(pem), !successors.empty(), names_more_than(*list, successors)});
    }
    return losses;
}

}  // namespace ottla::security
