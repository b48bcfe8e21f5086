// SPDX-License-Identifier: Apache-2.0
// Authenticator: who the user of a request is, for clients that send their credentials with every request. A check costs
// thousands of hash rounds, so each shard remembers the successes by a hash of the header. Shard 0 checks, and requests
// with the same header share one check.
//
// Invariant: wrong credentials delay only logins that claim the same user from the same address, up to the total limit.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "web/api_error.h"
#include "web/credentials.h"

namespace ottla::web {

class Authenticator final : public broker::Sharded {
public:
    Authenticator(server::Frontend& frontend,
                  const broker::NodeView& node_view,
                  std::string_view listener,
                  bool allows_anonymous);

    /// Without "User:". Empty for a request that needs no login and has none.
    Task<ApiResult<std::string>> user_of(const http::Request& request);
    /// On shard 0.
    Task<> close() { return credentials_.close(); }

private:
    struct Attempt {
        explicit Attempt(Runtime& runtime) : done(runtime) {}
        Event done;
        ApiResult<Login> result;
    };

    [[nodiscard]] const Login* find(const std::string& key) const;
    void remember(const std::string& key, const Login& login);
    // These run on shard 0.
    Task<bool> check_required() const;
    Task<ApiResult<Login>> log_in(const std::string& key, const http::Request& request);
    Task<ApiResult<Login>> check(const http::Request& request, bool has_password);

    const broker::Services& services_;
    const broker::NodeView& node_view_;
    const std::string_view listener_;
    const bool allows_anonymous_;
    Credentials credentials_;
    /// Listeners can be added while the node runs, so this expires.
    bool is_required_ = true;
    std::optional<Instant> required_until_;
    std::map<std::string, Login> logins_;
    std::map<std::string, std::shared_ptr<Attempt>> attempts_;
    /// The address and the claimed user of each attempt.
    std::multiset<std::string> claims_;
    Budget password_checks_;
};

}  // namespace ottla::web
