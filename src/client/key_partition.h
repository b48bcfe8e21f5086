// SPDX-License-Identifier: Apache-2.0
// The partition that Java's default partitioner chooses for a key.
// pure
#pragma once

#include <cstdint>
#include <string_view>

namespace ottla::client {

/// Murmur2 of its bytes, masked, modulo the count.
int32_t partition_of_key(std::string_view key, int32_t partitions);

}  // namespace ottla::client
