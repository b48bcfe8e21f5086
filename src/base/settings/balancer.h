// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in balancer.cc.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kOttlaBalancerBytesPerSecond{"ottla.balancer.bytes.per.second"};
inline constexpr ListKey kOttlaBalancerDecommission{"ottla.balancer.decommission"};
inline constexpr NumberKey kOttlaBalancerDiskMaxPercent{"ottla.balancer.disk.max.percent"};
inline constexpr ListKey kOttlaBalancerExcludedTopics{"ottla.balancer.excluded.topics"};
inline constexpr TextKey kOttlaBalancerInitialMode{"ottla.balancer.initial.mode"};
inline constexpr NumberKey kOttlaBalancerIntervalMs{"ottla.balancer.interval.ms"};
inline constexpr NumberKey kOttlaBalancerMaxMovesPerBroker{"ottla.balancer.max.moves.per.broker"};
inline constexpr TextKey kOttlaBalancerMode{"ottla.balancer.mode"};
inline constexpr NumberKey kOttlaBalancerRepairDelayMs{"ottla.balancer.repair.delay.ms"};

}  // namespace ottla::setting
