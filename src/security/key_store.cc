// SPDX-License-Identifier: Apache-2.0
#include "security/key_store.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>

#include "base/java_text.h"
#include "security/jks.h"
#include "security/openssl_handles.h"
#include "security/pem.h"
#include "security/pkcs12.h"

namespace ottla::security {

namespace {

Result<Certificate> parse_certificate(std::string_view der) {
    Certificate certificate = from_der<X509, X509_free>(d2i_X509, der);
    if (!certificate) return bad_store("a certificate in the store cannot be parsed");
    return certificate;
}

std::string pem_of(const X509& certificate) {
    return to_pem({.label = "CERTIFICATE", .der = to_der(i2d_X509, &certificate)});
}

std::string pem_of(const EVP_PKEY& key) {
    const std::unique_ptr<PKCS8_PRIV_KEY_INFO, Freed<PKCS8_PRIV_KEY_INFO_free>> info(
        EVP_PKEY2PKCS8(&key));
    return to_pem({.label = "PRIVATE KEY",
                   .der = to_der<PKCS8_PRIV_KEY_INFO>(i2d_PKCS8_PRIV_KEY_INFO, info.get())});
}

PrivateKey parse_key(std::string_view der) {
    return from_der<EVP_PKEY, EVP_PKEY_free>(d2i_AutoPrivateKey, der);
}

/// Null for a wrong password.
PrivateKey decrypt_key(const X509_SIG& encrypted, const std::string& password) {
    constexpr std::string_view kJksCipher = "1.3.6.1.4.1.42.2.17.1.1";
    constexpr std::string_view kJceksCipher = "1.3.6.1.4.1.42.2.19.1";
    const X509_ALGOR* algorithm = nullptr;
    const ASN1_OCTET_STRING* sealed = nullptr;
    X509_SIG_get0(&encrypted, &algorithm, &sealed);
    std::array<char, 64> cipher{};
    OBJ_obj2txt(cipher.data(), cipher.size(), algorithm->algorithm, 1);
    if (cipher.data() == kJksCipher) {
        return parse_key(unseal_jks_key(view_of(sealed), password).value_or(""));
    }
    if (cipher.data() == kJceksCipher) {
        const std::unique_ptr<PBEPARAM, Freed<PBEPARAM_free>> parameters(static_cast<PBEPARAM*>(
            ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), algorithm->parameter)));
        if (!parameters) return nullptr;
        return parse_key(unseal_jceks_key(view_of(sealed), password,
                                          std::string(view_of(parameters->salt)),
                                          ASN1_INTEGER_get(parameters->iter))
                             .value_or(""));
    }
    const auto info = with_legacy_ciphers([&] {
        std::unique_ptr<PKCS8_PRIV_KEY_INFO, Freed<PKCS8_PRIV_KEY_INFO_free>> opened(
            PKCS8_decrypt(&encrypted, password.c_str(), static_cast<int>(password.size())));
        // An empty password has two encodings.
        if (!opened && password.empty()) opened.reset(PKCS8_decrypt(&encrypted, nullptr, 0));
        return opened;
    });
    return PrivateKey(info ? EVP_PKCS82PKEY(info.get()) : nullptr);
}

/// `decrypt` gets the key's password, and then the store's.
template <class Decrypt>
Result<PrivateKey> with_passwords(const StorePasswords& passwords, Decrypt decrypt) {
    PrivateKey key = passwords.key.empty() ? nullptr : decrypt(passwords.key);
    if (!key) key = decrypt(passwords.store);
    if (key) return key;
    return bad_store(passwords.key.empty()
                         ? "the private key is encrypted: set ssl.key.password"
                         : "the private key password (ssl.key.password) is incorrect");
}

Result<PrivateKey> open_key(std::string_view der, const StorePasswords& passwords) {
    if (const auto encrypted = from_der<X509_SIG, X509_SIG_free>(d2i_X509_SIG, der)) {
        return with_passwords(passwords, [&](const std::string& password) {
            return decrypt_key(*encrypted, password);
        });
    }
    PrivateKey key = parse_key(der);
    if (!key) return bad_store("the private key cannot be parsed");
    return key;
}

Result<PrivateKey> open_key(const PemBlock& block, const StorePasswords& passwords) {
    if (block.cipher.empty()) return open_key(block.der, passwords);
    const std::string pem = to_pem(block);
    return with_passwords(passwords, [&pem](std::string password) {
        return with_legacy_ciphers([&] {
            return PrivateKey(
                PEM_read_bio_PrivateKey(reader(pem).get(), nullptr, nullptr, password.data()));
        });
    });
}

/// The key's own certificate comes first, wherever it stood.
Result<OwnKey> own_key(const EVP_PKEY& key, std::span<const std::string> certificates) {
    if (certificates.empty()) return bad_store("the store has a private key, but no certificate");
    std::string own;
    std::string others;
    for (const std::string& der : certificates) {
        TRY(const Certificate certificate, parse_certificate(der));
        const bool is_own = own.empty() && X509_check_private_key(certificate.get(), &key) == 1;
        (is_own ? own : others) += pem_of(*certificate);
    }
    if (own.empty()) return bad_store("no certificate in the store matches the private key");
    ERR_clear_error();
    return OwnKey{own + others, pem_of(key)};
}

Result<std::vector<std::string>> pem_certificates(std::string_view store) {
    TRY(std::vector<PemBlock> blocks, pem_blocks(store, "CERTIFICATE"));
    std::vector<std::string> certificates;
    for (PemBlock& block : blocks) certificates.push_back(std::move(block.der));
    return certificates;
}

