// SPDX-License-Identifier: Apache-2.0
// Authentication: one connection's way from a stranger to a user, on a listener that asks for SASL (KIP-43, KIP-368).
//
//   stranger --SaslHandshake--> chosen --SaslAuthenticate...--> user --handshake again--> chosen again ...
//
// After a handshake of version 0 tokens come without headers. A stranger may ask for ApiVersions and for this, and
// nothing else; a user whose session is over may only prove himself again, as the same user with the same mechanism
// (traps 12 to 14). How much and for how long a stranger may send is the connection's business (connection.h).
#pragma once

#include <memory>
#include <optional>

#include "config/listener_protection.h"
#include "metadata/image.h"
#include "protocol/api_key.h"
#include "security/sasl.h"
#include "security/scram.h"
#include "shard/services.h"

namespace ottla {
class GssapiExchange;
}  // namespace ottla

namespace ottla::server {

class TokenKeys;

class Authentication {
public:
    /// `token_keys`: where OAUTHBEARER is offered; they outlive the object.
    Authentication(const broker::Services& services,
                   broker::ListenerProtectionPtr protection,
                   TokenKeys* token_keys = nullptr);
    ~Authentication();
    Authentication(const Authentication&) = delete;
    Authentication& operator=(const Authentication&) = delete;

    /// May this connection ask for that now? The reason is for the log: the connection is closed.
    [[nodiscard]] Status admit(protocol::ApiKey key) const;
    /// The next frame is a token without a header.
    [[nodiscard]] bool expects_raw_token() const { return is_under_way() && is_raw_; }
    [[nodiscard]] bool is_stranger() const { return user_.empty(); }
    /// Between a handshake and the end of its exchange, when only tokens are allowed.
    [[nodiscard]] bool is_under_way() const { return exchange_ != nullptr || gssapi_ != nullptr; }
    /// A user may authenticate again only if the session has an end.
    [[nodiscard]] bool accepts_handshake() const { return is_stranger() || expires_.has_value(); }
    /// ApiVersions has succeeded, so the next request of a stranger has to be the handshake.
    void note_api_versions() { has_versions_ = true; }
    [[nodiscard]] const broker::SaslRules& rules() const { return protection_->sasl; }
    /// Of the latest attempt, also after it failed. The name is unverified, and may be empty.
    [[nodiscard]] const std::string& mechanism() const { return chosen_; }
    [[nodiscard]] const std::string& claimed_user() const { return claimed_user_; }

    /// Before `choose`: until the listener can check credentials of that mechanism.
    Task<Status> wait_until_ready(std::string mechanism);
    /// unsupported_sasl_mechanism, illegal_sasl_state. `raw`: what follows are tokens without headers.
    Status choose(const std::string& mechanism, bool raw);

    /// A completed login, for the same connection on another shard.
    struct Login {
        std::string user;
        std::string mechanism;
        std::optional<Instant> expires;
        bool has_versions = false;
    };
    [[nodiscard]] Login login() const { return {user_, mechanism_, expires_, has_versions_}; }
    void resume(Login login) {
        claimed_user_ = user_ = std::move(login.user);
        chosen_ = mechanism_ = std::move(login.mechanism);
        expires_ = login.expires;
        has_versions_ = login.has_versions;
    }

    struct Step {
        std::string token;     ///< for the client
        bool is_done = false;  ///< `user` is who he says
        std::string user;
        bool by_token = false;  ///< a delegation token stands for him
        Duration session{};  ///< after that he has to prove it again; zero: never
        /// There is no token, not even an empty one: the end of GSSAPI.
        bool is_silent = false;
    };
    /// An error ends the connection: sasl_authentication_failed and illegal_sasl_state are for the client, any other
    /// means that the credentials could not be checked. `renews`: the client knows how to prove itself again.
    /// One call at a time; `token` outlives it.
    Task<Result<Step>> step(std::string_view token, bool renews);

private:
    /// The credentials of one metadata image, which a worker thread may read.
    class Users final : public security::ScramUsers {
    public:
        explicit Users(const broker::Services& services) : services_(services) {}
        /// Takes the shard's image and time, until `release`.
        void capture();
        void release() { image_.reset(); }
        [[nodiscard]] std::optional<security::ScramCredential> find(
            security::ScramMechanism mechanism, std::string_view user) const override;
        [[nodiscard]] std::optional<security::TokenHolder> find_token(
            security::ScramMechanism mechanism, std::string_view id) const override;
        [[nodiscard]] std::optional<security::ScramCredential> sample(
            security::ScramMechanism mechanism, size_t choice) const override;
        [[nodiscard]] std::string secret() const override;

    private:
        const broker::Services& services_;
        metadata::ImagePtr image_;
        WallTime now_;
    };

    [[nodiscard]] std::string fresh_nonce() const;
    [[nodiscard]] std::unique_ptr<security::SaslServer> begin(const std::string& mechanism) const;
    [[nodiscard]] Duration session_of(std::optional<WallTime> valid_until) const;
    Task<Result<Step>> advance(std::string_view token);
    Task<Result<Step>> ask_kerberos(std::string_view token);
    Task<Result<Step>> ask_directory(security::PlainCredentials given);
    [[nodiscard]] std::unexpected<Error> conceal(const Error& why) const;

    const broker::Services& services_;
    const broker::ListenerProtectionPtr protection_;
    Users users_;
    TokenKeys* const token_keys_;
    std::unique_ptr<security::SaslServer> exchange_;
    std::unique_ptr<GssapiExchange> gssapi_;  // instead of it
    bool has_failed_ = false;
    bool has_versions_ = false;
    std::string chosen_;  // mechanism of the exchange
    std::string claimed_user_;
    bool is_raw_ = false;
    std::string user_;       // empty: a stranger
    std::string mechanism_;  // by which he proved it
    std::optional<Instant> expires_;
};

}  // namespace ottla::server
