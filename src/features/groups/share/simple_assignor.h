// SPDX-License-Identifier: Apache-2.0
// The assignor `simple` of share groups. Topics with the same subscribers are assigned together:
// each of their P partitions goes to ceil(M / P) of the M subscribers, so that no subscriber is
// idle. Members keep their partitions as far as an even spread allows.
// pure
#pragma once

#include <set>
#include <vector>

#include "features/groups/membership.h"

namespace ottla::coordinator {

struct ShareSubscriber {
    std::set<Uuid> topics;
    Assignment previous;
};

/// One assignment for each subscriber, in their order.
std::vector<Assignment> assign_simple(const std::vector<ShareSubscriber>& subscribers,
                                      const Assignment& assignable);

}  // namespace ottla::coordinator
