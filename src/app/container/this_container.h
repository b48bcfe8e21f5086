// SPDX-License-Identifier: Apache-2.0
// The container in which this process runs: its mounts, and the user that owns its data.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "app/common/configuration.h"
#include "app/container/host.h"

namespace ottla::app::container {

/// Whether this process runs in Ottla's image, which sets OTTLA_CONTAINER.
bool is_in_image();

/// The mounts in the text of /proc/self/mountinfo, without the kernel's own file systems.
std::vector<Mount> parse_mounts(std::string_view mountinfo);

/// configure_image for this container. Then it creates the log directories, and a process of root
/// becomes an unprivileged user that can write to them (data_owner.h). Call it before any thread
/// starts.
Result<Configured> enter_image(Sources sources);

/// "localhost:PORT" of a listener without TLS and SASL of the node that this container's variables
/// describe.
Result<std::string> local_broker_address();

}  // namespace ottla::app::container
