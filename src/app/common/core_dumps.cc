// SPDX-License-Identifier: Apache-2.0
#include "app/common/core_dumps.h"

#include <sys/resource.h>

#include <fstream>

namespace ottla::app {

// PR_SET_DUMPABLE would also hide /proc/PID from the user's own monitoring and profilers.
void disable_core_dumps() {
    const rlimit none{0, 0};
    setrlimit(RLIMIT_CORE, &none);
    // The kernel ignores the limit when it pipes cores to a program; this leaves all memory out of those.
    std::ofstream("/proc/self/coredump_filter") << "0";
}

}  // namespace ottla::app
