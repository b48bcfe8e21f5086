// SPDX-License-Identifier: Apache-2.0
// An id that every node of a restore computes alike. pure
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/endian.h"
#include "base/uuid.h"
#include "security/crypto.h"

namespace ottla::app::restore {

inline Uuid hashed_id(std::string_view text) {
    const std::string sum = security::digest(security::Hash::sha256, text);
    return make_uuid(load_be<uint64_t>(as_bytes(sum).data()),
                     load_be<uint64_t>(as_bytes(sum).data() + 8));
}

}  // namespace ottla::app::restore
