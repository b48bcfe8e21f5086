// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace ottla::mirroring {
namespace {

void write_known(JsonWriter& out, std::string_view name, int64_t value) {
    out.key(name).raw(value < 0 ? "null" : std::to_string(value));
}

/// That the copy had everything when the source last responded does not mean that it has no lag.
int64_t shown_lag(const PartitionView& row) {
    return row.is_stalled && row.lag == 0 ? -1 : row.lag;
}

/// Its state and its reason. It is `mirrored` only while it is known to have the source's offsets.
std::pair<std::string_view, std::string> group_state(const SyncState& state,
                                                     const GroupStatus& group) {
    constexpr std::array<std::string_view, 4> kStates{"waiting", "mirrored", "ahead", "moved"};
    const std::string_view name = kStates.at(static_cast<size_t>(group.state));
    if (!group.stale->empty())
        return {"stale", fmt::format("it has {} offset(s) here that the source no longer has",
                                     group.stale->size())};
    if (group.state == GroupStatus::State::ahead && group.error.empty())
        return {name,
                "some partition that is mirrored from this source is paused, stopped or behind"};
    if (group.state != GroupStatus::State::mirrored) return {name, group.error};
    if (group.is_unread || state.problems.contains(kTheSource))
        return {"unknown", "its offsets at the source cannot be read"};
    std::string reason = group.error;
    for (const auto& [key, offset] : *group.at_source) {
        const Offset ours = position_in(*group.stored, key);
        if (ours == offset) continue;
        const auto end = state.source_ends.find(key);
        if (end == state.source_ends.end() || ours != end->second || ours > offset)
            return {"waiting",
                    group.error.empty()
                        ? "it has newer offsets at the source, which wait for their records"
                        : group.error};
        reason =
            "an offset at the source is beyond the end of its partition, so it has that end here";
    }
    return {name, reason};
}

}  // namespace

std::optional<Findings> findings_in(std::string_view report) {
    const Json json = Json::parse(report).value_or(Json());
    const Json* const rows = json.find("findings");
    if (rows == nullptr) return std::nullopt;
    Findings findings;
    for (const Json& row : rows->items()) {
        const auto text = [&row](const char* name) { return row.text(name).value_or(""); };
        findings.push_back({severity_named(text("severity")), text("kind"), text("finding"),
                            text("cure"), text("topic"), text("group"),
                            row.integer("age_ms").value_or(-1)});
    }
    return findings;
}

void Report::add_partitions(const MirrorView& view) {
    out_.key("partitions").open('[');
    for (const TopicView& topic : view.topics) {
        if (!topic.is_named) continue;
        for (const PartitionView& row : topic.partitions) {
            out_.open('{').key("topic").text(topic.name);
            out_.key("partition").number(row.key.index.value());
            write_known(out_, "source_end", row.source_end);
            write_known(out_, "log_end", row.log_end);
            write_known(out_, "lag", shown_lag(row));
            out_.key("stalled").flag(row.is_stalled);
            write_known(out_, "lag_seconds", row.lag_seconds);
            out_.key("state").text(row.state).key("reason").text(row.reason()).close('}');
        }
    }
    out_.close(']');
}

void Report::add_findings(const Findings& findings, size_t max_of_kind) {
    std::map<std::string_view, size_t> counts;
    out_.key("findings").open('[');
    for (const Finding& one : findings) {
        if (++counts[one.kind] > max_of_kind) continue;
        out_.open('{').key("severity").text(severity_name(one.severity)).key("kind").text(one.kind);
        out_.key("topic").text(one.topic).key("group").text(one.group);
        write_known(out_, "age_ms", one.age_ms);
        out_.key("finding").text(one.text).key("cure").text(one.cure).close('}');
        note(one.sentence());
    }
    out_.close(']');
    for (const auto& [kind, count] : counts) {
        if (count > max_of_kind)
            note(fmt::format("there are {} more findings of the kind {}", count - max_of_kind,
                             kind));
    }
}

void Report::add_topics(const std::vector<TopicRow>& rows) {
    out_.key("topics").open('[');
    for (const TopicRow& row : rows) {
        out_.open('{').key("topic").text(row.topic).key("partitions").number(row.partitions);
        out_.key("state").text(row.state).key("reason").text(row.reason).close('}');
    }
    out_.close(']');
}

void Report::add_settings(const Definition& mirror) {
    const auto add = [&](const char* name) {
        out_.open('{').key("name").text(name).key("value").text(mirror.text(name)).close('}');
    };
    out_.key("settings").open('[');
    add(key::kSource);
    add(key::kSourceClusterId);
    for (const MirrorSetting& setting : kMirrorSettings) add(setting.name);
    out_.close(']');
}

void Report::add_groups(const SyncState& state, Instant now) {
    out_.key("groups").open('[');
    for (const auto& [id, group] : state.groups) {
        out_.open('{').key("group").text(id).key("type").text(group.is_share ? "share"
                                                                             : "consumer");
        const auto [name, reason] = group_state(state, group);
        out_.key("state").text(name);
        out_.key("partitions").number(group.at_source->size());
        write_known(out_, "age_seconds",
                    group.read_at ? (now - *group.read_at) / std::chrono::seconds(1) : -1);
        out_.key("reason").text(reason).close('}');
    }
    out_.close(']');
}

void Report::add_mirror(const Definition& mirror, const MirrorView& view) {
    std::map<std::string_view, int64_t> states;
    int64_t lag = 0;
    int64_t lag_seconds = -1;
    bool is_unknown = false;
    std::string reason;
    for (const TopicView& topic : view.topics) {
        for (const PartitionView& row : topic.partitions) {
            ++states[row.state];
            lag = lag < 0 || shown_lag(row) < 0 ? -1 : std::min(lag + row.lag, INT64_MAX / 2);
            lag_seconds = std::max(lag_seconds, row.lag_seconds);
            is_unknown = is_unknown || (row.state == "mirroring" && row.lag_seconds < 0);
            if (row.is_stalled && reason.empty() && !is_vendor_topic(topic.name))
                reason = fmt::format("{}-{}: {}", topic.name, row.key.index.value(), row.problem);
        }
    }
    mirrors_.open('{').key("mirror").text(mirror.name).key("source").text(mirror.source_text());
    mirrors_.key("topics").number(view.topics.size());
    std::string_view overall = mirror.values.contains(key::kFinished) ? "promoted" : "mirroring";
    for (const std::string_view state : {"promoted", "paused", "mirroring", "stopped"}) {
        mirrors_.key(state).number(states[state]);
        if (states[state] > 0) overall = state;
    }
    if (const auto source = view.sync.problems.find(kTheSource);
        source != view.sync.problems.end() && view.topics.empty()) {
        reason = source->second.text;
        lag = -1;
    }
    if (overall == "mirroring" && !reason.empty()) overall = "stalled";
    mirrors_.key("reason").text(reason);
    write_known(mirrors_, "lag", lag);
    write_known(mirrors_, "lag_seconds", is_unknown ? -1 : lag_seconds);
    mirrors_.key("state")
        .text(overall)
        .key("problems")
        .number(view.sync.problems.size())
        .close('}');
}

std::string Report::finish() {
    if (has_obstacle()) out_.key("obstacle").text(obstacle_);
    out_.key("mirrors").raw("[" + mirrors_.take() + "]");
    return out_.key("notes").list(notes_).close('}').take();
}

}  // namespace ottla::mirroring
