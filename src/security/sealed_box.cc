// SPDX-License-Identifier: Apache-2.0
#include "security/sealed_box.h"

#include <openssl/evp.h>

#include <array>
#include <cstdint>
#include <memory>

#include "security/crypto.h"
#include "security/openssl_handles.h"

namespace ottla::security {

namespace {

constexpr size_t kBoxSaltBytes = 16;
constexpr size_t kBoxTagBytes = 16;
constexpr int32_t kBoxIterations = 200'000;

/// Transforms `text` in place. Encryption fills `tag`, and decryption verifies it.
bool run_gcm(bool encrypts,
             std::string_view password,
             std::string_view salt,
             std::string& text,
             std::string& tag) {
    const std::string key = stretch(Hash::sha256, password, salt, kBoxIterations);
    const std::array<unsigned char, 12> nonce{};
    const std::unique_ptr<EVP_CIPHER_CTX, Freed<EVP_CIPHER_CTX_free>> context(EVP_CIPHER_CTX_new());
    const auto move_tag = [&](int how) {
        return EVP_CIPHER_CTX_ctrl(context.get(), how, int{kBoxTagBytes}, tag.data()) == 1;
    };
    auto* const bytes = reinterpret_cast<unsigned char*>(text.data());
    int size = 0;
    return EVP_CipherInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, bytes_of(key), nonce.data(),
                             encrypts ? 1 : 0) == 1 &&
           EVP_CipherUpdate(context.get(), bytes, &size, bytes, static_cast<int>(text.size())) ==
               1 &&
           (encrypts || move_tag(EVP_CTRL_GCM_SET_TAG)) &&
           EVP_CipherFinal_ex(context.get(), bytes + size, &size) == 1 &&
           (!encrypts || move_tag(EVP_CTRL_GCM_GET_TAG));
}

}  // namespace

std::string seal(std::string_view password, const Uuid& salt, std::string_view plain) {
    const std::string salt_bytes(salt.bytes.begin(), salt.bytes.end());
    std::string text(plain);
    std::string tag(kBoxTagBytes, '\0');
    const bool is_done = run_gcm(true, password, salt_bytes, text, tag);
    CHECK(is_done, "encryption needs nothing that could fail");
    return salt_bytes + text + tag;
}

std::optional<std::string> unseal(std::string_view password, std::string_view box) {
    if (box.size() < kBoxSaltBytes + kBoxTagBytes) return std::nullopt;
    std::string text(box.substr(kBoxSaltBytes, box.size() - kBoxSaltBytes - kBoxTagBytes));
    std::string tag(box.substr(box.size() - kBoxTagBytes));
    if (run_gcm(false, password, box.substr(0, kBoxSaltBytes), text, tag)) return text;
    ERR_clear_error();
    return std::nullopt;
}

}  // namespace ottla::security
