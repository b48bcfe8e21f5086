// SPDX-License-Identifier: Apache-2.0
// Entropy: unpredictable numbers for one thread, from the kernel. Where a sandbox refuses getrandom, they are
// SHA-512 of a counter and a secret that was read at startup, so drawing one never fails.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace ottla::io {

class Entropy {
public:
    /// Ends the process with a message if neither getrandom nor /dev/urandom works.
    Entropy();
    uint64_t next();

private:
    /// The first word is the counter.
    std::array<uint64_t, 8> secret_{};
    std::array<uint64_t, 32> words_{};
    size_t left_ = 0;
};

}  // namespace ottla::io
