// SPDX-License-Identifier: Apache-2.0
#include "security/plain.h"

#include <algorithm>

#include "security/crypto.h"

namespace ottla::security {

namespace {

/// Nothing for an empty password, which LDAP takes for an anonymous bind, or for who wants to act for another.
std::optional<PlainCredentials> parse_plain(std::string_view token) {
    if (std::ranges::count(token, '\0') != 2) return std::nullopt;
    const size_t first = token.find('\0');
    const size_t second = token.rfind('\0');
    const std::string_view acts_for = token.substr(0, first);
    const std::string_view user = token.substr(first + 1, second - first - 1);
    const std::string_view password = token.substr(second + 1);
    if (user.empty() || password.empty() || (!acts_for.empty() && acts_for != user))
        return std::nullopt;
    return PlainCredentials{std::string(user), std::string(password)};
}

}  // namespace

std::optional<PlainCredentials> directory_credentials(std::string_view token,
                                                      const PlainUsers& local) {
    constexpr size_t kMostFieldBytes = 255;  // RFC 4616, and what saslauthd reads
    auto given = parse_plain(token);
    if (!given || local.contains(given->user)) return std::nullopt;
    if (std::max(given->user.size(), given->password.size()) > kMostFieldBytes) return std::nullopt;
    for (char& c : given->user) {
        if (c <= ' ' || c > '~') return std::nullopt;
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
    if (local.contains(given->user)) return std::nullopt;
    return given;
}

Result<std::string> PlainServer::step(std::string_view token) {
    const auto given = parse_plain(token);
    if (is_done() || !given) return wrong_credentials(kPlain);
    claim(given->user);
    const auto found = users_.find(given->user);
    const std::string_view expected = found == users_.end() ? "" : std::string_view(found->second);
    // Compared in any case, so that an unknown name takes as long.
    const bool same = same_secret(given->password, expected);
    if (!same || found == users_.end()) return wrong_credentials(kPlain);
    finish(given->user);
    return std::string();
}

Result<std::string> PlainClient::step(std::string_view token) {
    if (is_sent_) {
        is_done_ = token.empty();
        if (is_done_) return std::string();
        return fail(ErrorCode::sasl_authentication_failed,
                    "the server sent an unexpected challenge for PLAIN");
    }
    is_sent_ = true;
    std::string message(1, '\0');
    message += user_;
    message += '\0';
    message += password_;
    return message;
}

}  // namespace ottla::security
