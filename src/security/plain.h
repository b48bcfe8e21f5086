// SPDX-License-Identifier: Apache-2.0
// PLAIN (RFC 4616): the password as it is, "\0user\0password", for connections that TLS protects. pure
#pragma once

#include <map>

#include "security/sasl.h"

namespace ottla::security {

/// Passwords by user.
using PlainUsers = std::map<std::string, std::string, std::less<>>;

struct PlainCredentials {
    std::string user;
    std::string password;
};
/// What to ask a directory service about this token. Nothing for one of `local`, or for what is malformed or too long.
/// Directories ignore case, blanks and Unicode forms and access rules do not, so each account gets one spelling: names
/// are printable ASCII without blanks, and are put in lower case.
std::optional<PlainCredentials> directory_credentials(std::string_view token,
                                                      const PlainUsers& local);

class PlainServer final : public SaslServer {
public:
    /// `users` outlives the object.
    explicit PlainServer(const PlainUsers& users) : users_(users) {}
    Result<std::string> step(std::string_view token) override;

private:
    const PlainUsers& users_;
};

class PlainClient final : public SaslClient {
public:
    PlainClient(std::string user, std::string password)
        : user_(std::move(user)), password_(std::move(password)) {}
    Result<std::string> step(std::string_view token) override;
    [[nodiscard]] bool is_done() const override { return is_done_; }

private:
    std::string user_;
    std::string password_;
    bool is_sent_ = false;
    bool is_done_ = false;
};

}  // namespace ottla::security
