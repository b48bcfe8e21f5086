// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in admin.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kOttlaClientMetricsMaxBytes{"ottla.client.metrics.max.bytes"};
inline constexpr FlagKey kOttlaClientListEnable{"ottla.client.list.enable"};
inline constexpr FlagKey kOttlaConsoleAllowRemote{"ottla.console.allow.remote"};
inline constexpr FlagKey kOttlaConsoleEnable{"ottla.console.enable"};
inline constexpr ListKey kOttlaConsoleHosts{"ottla.console.hosts"};
inline constexpr ListKey kOttlaConsoleLoginListeners{"ottla.console.login.listeners"};
inline constexpr FlagKey kOttlaConsoleWritable{"ottla.console.writable"};
inline constexpr TextKey kOttlaHttpsListener{"ottla.https.listener"};
inline constexpr TextKey kOttlaLogFormat{"ottla.log.format"};
inline constexpr TextKey kOttlaLogLevel{"ottla.log.level"};
inline constexpr NumberKey kOttlaMetricsMaxPartitions{"ottla.metrics.max.partitions"};
inline constexpr ListKey kOttlaMetricsPartitionTopics{"ottla.metrics.partition.topics"};
inline constexpr NumberKey kTelemetryMaxBytes{"telemetry.max.bytes"};

/// The name by which `listener.name.https.ssl.*` settings refer to ottla.https.listener.
inline constexpr std::string_view kHttpsListenerName = "HTTPS";

}  // namespace ottla::setting
