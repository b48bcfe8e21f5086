// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/node_sampler.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "features/console/history/time_series.h"
#include "storage/directory/log_store.h"

namespace ottla::console::history {

namespace {

struct LatencySource {
    std::string_view series;
    std::string_view metric;
    std::string_view label;
};
constexpr std::string_view kCommitMetric = "ottla_journal_sync_duration_seconds";
constexpr LatencySource kLatencySources[] = {
    {"produceLatency", "ottla_request_duration_seconds", R"(api="Produce")"},
    {"fetchLatency", "ottla_consumer_fetch_duration_seconds", R"("behind")"},
    {"pollLatency", "ottla_consumer_fetch_duration_seconds", R"("end")"},
    {"commitLatency", kCommitMetric, ""}};

/// Returns the time that the shard's journals have spent in commits.
Duration add_counts(const Metrics& shard, std::map<std::string_view, BucketCounts>& counts) {
    Duration commit_time{};
    for (const auto& histogram : shard.histograms()) {
        if (histogram.name == kCommitMetric) commit_time += histogram.value.sum();
        for (const LatencySource& source : kLatencySources) {
            if (histogram.name != source.metric || !histogram.labels.contains(source.label))
                continue;
            BucketCounts& totals = counts[source.series];
            for (size_t i = 0; i < totals.size(); ++i) totals[i] += histogram.value.count(i);
        }
    }
    return commit_time;
}

float percent_of(auto part, auto whole) {
    return std::min(100 * static_cast<float>(part) / std::max(static_cast<float>(whole), 1.0F),
                    100.0F);
}

}  // namespace

float percentile_99(const BucketCounts& counts) {
    float rank =
        0.99F * static_cast<float>(std::accumulate(counts.begin(), counts.end(), uint64_t{0}));
    if (rank == 0) return kNoValue;
    float lower = 0;
    for (size_t i = 0; i < Histogram::kBounds.size(); ++i) {
        const auto count = static_cast<float>(counts[i]);
        const float upper = static_cast<float>(Histogram::kBounds[i]) / 1000;
        if (rank <= count) return lower + ((upper - lower) * rank / count);
        rank -= count;
        lower = upper;
    }
    return lower;
}

Task<std::map<std::string_view, float>> NodeSampler::sample() {
    const broker::Services& services = frontend_.services();
    const Duration elapsed =
        frontend_.runtime().now() - std::exchange(sampled_at_, frontend_.runtime().now());
    std::map<std::string_view, BucketCounts> totals;
    Duration busiest{};
    commit_times_.resize(services.router.count());
    for (uint32_t shard = 0; shard < commit_times_.size(); ++shard) {
        const Duration total =
            add_counts(frontend_.instance_on(ShardIndex{shard}).services().metrics, totals);
        busiest = std::max(busiest, total - std::exchange(commit_times_[shard], total));
    }
    std::map<std::string_view, float> values;
    for (const auto& [name, total] : totals) {
        BucketCounts gained = std::exchange(counts_[name], total);
        for (size_t i = 0; i < gained.size(); ++i) gained[i] = total[i] - gained[i];
        values[name] = percentile_99(gained);
    }
    const std::vector<storage::DirectoryUse> directories = services.store.uses(/*with_logs=*/false);
    values["diskBusy"] = percent_of(busiest.count(), elapsed.count() * std::ssize(directories));
    for (const storage::DirectoryUse& directory : directories) {
        if (directory.is_offline) continue;
        const Result<DiskSpace> space = co_await services.ports.files.space(directory.log_dir);
        if (!space || space->size == 0) continue;
        float& fullest = values["diskUse"];
        fullest = std::max(fullest, 100 - percent_of(space->free, space->size));
    }
    co_return values;
}

}  // namespace ottla::console::history
