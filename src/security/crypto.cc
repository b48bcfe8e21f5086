// SPDX-License-Identifier: Apache-2.0
#include "security/crypto.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>

#include "ottla/check.h"

namespace ottla::security {

namespace {

const EVP_MD* algorithm(Hash hash) { return hash == Hash::sha256 ? EVP_sha256() : EVP_sha512(); }

const unsigned char* bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* bytes_of(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string room_for(Hash hash) { return std::string(hash == Hash::sha256 ? 32 : 64, '\0'); }

constexpr std::string_view kAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

constexpr auto kDigits = [] {
    std::array<int8_t, 256> digits{};
    digits.fill(-1);
    for (size_t i = 0; i < kAlphabet.size(); ++i) {
        digits[static_cast<unsigned char>(kAlphabet[i])] = static_cast<int8_t>(i);
    }
    return digits;
}();

}  // namespace

std::string digest(Hash hash, std::string_view data) {
    std::string result = room_for(hash);
    const int done =
        EVP_Digest(data.data(), data.size(), bytes_of(result), nullptr, algorithm(hash), nullptr);
    CHECK(done == 1, "hashing needs nothing that could fail");
    return result;
}

std::string hmac(Hash hash, std::string_view key, std::string_view data) {
    std::string result = room_for(hash);
    const unsigned char* const done =
        HMAC(algorithm(hash), key.data(), static_cast<int>(key.size()), bytes_of(data), data.size(),
             bytes_of(result), nullptr);
    CHECK(done != nullptr, "hashing needs nothing that could fail");
    return result;
}

std::string stretch(Hash hash,
                    std::string_view password,
                    std::string_view salt,
                    int32_t iterations) {
    std::string result = room_for(hash);
    const int done =
        PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes_of(salt),
                          static_cast<int>(salt.size()), iterations, algorithm(hash),
                          static_cast<int>(result.size()), bytes_of(result));
    CHECK(done == 1, "hashing needs nothing that could fail");
    return result;
}

bool equal_in_constant_time(std::string_view a, std::string_view b) {
    return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

bool same_secret(std::string_view a, std::string_view b) {
    return equal_in_constant_time(digest(Hash::sha256, a), digest(Hash::sha256, b));
}

std::string to_base64(std::string_view bytes) {
    std::string text;
    for (size_t at = 0; at < bytes.size(); at += 3) {
        const std::string_view some = bytes.substr(at, 3);
        uint32_t group = 0;
        for (size_t i = 0; i < 3; ++i) {
            group = group << 8 | (i < some.size() ? static_cast<unsigned char>(some[i]) : 0U);
        }
        for (size_t i = 0; i < 4; ++i) {
            text += i <= some.size() ? kAlphabet[group >> (18 - 6 * i) & 63] : '=';
        }
    }
    return text;
}

std::optional<std::string> from_base64(std::string_view text) {
    if (text.size() % 4 != 0) return std::nullopt;
    std::string bytes;
    for (size_t at = 0; at < text.size(); at += 4) {
        const std::string_view four = text.substr(at, 4);
        const bool is_last = at + 4 == text.size();
        const size_t padding = !is_last               ? 0
                               : four.ends_with("==") ? 2
                               : four.ends_with('=')  ? 1
                                                      : 0;
        uint32_t group = 0;
        for (size_t i = 0; i < 4; ++i) {
            const int8_t digit =
                i >= 4 - padding ? int8_t{0} : kDigits[static_cast<unsigned char>(four[i])];
            if (digit < 0) return std::nullopt;
            group = group << 6 | static_cast<uint32_t>(digit);
        }
        for (size_t i = 0; i < 3 - padding; ++i) {
            bytes += static_cast<char>(group >> (16 - 8 * i) & 255);
        }
    }
    return bytes;
}

std::string to_url_base64(std::string_view bytes) {
    std::string text = to_base64(bytes);
    std::ranges::replace(text, '+', '-');
    std::ranges::replace(text, '/', '_');
    std::erase(text, '=');
    return text;
}

std::optional<std::string> from_url_base64(std::string_view text) {
    if (text.find_first_of("+/=") != std::string_view::npos) return std::nullopt;
    std::string usual(text);
    std::ranges::replace(usual, '-', '+');
    std::ranges::replace(usual, '_', '/');
    usual.append((4 - usual.size() % 4) % 4, '=');
    return from_base64(usual);
}

}  // namespace ottla::security
