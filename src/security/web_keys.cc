// SPDX-License-Identifier: Apache-2.0
#include "security/web_keys.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>

#include "base/base64.h"
#include "base/java_text.h"
#include "base/json.h"
#include "security/openssl_handles.h"

namespace ottla::security {

namespace {

using PublicKey = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, Freed<EVP_PKEY_CTX_free>>;
using Number = std::unique_ptr<BIGNUM, Freed<BN_free>>;
using Builder = std::unique_ptr<OSSL_PARAM_BLD, Freed<OSSL_PARAM_BLD_free>>;
using Parameters = std::unique_ptr<OSSL_PARAM, Freed<OSSL_PARAM_free>>;

struct Curve {
    std::string_view name;
    std::string_view algorithm;
    size_t bytes;  // of a coordinate
};
constexpr Curve kCurves[] = {
    {"P-256", "ES256", 32}, {"P-384", "ES384", 48}, {"P-521", "ES512", 66}};

Number number_of(std::string_view bytes) {
    return Number(BN_bin2bn(bytes_of(bytes), static_cast<int>(bytes.size()), nullptr));
}

PublicKey build(const char* kind, const Builder& builder) {
    const Parameters parameters(OSSL_PARAM_BLD_to_param(builder.get()));
    const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, kind, nullptr));
    EVP_PKEY* made = nullptr;
    if (parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1) {
        EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters.get());
    }
    ERR_clear_error();
    return PublicKey(made);
}

std::string bytes_at(const Json& key, std::string_view name) {
    return from_any_base64(key.text(name).value_or("")).value_or("");
}

PublicKey rsa_key(const Json& key) {
    constexpr int kLeastBits = 2048;
    const Number modulus = number_of(bytes_at(key, "n"));
    const Number exponent = number_of(bytes_at(key, "e"));
    if (BN_num_bits(modulus.get()) < kLeastBits) return nullptr;
    const Builder builder(OSSL_PARAM_BLD_new());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
    return build("RSA", builder);
}

/// Some issuers drop leading zeros, or add one as a sign. Kafka reads the number.
std::string coordinate(const Json& key, std::string_view name, const Curve& curve) {
    std::string bytes = bytes_at(key, name);
    bytes.erase(0, bytes.find_first_not_of('\0'));
    if (bytes.size() < curve.bytes) bytes.insert(0, curve.bytes - bytes.size(), '\0');
    return bytes;
}

PublicKey edwards_key(const Json& key, const std::string& curve) {
    const std::string x = bytes_at(key, "x");
    PublicKey made(
        EVP_PKEY_new_raw_public_key_ex(nullptr, curve.c_str(), nullptr, bytes_of(x), x.size()));
    ERR_clear_error();
    return made;
}

PublicKey elliptic_key(const Json& key, const Curve& curve) {
    const std::string x = coordinate(key, "x", curve);
    const std::string y = coordinate(key, "y", curve);
    if (x.size() != curve.bytes || y.size() != curve.bytes) return nullptr;
    const std::string point = '\x04' + x + y;
    const Builder builder(OSSL_PARAM_BLD_new());
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.name.data(),
                                    curve.name.size());
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                     point.size());
    return build("EC", builder);
}

const EVP_MD* digest_of(std::string_view algorithm) {
    if (algorithm == "EdDSA") return nullptr;
    if (algorithm.ends_with("256")) return EVP_sha256();
    return algorithm.ends_with("384") ? EVP_sha384() : EVP_sha512();
}

/// Tokens carry the two numbers as they are, OpenSSL wants them wrapped.
std::string wrapped(std::string_view signature) {
    const size_t half = signature.size() / 2;
    const std::unique_ptr<ECDSA_SIG, Freed<ECDSA_SIG_free>> both(ECDSA_SIG_new());
    ECDSA_SIG_set0(both.get(), number_of(signature.substr(0, half)).release(),
                   number_of(signature.substr(half)).release());
    unsigned char* bytes = nullptr;
    const int size = i2d_ECDSA_SIG(both.get(), &bytes);
    std::string text(reinterpret_cast<const char*>(bytes), static_cast<size_t>(std::max(size, 0)));
    OPENSSL_free(bytes);
    return text;
}

}  // namespace

