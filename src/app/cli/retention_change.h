// SPDX-License-Identifier: Apache-2.0
// Whether a change of a topic's settings lets the brokers delete records that they keep today. pure
#pragma once

#include <string>
#include <string_view>

#include "ottla/settings.h"

namespace ottla::app {

/// What the change of `key` deletes, such as "deletes records older than 2 h"; empty if nothing. Both
/// maps hold all effective values of the topic.
std::string data_deleted_by(std::string_view key,
                            const TopicOverrides& before,
                            const TopicOverrides& after);

}  // namespace ottla::app
