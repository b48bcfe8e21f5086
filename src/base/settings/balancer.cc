// SPDX-License-Identifier: Apache-2.0
// Broker settings: the balancer.
#include "base/settings/balancer.h"

#include <span>

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kBalancerRows[] = {
    {kOttlaBalancerBytesPerSecond, int64, "52428800", "1..", kDynamic,
     "The rate of the balancer's copying, per broker and direction. A move doubles its part after "
     "each minute without progress."},
    {kOttlaBalancerDecommission, list, "", "", kDynamic,
     "The ids of the brokers that the balancer empties and then unregisters. It cannot be set in a "
     "file: use `ottla broker decommission`."},
    {kOttlaBalancerDiskMaxPercent, int32, "80", "1..100", kDynamic,
     "No move fills a disk beyond this, and mode full relieves disks above it."},
    {kOttlaBalancerExcludedTopics, list, "", "", kDynamic,
     "Topics that move only for a repair or a decommission. A name may end in *."},
    {kOttlaBalancerInitialMode, string, "repair", "off|repair|full", kStatic,
     "The ottla.balancer.mode that a new cluster stores, unless that is set."},
    {kOttlaBalancerIntervalMs, int32, "30000", "100..", kDynamic,
     "The interval between plans. Racks, disks and evenness wait for ten intervals after a broker "
     "comes or goes."},
    {kOttlaBalancerMaxMovesPerBroker, int32, "4", "1..500", kDynamic,
     "How many of the balancer's moves a broker is the source or target of at a time."},
    {kOttlaBalancerMode, string, "off", "off|repair|full", kDynamic,
     "off only empties decommissioned brokers. repair also replaces lost replicas. full also "
     "spreads partitions over racks, relieves full disks and evens out brokers."},
    {kOttlaBalancerRepairDelayMs, int32, "900000", "1000..", kDynamic,
     "How long a replica is offline before the balancer replaces it."},
};

}  // namespace

std::span<const Setting> balancer_rows() { return kBalancerRows; }

}  // namespace ottla::setting
