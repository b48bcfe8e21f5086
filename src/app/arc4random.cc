// SPDX-License-Identifier: Apache-2.0
// glibc has these two functions since 2.36, and Debian 12's archives of the C++ runtime and of expat call them. With
// this private copy, what is linked from those archives also runs on glibc 2.34 (docs/adr/0371-wheel.md).
#include <sys/random.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>

extern "C" {

/// Like glibc's, it cannot report an error, so it ends the process if the kernel refuses the call.
[[gnu::visibility("hidden")]] void arc4random_buf(void* buffer, std::size_t size) noexcept {
    for (std::size_t filled = 0; filled < size;) {
        const auto count = ::getrandom(static_cast<char*>(buffer) + filled, size - filled, 0);
        if (count < 0 && errno != EINTR) __builtin_abort();
        if (count > 0) filled += static_cast<std::size_t>(count);
    }
}

[[gnu::visibility("hidden")]] std::uint32_t arc4random() noexcept {
    std::uint32_t value = 0;
    arc4random_buf(&value, sizeof value);
    return value;
}
}
