// SPDX-License-Identifier: Apache-2.0
// Errors as Kafka's Java tools print them, for scripts that search for an exception's name. pure
#pragma once

#include <optional>
#include <string>

#include "ottla/result.h"

namespace ottla::app {

/// What the broker said, without the subject and the code that commands put before it.
std::string broker_message(const Error& error);
/// "org.apache.kafka.common.errors.TopicExistsException: Topic 't' already exists." Nothing for an
/// error that Kafka has no exception for.
std::optional<std::string> as_java_exception(const Error& error);

}  // namespace ottla::app
