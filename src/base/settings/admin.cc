// SPDX-License-Identifier: Apache-2.0
// Broker settings: HTTP, the console, metrics and the server log.
#include "base/settings/admin.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kAdminRows[] = {
    {kOttlaClientMetricsMaxBytes, int64, "16777216", "0..", kStatic,
     "The maximum memory for the metrics that clients push (KIP-714), of which one client may "
     "use half; 0 turns client telemetry off."},
    {kOttlaClientListEnable, boolean, "true", "", kStatic,
     "Whether the broker counts the traffic of each client, for `ottla client list` and the "
     "console."},
    {kOttlaConsoleAllowRemote, boolean, "false", "", kStatic,
     "Whether a console without a login shows records, settings and ACLs to other machines than "
     "the node's own. It has no effect when a listener has authentication."},
    {kOttlaConsoleEnable, boolean, "true", "", kStatic,
     "Whether this node serves the web console, and the calls of other nodes' consoles."},
    {kOttlaConsoleHosts, list, "", "", kStatic,
     "More host names under which browsers may reach the console; *.example.com matches "
     "subdomains. IP addresses, localhost, the machine's name and the advertised hosts are always "
     "allowed."},
    {kOttlaConsoleLoginListeners, list, "", "", kStatic,
     "The listeners whose SASL users may log in to the console; empty means all."},
    {kOttlaConsoleWritable, boolean, "false", "", kStatic,
     "Whether the console may change topics, records, groups, offsets, settings, quotas, schemas, "
     "users and ACLs, as far as the user's ACLs allow."},
    {kOttlaHttpsListener, string, "", "", kStatic,
     "The host:port on which this node serves the routes of admin.listener over TLS, with the keys "
     "of listener.name.https.ssl.* or else ssl.*; empty disables it."},
    {kOttlaLogFormat, string, "text", "text|json", kStatic,
     "The format of the server log on standard error: text, or one JSON object per line."},
    {kOttlaLogLevel, string, "info", "debug|info|warn|error", kStatic,
     "The lowest level of the lines in the server log. The lines with the version, readiness and a "
     "clean stop are always written."},
    {kOttlaMetricsMaxPartitions, int32, "2000", "0..100000", kStatic,
     "The maximum number of partitions on this node with metrics of their own; each has up to 11 "
     "series. A topic that would exceed it is left out."},
    {kOttlaMetricsPartitionTopics, list, "", "", kStatic,
     "The topics whose partitions have metrics of their own. A name may end in *, and * alone "
     "selects all topics."},
    {kTelemetryMaxBytes, int32, "1048576", "1..", kStatic,
     "The maximum size of the metrics in one PushTelemetry request. Decompressed, they may be four "
     "times as large."},
};

}  // namespace

std::span<const Setting> admin_rows() { return kAdminRows; }

}  // namespace ottla::setting
