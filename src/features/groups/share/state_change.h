// SPDX-License-Identifier: Apache-2.0
// A change of a share group's state at the share coordinators. ShareGroups records the intent and
// returns a plan, its shell carries the plan out, and ShareGroups records what succeeded.
// pure
#pragma once

#include <map>
#include <set>
#include <string>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::coordinator {

/// By topic and partition.
using StartOffsets = std::map<Uuid, std::map<int32_t, int64_t>>;

struct ShareStateChange {
    enum class Kind : uint8_t { initialize_subscribed, alter_offsets, delete_offsets, delete_all };

    Kind kind = Kind::initialize_subscribed;
    std::string group;
    /// For alter_offsets.
    StartOffsets offsets;
    /// For delete_offsets.
    std::set<Uuid> topics;
};

struct ShareStatePlan {
    /// Topics with their partition counts. They are deleted first.
    std::map<Uuid, int32_t> to_delete;
    StartOffsets to_initialize;
    int32_t state_epoch = 0;
    /// Filled in by the shell: the topics for which a share coordinator failed.
    std::map<Uuid, Error> failures;
};

}  // namespace ottla::coordinator
