// SPDX-License-Identifier: Apache-2.0
#include "security/key_store.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#include <memory>

#include "security/jks.h"

namespace ottla::security {

namespace {

template <auto Free>
struct Freed {
    template <class T>
    void operator()(T* object) const {
        Free(object);
    }
};
using Bio = std::unique_ptr<BIO, Freed<BIO_free_all>>;
using Certificate = std::unique_ptr<X509, Freed<X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using Pkcs12 = std::unique_ptr<PKCS12, Freed<PKCS12_free>>;

struct FreeBags {
    void operator()(STACK_OF(PKCS12_SAFEBAG) * bags) const {
        sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    }
};
using Bags = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), FreeBags>;
struct FreeSafes {
    void operator()(STACK_OF(PKCS7) * safes) const { sk_PKCS7_pop_free(safes, PKCS7_free); }
};
using Safes = std::unique_ptr<STACK_OF(PKCS7), FreeSafes>;

std::unexpected<Error> bad(std::string why) {
    ERR_clear_error();
    return fail(ErrorCode::invalid_config, std::move(why));
}

Bio reader(std::string_view bytes) {
    return Bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

struct FreeCertificates {
    void operator()(STACK_OF(X509) * all) const { sk_X509_pop_free(all, X509_free); }
};
using Certificates = std::unique_ptr<STACK_OF(X509), FreeCertificates>;

Certificates all_certificates(std::string_view pem) {
    Certificates all(sk_X509_new_null());
    if (pem.empty()) return all;
    const Bio in = reader(pem);
    while (X509* const one = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr)) {
        sk_X509_push(all.get(), one);
    }
    ERR_clear_error();
    return all;
}

/// Null without one.
Certificate first_certificate(std::string_view pem) {
    return Certificate(sk_X509_shift(all_certificates(pem).get()));
}

std::string text_of(BIO& written) {
    char* data = nullptr;
    const long size = BIO_get_mem_data(&written, &data);
    return {data, static_cast<size_t>(size)};
}

std::string to_pem(X509& certificate) {
    const Bio out(BIO_new(BIO_s_mem()));
    PEM_write_bio_X509(out.get(), &certificate);
    return text_of(*out);
}

std::string to_pem(EVP_PKEY& key) {
    const Bio out(BIO_new(BIO_s_mem()));
    PEM_write_bio_PKCS8PrivateKey(out.get(), &key, nullptr, nullptr, 0, nullptr, nullptr);
    return text_of(*out);
}

Result<std::string> certificate_to_pem(std::string_view der) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    const Certificate certificate(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())));
    if (!certificate) return bad("a certificate in it cannot be read");
    return to_pem(*certificate);
}

int give_password(char* into, int size, int, void* password) {
    const auto& text = *static_cast<const std::string*>(password);
    if (text.size() > static_cast<size_t>(size)) return -1;
    text.copy(into, text.size());
    return static_cast<int>(text.size());
}

// PEM

std::string pem_certificates(std::string_view store) {
    const Bio in = reader(store);
    std::string all;
    while (const Certificate one{PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr)}) {
        all += to_pem(*one);
    }
    ERR_clear_error();
    return all;
}

Result<OwnKey> own_key_of_pem(std::string_view store, std::string password) {
    const Key key(PEM_read_bio_PrivateKey(reader(store).get(), nullptr, &give_password, &password));
    if (!key) return bad("it has no private key that this password opens");
    return OwnKey{pem_certificates(store), to_pem(*key)};
}

// PKCS12

struct Pkcs12Content {
    Key key;
    std::string own;      // PEM
    std::string others;   // PEM
    std::string trusted;  // PEM: of the others those that keytool was told to trust
};

/// keytool tells what it was told to trust from what merely stands behind a key.
bool is_trusted(const PKCS12_SAFEBAG& bag) {
    constexpr std::string_view kMark = "2.16.840.1.113894.746875.1.1";
    const STACK_OF(X509_ATTRIBUTE)* const attributes = PKCS12_SAFEBAG_get0_attrs(&bag);
    for (int i = 0; i < sk_X509_ATTRIBUTE_num(attributes); ++i) {
        char number[64];
        OBJ_obj2txt(number, sizeof(number),
                    X509_ATTRIBUTE_get0_object(sk_X509_ATTRIBUTE_value(attributes, i)), 1);
        if (number == kMark) return true;
    }
    return false;
}

