// SPDX-License-Identifier: Apache-2.0
#include "security/pkcs12.h"

#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>

#include "security/openssl_handles.h"

namespace ottla::security {

namespace {

using BagStack = STACK_OF(PKCS12_SAFEBAG);
void free_bags(BagStack* bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }
void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
using Bags = std::unique_ptr<BagStack, Freed<free_bags>>;
using Safes = std::unique_ptr<STACK_OF(PKCS7), Freed<free_safes>>;

/// A key and its certificate have the same id, or else the same name.
struct BagAttributes {
    std::string id;
    std::string name;
};
struct KeyBag : BagAttributes {
    std::string key;
};
struct CertificateBag : BagAttributes {
    Certificate certificate;
    bool is_trusted = false;
};
struct Content {
    std::vector<KeyBag> keys;
    std::vector<CertificateBag> certificates;
};

BagAttributes attributes_of(const PKCS12_SAFEBAG& bag) {
    BagAttributes attributes;
    const ASN1_TYPE* const id = PKCS12_SAFEBAG_get0_attr(&bag, NID_localKeyID);
    if (id != nullptr && id->type == V_ASN1_OCTET_STRING) {
        attributes.id = view_of(id->value.octet_string);
    }
    char* const name = PKCS12_get_friendlyname(const_cast<PKCS12_SAFEBAG*>(&bag));  // Only read.
    if (name != nullptr) attributes.name = name;
    OPENSSL_free(name);
    return attributes;
}

/// keytool tells what it was told to trust from what merely stands behind a key.
bool is_trusted(const PKCS12_SAFEBAG& bag) {
    constexpr std::string_view kMark = "2.16.840.1.113894.746875.1.1";
    const STACK_OF(X509_ATTRIBUTE)* const attributes = PKCS12_SAFEBAG_get0_attrs(&bag);
    for (int i = 0; i < sk_X509_ATTRIBUTE_num(attributes); ++i) {
        std::array<char, 64> number{};
        OBJ_obj2txt(number.data(), number.size(),
                    X509_ATTRIBUTE_get0_object(sk_X509_ATTRIBUTE_value(attributes, i)), 1);
        if (number.data() == kMark) return true;
    }
    return false;
}

/// OpenSSL's parser limits how deeply bags are nested.
Status add_bags(const BagStack* bags, Content& content) {
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) {
        const PKCS12_SAFEBAG& bag = *sk_PKCS12_SAFEBAG_value(bags, i);
        const int kind = PKCS12_SAFEBAG_get_nid(&bag);
        if (kind == NID_keyBag) {
            content.keys.push_back({attributes_of(bag), to_der(i2d_PKCS8_PRIV_KEY_INFO,
                                                               PKCS12_SAFEBAG_get0_p8inf(&bag))});
        } else if (kind == NID_pkcs8ShroudedKeyBag) {
            content.keys.push_back(
                {attributes_of(bag), to_der(i2d_X509_SIG, PKCS12_SAFEBAG_get0_pkcs8(&bag))});
        } else if (kind == NID_safeContentsBag) {
            TRY_STATUS(add_bags(PKCS12_SAFEBAG_get0_safes(&bag), content));
        } else if (kind == NID_certBag && PKCS12_SAFEBAG_get_bag_nid(&bag) == NID_x509Certificate) {
            Certificate certificate(PKCS12_SAFEBAG_get1_cert(&bag));
            if (!certificate) return bad_store("a certificate in the store cannot be parsed");
            content.certificates.push_back(
                {attributes_of(bag), std::move(certificate), is_trusted(bag)});
        }
    }
    return {};
}

Result<Bags> unpack(PKCS7& safe, const std::string& password) {
    const int kind = OBJ_obj2nid(safe.type);
    if (safe.d.ptr == nullptr) return bad_store("the store is corrupt");
    if (kind == NID_pkcs7_data) {
        Bags bags(PKCS12_unpack_p7data(&safe));
        if (!bags) return bad_store("the store is corrupt");
        return bags;
    }
    if (kind != NID_pkcs7_encrypted) return Bags();
    Bags bags = with_legacy_ciphers([&] {
        Bags opened(
            PKCS12_unpack_p7encdata(&safe, password.c_str(), static_cast<int>(password.size())));
        // An empty password has two encodings.
        if (!opened && password.empty()) opened.reset(PKCS12_unpack_p7encdata(&safe, nullptr, 0));
        return opened;
    });
    if (bags) return bags;
    return bad_store(password.empty()
                         ? "the certificates are encrypted, and no store password is set"
                         : "the store password is incorrect, or the store is corrupt");
}

/// `chain` followed by the issuers of its last certificate, as far as the store has them.
std::vector<X509*> with_issuers(std::vector<X509*> chain, const Content& content) {
    while (X509_NAME_cmp(X509_get_subject_name(chain.back()), X509_get_issuer_name(chain.back())) !=
           0) {
        const auto issuer = std::ranges::find_if(content.certificates, [&](const auto& bag) {
            X509* const candidate = bag.certificate.get();
            const int verdict = X509_check_issued(candidate, chain.back());
            return (verdict == X509_V_OK || verdict == X509_V_ERR_KEYUSAGE_NO_CERTSIGN) &&
                   std::ranges::find(chain, candidate) == chain.end();
        });
        if (issuer == content.certificates.end()) break;
        chain.push_back(issuer->certificate.get());
    }
    return chain;
}

std::vector<X509*> chain_of(const KeyBag& key, const Content& content) {
    for (const auto attribute : {&BagAttributes::id, &BagAttributes::name}) {
        const auto own = std::ranges::find(content.certificates, key.*attribute, attribute);
        if ((key.*attribute).empty() || own == content.certificates.end()) continue;
        return with_issuers({own->certificate.get()}, content);
    }
    std::vector<X509*> all;
    for (const CertificateBag& bag : content.certificates) {
        if (!bag.is_trusted) all.push_back(bag.certificate.get());
    }
    return all;
}

StoreEntries store_entries(const Content& content) {
    StoreEntries entries;
    for (const KeyBag& bag : content.keys) {
        StoreEntries::Key& key = entries.keys.emplace_back(bag.name, bag.key);
        for (const X509* const one : chain_of(bag, content)) {
            key.certificates.push_back(to_der(i2d_X509, one));
        }
    }
    // Java trusts only what is marked. A store of nothing but unmarked certificates, as openssl
    // writes it, can only be meant to be trusted.
    const bool trusts_all = content.keys.empty() &&
                            std::ranges::none_of(content.certificates, &CertificateBag::is_trusted);
    for (const CertificateBag& bag : content.certificates) {
        if (bag.is_trusted || trusts_all) {
            entries.trusted.push_back(to_der<X509>(i2d_X509, bag.certificate.get()));
        }
    }
    return entries;
}

}  // namespace

bool is_pkcs12(std::string_view bytes) {
    const bool is_one = from_der<PKCS12, PKCS12_free>(d2i_PKCS12, bytes) != nullptr;
    ERR_clear_error();
    return is_one;
}

Result<StoreEntries> parse_pkcs12(std::string_view bytes, const std::string& password) {
    const auto container = from_der<PKCS12, PKCS12_free>(d2i_PKCS12, bytes);
    if (!container) return bad_store("not a PKCS12 store");
    if (!password.empty() && PKCS12_mac_present(container.get()) == 1 &&
        PKCS12_verify_mac(container.get(), password.c_str(), -1) != 1) {
        return bad_store("the store password is incorrect, or the store is corrupt");
    }
    const Safes safes(PKCS12_unpack_authsafes(container.get()));
    if (!safes) return bad_store("the store is corrupt");
    Content content;
    for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
        TRY(const Bags bags, unpack(*sk_PKCS7_value(safes.get(), i), password));
        TRY_STATUS(add_bags(bags.get(), content));
    }
    StoreEntries entries = store_entries(content);
    ERR_clear_error();
    return entries;
}

}  // namespace ottla::security
