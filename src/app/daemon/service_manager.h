// SPDX-License-Identifier: Apache-2.0
// Notifications to systemd (Type=notify): one datagram to the socket that NOTIFY_SOCKET names, as
// sd_notify(3) describes. It does not link libsystemd, which portable packages cannot count on.
#pragma once

#include <string_view>

#include "ottla/log.h"

namespace ottla::app {

/// Sends lines such as "READY=1". It does nothing without NOTIFY_SOCKET, and logs a failure.
void notify_service_manager(std::string_view state, Logger& log);

}  // namespace ottla::app