std::string trusted_of(const Bags& bags) {
    std::string all;
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags.get()); ++i) {
        const PKCS12_SAFEBAG& bag = *sk_PKCS12_SAFEBAG_value(bags.get(), i);
        if (PKCS12_SAFEBAG_get_nid(&bag) != NID_certBag || !is_trusted(bag)) continue;
        const Certificate one(PKCS12_SAFEBAG_get1_cert(&bag));
        if (one) all += to_pem(*one);
    }
    return all;
}

std::string trusted_of(PKCS12& container, const std::string& password) {
    const Safes safes(PKCS12_unpack_authsafes(&container));
    std::string all;
    for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
        PKCS7* const safe = sk_PKCS7_value(safes.get(), i);
        const int kind = OBJ_obj2nid(safe->type);
        if (kind == NID_pkcs7_data) all += trusted_of(Bags(PKCS12_unpack_p7data(safe)));
        if (kind == NID_pkcs7_encrypted) {
            all += trusted_of(Bags(PKCS12_unpack_p7encdata(safe, password.c_str(),
                                                           static_cast<int>(password.size()))));
        }
    }
    return all;
}

Pkcs12 parse_pkcs12(std::string_view store) {
    return Pkcs12(d2i_PKCS12_bio(reader(store).get(), nullptr));
}

Result<Pkcs12Content> open_pkcs12(std::string_view store, const std::string& password) {
    Pkcs12 container = parse_pkcs12(store);
    if (!container) return bad("it is neither PEM nor PKCS12 nor JKS");
    EVP_PKEY* key = nullptr;
    X509* own = nullptr;
    STACK_OF(X509)* others = nullptr;
    int opened = PKCS12_parse(container.get(), password.c_str(), &key, &own, &others);
    std::unique_ptr<OSSL_PROVIDER, decltype(&OSSL_PROVIDER_unload)> legacy(nullptr,
                                                                           OSSL_PROVIDER_unload);
    if (opened != 1) {
        // Older keytools use ciphers that OpenSSL keeps apart.
        legacy.reset(OSSL_PROVIDER_try_load(nullptr, "legacy", /*retain_fallbacks=*/1));
        opened = PKCS12_parse(container.get(), password.c_str(), &key, &own, &others);
    }
    if (opened != 1) return bad("the password of the store is wrong, or the store is damaged");
    Pkcs12Content content{Key(key), {}, {}, trusted_of(*container, password)};
    const Certificate owned(own);
    if (owned) content.own = to_pem(*owned);
    for (int i = 0; i < sk_X509_num(others); ++i)
        content.others += to_pem(*sk_X509_value(others, i));
    sk_X509_pop_free(others, X509_free);
    ERR_clear_error();
    return content;
}

Result<OwnKey> own_key_of_pkcs12(std::string_view store, const std::string& password) {
    TRY(const Pkcs12Content content, open_pkcs12(store, password));
    if (!content.key || content.own.empty()) return bad("it has no private key with a certificate");
    return OwnKey{content.own + content.others, to_pem(*content.key)};
}

// JKS

Result<OwnKey> own_key_of_jks(std::string_view store, const StorePasswords& passwords) {
    TRY(const JksStore parsed, parse_jks(store, passwords.store));
    if (parsed.keys.empty()) return bad("it has no private key");
    const JksStore::Key& first = parsed.keys.front();
    const auto* bytes = reinterpret_cast<const unsigned char*>(first.sealed.data());
    const std::unique_ptr<X509_SIG, Freed<X509_SIG_free>> wrapped(
        d2i_X509_SIG(nullptr, &bytes, static_cast<long>(first.sealed.size())));
    if (!wrapped) return bad("its private key cannot be read");
    const X509_ALGOR* cipher = nullptr;
    const ASN1_OCTET_STRING* sealed = nullptr;
    X509_SIG_get0(wrapped.get(), &cipher, &sealed);
    const std::string_view content(reinterpret_cast<const char*>(ASN1_STRING_get0_data(sealed)),
                                   static_cast<size_t>(ASN1_STRING_length(sealed)));
    const auto plain =
        unseal_jks_key(content, passwords.key.empty() ? passwords.store : passwords.key);
    if (!plain) return bad("the password of its private key is wrong");
    const auto* der = reinterpret_cast<const unsigned char*>(plain->data());
    const Key key(d2i_AutoPrivateKey(nullptr, &der, static_cast<long>(plain->size())));
    if (!key) return bad("its private key cannot be read");
    OwnKey own{{}, to_pem(*key)};
    for (const std::string& certificate : first.certificates) {
        TRY(const std::string pem, certificate_to_pem(certificate));
        own.certificates += pem;
    }
    return own;
}

