// SPDX-License-Identifier: Apache-2.0
// Each of these asks the nodes of a sandbox once, as any client could. What may yet change fails with
// kNotYet or a retriable error.
#pragma once

#include <span>

#include "app/sandbox/conditions.h"

namespace ottla::app::sandbox {

Task<Result<Views>> request_views(client::Client& client,
                                  std::span<const NodeLayout> nodes,
                                  Instant deadline);

/// Beyond `check_settled`, every leader serves its partitions, and every coordinator has loaded.
Task<Result<Views>> probe_cluster(client::Client& client,
                                  std::span<const NodeLayout> running,
                                  Instant deadline);

/// Beyond `check_members`: with `no_lag`, the group has finished every record of the topics that it
/// reads. Transaction markers and aborted records alone are no lag.
Task<Status> probe_group(client::Client& client, const Request& request, Instant deadline);

}  // namespace ottla::app::sandbox
