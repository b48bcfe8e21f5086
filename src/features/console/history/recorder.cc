// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/recorder.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <ranges>
#include <utility>
#include <vector>

#include "base/settings/access.h"
#include "base/time_slice.h"
#include "config/node_facts.h"
#include "features/console/history/save_schedule.h"
#include "ottla/workers.h"
#include "shard/metadata_view.h"

namespace ottla::console::history {

namespace {

/// With more committed offsets, the lag is measured less often than it is recorded.
constexpr size_t kPartitionsPerStep = 5000;
constexpr size_t kMaxGroupTopicBytes = 2048;
constexpr Duration kEventInterval = std::chrono::seconds(1);
/// After a new event.
constexpr Duration kMinSaveInterval = std::chrono::seconds(5);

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

Task<TopSeries::Entries> copy_entries(Runtime& runtime, const TopSeries& top) {
    TopSeries::Entries copy;
    TimeSlice slice(runtime);
    for (const std::string& name : top.names()) {
        if (slice.is_over()) co_await slice.yield();
        const auto found = top.entries().find(name);
        // A sample may have replaced names meanwhile, but the copy has no more than there were.
        if (found != top.entries().end()) copy.insert(*found);
    }
    co_return copy;
}

}  // namespace

void Recorder::start() {
    started_at_ = frontend_.runtime().wall_time();
    background_.spawn(record_events());
    background_.spawn(restore_and_record());
}

Task<> Recorder::restore_and_record() {
    std::optional<SavedHistory> saved = co_await store_.load();
    const bool was_clean = co_await node_view_.had_clean_shutdown();
    // A first start follows no shutdown at all.
    events_.add({.kind = "restart",
                 .text = fmt::format("Broker {} started{}", frontend_.services().node.id.value(),
                                     saved && !was_clean ? " after an unclean shutdown" : ""),
                 .time = started_at_});
    if (saved) {
        started_at_ = std::min(started_at_, saved->started_at);
        node_.merge(saved->node);
        topics_.restore(std::move(saved->topics));
        groups_.restore(std::move(saved->groups));
        events_.add_earlier(std::move(saved->events), std::move(saved->faults));
    }
    is_restored_ = true;
    faults_.start();
    // Apart, so that a hung disk or a silent leader leaves a gap only in its own series.
    background_.spawn(until_stopped(record_node()));
    background_.spawn(until_stopped(record_traffic()));
    background_.spawn(until_stopped(record_groups()));
    background_.spawn(until_stopped(keep_saved()));
}

Task<> Recorder::stop() {
    co_await background_.close();
    co_await faults_.stop();
    if (std::exchange(is_restored_, false)) (void)co_await save();
}

void Recorder::add_author(broker::AuthoredChange change) {
    // A dedicated controller, or a broker without the console, records nothing.
    if (started_at_ != WallTime{0})
        events_.add_author(std::move(change), frontend_.runtime().wall_time());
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
        for (const auto& [name, value] : values)
            node_[std::string(name)].add(time, value, Summary::peak);
    }
}

