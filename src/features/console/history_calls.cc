// SPDX-License-Identifier: Apache-2.0
// The call that returns what history::Recorder has. The page puts the brokers' results together.
#include <fmt/format.h>

#include <cmath>
#include <string>

#include "base/json_writer.h"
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
};

void write_events(const history::Recorder& recorder,
                  const Caller& caller,
                  WallTime from,
                  JsonWriter& out) {
    out.open('[');
    for (const auto& [kind, events] : recorder.events()) {
        for (const history::ClusterEvent& event : events) {
            if (event.time < from || !caller.may_describe(event.type, event.resource)) continue;
            out.open('{')
                .key("time")
                .number(event.time.value())
                .key("kind")
                .text(kind)
                .key("text")
                .text(event.text)
                .close('}');
        }
    }
    out.close(']');
}

}  // namespace

JsonTask call_history(Calls& calls, Caller& caller, const Json& params) {
    using security::ResourceType;
    const history::Recorder& recorder = calls.recorder();
    const int64_t span = params.integer("spanMs").value_or(0);
    if (span < history::kFineStepMs || span > history::kDayMs)
        co_return fail(ErrorCode::invalid_request,
                       "spanMs must be between 10 seconds and 24 hours");
    const auto topic = params.text("topic");
    const auto group = topic ? std::nullopt : params.text("group");
    ResourceType type = topic ? ResourceType::topic : ResourceType::cluster;
    if (group) type = ResourceType::group;
    if (!caller.may_describe(type, topic.value_or(group.value_or(std::string(security::kCluster)))))
        co_return std::unexpected(controller::not_authorized(type));
    const int64_t now = caller.runtime().wall_time().value();
    const int64_t step = span <= history::kHourMs ? history::kFineStepMs : history::kCoarseStepMs;
    const Steps steps{((now / step) - (span / step) + 1) * step, step, span / step};
    JsonWriter out;
    out.open('{').key("now").number(now).key("startedAt").number(recorder.started_at().value());
    out.key("first").number(steps.first_ms).key("step").number(step).key("series").open('{');
    if (const auto* series = topic ? recorder.topics().find(*topic) : nullptr) {
        steps.write(series->at(0), out.key("produced"));
        steps.write(series->at(1), out.key("consumed"));
    }
    if (const auto* series = group ? recorder.groups().find(*group) : nullptr)
        steps.write(series->at(0), out.key("lag"));
    for (const auto& [name, series] : recorder.node()) {
        if (type == ResourceType::cluster) steps.write(series, out.key(name));
        co_await caller.runtime().yield();
    }
    write_events(recorder, caller, WallTime{steps.first_ms}, out.close('}').key("events"));
    co_return out.close('}').take();
}

}  // namespace ottla::console
