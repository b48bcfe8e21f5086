// SPDX-License-Identifier: Apache-2.0
// The calls that return what history::Recorder has. The page puts the brokers' results together.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <vector>

#include "base/coordinator_topics.h"
#include "base/json_writer.h"
#include "base/time_slice.h"
#include "controller/refusal.h"
#include "features/console/calls.h"

namespace ottla::console {

namespace {

struct Steps {
    int64_t first_ms = 0;
    int64_t step_ms = 0;
    int64_t count = 0;

    void write(const history::TimeSeries& series, JsonWriter& out) const {
        out.open('[');
        for (int64_t i = 0; i < count; ++i) {
            const float value = series.at(WallTime{first_ms + (i * step_ms)}, step_ms);
            out.raw(std::isnan(value)
                        ? "null"
                        : fmt::format("{:.{}f}", value, value < 100 && value != 0 ? 2 : 0));
        }
        out.close(']');
    }
    [[nodiscard]] double sum(const history::TimeSeries& series) const {
        double total = 0;
        for (int64_t i = 0; i < count; ++i) {
            const float value = series.at(WallTime{first_ms + (i * step_ms)}, step_ms);
            if (!std::isnan(value)) total += static_cast<double>(value);
        }
        return total;
    }
};

/// Those of the last `spanMs`.
Result<Steps> steps_in(const Json& params, WallTime now) {
    const int64_t span = params.integer("spanMs").value_or(0);
    if (span < history::kFineStepMs || span > history::kDayMs)
        return fail(ErrorCode::invalid_request, "spanMs must be between 10 seconds and 24 hours");
    const int64_t step = span <= history::kHourMs ? history::kFineStepMs : history::kCoarseStepMs;
    return Steps{((now.value() / step) - (span / step) + 1) * step, step, span / step};
}

std::string visible_text(const history::ClusterEvent& event, const Caller& caller) {
    std::vector<std::string> names = event.names;
    // The event itself needs the right on the cluster.
    if (event.names_type != security::ResourceType::cluster)
        std::erase_if(names, [&](const std::string& name) {
            return !caller.may_describe(event.names_type, name);
        });
    return history::text_with_names(event, names);
}

void write_details(const history::ClusterEvent& event, const Caller& caller, JsonWriter& out) {
    if (!event.values.empty() &&
        caller.services().metadata.access().allow(
            caller.actor(), security::Operation::describe_configs, event.type, event.resource))
        out.key("values").text(event.values);
    // Like the clients of other users.
    if (!event.authors.empty() &&
        caller.may_describe(security::ResourceType::cluster, security::kCluster))
        out.key("authors").text(event.authors);
}

Task<> write_events(const history::EventLog& log,
                    const Caller& caller,
                    WallTime from,
                    bool with_details,
                    JsonWriter& out) {
    out.open('[');
    for (const auto& [kind, events] : log.by_kind()) {
        for (const history::ClusterEvent& event : events) {
            if (event.time < from || !caller.may_describe(event.type, event.resource)) continue;
            out.open('{').key("time").number(event.time.value()).key("kind").text(kind);
            out.key("text").text(visible_text(event, caller)).key("subject").text(event.subject);
            out.key("from").number(event.from.value()).key("to").number(event.to.value());
            if (with_details) write_details(event, caller, out);
            out.close('}');
        }
        co_await caller.runtime().yield();
    }
    out.close(']');
}

/// A group's lag is a sum over its `topics`. If they are unknown, any topic may be among them.
Task<bool> is_lag_hidden(const Caller& caller, std::optional<std::vector<std::string>> topics) {
    const auto is_visible = [&caller](const std::string& name) {
        return caller.may_describe(security::ResourceType::topic, name);
    };
    if (topics) co_return !std::ranges::all_of(*topics, is_visible);
    const metadata::ImagePtr image = caller.services().metadata.image_pointer();
    TimeSlice slice(caller.runtime());
    for (const auto& [name, topic] : image->topics) {
        if (slice.is_over()) co_await slice.yield();
        if (find_system_topic(name) == nullptr && !is_visible(name)) co_return true;
    }
    co_return false;
}

}  // namespace

JsonTask call_history(Calls& calls, Caller& caller, const Json& params) {
    using security::ResourceType;
    const history::Recorder& recorder = calls.recorder();
    const WallTime now = caller.runtime().wall_time();
    CO_TRY(const Steps steps, steps_in(params, now));
    const auto topic = params.text("topic");
    const auto group = topic ? std::nullopt : params.text("group");
    ResourceType type = topic ? ResourceType::topic : ResourceType::cluster;
    if (group) type = ResourceType::group;
    if (!caller.may_describe(type, topic.value_or(group.value_or(std::string(security::kCluster)))))
        co_return std::unexpected(controller::not_authorized(type));
    bool hides_lag = false;
    if (group && recorder.groups().find(*group) != nullptr)
        hides_lag = co_await is_lag_hidden(caller, recorder.topics_of(*group));
    JsonWriter out;
    out.open('{').key("now").number(now.value()).key("hidesLag").flag(hides_lag);
    out.key("startedAt").number(recorder.started_at().value()).key("first").number(steps.first_ms);
    out.key("step").number(steps.step_ms).key("series").open('{');
    if (const auto* series = topic ? recorder.topics().find(*topic) : nullptr) {
        steps.write(series->at(0), out.key("produced"));
        steps.write(series->at(1), out.key("consumed"));
    }
    if (const auto* series = group && !hides_lag ? recorder.groups().find(*group) : nullptr)
        steps.write(series->at(0), out.key("lag"));
    for (const auto& [name, series] : recorder.node()) {
        if (type == ResourceType::cluster || name == history::Recorder::kLiveBrokers)
            steps.write(series, out.key(name));
        co_await caller.runtime().yield();
    }
    out.close('}').key("countsBrokers").flag(true);
    if (params.find("withoutEvents") == nullptr)
        co_await write_events(recorder.events(), caller, WallTime{steps.first_ms},
                              /*with_details=*/false, out.key("events"));
    co_return out.close('}').take();
}

JsonTask call_events(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(const Steps steps, steps_in(params, caller.runtime().wall_time()));
    JsonWriter out;
    co_await write_events(calls.recorder().events(), caller, WallTime{steps.first_ms},
                          /*with_details=*/true, out);
    co_return out.take();
}

/// Rows: name, and a weight that can be added up over brokers.
JsonTask call_busiest_topics(Calls& calls, Caller& caller, const Json& params) {
    constexpr int kMaxRows = 50;
    CO_TRY(const Steps steps, steps_in(params, caller.runtime().wall_time()));
    const history::TopSeries& topics = calls.recorder().topics();
    std::multimap<double, std::string, std::greater<>> ranked;
    TimeSlice slice(caller.runtime());
    for (const std::string& name : topics.names()) {
        if (slice.is_over()) co_await slice.yield();
        const auto* const series = topics.find(name);
        if (series == nullptr || !caller.may_describe(security::ResourceType::topic, name))
            continue;
        const double weight = steps.sum(series->at(0)) + steps.sum(series->at(1));
        if (weight > 0) ranked.emplace(weight, name);
    }
    JsonWriter out;
    out.open('[');
    for (const auto& [weight, name] : ranked | std::views::take(kMaxRows))
        out.open('[').text(name).decimal(weight).close(']');
    co_return out.close(']').take();
}

}  // namespace ottla::console
