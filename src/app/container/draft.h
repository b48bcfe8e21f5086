// SPDX-License-Identifier: Apache-2.0
// A container's configuration while the image's rules are applied to it, and those rules. Each is
// in a file of its own, and image.cc applies them in the order of this file. pure
#pragma once

#include <string>
#include <vector>

#include "app/common/setting_entries.h"
#include "app/container/variables.h"

namespace ottla::app::container {

struct Draft {
    Entries& entries;
    const Variables& variables;
    const Host& host;
    /// For the log.
    std::vector<std::string> notes{};
    std::vector<std::string> warnings{};
};

/// listeners.cc: completes `listeners` from the advertised ones and from the settings of old Kafka
/// versions. A listener without a usable advertised host gets the address that the client dialled.
Status complete_listeners(Draft& draft);

/// zookeeper_mode.cc: the settings of a ZooKeeper-mode broker become those of a single node.
/// invalid_config if they imply several brokers, each of which would become a cluster of its own.
Status replace_zookeeper(Draft& draft);

/// credentials.cc: SASL users from variables, and Bitnami's certificates. Settings that are given
/// explicitly are never replaced.
Status add_credentials(Draft& draft);

/// data_directory.cc: sets log.dirs unless it is configured, and returns all log directories.
/// `fallback` is used without existing data or a mounted volume. invalid_config for a directory
/// that a ZooKeeper-mode broker wrote.
Result<std::vector<std::string>> choose_data_directories(Draft& draft, const std::string& fallback);

inline constexpr std::string_view kApacheDirectory = "/tmp/kafka-logs";
inline constexpr std::string_view kApacheSingleNodeDirectory = "/tmp/kraft-combined-logs";
inline constexpr std::string_view kConfluentDirectory = "/var/lib/kafka/data";
inline constexpr std::string_view kBitnamiDirectory = "/bitnami/kafka/data";

}  // namespace ottla::app::container
