// SPDX-License-Identifier: Apache-2.0
#include "app/common/text_file.h"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>

namespace ottla::app {

Result<std::string> read_file_up_to(const std::string& name, size_t max_mebibytes) {
    std::error_code ignored;
    if (std::filesystem::is_directory(name, ignored)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{}: is a directory, not a configuration file", name));
    }
    std::ifstream file(name, std::ios::binary);
    if (!file) {
        const std::string reason = std::generic_category().message(errno);
        return fail(ErrorCode::not_found, fmt::format("{}: cannot be read: {}", name, reason));
    }
    const size_t max_bytes = max_mebibytes << 20U;
    const auto too_large =
        fail(ErrorCode::invalid_config,
             fmt::format("{}: too large: the limit for this file is {} MiB", name, max_mebibytes));
    std::string text;
    std::error_code has_no_size;
    if (const size_t size = std::filesystem::file_size(name, has_no_size); !has_no_size) {
        if (size > max_bytes) return too_large;
        text.reserve(size);
    }
    std::array<char, 16384> block{};
    while (file) {
        const auto count = static_cast<size_t>(file.read(block.data(), block.size()).gcount());
        if (text.size() + count > max_bytes) return too_large;
        text.append(block.data(), count);
    }
    if (file.bad()) return fail(ErrorCode::not_found, fmt::format("{}: cannot be read", name));
    return text;
}

Result<std::string> read_text_file(const std::string& name) {
    return read_file_up_to(name, kMaxTextFile);
}

}  // namespace ottla::app
