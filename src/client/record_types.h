// SPDX-License-Identifier: Apache-2.0
// What the producer, the consumer and the offset lookups have in common. pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace ottla::client {

struct Header {
    std::string key;
    std::optional<std::string> value;
    bool operator==(const Header&) const = default;
};

/// A record outside any transaction is committed. `open`: the outcome is not known yet.
enum class TransactionOutcome : uint8_t { committed, open, aborted };

/// The numbers are those of Fetch and ListOffsets.
enum class Isolation : int8_t { read_uncommitted = 0, read_committed = 1 };

}  // namespace ottla::client
