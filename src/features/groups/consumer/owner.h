// SPDX-License-Identifier: Apache-2.0
// What consumer groups need of the machine that they are a part of.
// pure
#pragma once

#include <string>

#include "coordinator/machine.h"

namespace ottla::coordinator {

class ConsumerGroupsOwner {
public:
    /// All members of the group speak the classic protocol, and it has become a classic group.
    /// `why` it has to rebalance; empty when every member has what it should.
    virtual void begin_as_classic(const std::string& group, std::string why, Turn step) = 0;

protected:
    ~ConsumerGroupsOwner() = default;
};

}  // namespace ottla::coordinator
