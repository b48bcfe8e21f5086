// SPDX-License-Identifier: Apache-2.0
// The properties and options that Kafka's console tools and performance tests share. They have passed the checks of app/cli/property_rules.h.
#pragma once

#include "app/cli/consume_loop.h"
#include "app/cli/produce_loop.h"
#include "base/properties.h"

namespace ottla::app {

Result<ProducerSettings> producer_settings_of(const KeyValues& properties);
/// --topic or --include, and --group; and the properties of a consumer.
Status take_subscription(Arguments& arguments,
                         const KeyValues& properties,
                         ConsumeOptions& options);

}  // namespace ottla::app
