// SPDX-License-Identifier: Apache-2.0
#include "security/scram.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "base/numbers.h"
#include "ottla/check.h"

namespace ottla::security {

namespace {

constexpr std::string_view kBase36 = "0123456789abcdefghijklmnopqrstuvwxyz";
/// The first message is kept and its nonce is sent back.
constexpr size_t kMostMessageBytes = 4096;

/// Attributes "x=value" between commas, in the order that the RFC prescribes.
class Attributes {
public:
    explicit Attributes(std::string_view text) : rest_(text) {}

    /// Nothing unless the next attribute has that name.
    std::optional<std::string_view> take(char name) {
        if (rest_.size() < 2 || rest_[0] != name || rest_[1] != '=') return std::nullopt;
        const size_t comma = std::min(rest_.find(','), rest_.size());
        const std::string_view value = rest_.substr(2, comma - 2);
        rest_.remove_prefix(std::min(comma + 1, rest_.size()));
        return value;
    }
    /// Whether the extension that begins with `key` is among those that are left, and true.
    [[nodiscard]] bool is_true(std::string_view key) const {
        constexpr std::string_view kTrue = "true";
        const auto lower = [](char c) { return static_cast<char>(c | 0x20); };
        for (std::string_view rest = rest_; !rest.empty();) {
            const size_t comma = std::min(rest.find(','), rest.size());
            const std::string_view one = rest.substr(0, comma);
            // Java reads "true" in any case.
            if (one.starts_with(key) && std::ranges::equal(one.substr(key.size()), kTrue, {}, lower))
                return true;
            rest.remove_prefix(std::min(comma + 1, rest.size()));
        }
        return false;
    }

private:
    std::string_view rest_;
};

/// Commas and equals signs of names are escaped.
std::string sasl_name(std::string_view name) {
    std::string text;
    for (const char c : name) {
        if (c == ',') {
            text += "=2C";
        } else if (c == '=') {
            text += "=3D";
        } else {
            text += c;
        }
    }
    return text;
}

std::optional<std::string> unescaped(std::string_view text) {
    std::string name;
    for (size_t at = 0; at < text.size(); ++at) {
        if (text[at] != '=') {
            name += text[at];
            continue;
        }
        const std::string_view code = text.substr(at, 3);
        if (code != "=2C" && code != "=3D") return std::nullopt;
        name += code == "=2C" ? ',' : '=';
        at += 2;
    }
    return name;
}

std::string exclusive_or(std::string_view a, std::string_view b) {
    CHECK(a.size() == b.size(), "both are as long as the hash");
    std::string result(a);
    for (size_t i = 0; i < a.size(); ++i) result[i] = static_cast<char>(a[i] ^ b[i]);
    return result;
}

/// "n,," or with an authorization id; nothing for a client that insists on channel binding.
std::optional<size_t> header_length(std::string_view token) {
    if (!token.starts_with("n,") && !token.starts_with("y,")) return std::nullopt;
    const size_t comma = token.find(',', 2);
    if (comma == std::string_view::npos) return std::nullopt;
    return comma + 1;
}

}  // namespace

std::string_view name_of(ScramMechanism mechanism) {
    return mechanism == ScramMechanism::sha256 ? kScramSha256 : kScramSha512;
}

std::optional<ScramMechanism> scram_mechanism_named(std::string_view name) {
    if (name == kScramSha256) return ScramMechanism::sha256;
    if (name == kScramSha512) return ScramMechanism::sha512;
    return std::nullopt;
}

Hash hash_of(ScramMechanism mechanism) {
    return mechanism == ScramMechanism::sha256 ? Hash::sha256 : Hash::sha512;
}

ScramCredential credential_of(ScramMechanism mechanism,
                              std::string_view salted_password,
                              std::string salt,
                              int32_t iterations) {
    const Hash hash = hash_of(mechanism);
    return {std::move(salt), digest(hash, hmac(hash, salted_password, "Client Key")),
            hmac(hash, salted_password, "Server Key"), iterations};
}

std::string make_salt(std::string_view entropy) {
    std::string number = digest(Hash::sha256, entropy).substr(0, 17);
    number[0] &= 3;
    std::string salt;
    while (number.find_first_not_of('\0') != std::string::npos) {
        size_t rest = 0;
        for (char& byte : number) {
            rest = rest * 256 + static_cast<unsigned char>(byte);
            byte = static_cast<char>(rest / kBase36.size());
            rest %= kBase36.size();
        }
        salt.insert(salt.begin(), kBase36[rest]);
    }
    return salt;
}

ScramCredential make_credential(ScramMechanism mechanism,
                                std::string_view password,
                                std::string salt,
                                int32_t iterations) {
    const std::string salted = stretch(hash_of(mechanism), password, salt, iterations);
    return credential_of(mechanism, salted, std::move(salt), iterations);
}

ScramServer::ScramServer(ScramMechanism mechanism, const ScramUsers& users, std::string nonce)
    : mechanism_(mechanism), users_(users), nonce_(std::move(nonce)) {}

std::unexpected<Error> ScramServer::refuse() const {
    return wrong_credentials(name_of(mechanism_));
}

Result<std::string> ScramServer::step(std::string_view token) {
    if (is_done() || token.size() > kMostMessageBytes) return refuse();
    return so_far_.empty() ? begin(token) : end(token);
}

Result<std::string> ScramServer::begin(std::string_view token) {
    const auto header = header_length(token);
    if (!header) return refuse();
    const std::string_view bare = token.substr(*header);
    Attributes attributes(bare);
    const auto name = attributes.take('n');
    const auto nonce = attributes.take('r');
    const auto user = name ? unescaped(*name) : std::nullopt;
    // Extensions may follow.
    if (!user || !nonce || nonce->empty()) return refuse();
    // Whoever asks to act for somebody else is that somebody, or nobody.
    const std::string_view acts_for = token.substr(2, *header - 3);
    if (!acts_for.empty() && acts_for != "a=" + std::string(*name)) return refuse();
    name_ = *user;
    claim(name_);
    look_up(attributes.is_true("tokenauth="));
    nonce_ = std::string(*nonce) + nonce_;
    const std::string answer =
        fmt::format("r={},s={},i={}", nonce_, to_base64(credential_.salt), credential_.iterations);
    so_far_ = fmt::format("{},{}", bare, answer);
    return answer;
}

ScramCredential ScramServer::decoy(bool by_token) const {
    const std::string of_name = hmac(Hash::sha256, users_.secret(), name_);
    const std::string entropy =
        hmac(Hash::sha512, of_name, fmt::format("{} {}", name_of(mechanism_), by_token));
    ScramCredential made{make_salt(entropy),
                         std::string(digest(hash_of(mechanism_), "").size(), '\0'),
                         {},
                         kLeastIterations};
    const auto model =
        by_token ? std::nullopt : users_.sample(mechanism_, static_cast<unsigned char>(of_name[0]));
    if (!model) return made;
    made.iterations = model->iterations;
    // Clients other than Java's draw plain bytes.
    if (model->salt.find_first_not_of(kBase36) != std::string::npos)
        made.salt = entropy.substr(0, model->salt.size());
    return made;
}

void ScramServer::look_up(bool by_token) {
    credential_ = decoy(by_token);  // For known users too, so that both take as long.
    auto holder = by_token ? users_.find_token(mechanism_, name_) : std::nullopt;
    auto found = by_token ? std::nullopt : users_.find(mechanism_, name_);
    exists_ = holder || found;
    if (holder) {
        credential_ = std::move(holder->credential);
        name_ = std::move(holder->owner);
        valid_until_ = holder->valid_until;
    } else if (found) {
        credential_ = *std::move(found);
    }
}

Result<std::string> ScramServer::end(std::string_view token) {
    const size_t last = token.rfind(",p=");
    if (last == std::string_view::npos) return refuse();
    Attributes attributes(token);
    const auto binding = attributes.take('c');
    const auto nonce = attributes.take('r');
    const auto proof = from_base64(token.substr(last + 3));
    // librdkafka before 2.8 writes its own part of it twice, which older Kafka accepts.
    // Kafka does not compare `c=` with the header. That is safe, as no channel binding is offered.
    const bool repeats = binding && from_base64(*binding) && nonce && nonce->ends_with(nonce_);
    const Hash hash = hash_of(mechanism_);
    const size_t size = digest(hash, "").size();
    if (!repeats || !proof || proof->size() != size) return refuse();
    const std::string all = fmt::format("{},{}", so_far_, token.substr(0, last));
    const std::string signature = hmac(hash, credential_.stored_key, all);
    const std::string key = exclusive_or(*proof, signature);
    if (!equal_in_constant_time(digest(hash, key), credential_.stored_key) || !exists_)
        return refuse();
    finish(name_, valid_until_);
    return "v=" + to_base64(hmac(hash, credential_.server_key, all));
}

ScramClient::ScramClient(ScramMechanism mechanism, SaslIdentity identity, std::string nonce)
    : mechanism_(mechanism), identity_(std::move(identity)), nonce_(std::move(nonce)) {}

Result<std::string> ScramClient::step(std::string_view token) {
    if (first_.empty()) {
        first_ = fmt::format("n={},r={}{}", sasl_name(identity_.user), nonce_,
                             identity_.by_token ? ",tokenauth=true" : "");
        return "n,," + first_;
    }
    if (expected_.empty()) return prove(token);
    if (is_done_ || !equal_in_constant_time(token, expected_)) {
        return fail(ErrorCode::sasl_authentication_failed,
                    "the server's SCRAM signature is invalid, so the server could not be "
                    "authenticated");
    }
    is_done_ = true;
    return std::string();
}

Result<std::string> ScramClient::prove(std::string_view token) {
    Attributes attributes(token);
    const auto nonce = attributes.take('r');
    const auto encoded = attributes.take('s');
    const auto count = attributes.take('i');
    const auto salt = encoded ? from_base64(*encoded) : std::nullopt;
    const auto iterations = count ? whole_number<int32_t>(*count) : std::nullopt;
    // An endless count would keep us busy for ever.
    const bool is_sane = iterations && *iterations >= kLeastIterations && *iterations <= 1'000'000;
    if (!nonce || !nonce->starts_with(nonce_) || nonce->size() == nonce_.size() || !salt ||
        !is_sane) {
        return fail(ErrorCode::sasl_authentication_failed,
                    "the server's SCRAM challenge is invalid");
    }
    const Hash hash = hash_of(mechanism_);
    const std::string salted = stretch(hash, identity_.password, *salt, *iterations);
    const std::string client_key = hmac(hash, salted, "Client Key");
    const std::string end = fmt::format("c=biws,r={}", *nonce);
    const std::string all = fmt::format("{},{},{}", first_, token, end);
    const std::string signature = hmac(hash, digest(hash, client_key), all);
    expected_ = "v=" + to_base64(hmac(hash, hmac(hash, salted, "Server Key"), all));
    return fmt::format("{},p={}", end, to_base64(exclusive_or(client_key, signature)));
}

}  // namespace ottla::security
