// SPDX-License-Identifier: Apache-2.0
// A topic's limit on what it keeps, in a form that can be compared.
// pure
#pragma once

#include <cstdint>
#include <string_view>

#include "base/settings/topic.h"
#include "ottla/settings.h"

namespace ottla {

/// INT64_MAX if the topic has no such limit, or does not use the policy that applies it.
inline int64_t retention_limit(std::string_view policy,
                               TopicNumberKey key,
                               const Settings& file,
                               const TopicOverrides& values) {
    const int64_t limit = topic_number(file, values, key);
    const bool applies = topic_text(file, values, topic_setting::kCleanupPolicy).contains(policy);
    return applies && limit >= 0 ? limit : INT64_MAX;
}

}  // namespace ottla
