// SPDX-License-Identifier: Apache-2.0
#include "security/crypto.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "ottla/check.h"

namespace ottla::security {

namespace {

const EVP_MD* algorithm(Hash hash) { return hash == Hash::sha256 ? EVP_sha256() : EVP_sha512(); }

const unsigned char* unsigned_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* unsigned_of(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
}

std::string room_for(Hash hash) { return std::string(hash == Hash::sha256 ? 32 : 64, '\0'); }

}  // namespace

std::string digest(Hash hash, std::string_view data) {
    std::string result = room_for(hash);
    const int done = EVP_Digest(data.data(), data.size(), unsigned_of(result), nullptr,
                                algorithm(hash), nullptr);
    CHECK(done == 1, "hashing needs nothing that could fail");
    return result;
}

std::string hmac(Hash hash, std::string_view key, std::string_view data) {
    std::string result = room_for(hash);
    const unsigned char* const done =
        HMAC(algorithm(hash), key.data(), static_cast<int>(key.size()), unsigned_of(data),
             data.size(), unsigned_of(result), nullptr);
    CHECK(done != nullptr, "hashing needs nothing that could fail");
    return result;
}

std::string stretch(Hash hash,
                    std::string_view password,
                    std::string_view salt,
                    int32_t iterations) {
    std::string result = room_for(hash);
    const int done =
        PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), unsigned_of(salt),
                          static_cast<int>(salt.size()), iterations, algorithm(hash),
                          static_cast<int>(result.size()), unsigned_of(result));
    CHECK(done == 1, "hashing needs nothing that could fail");
    return result;
}

bool equal_in_constant_time(std::string_view a, std::string_view b) {
    return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

bool same_secret(std::string_view a, std::string_view b) {
    return equal_in_constant_time(digest(Hash::sha256, a), digest(Hash::sha256, b));
}

}  // namespace ottla::security
