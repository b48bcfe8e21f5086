// SPDX-License-Identifier: Apache-2.0
// The calls behind `ottla mirror` and the console's page. They travel as JSON in a tagged field of
// DescribeCluster, which other brokers ignore. A report is an object with `notes`, `findings`, an optional
// `obstacle`, and arrays of rows that docs/MIRRORING.md describes.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/json.h"
#include "client/client.h"
#include "security/bearer_login.h"

namespace ottla::client {

/// For `list` and `describe`. It needs Describe on the cluster.
inline constexpr std::string_view kDescribeMirrors = "DescribeMirrors";
/// For all other verbs. It needs Alter on the cluster.
inline constexpr std::string_view kAlterMirrors = "AlterMirrors";

/// How a mirror reaches the schema registry of its source.
struct RegistryLogin {
    /// The registry that the client file names.
    std::string url;
    /// USER:PASSWORD.
    std::string user;
    /// A bearer token instead.
    std::string token;
    /// The issuer of such tokens, or null.
    std::shared_ptr<security::BearerLogin> oauth;
    /// A token is renewed at least so long before it expires.
    Duration expiry_buffer = std::chrono::minutes(5);
    /// For every request, by name.
    std::map<std::string, std::string> headers;
    /// HOST:PORT.
    std::string proxy;
    /// Null: that of the connection.
    TlsProfilePtr tls;
    Duration timeout = std::chrono::seconds(20);
    /// Why the client file cannot be obeyed. That is an error only for a mirror that uses the registry.
    std::string error;
};

/// BearerLogin::tls_options for an issuer that is reached with the stores of this profile.
std::map<std::string, std::string> issuer_tls_options(const TlsProfile& profile);

/// How a mirror connects, by value. None of it makes a broker read a file, unless it `uses_own_identity`.
struct MirrorLogin {
    ConnectionOptions connection;
    RegistryLogin registry;
    /// The client file's request.timeout.ms and socket.connection.setup.timeout.ms, or zero.
    Duration request_timeout{};
    Duration setup_timeout{};

    [[nodiscard]] Result<std::string> encode() const;
    /// Errors never quote the text.
    static Result<MirrorLogin> decode(std::string_view text);
    [[nodiscard]] bool has_secret() const;
    /// It signs with the AWS identity of the process, which only the brokers' configuration may ask for.
    [[nodiscard]] bool uses_own_identity() const;
};

struct MirrorCommand {
    std::string verb;
    std::string name{};
    std::string source{};
    /// From MirrorLogin::encode. Empty: none was given.
    std::string login{};
    std::map<std::string, std::string> set{};
    std::vector<std::string> unset{};
    std::vector<std::string> topics{};
    bool all_topics = false;
    /// Otherwise it is a preview.
    bool executes = true;
    bool adopts = false;
    bool accepts_loss = false;
    Duration timeout = std::chrono::seconds(30);

    [[nodiscard]] bool is_read_only() const { return verb == "list" || verb == "describe"; }
    [[nodiscard]] std::string encode() const;
    static Result<MirrorCommand> decode(std::string_view text);
};

/// A promotion is repeated until it has no obstacle or its timeout is over.
Task<Result<Json>> run_mirror_command(Client& client, MirrorCommand command);

}  // namespace ottla::client
