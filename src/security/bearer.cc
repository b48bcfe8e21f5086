// SPDX-License-Identifier: Apache-2.0
#include "security/bearer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.h"
#include "base/java_text.h"
#include "base/json.h"

namespace ottla::security {

namespace {

constexpr char kBreak = '\x01';

std::unexpected<Error> bad_token(std::string_view why) {
    return fail(ErrorCode::sasl_authentication_failed,
                fmt::format("the token was rejected: {}", why));
}

/// Seconds since 1970, perhaps with a fraction.
std::optional<WallTime> time_at(const Json& claims, std::string_view name) {
    constexpr double kLatest = 1e12;
    const auto seconds = claims.number(name);
    if (!seconds || *seconds < 0) return std::nullopt;
    return WallTime{static_cast<int64_t>(std::min(*seconds, kLatest) * 1000)};
}

bool is_for(const Json& claims, const std::vector<std::string>& audiences) {
    if (audiences.empty()) return true;
    const auto is_ours = [&audiences](const std::string& one) {
        return std::ranges::find(audiences, one) != audiences.end();
    };
    const Json* const claim = claims.find("aud");
    if (claim == nullptr) return false;
    if (claim->kind() == Json::Kind::text) return is_ours(claim->value());
    return std::ranges::any_of(claim->items(), [&is_ours](const Json& one) {
        return one.kind() == Json::Kind::text && is_ours(one.value());
    });
}

struct Greeting {
    std::string acts_for;
    std::string token;
};

/// Empty unless the scheme is Bearer, in any case and with any number of blanks behind it.
std::string_view bearer_token(std::string_view credentials) {
    constexpr std::string_view kScheme = "bearer ";
    if (ascii_lower(credentials.substr(0, kScheme.size())) != kScheme) return {};
    const size_t start = credentials.find_first_not_of(' ', kScheme.size());
    return start == std::string_view::npos ? std::string_view() : credentials.substr(start);
}

/// Extensions may stand beside the token; none is known here.
std::optional<Greeting> parse_greeting(std::string_view message) {
    Greeting greeting;
    const size_t header = message.find(kBreak);
    if (header == std::string_view::npos || !message.starts_with("n,")) return std::nullopt;
    std::string_view acts_for = message.substr(2, header - 2);
    if (!acts_for.ends_with(',')) return std::nullopt;
    acts_for.remove_suffix(1);
    if (acts_for.starts_with("a=")) greeting.acts_for = acts_for.substr(2);
    if (!acts_for.empty() && greeting.acts_for.empty()) return std::nullopt;
    message.remove_prefix(header + 1);
    while (!message.empty() && message.front() != kBreak) {
        const size_t end = message.find(kBreak);
        if (end == std::string_view::npos) return std::nullopt;
        const std::string_view pair = message.substr(0, end);
        message.remove_prefix(end + 1);
        if (pair.starts_with("auth=")) greeting.token = bearer_token(pair.substr(5));
    }
    if (message.size() != 1 || greeting.token.empty()) return std::nullopt;
    return greeting;
}

}  // namespace

Result<TokenUser> check_token(std::string_view token,
                              const WebKeys& keys,
                              const TokenRules& rules,
                              WallTime now) {
    const size_t first = token.find('.');
    const size_t second = first == std::string_view::npos ? first : token.find('.', first + 1);
    if (second == std::string_view::npos) return bad_token("it is not a JWT with three parts");
    // The header is parsed before anything is verified. This leaves room for a certificate chain.
    constexpr size_t kMostHeaderBytes = 16UZ * 1024;
    if (first > kMostHeaderBytes) return bad_token("its header is too long");
    const auto head = from_any_base64(token.substr(0, first));
    const auto body = from_any_base64(token.substr(first + 1, second - first - 1));
    const auto signature = from_any_base64(token.substr(second + 1));
    const auto header = Json::parse(head.value_or(""));
    if (!header || !body || !signature) return bad_token("it is malformed");
    // What has to be understood and is not (RFC 7515, section 4.1.11).
    if (header->find("crit") != nullptr)
        return bad_token(
            "it has a `crit` header, which is not "
            "supported");
    const std::string algorithm = header->text("alg").value_or("");
    if (rules.is_unsecured) {
        if (algorithm != "none" || !signature->empty())
            return bad_token("this listener has no keys to verify it with");
    } else if (!keys.verify(header->text("kid").value_or(""), algorithm, token.substr(0, second),
                            *signature)) {
        return bad_token("its signature does not match any key of the issuer");
    }
    const auto claims = Json::parse(*body);
    if (!claims) return bad_token("it is malformed");
    const int64_t skew =
        std::chrono::duration_cast<std::chrono::milliseconds>(rules.clock_skew).count();
    const auto until = time_at(*claims, "exp");
    auto made = time_at(*claims, "iat");
    if (!made && rules.is_unsecured) made = now;
    if (!until || !made) return bad_token("its `iat` or `exp` claim is missing or invalid");
    if (until->value() + skew <= now.value()) return bad_token("it has expired");
    // As in Kafka, a signed token may come from an issuer whose clock is ahead.
    const WallTime from = time_at(*claims, "nbf").value_or(rules.is_unsecured ? *made : now);
    if (from.value() - skew > now.value()) return bad_token("it is not valid yet");
    if (!rules.issuer.empty() && claims->text("iss") != rules.issuer)
        return bad_token("its `iss` claim does not match sasl.oauthbearer.expected.issuer");
    if (!is_for(*claims, rules.audiences))
        return bad_token("its `aud` claim does not match sasl.oauthbearer.expected.audience");
    std::string name = claims->text(rules.user_claim).value_or("");
    if (!rules.is_unsecured) name = std::string(java_trim(name));
    if (name.empty())
        return bad_token(
            "its subject claim (sasl.oauthbearer.sub.claim.name) is "
            "missing or empty");
    return TokenUser{name, *until};
}

std::optional<WallTime> token_expiry(std::string_view token) {
    token.remove_prefix(token.find('.') + 1);
    const auto claims = Json::parse(from_any_base64(token.substr(0, token.find('.'))).value_or(""));
    return claims ? time_at(*claims, "exp") : std::nullopt;
}

Result<std::string> BearerServer::step(std::string_view token) {
    if (refusal_) return std::unexpected(*refusal_);
    if (is_done()) return wrong_credentials(kBearer);
    const auto greeting = parse_greeting(token);
    if (!greeting) return wrong_credentials(kBearer);
    const WebKeys no_keys;
    auto user = keys_ || rules_.is_unsecured
                    ? check_token(greeting->token, keys_ ? *keys_ : no_keys, rules_, now_)
                    : bad_token("the issuer's keys could not be fetched yet");
    if (user && !greeting->acts_for.empty() && greeting->acts_for != user->name) {
        user = bad_token("its subject differs from the authorization id that the client sent");
    }
    if (!user) {
        refusal_ = user.error();
        return std::string(R"({"status":"invalid_token"})");
    }
    finish(user->name, user->valid_until);
    return std::string();
}

}  // namespace ottla::security
