// SPDX-License-Identifier: Apache-2.0
#include "app/cli/findings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"

namespace ottla::app {

std::string render_findings(const std::vector<Finding>& findings, OutputFormat format) {
    constexpr std::string_view kStates[] = {"ok", "unknown", "warning", "problem"};
    Rows rows{.columns = {"check", "state", "detail", "fix"}, .rows = {}};
    std::string text;
    for (const Finding& finding : findings) {
        const std::string state(kStates[static_cast<size_t>(finding.state)]);
        const Cell fix = finding.fix.empty() ? Cell(std::monostate()) : Cell(finding.fix);
        rows.rows.push_back({finding.check, state, finding.detail, fix});
        text += fmt::format("{:<8} {:<12} {}\n", state, finding.check, printable(finding.detail));
        if (!finding.fix.empty()) text += fmt::format("{:22}fix: {}\n", "", printable(finding.fix));
    }
    return format == OutputFormat::json ? render(rows, format) : text;
}

size_t count_findings(const std::vector<Finding>& findings, Finding::State state) {
    return static_cast<size_t>(std::ranges::count(findings, state, &Finding::state));
}

std::string some_of(const std::vector<std::string>& names) {
    constexpr size_t kMaxShown = 5;
    std::string text;
    for (size_t i = 0; i < std::min(names.size(), kMaxShown); ++i)
        text += (i == 0 ? "" : ", ") + names[i];
    if (names.size() > kMaxShown) text += fmt::format(" and {} more", names.size() - kMaxShown);
    return text;
}

}  // namespace ottla::app
