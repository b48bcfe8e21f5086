// SPDX-License-Identifier: Apache-2.0
#include "app/restore/list_points.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "app/inspect/report.h"
#include "app/restore/later_records.h"
#include "base/printable.h"

namespace ottla::app::restore {

namespace {

Cell cell_unless_empty(const std::string& text) {
    return text.empty() ? Cell(std::monostate()) : Cell(text);
}

std::string summary_of(const std::vector<remote::BackupFinding>& findings) {
    constexpr size_t kMaxNames = 3;
    std::vector<std::string> parts;
    for (const remote::FindingText& line : remote::describe_findings(findings, kMaxNames))
        parts.push_back(line.summary);
    return fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace

Task<Result<Rows>> list_points(RestoreContext& context,
                               const Settings& settings,
                               ListOptions options) {
    PointReader reader(context.store(), std::nullopt);
    reader.select(options.topics, false);
    CO_TRY_STATUS(co_await reader.open());
    Rows rows{{"time", "generation", "topics", "offsets", "whole", "held", "damage", "findings"},
              {}};
    LaterRecords later;
    std::set<std::string> unknown = options.topics;
    for (const ListedPoint& listed : std::views::reverse(reader.points())) {
        reader.set_time(rows.rows.empty() ? std::nullopt : std::optional(listed.name.time));
        auto reading = options.verifies ? reader.read_and_verify(listed) : reader.read(listed);
        CO_TRY(const ReadPoint point, co_await std::move(reading));
        CO_TRY(const std::string why, co_await reader.why_held(listed.name));
        int64_t offsets = 0;
        for (const auto& [id, backup] : point.partitions) {
            if (point.plan || options.topics.empty())
                offsets += backup->records_end() - backup->log_start;
        }
        Cell topics = std::monostate();
        std::vector<remote::BackupFinding> findings;
        if (point.plan) {
            const metadata::MetadataImage& image = point.plan->image;
            const auto has = [&image](const std::string& name) { return !!image.topic(name); };
            topics =
                number_cell(options.topics.empty()
                                ? image.topics.size()
                                : static_cast<size_t>(std::ranges::count_if(options.topics, has)));
            std::erase_if(unknown, has);
            findings = later.judge(*point.plan, Attach::none, settings);
        }
        if (rows.rows.empty()) context.report(findings);
        rows.rows.push_back({time_cell(listed.name.time.value()), int64_t{listed.name.generation},
                             topics, offsets, point.damage.empty(), cell_unless_empty(why),
                             cell_unless_empty(point.damage),
                             cell_unless_empty(summary_of(findings))});
        later.add(point, reader.index());
    }
    if (!unknown.empty())
        co_return fail(ErrorCode::not_found,
                       "no restore point has the topic " + in_quotes(*unknown.begin()));
    std::ranges::reverse(rows.rows);
    co_return rows;
}

}  // namespace ottla::app::restore