struct WebKeys::Key {
    std::string id;
    std::string algorithm;  // the only one; empty: every one of RSA, whatever `alg` says, as in Kafka
    size_t signature_bytes = 0;
    PublicKey key;

    static std::shared_ptr<const Key> make(const Json& json) {
        if (json.text("use").value_or("sig") != "sig") return nullptr;
        auto made = std::make_shared<Key>();
        made->id = json.text("kid").value_or("");
        const std::string kind = json.text("kty").value_or("");
        if (kind == "RSA") {
            made->key = rsa_key(json);
            if (made->key)
                made->signature_bytes = static_cast<size_t>(EVP_PKEY_get_size(made->key.get()));
        }
        const std::string curve_name = json.text("crv").value_or("");
        if (kind == "OKP" && (curve_name == "Ed25519" || curve_name == "Ed448")) {
            made->key = edwards_key(json, curve_name);
            made->algorithm = "EdDSA";
            made->signature_bytes = curve_name == "Ed25519" ? 64 : 114;
        }
        const auto* const curve = std::ranges::find(kCurves, curve_name, &Curve::name);
        if (kind == "EC" && curve != std::end(kCurves)) {
            made->key = elliptic_key(json, *curve);
            made->algorithm = curve->algorithm;
            made->signature_bytes = 2 * curve->bytes;
        }
        return made->key ? made : nullptr;
    }
    [[nodiscard]] bool serves(std::string_view wanted) const {
        constexpr std::string_view kRsa[] = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"};
        if (!algorithm.empty() && algorithm != wanted) return false;
        const bool is_rsa = std::ranges::find(kRsa, wanted) != std::end(kRsa);
        return is_rsa == (EVP_PKEY_is_a(key.get(), "RSA") == 1);
    }
    [[nodiscard]] bool verify(std::string_view wanted,
                              std::string_view data,
                              std::string_view signature) const {
        if (!serves(wanted) || signature.size() != signature_bytes) return false;
        const std::unique_ptr<EVP_MD_CTX, Freed<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
        EVP_PKEY_CTX* options = nullptr;
        bool is_right = EVP_DigestVerifyInit(context.get(), &options, digest_of(wanted), nullptr,
                                             key.get()) == 1;
        if (is_right && wanted.starts_with("PS")) {
            is_right = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1 &&
                       EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1;
        }
        const std::string proof =
            wanted.starts_with("ES") ? wrapped(signature) : std::string(signature);
        is_right = is_right && EVP_DigestVerify(context.get(), bytes_of(proof), proof.size(),
                                                bytes_of(data), data.size()) == 1;
        ERR_clear_error();
        return is_right;
    }
};

Result<WebKeys> WebKeys::parse(std::string_view text) {
    TRY(const Json json, Json::parse(without_byte_order_mark(text)));
    const Json* const keys = json.find("keys");
    if (keys == nullptr) return fail(ErrorCode::malformed, "the key set has no \"keys\" member");
    WebKeys made;
    for (const Json& one : keys->items()) {
        if (auto key = Key::make(one)) made.keys_.push_back(std::move(key));
    }
    if (made.keys_.empty())
        return fail(ErrorCode::invalid_config,
                    "the key set has no signing key of a supported type: RSA with at least 2048 "
                    "bits, P-256, P-384, P-521, Ed25519 or Ed448");
    return made;
}

bool WebKeys::has(std::string_view id) const {
    return std::ranges::any_of(keys_, [id](const auto& key) { return key->id == id; });
}

bool WebKeys::verify(std::string_view id,
                     std::string_view algorithm,
                     std::string_view data,
                     std::string_view signature) const {
    return std::ranges::any_of(keys_, [&](const auto& key) {
        return (id.empty() || key->id == id) && key->verify(algorithm, data, signature);
    });
}

}  // namespace ottla::security
