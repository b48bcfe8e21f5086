// SPDX-License-Identifier: Apache-2.0
// The properties and options that Kafka's console tools and performance tests share. Properties that
// only tune the Java clients are ignored, as unknown ones are there.
#pragma once

#include "app/cli/consume_loop.h"
#include "base/properties.h"
#include "client/producer.h"

namespace ottla::app {

bool is_true(const KeyValues& properties, std::string_view key);
/// Not trimmed, because separators may be blanks.
std::string property_or(const KeyValues& properties,
                        std::string_view key,
                        std::string_view otherwise);
Result<int64_t> number_property(const KeyValues& properties,
                                std::string_view key,
                                int64_t otherwise);

/// acks, compression.type, request.timeout.ms and retry.backoff.ms.
Result<client::ProducerOptions> producer_options_of(const KeyValues& properties);
/// --topic or --include, and --group; group.id, auto.offset.reset and isolation.level.
Status take_subscription(Arguments& arguments,
                         const KeyValues& properties,
                         ConsumeOptions& options);

}  // namespace ottla::app