Result<OwnKey> own_key_of_pem(std::string_view store, const StorePasswords& passwords) {
    TRY(const std::vector<PemBlock> keys, pem_blocks(store, "PRIVATE KEY"));
    if (keys.empty()) return bad_store("the store has no PEM block with a private key");
    TRY(const PrivateKey key, open_key(keys.front(), passwords));
    TRY(const std::vector<std::string> certificates, pem_certificates(store));
    return own_key(*key, certificates);
}

/// Takes one CRL from the front of `der`, and returns it as PEM.
Result<std::string> take_crl(std::string_view& der) {
    const unsigned char* end = bytes_of(der);
    if (!Crl(d2i_X509_CRL(nullptr, &end, static_cast<long>(der.size()))))
        return bad_store("a CRL cannot be parsed; it must be in PEM or DER format");
    const std::string_view taken = der.substr(0, static_cast<size_t>(end - bytes_of(der)));
    der.remove_prefix(taken.size());
    return to_pem({.label = "X509 CRL", .der = std::string(taken)});
}

Result<std::string> pem_crls(std::string_view text) {
    TRY(const std::vector<PemBlock> blocks, pem_blocks(text, "CRL"));
    std::string all;
    for (const PemBlock& block : blocks) {
        std::string_view der = block.der;
        TRY(const std::string one, take_crl(der));
        all += one;
    }
    return all;
}

bool is_text_store(std::string_view store) {
    return is_pem(store) && !is_jks(store) && !is_pkcs12(store);
}

Result<StoreEntries> parse_binary_store(std::string_view store, const std::string& password) {
    if (is_jks(store)) return parse_jks(store, password);
    if (is_pkcs12(store)) return parse_pkcs12(store, password);
    if (store.empty()) return bad_store("the store is empty");
    if (is_utf16(store)) return bad_store("the store is UTF-16 text; save it as UTF-8");
    return bad_store("the store is not in PEM, PKCS12 or JKS format");
}

/// Of several keys, Kafka shows a current client an elliptic one if it can. Among equals it takes
/// the first of a Java hash map of the aliases, which has 16 buckets.
std::pair<int, uint32_t> rank_of(const StoreEntries::Key& entry) {
    if (entry.certificates.empty()) return {3, 0};
    const auto certificate = parse_certificate(entry.certificates.front());
    const EVP_PKEY* const key = certificate ? X509_get0_pubkey(certificate->get()) : nullptr;
    const int type = key == nullptr ? EVP_PKEY_NONE : EVP_PKEY_get_base_id(key);
    uint32_t hash = 0;
    for (const char c : ascii_lower(entry.alias)) hash = 31 * hash + static_cast<uint8_t>(c);
    const bool is_elliptic = type == EVP_PKEY_EC || type == EVP_PKEY_ED25519 || type == EVP_PKEY_ED448;
    return {is_elliptic ? 0 : type == EVP_PKEY_DSA ? 2 : 1, (hash ^ hash >> 16) % 16};
}

}  // namespace

Result<OwnKey> read_own_key(std::string_view store, const StorePasswords& passwords) {
    if (is_text_store(store)) return own_key_of_pem(store, passwords);
    TRY(const StoreEntries entries, parse_binary_store(store, passwords.store));
    if (entries.keys.empty()) return bad_store("the store has no private key");
    const StoreEntries::Key& entry = *std::ranges::min_element(entries.keys, {}, rank_of);
    TRY(const PrivateKey key, open_key(entry.key, passwords));
    return own_key(*key, entry.certificates);
}

Result<std::string> read_trusted(std::string_view store, const std::string& password) {
    StoreEntries entries;
    if (is_text_store(store)) {
        TRY(entries.trusted, pem_certificates(store));
    } else {
        TRY(entries, parse_binary_store(store, password));
    }
    for (const StoreEntries::Key& key : entries.keys) {
        if (!key.certificates.empty()) entries.trusted.push_back(key.certificates.front());
    }
    std::string all;
    for (const std::string& der : entries.trusted) {
        TRY(const Certificate certificate, parse_certificate(der));
        all += pem_of(*certificate);
    }
    if (all.empty()) return bad_store("the store has no certificate");
    return all;
}

Result<TrustStore> read_trust_store(std::string_view store, const std::string& password) {
    TrustStore trust;
    TRY(trust.certificates, read_trusted(store, password));
    if (is_text_store(store)) {
        TRY(trust.crls, pem_crls(store));
    }
    return trust;
}

Result<std::string> read_crls(std::string_view file) {
    if (is_utf16(file) && !file.starts_with('\x30'))
        return bad_store("the file is UTF-16 text; save it as UTF-8");
    std::string all;
    if (is_pem(file)) {
        TRY(all, pem_crls(file));
    } else {
        while (!file.empty() && (all.empty() || !java_trim(file).empty())) {
            TRY(const std::string one, take_crl(file));
            all += one;
        }
    }
    if (all.empty()) return bad_store("the file has no CRL");
    return all;
}

bool is_dsa_key(std::string_view key) {
    const PrivateKey parsed(PEM_read_bio_PrivateKey(reader(key).get(), nullptr, nullptr, nullptr));
    return parsed && EVP_PKEY_get_base_id(parsed.get()) == EVP_PKEY_DSA;
}

}  // namespace ottla::security
