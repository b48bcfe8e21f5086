// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/recorder.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "config/node_facts.h"
#include "ottla/workers.h"
#include "shard/metadata_view.h"

namespace ottla::console::history {

namespace {

/// With more committed offsets, the lag is measured less often than it is recorded.
constexpr size_t kPartitionsPerStep = 5000;
constexpr size_t kMaxGroupIdBytes = 1000;
constexpr Duration kEventInterval = std::chrono::seconds(1);
/// A disk counts as slow for longer than this.
constexpr Duration kSlowDiskInterval = std::chrono::seconds(2);

Task<> until_stopped(Task<Status> loop) { (void)co_await std::move(loop); }

TopSeries::Sample sample_of(const broker::GroupLags& lags) {
    TopSeries::Sample sample;
    for (const auto& [group, lag] : lags.totals) {
        if (group.size() <= kMaxGroupIdBytes) sample[group] = {static_cast<float>(lag)};
    }
    return sample;
}

/// Leaves only the names that are `kept`, and the `count` highest others. On a worker, so that the shard's part is bounded.
TopSeries::Sample thinned(TopSeries::Sample all,
                          const std::vector<std::string>& kept,
                          size_t count) {
    TopSeries::Sample sample;
    for (const std::string& name : kept) sample.insert(all.extract(name));
    std::vector<std::pair<std::string, std::vector<float>>> others(all.begin(), all.end());
    std::ranges::sort(others, {}, [](const auto& one) { return -std::ranges::max(one.second); });
    others.resize(std::min(others.size(), count));
    sample.insert(others.begin(), others.end());
    return sample;
}

}  // namespace

void Recorder::start() {
    started_at_ = frontend_.runtime().wall_time();
    events_["restart"].push_back(
        {.kind = "restart",
         .text = fmt::format("Broker {} started", frontend_.services().node.id.value()),
         .time = started_at_});
    // Apart, so that a hung disk or a silent leader leaves a gap only in its own series.
    background_.spawn(until_stopped(record_node()));
    background_.spawn(until_stopped(record_traffic()));
    background_.spawn(until_stopped(record_groups()));
    background_.spawn(until_stopped(record_slow_disks()));
    background_.spawn(record_events());
}

Task<Result<WallTime>> Recorder::next_step() {
    const int64_t now = frontend_.runtime().wall_time().value();
    const int64_t next =
        ((now + (kFineStepMs * 6 / 10)) / kFineStepMs * kFineStepMs) + (kFineStepMs / 2);
    CO_TRY_STATUS(co_await background_.sleep_for(std::chrono::milliseconds(next - now)));
    co_return frontend_.runtime().wall_time();
}

Task<Status> Recorder::record_node() {
    for (NodeSampler sampler(frontend_);;) {
        CO_TRY(const WallTime time, co_await next_step());
        const auto values = co_await sampler.sample();
        for (const auto& [name, value] : values) node_[name].add(time, value, Summary::peak);
    }
}

Task<Status> Recorder::record_traffic() {
    while (true) {
        CO_TRY(const WallTime time, co_await next_step());
        const auto rates = co_await traffic_.mean_rates(std::chrono::milliseconds(kFineStepMs));
        Rates total;
        auto summarize = [&, image = frontend_.services().metadata.image_pointer(),
                          kept = topics_.names()] {
            TopSeries::Sample all;
            for (const auto& [id, one] : rates) {
                total.bytes_in += one.bytes_in;
                total.bytes_out += one.bytes_out;
                if (const metadata::TopicPtr topic = image->topic(id))
                    all[topic->name] = {one.bytes_in, one.bytes_out};
            }
            return thinned(std::move(all), kept, kMaxTopics);
        };
        const TopSeries::Sample sample =
            co_await run_on_worker(frontend_.runtime(), summarize, rates.size() > kMaxTopics);
        topics_.add(time, sample);
        node_["produced"].add(time, total.bytes_in, Summary::mean);
        node_["consumed"].add(time, total.bytes_out, Summary::mean);
    }
}

Task<Status> Recorder::record_groups() {
    TopSeries::Sample sample;
    for (size_t steps_left = 0;; --steps_left) {
        CO_TRY(const WallTime time, co_await next_step());
        if (steps_left == 0) {
            const broker::GroupLags lags = co_await lags_.group_lags();
            steps_left = 1 + (lags.partitions / kPartitionsPerStep);
            auto summarize = [&, kept = groups_.names()] {
                return thinned(sample_of(lags), kept, kMaxGroups);
            };
            sample = co_await run_on_worker(frontend_.runtime(), summarize,
                                            lags.totals.size() > kMaxGroups);
        }
        groups_.add(time, sample);
    }
}

void Recorder::add_event(ClusterEvent event, WallTime time) {
    std::deque<ClusterEvent>& of_kind = events_[event.kind];
    event.time = time;
    of_kind.push_back(std::move(event));
    if (of_kind.size() > kMaxEvents) of_kind.pop_front();
}

Task<Status> Recorder::record_slow_disks() {
    std::set<std::string> slow;
    while (true) {
        CO_TRY_STATUS(co_await background_.sleep_for(kSlowDiskInterval));
        const health::NodeState node = co_await node_view_.state();
        for (const health::DiskSpeed& disk : node.disk_speeds) {
            const bool is_slow = disk.slow_commit_ms > 0;
            const bool has_changed =
                is_slow ? slow.insert(disk.directory).second : slow.erase(disk.directory) > 0;
            if (!has_changed) continue;
            std::string text = fmt::format("The disk of {} on broker {} {}", disk.directory,
                                           frontend_.services().node.id.value(),
                                           is_slow ? "turned slow" : "recovered");
            add_event({"disk", std::move(text)}, frontend_.runtime().wall_time());
        }
    }
}

Task<> Recorder::record_events() {
    const broker::MetadataView& view = frontend_.services().metadata;
    metadata::ImagePtr seen = view.image_pointer();
    while (!background_.is_stopped()) {
        if (seen == view.image_pointer())
            (void)co_await background_.wait(metadata_changed_,
                                            frontend_.runtime().now() + std::chrono::hours(1));
        const metadata::ImagePtr image = view.image_pointer();
        const WallTime now = frontend_.runtime().wall_time();
        // This may be the last owner of many topics.
        auto compare = [&] { return events_between(*std::exchange(seen, image), *image); };
        const bool is_long = !seen->topics.is_same(image->topics) ||
                             !seen->configs.is_same(image->configs) ||
                             !seen->client_quotas.is_same(image->client_quotas);
        std::vector<ClusterEvent> found =
            co_await run_on_worker(frontend_.runtime(), compare, is_long);
        for (ClusterEvent& event : found) add_event(std::move(event), now);
        if (is_long) (void)co_await background_.sleep_for(kEventInterval);
    }
}

}  // namespace ottla::console::history
