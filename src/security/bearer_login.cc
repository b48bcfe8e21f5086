// SPDX-License-Identifier: Apache-2.0
#include "security/bearer_login.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.h"
#include "base/java_text.h"
#include "base/json.h"
#include "base/json_writer.h"
#include "security/bearer.h"

namespace ottla::security {

namespace {

/// Everything of ASCII but letters, digits and "-._" as a percent sign and two hexadecimal digits.
std::string escaped(std::string_view text) {
    std::string result;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        const bool stays = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           (c >= '0' && c <= '9') || std::string_view("-._").contains(c) ||
                           byte >= 0x80;
        result += stays ? std::string(1, c) : fmt::format("%{:02X}", byte);
    }
    return result;
}

Result<AccessToken> checked(std::string_view text) {
    if (text.empty() || std::ranges::any_of(text, [](char c) { return c <= ' ' || c > '~'; })) {
        return fail(ErrorCode::malformed, "no valid access token was found");
    }
    return AccessToken{.text = std::string(text),
                       .expires = token_expiry(text).value_or(WallTime{0})};
}

}  // namespace

UrlScheme scheme_of(std::string_view url) {
    const std::string lower = ascii_lower(url);
    if (lower.starts_with("file:")) return UrlScheme::file;
    if (lower.starts_with("http://")) return UrlScheme::http;
    return lower.starts_with("https://") ? UrlScheme::https : UrlScheme::other;
}

std::string path_of_file_url(std::string_view url) {
    url.remove_prefix(url.find(':') + 1);
    if (url.starts_with("//localhost/")) url.remove_prefix(std::string_view("//localhost").size());
    if (url.starts_with("//")) url.remove_prefix(2);
    return std::string(url);
}

std::string token_authorization(const BearerLogin& login) {
    return "Basic " + to_base64(login.client_id + ":" + login.client_secret);
}

std::string token_form(const BearerLogin& login) {
    const std::string grant = "grant_type=client_credentials";
    return login.scope.empty() ? grant : grant + "&scope=" + escaped(login.scope);
}

Result<AccessToken> parse_token_response(std::string_view body, WallTime now) {
    TRY(const Json response, Json::parse(body));
    TRY(AccessToken token, checked(response.text("access_token").value_or("")));
    // Earlier than a connection re-authenticates, so that it gets a new token then.
    token.refresh_at = WallTime{now.value() + (token.expires.value() - now.value()) / 4 * 3};
    return token;
}

Result<AccessToken> parse_token_file(std::string_view content) {
    return checked(content.substr(0, content.find_last_not_of(" \t\r\n") + 1));
}

AccessToken unsecured_token(const BearerLogin& login, WallTime now) {
    constexpr int64_t kLifetimeSeconds = 3600;
    const int64_t seconds = now.value() / 1000;
    JsonWriter claims;
    claims.open('{').key("iat").number(seconds).key("exp").number(seconds + kLifetimeSeconds);
    for (const auto& [name, value] : login.unsecured_claims) claims.key(name).text(value);
    const std::string header = to_url_base64(R"({"alg":"none"})");
    return {.text = header + "." + to_url_base64(claims.close('}').take()) + "."};
}

BearerClient::BearerClient(const BearerLogin& login, std::string_view token)
    : greeting_(fmt::format("n,,\1auth=Bearer {}\1", token)) {
    for (const auto& [name, value] : login.extensions)
        greeting_ += fmt::format("{}={}\1", name, value);
    greeting_ += '\1';
}

Result<std::string> BearerClient::step(std::string_view token) {
    if (!greeting_.empty()) return std::exchange(greeting_, {});
    if (is_rejected_) return wrong_credentials(kBearer);
    is_done_ = token.empty();
    is_rejected_ = !is_done_;
    // A rejection is acknowledged; then the server says why.
    return std::string(is_rejected_ ? "\1" : "");
}

}  // namespace ottla::security
