// SPDX-License-Identifier: Apache-2.0
#include "ottla/check.h"

#include <poll.h>

#include <cstdio>
#include <cstdlib>

namespace ottla {

void check_failed(const char* condition, const char* file, int line, const char* why) {
    // A full pipe must not keep the process alive.
    constexpr int kTimeoutMs = 2000;
    pollfd output{.fd = ::fileno(stderr), .events = POLLOUT, .revents = 0};
    if (::poll(&output, 1, kTimeoutMs) != 0) {
        std::fprintf(stderr, "CHECK failed at %s:%d: %s (%s)\n", file, line, condition, why);
        std::fflush(stderr);
    }
    std::abort();
}

}  // namespace ottla
