// SPDX-License-Identifier: Apache-2.0
// How the files that a process may have open (ottla.open.files, else the limit of the process) are
// shared between connections and segment files. What journals, checkpoints and names need for a
// moment is set aside: a broker whose clients take the last descriptor would lose its directories. pure
#pragma once

#include <cstddef>
#include <cstdint>

#include "ottla/settings.h"

namespace ottla::broker {

struct Descriptors {
    /// Segment files of one shard in one log directory.
    size_t segments = 512;
    /// Of the whole process: all open files, and those that responses are sent from with sendfile.
    size_t files = SIZE_MAX;
    size_t mapped_files = 1024;
    int64_t connections = INT32_MAX;
    int64_t controller_connections = 1000;
    /// Of each shard, for the schema registry's listener and as many for that of records over HTTP.
    size_t http_connections = 10'000;
    /// So many of those have their own descriptor. The others borrow one of `connections` while they are open.
    size_t reserved_http_connections = SIZE_MAX;
    int http_backlog = 512;
    /// Of each shard: connections that are held without a slot (server/server.h).
    size_t provisional = 100;
};

/// At least 1.
size_t log_directory_count(const Settings& settings);

/// Without a number (tests, simulation) the defaults.
Descriptors share_descriptors(const Settings& settings, uint32_t shards);

}  // namespace ottla::broker
