// SPDX-License-Identifier: Apache-2.0
// Fetches the certificate that a TLS server presents, for diagnostics. It verifies nothing, sends no
// application data, and blocks the calling thread, so only commands may use it.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "ottla/transport.h"

namespace ottla::io {

/// PEM; nothing if the endpoint cannot be reached in time or does not speak TLS.
std::optional<std::string> probe_certificate(const Endpoint& endpoint,
                                             std::chrono::seconds timeout);

}  // namespace ottla::io
