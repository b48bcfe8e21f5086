// SPDX-License-Identifier: Apache-2.0
// SASL mechanisms as pure state machines (RFC 4422): bytes in, bytes out, no waiting. One object is one
// authentication. What travels around them, and how long a stranger may take, is the connection's business
// (server/authentication.h, client/connection.h).
//
//   server:  step(client's token) -> token for the client; is_done: `user()` has proved who he is
//   client:  step("") -> first token; step(server's token) -> next one
//
// Errors: sasl_authentication_failed, in words that tell a stranger nothing (which user exists, what was wrong). pure
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/kerberos_login.h"
#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla {
class ExternalAuth;
class Logger;
}  // namespace ottla

namespace ottla::security {

struct BearerLogin;

inline constexpr std::string_view kPlain = "PLAIN";
inline constexpr std::string_view kScramSha256 = "SCRAM-SHA-256";
inline constexpr std::string_view kScramSha512 = "SCRAM-SHA-512";
inline constexpr std::string_view kBearer = "OAUTHBEARER";
inline constexpr std::string_view kGssapi = "GSSAPI";

class SaslServer {
public:
    virtual ~SaslServer() = default;
    virtual Result<std::string> step(std::string_view token) = 0;
    [[nodiscard]] bool is_done() const { return is_done_; }
    /// Once it is done.
    [[nodiscard]] const std::string& user() const { return user_; }
    /// The name that the client gave, proved or not; empty before it has.
    [[nodiscard]] const std::string& claimed_user() const { return claimed_user_; }
    /// He has shown what somebody gave him, and may not give more of it away.
    [[nodiscard]] virtual bool is_by_token() const { return false; }
    /// What he proved it with is good until then; nothing: for ever.
    [[nodiscard]] std::optional<WallTime> valid_until() const { return valid_until_; }

protected:
    void claim(std::string user) { claimed_user_ = std::move(user); }
    void finish(std::string user, std::optional<WallTime> valid_until = {}) {
        user_ = std::move(user);
        valid_until_ = valid_until;
        is_done_ = true;
    }

private:
    std::string user_;
    std::string claimed_user_;
    std::optional<WallTime> valid_until_;
    bool is_done_ = false;
};

class SaslClient {
public:
    virtual ~SaslClient() = default;
    virtual Result<std::string> step(std::string_view token) = 0;
    /// The server has proved what it has to, and expects nothing more.
    [[nodiscard]] virtual bool is_done() const = 0;
};

/// How this process proves who it is to others.
struct SaslIdentity {
    std::string mechanism;  ///< empty: it does not
    std::string user;
    std::string password;
    bool by_token = false;  ///< they are a delegation token's id and secret
    std::shared_ptr<BearerLogin> bearer{};  ///< of OAUTHBEARER
    KerberosLogin kerberos{};               ///< of GSSAPI
    ExternalAuth* external = nullptr;       ///< runs GSSAPI
    Logger* log = nullptr;  ///< is told why a login failed, where no person waits for the error
};
/// `nonce`: fresh random text, printable and without commas. Null unless it is PLAIN or SCRAM.
std::unique_ptr<SaslClient> make_sasl_client(const SaslIdentity& identity, std::string nonce);

/// The one error for every wrong credential.
std::unexpected<Error> wrong_credentials(std::string_view mechanism);

}  // namespace ottla::security
