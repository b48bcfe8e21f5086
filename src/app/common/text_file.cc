// SPDX-License-Identifier: Apache-2.0
#include "app/common/text_file.h"

#include <fmt/format.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace ottla::app {

Result<std::string> read_text_file(const std::string& name) {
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
    std::stringstream text;
    text << file.rdbuf();
    if (!file) return fail(ErrorCode::not_found, fmt::format("{}: cannot be read", name));
    return std::move(text).str();
}

}  // namespace ottla::app
