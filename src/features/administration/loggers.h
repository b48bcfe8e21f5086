// SPDX-License-Identifier: Apache-2.0
// The loggers of this process as settings (KIP-412). There is one, "root": its level is what this broker writes
// from now on, until it stops. Kafka's FATAL and TRACE mean our nearest, ERROR and DEBUG.
#pragma once

#include <string_view>

#include "ottla/log.h"
#include "ottla/result.h"
#include "protocol/incremental_alter_configs.h"

namespace ottla::server {

/// Kafka's number of the resource; it is never in the cluster's metadata.
inline constexpr int8_t kBrokerLogger = 8;
inline constexpr std::string_view kRootLogger = "root";

std::string_view level_name(LogLevel level);

/// All changes or none; `validate_only`: none. invalid_config and invalid_request as Kafka has them.
Status alter_loggers(Logger& logger,
                     const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource,
                     bool validate_only);

}  // namespace ottla::server
