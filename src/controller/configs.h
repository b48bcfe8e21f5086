// SPDX-License-Identifier: Apache-2.0
// Settings that administrators change while the cluster runs (KIP-133, KIP-339, KIP-1142): those of topics,
// of brokers (of one, or with an empty name of all), of groups and of client metrics subscriptions. Each
// resource of a request is changed as a whole or not at all; what may not change is refused with Kafka's
// codes. The loggers of a broker are its own business (features/administration/loggers.h).
//
// A broker's values are written also where they stay as they are, since Kafka's brokers read files again then
// (KAFKA-14136). With eligible leader replicas (KIP-966) every controller judges by one min.insync.replicas:
// the cluster's cannot be removed, a broker has none of its own, and a change forgets who was eligible.
// pure
#pragma once

#include "controller/decision.h"
#include "metadata/image.h"
#include "ottla/settings.h"
#include "protocol/alter_configs.h"
#include "protocol/incremental_alter_configs.h"

namespace ottla::controller {

/// `settings`: what acts here, for the defaults and bounds that they give to others.
Decision<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(
    const metadata::MetadataImage& image,
    const Settings& settings,
    const protocol::IncrementalAlterConfigsRequest& request,
    const Settings& file = Settings());
/// The older way: what a resource is given replaces all that it had.
Decision<protocol::AlterConfigsResponse> alter_configs(const metadata::MetadataImage& image,
                                                       const Settings& settings,
                                                       const protocol::AlterConfigsRequest& request,
                                                       const Settings& file = Settings());

}  // namespace ottla::controller
