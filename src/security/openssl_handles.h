// SPDX-License-Identifier: Apache-2.0
// Owners of OpenSSL's objects, for the files of this module that read keys. pure
#pragma once

#include <openssl/err.h>
#include <openssl/provider.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::security {

template <auto Free>
struct Freed {
    template <class T>
    void operator()(T* object) const {
        Free(object);
    }
};
using Bio = std::unique_ptr<BIO, Freed<BIO_free_all>>;
using Certificate = std::unique_ptr<X509, Freed<X509_free>>;
using Crl = std::unique_ptr<X509_CRL, Freed<X509_CRL_free>>;
using PrivateKey = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;

inline const unsigned char* bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

inline std::string_view view_of(const ASN1_STRING* bytes) {
    return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(bytes)),
            static_cast<size_t>(ASN1_STRING_length(bytes))};
}

inline WallTime to_wall_time(const ASN1_TIME& time) {
    const std::unique_ptr<ASN1_TIME, Freed<ASN1_TIME_free>> epoch(ASN1_TIME_set(nullptr, 0));
    int days = 0;
    int seconds = 0;
    ASN1_TIME_diff(&days, &seconds, epoch.get(), &time);
    return WallTime{(int64_t{days} * 24 * 3600 + seconds) * 1000};
}

inline Bio reader(std::string_view bytes) {
    return Bio(BIO_new_mem_buf(bytes.empty() ? "" : bytes.data(), static_cast<int>(bytes.size())));
}

/// With one of OpenSSL's d2i functions; null if the bytes are something else.
template <class T, auto Free>
std::unique_ptr<T, Freed<Free>> from_der(T* (*decode)(T**, const unsigned char**, long),
                                         std::string_view der) {
    const unsigned char* bytes = bytes_of(der);
    return std::unique_ptr<T, Freed<Free>>(decode(nullptr, &bytes, static_cast<long>(der.size())));
}

/// With one of OpenSSL's i2d functions.
template <class T>
std::string to_der(int (*encode)(const T*, unsigned char**), const T* object) {
    unsigned char* bytes = nullptr;
    const int size = encode(object, &bytes);
    std::string der = size > 0 ? std::string(bytes, bytes + size) : std::string();
    OPENSSL_free(bytes);
    return der;
}

/// Calls `decrypt`, and if its result is null, again with RC2, RC4 and DES, which older tools use.
template <class Decrypt>
auto with_legacy_ciphers(Decrypt decrypt) {
    auto result = decrypt();
    if (result) return result;
    const std::unique_ptr<OSSL_PROVIDER, Freed<OSSL_PROVIDER_unload>> legacy(
        OSSL_PROVIDER_try_load(nullptr, "legacy", /*retain_fallbacks=*/1));
    return decrypt();
}

/// An error about a store. What OpenSSL has queued would confuse its next caller.
inline std::unexpected<Error> bad_store(std::string why) {
    ERR_clear_error();
    return fail(ErrorCode::invalid_config, std::move(why));
}

}  // namespace ottla::security
