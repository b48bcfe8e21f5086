// SPDX-License-Identifier: Apache-2.0
// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677; KIP-84): both sides prove that they know a password which
// neither sends. The server keeps a credential from which the password cannot be had:
//
//   salted = Hi(password, salt, iterations)
//   stored key = H(HMAC(salted, "Client Key"))       server key = HMAC(salted, "Server Key")
//
// A user who does not exist is answered like one who does, with a salt of his own that stays the same and has
// the format and iteration count of a real one, and fails at the end: nobody learns names here. pure
#pragma once

#include "security/crypto.h"
#include "security/sasl.h"

namespace ottla::security {

/// Numbers as in the metadata log.
enum class ScramMechanism : int8_t { sha256 = 1, sha512 = 2 };
std::string_view name_of(ScramMechanism mechanism);
std::optional<ScramMechanism> scram_mechanism_named(std::string_view name);
Hash hash_of(ScramMechanism mechanism);

inline constexpr int32_t kLeastIterations = 4096;
inline constexpr int32_t kMostIterations = 16384;

struct ScramCredential {
    std::string salt;
    std::string stored_key;
    std::string server_key;
    int32_t iterations = 0;
};
/// A salt derived from `entropy`, in the format of Kafka's tools: 130 bits in base 36.
std::string make_salt(std::string_view entropy);
ScramCredential make_credential(ScramMechanism mechanism,
                                std::string_view password,
                                std::string salt,
                                int32_t iterations);
/// Of a password that was stretched already, as AlterUserScramCredentials carries it.
ScramCredential credential_of(ScramMechanism mechanism,
                              std::string_view salted_password,
                              std::string salt,
                              int32_t iterations);

/// Whom a delegation token stands for (KIP-48): its holder logs in with its id, and is its owner.
struct TokenHolder {
    ScramCredential credential;
    std::string owner;
    WallTime valid_until;
};

class ScramUsers {
public:
    [[nodiscard]] virtual std::optional<ScramCredential> find(ScramMechanism mechanism,
                                                              std::string_view user) const = 0;
    /// Nothing for a token that does not exist or has run out.
    [[nodiscard]] virtual std::optional<TokenHolder> find_token(ScramMechanism mechanism,
                                                                std::string_view id) const {
        (void)mechanism, (void)id;
        return std::nullopt;
    }
    /// One of the real credentials, chosen by `choice`: the model for an unknown user's.
    [[nodiscard]] virtual std::optional<ScramCredential> sample(ScramMechanism mechanism,
                                                                size_t choice) const {
        (void)mechanism, (void)choice;
        return std::nullopt;
    }
    /// Random, stable, and the same on all brokers. Not derived from a password: strangers see hashes of it, and
    /// could test guesses offline.
    [[nodiscard]] virtual std::string secret() const = 0;

protected:
    ~ScramUsers() = default;
};

class ScramServer final : public SaslServer {
public:
    /// `nonce`: fresh random text, printable and without commas. `users` outlives the object.
    ScramServer(ScramMechanism mechanism, const ScramUsers& users, std::string nonce);
    Result<std::string> step(std::string_view token) override;
    [[nodiscard]] bool is_by_token() const override { return valid_until_.has_value(); }

private:
    Result<std::string> begin(std::string_view token);
    void look_up(bool by_token);
    [[nodiscard]] ScramCredential decoy(bool by_token) const;
    Result<std::string> end(std::string_view token);
    [[nodiscard]] std::unexpected<Error> refuse() const;

    const ScramMechanism mechanism_;
    const ScramUsers& users_;
    std::string nonce_;
    std::string name_;
    bool exists_ = false;
    std::optional<WallTime> valid_until_;  // of a token
    ScramCredential credential_;
    std::string so_far_;  // what the proof is about: client's first, server's first
};

class ScramClient final : public SaslClient {
public:
    ScramClient(ScramMechanism mechanism, SaslIdentity identity, std::string nonce);
    Result<std::string> step(std::string_view token) override;
    [[nodiscard]] bool is_done() const override { return is_done_; }

private:
    Result<std::string> prove(std::string_view token);

    const ScramMechanism mechanism_;
    SaslIdentity identity_;
    std::string nonce_;
    std::string first_;
    std::string expected_;  // the server's signature
    bool is_done_ = false;
};

}  // namespace ottla::security
