// SPDX-License-Identifier: Apache-2.0
// The host's OpenSSL configuration can withhold a hash, as FIPS mode does with MD5. This is checked before the
// first use, so that hashing itself needs no error path.
// pure
#pragma once

#include <openssl/err.h>
#include <openssl/evp.h>

#include <string>

#include "ottla/result.h"

namespace ottla::security {

/// `name` is OpenSSL's, such as "SHA2-256". Fails with invalid_config.
inline Status check_hash_support(const char* name) {
    EVP_MD* const hash = EVP_MD_fetch(nullptr, name, nullptr);
    const bool is_supported = hash != nullptr;
    EVP_MD_free(hash);
    if (is_supported) return {};
    ERR_clear_error();
    return fail(ErrorCode::invalid_config,
                "OpenSSL does not provide " + std::string(name) +
                    "; check the providers in its configuration (OPENSSL_CONF)");
}

}  // namespace ottla::security
