// SPDX-License-Identifier: Apache-2.0
// The report of `ottla doctor` and `ottla migrate check`. pure
#pragma once

#include <string>
#include <vector>

#include "app/common/output.h"

namespace ottla::app {

struct Finding {
    enum class State : uint8_t { ok, unknown, warning, problem };

    State state = State::ok;
    std::string check;
    std::string detail;
    std::string fix{};
};

/// A line for each finding, and one below it for its fix; or JSON.
std::string render_findings(const std::vector<Finding>& findings, OutputFormat format);
size_t count_findings(const std::vector<Finding>& findings, Finding::State state);
/// "a, b, c, d, e and 7 more"
std::string some_of(const std::vector<std::string>& names);

}  // namespace ottla::app
