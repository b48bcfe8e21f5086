// SPDX-License-Identifier: Apache-2.0
// The files of the assets folder, which embed.py compiles into the program. pure
#pragma once

#include <span>
#include <string_view>

namespace ottla::console {

struct Asset {
    std::string_view name;
    std::string_view type;
    std::string_view content;
};

std::span<const Asset> assets();

}  // namespace ottla::console
