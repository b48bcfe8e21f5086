// SPDX-License-Identifier: Apache-2.0
// From the name in a client's certificate to its principal, by ssl.principal.mapping.rules (KIP-371):
//
//   RULE:^CN=(.*?),OU=Sales.*$/$1/L, DEFAULT      "CN=Alice,OU=Sales,O=x" -> "alice", others as they are
//
// The first rule whose pattern covers the whole name applies; L and U make the result small or capital. Patterns and
// replacements are Java's (java_regex.h).
//
// From a Kerberos principal to its user, by sasl.kerberos.principal.to.local.rules:
//
//   RULE:[2:$1@$0](.*@EXAMPLE.COM)s/@.*//L         "App/host@EXAMPLE.COM" -> "app"
//   DEFAULT                                        the first component, in the default realm only
//
// [components:format] makes a text of the realm ($0) and the components; the optional (pattern) has to cover it; the
// optional s/from/to/[g] rewrites it. pure
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::security {

class PrincipalRules {
public:
    /// invalid_config names what cannot be read.
    static Result<PrincipalRules> parse(std::string_view text);

    /// sasl_authentication_failed when no rule applies: such a client is nobody.
    [[nodiscard]] Result<std::string> apply(const std::string& distinguished_name) const;

private:
    struct Rule;
    std::vector<std::shared_ptr<const Rule>> rules_;  // null: DEFAULT
};

class KerberosRules {
public:
    /// invalid_config names the rule that cannot be read.
    static Result<KerberosRules> parse(std::span<const std::string> rules);

    /// sasl_authentication_failed when no rule applies, or the result is empty or has '/' or '@' in it.
    [[nodiscard]] Result<std::string> apply(const std::string& principal,
                                            std::string_view default_realm) const;

private:
    struct Rule;
    std::vector<std::shared_ptr<const Rule>> rules_;  // null: DEFAULT
};

}  // namespace ottla::security
