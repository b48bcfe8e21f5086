// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/node_sampler.h"

#include <algorithm>
#include <chrono>
#include <numeric>
#include <utility>

#include "base/process_stats.h"
#include "features/console/history/time_series.h"
#include "ottla/workers.h"
#include "storage/directory/log_store.h"

namespace ottla::console::history {

namespace {

struct LatencySource {
    std::string_view series;
    std::string_view metric;
    std::string_view label;
};
constexpr std::string_view kCommitMetric = "ottla_journal_sync_duration_seconds";
constexpr std::string_view kRequestMetric = "ottla_request_duration_seconds";
constexpr LatencySource kLatencySources[] = {
    {"produceLatency", kRequestMetric, R"(api="Produce")"},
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

Task<> NodeSampler::add_load(Duration elapsed, std::map<std::string_view, float>& values) {
    constexpr std::string_view kBrokerListeners = R"(side="clients")";
    uint64_t requests = 0;
    int64_t connections = 0;
    for (uint32_t shard = 0; shard < frontend_.router().count(); ++shard) {
        const Metrics& metrics = frontend_.instance_on(ShardIndex{shard}).services().metrics;
        for (const auto& histogram : metrics.histograms()) {
            if (histogram.name != kRequestMetric || !histogram.labels.contains(kBrokerListeners))
                continue;
            for (size_t i = 0; i <= Histogram::kBounds.size(); ++i)
                requests += histogram.value.count(i);
        }
        for (const auto& gauge : metrics.gauges()) {
            if (gauge.name == "ottla_connections" && gauge.labels == kBrokerListeners)
                connections += gauge.value.value();
        }
    }
    const float seconds = std::max(std::chrono::duration<float>(elapsed).count(), 0.001F);
    values["requests"] =
        static_cast<float>(requests - std::exchange(requests_, requests)) / seconds;
    values["connections"] = static_cast<float>(connections);
    const ProcessStats* const stats = process_stats(frontend_.runtime());
    if (stats == nullptr) co_return;
    // It reads files of /proc.
    auto read_cpu = [stats] { return stats->process_usage().cpu; };
    const Duration cpu = co_await run_on_worker(frontend_.runtime(), read_cpu);
    if (const std::optional<Duration> before = std::exchange(cpu_, cpu))
        values["cpu"] = 100 * std::chrono::duration<float>(cpu - *before).count() / seconds;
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
    co_await add_load(elapsed, values);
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
