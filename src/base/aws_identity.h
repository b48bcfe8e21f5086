// SPDX-License-Identifier: Apache-2.0
// Who a login to Amazon MSK is, and the keys with which it signs.
// pure
#pragma once

#include <compare>
#include <string>

namespace ottla {

struct AwsKeys {
    std::string access_key;
    std::string secret_key;
    std::string session_token;
    auto operator<=>(const AwsKeys&) const = default;
};

struct AwsIdentity {
    /// Without keys it is the identity of this process, from AWS's default chain or from `profile`.
    AwsKeys keys;
    std::string profile;
    /// The role that this identity assumes; empty for none.
    std::string role;
    std::string role_session;
    std::string role_external_id;
    std::string sts_region;
    /// For a broker whose host name has no region.
    std::string region;

    [[nodiscard]] bool is_of_process() const { return keys.access_key.empty(); }
    auto operator<=>(const AwsIdentity&) const = default;
};

}  // namespace ottla