Task<Status> Recorder::record_traffic() {
    while (true) {
        CO_TRY(const WallTime time, co_await next_step());
        constexpr Duration kStep = std::chrono::milliseconds(kFineStepMs);
        // Just after a start, or while this broker is fenced.
        const float brokers = traffic_.max_live_brokers(kStep);
        if (std::isnan(brokers)) continue;
        const auto rates = co_await traffic_.mean_rates(kStep);
        Rates total;
        auto summarize = [&, image = frontend_.services().metadata.image_pointer(),
                          kept = topics_.names()] {
            TopSeries::Sample all;
            for (const auto& [id, one] : rates) {
                total.bytes_in += one.bytes_in;
                total.records_in += one.records_in;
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
        node_["records"].add(time, total.records_in, Summary::mean);
        node_["consumed"].add(time, total.bytes_out, Summary::mean);
        node_[kLiveBrokers].add(time, brokers, Summary::mean);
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
            co_await note_topics_of_groups(lags, sample);
        }
        groups_.add(time, sample);
    }
}

Task<> Recorder::note_topics_of_groups(const broker::GroupLags& lags,
                                       const TopSeries::Sample& sample) {
    std::erase_if(group_topics_, [this](const auto& one) { return !groups_.find(one.first); });
    TimeSlice slice(frontend_.runtime());
    for (const auto& [group, lag] : sample) {
        if (slice.is_over()) co_await slice.yield();
        std::string& known = group_topics_.try_emplace(group, " ").first->second;
        for (const std::string& topic : lags.topics.at(group)) {
            if (known.size() > kMaxGroupTopicBytes) break;
            if (!known.contains(" " + topic + " ")) known += topic + " ";
        }
    }
}

std::optional<std::vector<std::string>> Recorder::topics_of(const std::string& group) const {
    const auto found = group_topics_.find(group);
    if (found == group_topics_.end() || found->second.size() > kMaxGroupTopicBytes)
        return std::nullopt;
    std::vector<std::string> topics;
    for (const auto name : std::views::split(found->second, ' ')) {
        if (!name.empty()) topics.emplace_back(name.begin(), name.end());
    }
    return topics;
}

Task<> Recorder::record_events() {
    const broker::MetadataView& view = frontend_.services().metadata;
    const std::vector<std::string> sensitive =
        frontend_.services().node.settings.list(setting::kOttlaSensitiveSettings);
    metadata::ImagePtr seen = view.image_pointer();
    // Once more after the stop, because only this broker knows the authors of its last changes.
    for (bool is_last = false; !is_last;) {
        if (seen == view.image_pointer())
            (void)co_await background_.wait(metadata_changed_,
                                            frontend_.runtime().now() + std::chrono::hours(1));
        is_last = background_.is_stopped();
        const metadata::ImagePtr image = view.image_pointer();
        const WallTime now = frontend_.runtime().wall_time();
        // This may be the last owner of many topics.
        auto compare = [&] {
            return events_between(*std::exchange(seen, image), *image, sensitive);
        };
        const bool is_long = !seen->topics.is_same(image->topics) ||
                             !seen->configs.is_same(image->configs) ||
                             !seen->client_quotas.is_same(image->client_quotas);
        std::vector<ClusterEvent> found =
            co_await run_on_worker(frontend_.runtime(), compare, is_long);
        for (ClusterEvent& event : found) {
            event.time = now;
            events_.add(std::move(event));
        }
        events_.set_complete_until(image->end);
        if (is_long) (void)co_await background_.sleep_for(kEventInterval);
    }
}

Task<size_t> Recorder::save() {
    Runtime& runtime = frontend_.runtime();
    const broker::NodeFacts& node = frontend_.services().node;
    SavedHistory history{node.cluster_id, node.id, started_at_, node_};
    history.topics = co_await copy_entries(runtime, topics_);
    history.groups = co_await copy_entries(runtime, groups_);
    for (const auto& [kind, events] : events_.by_kind()) {
        const WallTime oldest{runtime.wall_time().value() - kDayMs};
        for (const ClusterEvent& event : events) {
            if (event.time >= oldest) history.events.push_back(event);
        }
        co_await runtime.yield();
    }
    history.faults = events_.faults();
    co_return co_await store_.save(std::move(history));
}

Task<Status> Recorder::keep_saved() {
    uint64_t saved_revision = 0;
    Runtime& runtime = frontend_.runtime();
    SaveSchedule schedule(runtime.now());
    while (true) {
        CO_TRY_STATUS(co_await background_.sleep_for(kMinSaveInterval));
        const Instant now = runtime.now();
        if (!schedule.is_due(now, events_.revision() != saved_revision)) continue;
        saved_revision = events_.revision();
        const size_t bytes = co_await save();
        schedule.note_save(now, bytes);
    }
}

}  // namespace ottla::console::history