bool is_pem(std::string_view store) { return store.contains("-----BEGIN "); }

}  // namespace

Result<OwnKey> read_own_key(std::string_view store, const StorePasswords& passwords) {
    if (is_jks(store)) return own_key_of_jks(store, passwords);
    if (is_pem(store)) {
        return own_key_of_pem(store, passwords.key.empty() ? passwords.store : passwords.key);
    }
    return own_key_of_pkcs12(store, passwords.store);
}

Result<std::string> read_trusted(std::string_view store, const std::string& password) {
    std::string all;
    if (is_jks(store)) {
        TRY(const JksStore parsed, parse_jks(store, password));
        std::vector<std::string> certificates = parsed.trusted;
        for (const JksStore::Key& key : parsed.keys) {
            if (!key.certificates.empty()) certificates.push_back(key.certificates.front());
        }
        for (const std::string& certificate : certificates) {
            TRY(const std::string pem, certificate_to_pem(certificate));
            all += pem;
        }
    } else if (is_pem(store)) {
        all = pem_certificates(store);
    } else {
        TRY(const Pkcs12Content content, open_pkcs12(store, password));
        // A store without a key is there to be trusted, whoever made it.
        all = content.key ? content.own + content.trusted : content.own + content.others;
    }
    if (all.empty()) return bad("it has no certificate");
    return all;
}

std::optional<WallTime> valid_until(std::string_view certificates) {
    const Certificate first = first_certificate(certificates);
    const std::unique_ptr<ASN1_TIME, Freed<ASN1_TIME_free>> epoch(ASN1_TIME_set(nullptr, 0));
    int days = 0;
    int seconds = 0;
    if (!first ||
        ASN1_TIME_diff(&days, &seconds, epoch.get(), X509_get0_notAfter(first.get())) != 1) {
        return std::nullopt;
    }
    return WallTime{(int64_t{days} * 24 * 3600 + seconds) * 1000};
}

bool have_same_subject(std::string_view certificates, std::string_view others) {
    const Certificate one = first_certificate(certificates);
    const Certificate other = first_certificate(others);
    return one && other && X509_subject_name_cmp(one.get(), other.get()) == 0;
}

std::set<std::string> alternative_names(std::string_view certificates) {
    const Certificate first = first_certificate(certificates);
    if (!first) return {};
    const std::unique_ptr<GENERAL_NAMES, Freed<GENERAL_NAMES_free>> names(
        static_cast<GENERAL_NAMES*>(
            X509_get_ext_d2i(first.get(), NID_subject_alt_name, nullptr, nullptr)));
    std::set<std::string> encoded;
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
        unsigned char* der = nullptr;
        const int size = i2d_GENERAL_NAME(sk_GENERAL_NAME_value(names.get(), i), &der);
        if (size > 0) encoded.emplace(der, der + size);
        OPENSSL_free(der);
    }
    return encoded;
}

Status check_trusted(std::string_view certificates, std::string_view trusted, WallTime now) {
    const Certificates chain = all_certificates(certificates);
    const Certificates anchors = all_certificates(trusted);
    const std::unique_ptr<X509_STORE, Freed<X509_STORE_free>> store(X509_STORE_new());
    if (trusted.empty()) X509_STORE_set_default_paths(store.get());
    for (int i = 0; i < sk_X509_num(anchors.get()); ++i) {
        X509_STORE_add_cert(store.get(), sk_X509_value(anchors.get(), i));
    }
    const std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
    X509_STORE_CTX_init(check.get(), store.get(), sk_X509_value(chain.get(), 0), chain.get());
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
    X509_STORE_CTX_set_time(check.get(), 0, now.value() / 1000);
    if (X509_verify_cert(check.get()) == 1) return {};
    return bad(X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get())));
}

}  // namespace ottla::security
