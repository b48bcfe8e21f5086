// SPDX-License-Identifier: Apache-2.0
// MirrorReporter: the findings of the mirrors, for the health check. Implemented by features/mirroring.
#pragma once

#include <vector>

#include "health/node.h"

namespace ottla::broker {

class MirrorReporter {
public:
    /// On shard 0. Warnings of a bounded number, the gravest first. Only one broker of a cluster has any.
    [[nodiscard]] virtual std::vector<health::Condition> findings() const = 0;

protected:
    ~MirrorReporter() = default;
};

}  // namespace ottla::broker
