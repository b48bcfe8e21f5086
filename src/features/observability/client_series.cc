// SPDX-License-Identifier: Apache-2.0
#include "features/observability/client_series.h"

#include <cmath>
#include <map>

#include <fmt/format.h>

#include "server/topic_stats.h"

namespace ottla::admin {

Task<> write_client_series(Runtime& runtime,
                           broker::ClientMetricsReporter& reporter,
                           SeriesWriter& out) {
    const auto clients = reporter.report();
    server::Slices slices;
    std::map<std::string_view, std::vector<const broker::ClientSeries*>> families;
    for (const auto& client : clients) {
        for (const broker::ClientSeries& series : client->series) {
            if (slices.is_over()) co_await runtime.yield();
            families[series.name].push_back(&series);
        }
    }
    for (const auto& [name, members] : families) {
        out.begin(name, "Pushed by clients.");
        for (const broker::ClientSeries* series : members) {
            if (slices.is_over()) co_await runtime.yield();
            // Prometheus rejects the whole scrape for a NaN with a sign.
            out.line(series->labels,
                     std::isnan(series->value) ? "NaN" : fmt::format("{}", series->value));
        }
    }
}

}  // namespace ottla::admin
