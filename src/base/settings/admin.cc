// SPDX-License-Identifier: Apache-2.0
// Broker settings: HTTP, the console, metrics and the server log.
#include "base/settings/admin.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kAdminRows[] = {
    {kOttlaHttpsListener, string, "", "", kStatic,
     "The host:port on which this node serves the routes of admin.listener over TLS, with the keys "
     "of listener.name.https.ssl.* or else ssl.*; empty disables it."},
    {kOttlaLogFormat, string, "text", "text|json", kStatic,
     "The format of the server log on standard error: text, or one JSON object per line."},
    {kOttlaLogLevel, string, "info", "debug|info|warn|error|DEBUG|INFO|WARN|ERROR", kStatic,
     "The lowest level of the lines in the server log. The lines with the version, readiness and a "
     "clean stop are always written."},
    {kOttlaMetricsMaxPartitions, int32, "2000", "0..100000", kStatic,
     "The maximum number of partitions on this node with metrics of their own; each has up to 9 "
     "series. A topic that would exceed it is left out."},
    {kOttlaMetricsPartitionTopics, list, "", "", kStatic,
     "The topics whose partitions have metrics of their own. A name may end in *, and * alone "
     "selects all topics."},
};

}  // namespace

std::span<const Setting> admin_rows() { return kAdminRows; }

}  // namespace ottla::setting
