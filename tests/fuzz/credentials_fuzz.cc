// SPDX-License-Identifier: Apache-2.0
// What strangers and mounted files say about who somebody is. The first byte chooses the reader: SASL tokens, login
// configurations, key stores, mapping rules, keys and tokens of issuers, ACLs and their filters.
// Nothing random is ever let in.
#include "base/base64.h"
#include "security/acl.h"
#include "security/bearer.h"
#include "security/bearer_login.h"
#include "security/host_pattern.h"
#include "security/jaas.h"
#include "security/jks.h"
#include "security/key_store.h"
#include "security/login_config.h"
#include "security/plain.h"
#include "security/principal_rules.h"
#include "security/scram.h"
#include "tests/fuzz/fuzzers.h"
#include "tests/unit/security/tokens.h"

#include "ottla/buffer.h"
#include "ottla/check.h"

namespace ottla {
namespace {

constexpr WallTime kNow{1'800'001'000'000};

class OneUser final : public security::ScramUsers {
public:
    [[nodiscard]] std::optional<security::ScramCredential> find(
        security::ScramMechanism, std::string_view user) const override {
        if (user != "user") return std::nullopt;
        return security::ScramCredential{"salt", std::string(32, 'k'), std::string(32, 's'), 4096};
    }
    [[nodiscard]] std::string secret() const override { return "secret"; }
};

/// Each line is a token.
void authenticate(security::SaslServer& server, std::string_view lines) {
    while (!lines.empty()) {
        const size_t end = std::min(lines.find('\n'), lines.size());
        if (!server.step(lines.substr(0, end))) return;
        CHECK(!server.is_done(), "nobody guesses a key of 32 bytes");
        lines.remove_prefix(std::min(end + 1, lines.size()));
    }
}

std::string take_line(std::string_view& lines) {
    const std::string line(lines.substr(0, lines.find('\n')));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    return line;
}

void read_logins(std::string_view text) {
    const auto module = security::parse_jaas_entry(text);
    if (!module) return;
    (void)security::read_login(*module, Settings(), "", security::kGssapi);
    const auto login = security::read_login(*module, Settings(), "", security::kBearer);
    if (login) (void)security::unsecured_token(*login->bearer, kNow);
}

/// A rule, then a principal.
void map_kerberos_name(std::string_view lines) {
    const auto rules =
        security::KerberosRules::parse(std::vector<std::string>{take_line(lines), "DEFAULT"});
    if (!rules) return;
    const auto user = rules->apply(std::string(lines), "R");
    CHECK(!user || (!user->empty() && !user->contains('@') && !user->contains('/')),
          "a user has a simple name");
}

/// Unsigned, since mutations never get past a signature.
void check_claims(std::string_view claims) {
    const std::string token =
        to_url_base64(R"({"alg":"none"})") + "." + to_url_base64(claims) + ".";
    const auto user =
        security::check_token(token, {}, {.audiences = {"a"}, .is_unsecured = true}, kNow);
    CHECK(!user || (user->valid_until > kNow && user->valid_until == security::token_expiry(token)),
          "a token that is taken has not expired");
    CHECK(!security::check_token(token, {}, {}, kNow), "by default a token needs a signature");
}

/// Four numbers as the wire has them, then name, principal and host on a line each.
security::Acl take_acl(std::string_view& lines) {
    std::string numbers = take_line(lines);
    numbers.resize(4);
    return {static_cast<security::ResourceType>(numbers[0]),
            take_line(lines),
            static_cast<security::PatternType>(numbers[1]),
            take_line(lines),
            take_line(lines),
            static_cast<security::Operation>(numbers[2]),
            static_cast<security::Effect>(numbers[3])};
}

security::AclFilter filter_of(const security::Acl& acl) {
    const auto any_if_empty = [](const std::string& text) {
        return text.empty() ? std::nullopt : std::optional(text);
    };
    return {
        acl.resource,           any_if_empty(acl.name), acl.pattern, any_if_empty(acl.principal),
        any_if_empty(acl.host), acl.operation,          acl.effect};
}

/// A rule, then a filter.
void filter_acl(std::string_view lines) {
    const security::Acl acl = take_acl(lines);
    const security::AclFilter filter = filter_of(take_acl(lines));
    (void)security::to_string(acl);
    (void)security::is_range(acl.host);
    (void)security::HostPattern(acl.host, security::Ranges::read)
        .covers(filter.host.value_or("::1"));
    if (!security::check_new(acl)) return;
    CHECK(security::check(filter_of(acl)) && filter_of(acl).matches(acl),
          "every rule can be deleted again");
    if (!security::check(filter) || !filter.matches(acl)) return;
    CHECK(filter.principal.value_or(acl.principal) == acl.principal,
          "a filter takes no rule of another principal");
}

void answer_server(std::string_view lines) {
    security::ScramClient client(security::ScramMechanism::sha256, {"", "user", "password"},
                                 "nonce");
    (void)client.step("");
    if (client.step(take_line(lines))) (void)client.step(lines);
    CHECK(!client.is_done(), "nobody guesses the server's signature");
}

}  // namespace

void fuzz_credentials(std::span<const std::byte> input) {
    if (input.empty()) return;
    const std::string_view text = as_text(input.subspan(1));
    switch (std::to_integer<int>(input.front()) % 16) {
        case 0: {
            const OneUser users;
            security::ScramServer server(security::ScramMechanism::sha256, users, "nonce");
            authenticate(server, text);
            break;
        }
        case 1: {
            const security::PlainUsers users = {
                {"user", security::digest(security::Hash::sha256, "password")}};
            (void)security::directory_credentials(text, users);
            security::PlainServer server(users);
            authenticate(server, text);
            break;
        }
        case 2: (void)security::parse_jaas_file(text); break;
        case 3: read_logins(text); break;
        case 4: (void)security::parse_jks(text, ""); break;
        case 5: {
            const auto rules = security::PrincipalRules::parse(text);
            if (rules) (void)rules->apply("CN=user,OU=Ottla,O=x,C=SE");
            break;
        }
        case 6: {
            const auto keys =
                std::make_shared<const security::WebKeys>(*security::WebKeys::parse(test::kKeys));
            const security::TokenRules rules{.audiences = {"nobody"}, .issuer = {}};
            security::BearerServer server(keys, rules, kNow);
            authenticate(server, text);
            break;
        }
        case 7: (void)security::WebKeys::parse(text); break;
        case 9: (void)security::read_trusted(text, ""); break;
        case 10: map_kerberos_name(text); break;
        case 11: check_claims(text); break;
        case 12: filter_acl(text); break;
        case 13: answer_server(text); break;
        case 14: (void)security::parse_token_response(text, kNow); break;
        default: (void)security::read_own_key(text, {"store-pass", {}});
    }
}

}  // namespace ottla
