// SPDX-License-Identifier: Apache-2.0
// The states of a topic in the trash, with their numbers in DescribeLogDirs.
// pure
#pragma once

#include <cstdint>

namespace ottla {

enum class TrashState : int8_t {
    deleted = 0,
    unexplained = 1,  ///< the metadata does not explain its logs
    purging = 2,      ///< its files are being removed
};

}  // namespace ottla
