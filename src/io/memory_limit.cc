// SPDX-License-Identifier: Apache-2.0
#include "io/memory_limit.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <optional>

#include "io/control_group.h"

namespace ottla::io {
namespace {

/// "max" and what cannot be read are no limit.
std::optional<uint64_t> limit_in(const std::string& path) {
    std::ifstream file(path);
    std::string word;
    if (!(file >> word)) return std::nullopt;
    uint64_t bytes = 0;
    const auto parsed = std::from_chars(word.data(), word.data() + word.size(), bytes);
    if (parsed.ec != std::errc() || parsed.ptr != word.data() + word.size()) return std::nullopt;
    return bytes;
}

uint64_t physical_memory() {
    const auto pages = static_cast<uint64_t>(std::max(0L, ::sysconf(_SC_PHYS_PAGES)));
    return pages * static_cast<uint64_t>(std::max(0L, ::sysconf(_SC_PAGESIZE)));
}

}  // namespace

uint64_t memory_limit(const MemorySources& sources) {
    uint64_t least = sources.physical_bytes != 0 ? sources.physical_bytes : physical_memory();
    for (const std::string& directory :
         control_group_directories(sources.membership, sources.groups, "memory")) {
        for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
            least = std::min(least, limit_in(directory + name).value_or(least));
        }
    }
    return least;
}

}  // namespace ottla::io
