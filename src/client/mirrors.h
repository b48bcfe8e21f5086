// SPDX-License-Identifier: Apache-2.0
// The calls behind `ottla mirror` and the console's page. They travel as JSON in a tagged field of
// DescribeCluster, which other brokers ignore. A report is an object with `notes`, `findings`, an optional
// `obstacle`, and arrays of rows that docs/MIRRORING.md describes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/json.h"
#include "client/client.h"

namespace ottla::client {

/// For `list` and `describe`. It needs Describe on the cluster.
inline constexpr std::string_view kDescribeMirrors = "DescribeMirrors";
/// For all other verbs. It needs Alter on the cluster.
inline constexpr std::string_view kAlterMirrors = "AlterMirrors";

/// How a mirror connects, by value. None of it makes a broker read a file, unless it `uses_own_identity`.
struct MirrorLogin {
    ConnectionOptions connection;
    /// USER:PASSWORD for schema.registry.url.
    std::string registry_user;
    /// A bearer token instead.
    std::string registry_token;
    /// The registry that the client file names.
    std::string registry_url;
    /// Null: that of the connection.
    TlsProfilePtr registry_tls;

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
