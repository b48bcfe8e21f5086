// SPDX-License-Identifier: Apache-2.0
// Subscriptions: which metrics a client has to push, and how often, by the cluster's CLIENT_METRICS
// settings (KIP-714). The result depends only on those and on the client, so every broker accepts a
// push without having been asked for the subscription.
// pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "security/java_regex.h"

namespace ottla::telemetry {

/// By the names that `match` uses: client_id, client_instance_id, client_software_name and so on.
using ClientProperties = std::map<std::string, std::string>;

/// The union of the subscriptions that match one client.
struct Subscription {
    int32_t id = 0;
    Duration interval{};
    /// Prefixes of names, sorted; or only "*".
    std::vector<std::string> metrics;
};

class Subscriptions {
public:
    void update(const metadata::MetadataImage& image);
    [[nodiscard]] Subscription match(const ClientProperties& client) const;

private:
    struct Condition {
        std::string property;
        /// Without it, the pattern was invalid, and no client matches.
        std::optional<security::JavaRegex> pattern;
    };
    struct Rule {
        std::vector<Condition> conditions;
        std::vector<std::string> metrics;
        Duration interval{};

        [[nodiscard]] bool matches(const ClientProperties& client) const;
    };
    static Rule parse(const metadata::ConfigValues& values);

    decltype(metadata::MetadataImage::configs) parsed_;
    std::vector<Rule> rules_;
};

}  // namespace ottla::telemetry
