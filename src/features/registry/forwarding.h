// SPDX-License-Identifier: Apache-2.0
// The changes that a node sends to the leader of `_schemas`, and their responses, in the types of the Kafka protocol:
//
//   changes    int32 leader epoch | int32 count | { bytes method | bytes target | bytes body }
//   responses  int32 count | { int32 status | bytes body }
// pure
#pragma once

#include <string_view>
#include <vector>

#include "contracts/schema_registry.h"
#include "ottla/buffer.h"
#include "ottla/types.h"

namespace ottla::registry {

/// Another layout needs another name.
inline constexpr std::string_view kForwardedChanges = "registry-changes-1";
inline constexpr size_t kMaxChanges = 256;

/// They are authorized already. A call without a method only makes the leader prove that it still is one.
struct Changes {
    LeaderEpoch epoch;
    std::vector<broker::RegistryCall> calls;
};
using Responses = std::vector<broker::RegistryResponse>;

Buffer encode_changes(const Changes& changes);
Result<Changes> decode_changes(const Buffer& bytes);
Buffer encode_responses(const Responses& responses);
Result<Responses> decode_responses(const Buffer& bytes);

}  // namespace ottla::registry
