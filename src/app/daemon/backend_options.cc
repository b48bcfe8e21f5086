// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/backend_options.h"

#include "base/settings/logs.h"
#include "base/settings/network.h"
#include "base/settings/replication.h"
#include "config/descriptors.h"

namespace ottla::app {

namespace {

/// Kafka's defaults are too small for fast or long links, so only an explicit value applies.
std::optional<int> socket_buffer_size(const Settings& settings, NumberKey key) {
    const int64_t bytes = settings.number(key);
    if (!settings.is_set(key) || bytes <= 0) return std::nullopt;
    return static_cast<int>(bytes);
}

}  // namespace

void configure_backend(io::BackendOptions& options,
                       const Settings& settings,
                       const broker::MemoryPlan& plan) {
    options.receive_block_bytes = plan.receive_bytes;
    options.sockets = {
        .accepted_send = socket_buffer_size(settings, setting::kSocketSendBufferBytes),
        .accepted_receive = socket_buffer_size(settings, setting::kSocketReceiveBufferBytes),
        .outgoing_receive =
            socket_buffer_size(settings, setting::kReplicaSocketReceiveBufferBytes)};
    options.files = {.uses_io_uring = settings.flag(setting::kOttlaIoUringEnable),
                     .uses_huge_pages = plan.uses_huge_pages,
                     .reads_yield_to_commits = settings.flag(setting::kOttlaReadThrottleEnable)};
    const broker::Descriptors descriptors = broker::share_descriptors(settings, options.shards);
    options.files.max_open_files = descriptors.files;
    options.files.max_mapped_files = descriptors.mapped_files;
}

}  // namespace ottla::app
