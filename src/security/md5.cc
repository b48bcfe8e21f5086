// SPDX-License-Identifier: Apache-2.0
#include "security/md5.h"

#include <openssl/evp.h>

#include <array>

#include "security/openssl_handles.h"

namespace ottla::security {

namespace {

/// Fetched once, because that takes locks, and longer than hashing a short text.
const EVP_MD* md5_algorithm() {
    // "-fips" selects the default provider, if it is loaded, also on a system in FIPS mode.
    static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", "-fips");
    return algorithm;
}

}  // namespace

struct Md5::State {
    std::unique_ptr<EVP_MD_CTX, Freed<EVP_MD_CTX_free>> context{EVP_MD_CTX_new()};
};

Md5::Md5() : state_(std::make_shared<State>()) {
    if (EVP_DigestInit_ex(state_->context.get(), md5_algorithm(), nullptr) == 1) return;
    ERR_clear_error();
    state_.reset();
}

void Md5::update(std::string_view bytes) {
    if (state_) EVP_DigestUpdate(state_->context.get(), bytes.data(), bytes.size());
}

std::string Md5::finish() {
    std::array<unsigned char, 16> sum{};
    if (!state_ || EVP_DigestFinal_ex(state_->context.get(), sum.data(), nullptr) != 1) return "";
    return {sum.begin(), sum.end()};
}

}  // namespace ottla::security
