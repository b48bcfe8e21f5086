// SPDX-License-Identifier: Apache-2.0
#include "config/descriptors.h"

#include <algorithm>

#include "base/settings/logs.h"
#include "base/settings/network.h"
#include "base/settings/process.h"
#include "config/http_listeners.h"
#include "config/log_dirs.h"
#include "config/store_connections.h"

namespace ottla::broker {
namespace {

/// Listeners, event queues, the metadata log, standard streams, what the libraries have.
constexpr int64_t kReserve = 64;
/// Journal files and whatever else a shard opens for a moment in a directory.
constexpr int64_t kForEachJournal = 32;
constexpr int64_t kFewestSegments = 4;
/// More only hold inodes in memory: opening one again costs some microseconds.
constexpr int64_t kMostSegments = 4096;
/// Segment files can be closed and opened again, connections cannot. So files get kFirstSegments,
/// connections the next kFirstConnections, and the rest is halved.
constexpr int64_t kFirstSegments = 256;
constexpr int64_t kFirstConnections = 4096;
/// Connections of one shard to other nodes.
constexpr int64_t kOutgoing = 16;
constexpr int64_t kFewestControllerConnections = 32;
constexpr int64_t kFewestProvisional = 4;

}  // namespace

size_t log_directory_count(const Settings& settings) {
    return std::max<size_t>(configured_log_dirs(settings).size(), 1);
}

Descriptors share_descriptors(const Settings& settings, uint32_t shards) {
    Descriptors shares;
    const int64_t all = settings.number(setting::kOttlaOpenFiles);
    const int64_t wanted_http =
        (settings.number(setting::kOttlaHttpMaxConnections) - 1) / shards + 1;
    shares.http_connections = static_cast<size_t>(wanted_http);
    if (all <= 0) return shares;
    const auto journals = static_cast<int64_t>(log_directory_count(settings)) * int64_t{shards};
    // While libcurl connects, it has a second descriptor for DNS or for another address.
    const int64_t for_store = 2 * store_connections(settings, shards) * shards;
    const int64_t left = all - kReserve - for_store - kForEachJournal * journals;
    const int64_t for_segments =
        std::max(std::min(left / 4, kFirstSegments), (left - kFirstConnections) / 2);
    const int64_t segments = std::clamp(for_segments / journals, kFewestSegments, kMostSegments);
    shares.segments = static_cast<size_t>(segments);
    shares.controller_connections =
        std::clamp(left / 32, kFewestControllerConnections, shares.controller_connections);
    const int64_t provisional = std::clamp(left / 32 / shards, kFewestProvisional,
                                           static_cast<int64_t>(shares.provisional));
    shares.provisional = static_cast<size_t>(provisional);
    // Each shard holds up to a backlog of accepted connections for each listener.
    const int64_t queued = std::min(settings.number(setting::kSocketListenBacklogSize) *
                                        std::ssize(settings.list(setting::kListeners)),
                                    std::max<int64_t>(left / 16 / shards, 0));
    const int64_t uncounted =
        shares.controller_connections + (provisional + queued + kOutgoing) * shards;
    const int64_t mapped =
        std::clamp<int64_t>(left / 128, 0, static_cast<int64_t>(shares.mapped_files));
    shares.mapped_files = static_cast<size_t>(mapped);
    // For files that are being read, or wait to be closed.
    const int64_t in_use = left > kFirstConnections ? mapped : 0;
    shares.files = static_cast<size_t>((segments + kForEachJournal) * journals + in_use);
    const int64_t connections = left - segments * journals - mapped - in_use;
    shares.connections = std::max<int64_t>(connections - std::min(uncounted, connections / 2), 1);
    const int64_t third = shares.connections / 3 / shards;
    const int64_t backlog = std::max(third / 32, std::min<int64_t>(third / 16, 32));
    shares.http_backlog = static_cast<int>(std::clamp<int64_t>(backlog, 1, shares.http_backlog));
    const int64_t http = std::clamp<int64_t>(third - shares.http_backlog, 1, wanted_http);
    shares.http_connections = static_cast<size_t>(http);
    const int64_t reserved = std::clamp<int64_t>(third / 64, 1, http);
    shares.reserved_http_connections = static_cast<size_t>(reserved);
    for (const HttpListenerKey& key : {kRegistryListener, kRestListener}) {
        if (has_listener(settings, key))
            shares.connections -=
                std::min((reserved + shares.http_backlog) * shards, shares.connections / 2);
    }
    return shares;
}

}  // namespace ottla::broker
