// SPDX-License-Identifier: Apache-2.0
// Settings as a configuration file would give them.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "ottla/settings.h"

namespace ottla::test {

inline Settings configured(const std::map<std::string, std::string>& values) {
    Settings settings;
    for (const auto& [name, value] : values) {
        EXPECT_TRUE(settings.set(name, value, Settings::Source::file)) << name;
    }
    return settings;
}

}  // namespace ottla::test
