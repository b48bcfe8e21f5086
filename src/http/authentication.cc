// SPDX-License-Identifier: Apache-2.0
#include "http/authentication.h"

#include "base/base64.h"
#include "base/java_text.h"

namespace ottla::http {

namespace {

std::optional<std::string> authorization(const Request& request, std::string_view scheme) {
    std::string_view value = request.header("authorization").value_or("");
    if (ascii_lower(take_until(value, ' ')) != scheme || value.empty()) return std::nullopt;
    return std::string(java_trim(value));
}

/// Takes the same time wherever two tokens of one length differ.
bool is_same_token(std::string_view a, std::string_view b) {
    if (a.size() != b.size()) return false;
    volatile int difference = 0;
    for (size_t i = 0; i < a.size(); ++i) difference = difference | (a[i] ^ b[i]);
    return difference == 0;
}

}  // namespace

std::optional<BasicCredentials> basic_credentials(const Request& request) {
    // The console's own scheme. It encodes the user and the password apart, so that a user's name may have a colon.
    if (const auto both = authorization(request, "ottla-password")) {
        std::string_view rest = *both;
        const auto user = from_base64(take_until(rest, ' '));
        const auto password = from_base64(rest);
        if (!user || !password) return std::nullopt;
        return BasicCredentials{*user, *password};
    }
    const auto decoded = from_base64(authorization(request, "basic").value_or(""));
    if (!decoded || !decoded->contains(':')) return std::nullopt;
    std::string_view password = *decoded;
    const std::string_view user = take_until(password, ':');
    return BasicCredentials{std::string(user), std::string(password)};
}

std::optional<std::string> bearer_token(const Request& request) {
    return authorization(request, "bearer");
}

void Sessions::open(const std::string& token, Session session) {
    auto first = by_token_.end();
    auto first_of_user = by_token_.end();
    size_t of_user = 0;
    for (auto at = by_token_.begin(); at != by_token_.end(); ++at) {
        const auto is_before = [&](auto other) {
            return other == by_token_.end() || at->second.expires < other->second.expires;
        };
        if (is_before(first)) first = at;
        if (at->second.user != session.user) continue;
        ++of_user;
        if (is_before(first_of_user)) first_of_user = at;
    }
    if (of_user >= kMaxSessionsPerUser) {
        by_token_.erase(first_of_user);
    } else if (by_token_.size() >= kMaxSessions) {
        by_token_.erase(first);
    }
    by_token_[token] = std::move(session);
}

const Sessions::Session* Sessions::find(const std::string& token, Instant now) const {
    for (const auto& [known, session] : by_token_) {
        if (is_same_token(known, token) && now < session.expires) return &session;
    }
    return nullptr;
}

}  // namespace ottla::http
