// SPDX-License-Identifier: Apache-2.0
#include "security/jks.h"

#include <openssl/evp.h>
#include <openssl/pkcs12.h>

#include <algorithm>

#include "ottla/check.h"
#include "security/crypto.h"
#include "security/hash_support.h"
#include "security/openssl_handles.h"

namespace ottla::security {

namespace {

constexpr std::string_view kMagic("\xfe\xed\xfe\xed", 4);
constexpr std::string_view kJceksMagic("\xce\xce\xce\xce", 4);
constexpr size_t kDigest = 20;

std::unexpected<Error> bad_jks(std::string_view why) {
    return fail(ErrorCode::invalid_config, std::string(why));
}

std::string digest_with(const EVP_MD* hash, std::string_view data) {
    std::string result(static_cast<size_t>(EVP_MD_get_size(hash)), '\0');
    const int done =
        EVP_Digest(data.data(), data.size(), reinterpret_cast<unsigned char*>(result.data()),
                   nullptr, hash, nullptr);
    CHECK(done == 1, "hashing needs nothing that could fail");
    return result;
}

std::string sha1(std::string_view data) { return digest_with(EVP_sha1(), data); }

/// As Java hashes it: UTF-16, big-endian.
std::string wide(std::string_view password) {
    const std::string terminated(password);
    int size = 0;
    unsigned char* const units = OPENSSL_utf82uni(terminated.c_str(), -1, nullptr, &size);
    std::string text = units == nullptr ? "" : std::string(units, units + size - 2);
    OPENSSL_free(units);
    return text;
}

/// Reads fields in order; after the first that is not wholly there everything is empty.
class Fields {
public:
    explicit Fields(std::string_view bytes) : rest_(bytes) {}

    uint64_t number(size_t size) {
        uint64_t value = 0;
        for (const char c : take(size)) value = value << 8 | static_cast<unsigned char>(c);
        return value;
    }
    std::string_view take(size_t size) {
        if (size > rest_.size()) {
            is_torn_ = true;
            rest_ = {};
            return {};
        }
        const std::string_view field = rest_.substr(0, size);
        rest_.remove_prefix(size);
        return field;
    }
    std::string_view text() { return take(number(2)); }
    [[nodiscard]] bool is_torn() const { return is_torn_; }

private:
    std::string_view rest_;
    bool is_torn_ = false;
};

std::string read_certificate(Fields& fields, bool is_typed) {
    if (is_typed) fields.text();
    return std::string(fields.take(fields.number(4)));
}

}  // namespace

bool is_jks(std::string_view bytes) {
    return bytes.starts_with(kMagic) || bytes.starts_with(kJceksMagic);
}

Result<StoreEntries> parse_jks(std::string_view bytes, std::string_view password) {
    if (!is_jks(bytes) || bytes.size() < kMagic.size() + kDigest) return bad_jks("not a JKS store");
    TRY_STATUS(check_hash_support("SHA1"));
    const std::string_view content = bytes.substr(0, bytes.size() - kDigest);
    const std::string expected = sha1(wide(password) + "Mighty Aphrodite" + std::string(content));
    const bool is_whole = equal_in_constant_time(expected, bytes.substr(content.size()));
    if (!password.empty() && !is_whole) {
        return bad_jks("the store password is incorrect, or the store is corrupt");
    }
    Fields fields(content.substr(kMagic.size()));
    const uint64_t version = fields.number(4);
    if (version != 1 && version != 2) return bad_jks("unsupported JKS version");
    StoreEntries store;
    for (uint64_t left = fields.number(4); left > 0 && !fields.is_torn(); --left) {
        const uint64_t tag = fields.number(4);
        const std::string alias(fields.text());
        fields.number(8);
        if (tag == 2) {
            store.trusted.push_back(read_certificate(fields, version == 2));
            continue;
        }
        if (tag == 3)
            return bad_jks(
                "the store has a secret key entry, which is not supported: delete "
                "that entry");
        if (tag != 1) return bad_jks("the JKS store has an entry of an unknown type");
        StoreEntries::Key key{alias, std::string(fields.take(fields.number(4))), {}};
        for (uint64_t more = fields.number(4); more > 0 && !fields.is_torn(); --more) {
            key.certificates.push_back(read_certificate(fields, version == 2));
        }
        store.keys.push_back(std::move(key));
    }
    if (fields.is_torn()) return bad_jks("the JKS store is truncated");
    return store;
}

std::optional<std::string> unseal_jks_key(std::string_view sealed, std::string_view password) {
    if (sealed.size() < 2 * kDigest) return std::nullopt;
    const std::string secret = wide(password);
    std::string block(sealed.substr(0, kDigest));
    std::string key(sealed.substr(kDigest, sealed.size() - 2 * kDigest));
    for (size_t at = 0; at < key.size(); ++at) {
        if (at % kDigest == 0) block = sha1(secret + block);
        key[at] = static_cast<char>(key[at] ^ block[at % kDigest]);
    }
    const bool is_right =
        equal_in_constant_time(sha1(secret + key), sealed.substr(sealed.size() - kDigest));
    return is_right ? std::optional(std::move(key)) : std::nullopt;
}

std::optional<std::string> unseal_jceks_key(std::string_view sealed,
                                            std::string_view password,
                                            std::string salt,
                                            int64_t iterations) {
    constexpr size_t kHalf = 4;
    constexpr size_t kKeyBytes = 24;
    constexpr int64_t kMaxIterations = 5'000'000;  // Java's
    if (salt.size() != 2 * kHalf || iterations < 1 || iterations > kMaxIterations) return std::nullopt;
    if (salt.starts_with(salt.substr(kHalf))) std::reverse(salt.begin(), salt.begin() + kHalf);
    if (!check_hash_support("MD5")) return std::nullopt;
    std::string secret;  // the key, then the IV
    for (std::string half : {salt.substr(0, kHalf), salt.substr(kHalf)}) {
        for (int64_t i = 0; i < iterations; ++i)
            half = digest_with(EVP_md5(), half.append(password));
        secret += half;
    }
    const std::unique_ptr<EVP_CIPHER_CTX, Freed<EVP_CIPHER_CTX_free>> cipher(EVP_CIPHER_CTX_new());
    std::string key(sealed.size() + EVP_MAX_BLOCK_LENGTH, '\0');
    auto* const out = reinterpret_cast<unsigned char*>(key.data());
    int size = 0;
    int last = 0;
    if (EVP_DecryptInit(cipher.get(), EVP_des_ede3_cbc(), bytes_of(secret),
                        bytes_of(secret) + kKeyBytes) != 1 ||
        EVP_DecryptUpdate(cipher.get(), out, &size, bytes_of(sealed),
                          static_cast<int>(sealed.size())) != 1 ||
        EVP_DecryptFinal(cipher.get(), out + size, &last) != 1) {
        return std::nullopt;
    }
    return key.substr(0, static_cast<size_t>(size + last));
}

}  // namespace ottla::security
