// SPDX-License-Identifier: Apache-2.0
// Warnings about values that are valid one by one. Kafka refuses to start when two of them
// contradict each other; Ottla 0.1.0 started with them, so they still start. pure
#pragma once

#include <string>
#include <vector>

#include "ottla/settings.h"

namespace ottla::app {

std::vector<std::string> setting_warnings(const Settings& settings);

}  // namespace ottla::app
