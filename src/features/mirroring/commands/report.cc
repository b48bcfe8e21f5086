// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/report.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::mirroring {
namespace {

void write_known(JsonWriter& out, std::string_view name, int64_t value) {
    out.key(name).raw(value < 0 ? "null" : std::to_string(value));
}

std::string_view stop_reason(const ConfigValues& entry) {
    return text_in(entry, entry.contains(key::kStopped) ? key::kStopped : key::kUnconfirmed);
}

void describe_copy(PartitionRow& row,
                   const ConfigValues& entry,
                   const PartitionStatus* status,
                   Instant now) {
    row.reason = stop_reason(entry);
    if (!row.reason.empty() || (status != nullptr && status->is_stopped)) row.state = "stopped";
    if (row.reason.empty())
        row.reason = status != nullptr ? status->reason : "its leader here does not respond";
    if (entry.contains(key::kMissed))
        row.reason = fmt::format("missed {} offset(s) below {}, which the source had deleted{}{}",
                                 text_in(entry, key::kMissed), text_in(entry, key::kMissedEnd),
                                 row.reason.empty() ? "" : "; ", row.reason);
    if (status == nullptr) return;
    if (row.state != "stopped" || row.source_end < 0)
        row.source_end = std::max(row.source_end, status->source_end.value());
    if (row.source_end >= 0) row.lag = std::max<int64_t>(row.source_end - row.log_end, 0);
    if (status->source_end != kNoOffset) row.lag_seconds = status->lag_seconds(now);
}

void describe_promoted(PartitionRow& row, const ConfigValues& entry) {
    const auto end = number_in(entry, key::kPromotedEnd);
    if (end && row.source_end >= 0) row.lag = std::max<int64_t>(row.source_end - *end, 0);
    if (row.lag > 0)
        row.reason = fmt::format("the source's records from offset {} on are not here", *end);
    row.may_differ = entry.contains(key::kStopped) || entry.contains(key::kUnconfirmed);
    if (!row.may_differ && !(row.lag > 0 && entry.contains(key::kAcceptedEnd))) return;
    row.reason = "the source may have other records at any offset, so save all of them";
    if (const std::string_view stop = stop_reason(entry); !stop.empty())
        row.reason += fmt::format("; the copy had stopped because {}", stop);
}

}  // namespace

std::vector<PartitionRow> partition_rows(const MetadataImage& image,
                                         const Topics& topics,
                                         const Survey& survey,
                                         const Offsets& source_ends,
                                         Instant now) {
    std::vector<PartitionRow> rows;
    for (const metadata::TopicPtr& topic : topics) {
        const MirroredTopic mirrored(image, topic->name);
        const MirrorEntry entry(image, mirrored.mirror);
        for (const auto& [index, partition] : topic->partitions) {
            const PartitionKey key{topic->id, index};
            const PartitionStatus* const status = survey.contains(key) ? &survey.at(key) : nullptr;
            PartitionRow row{topic->name, index, mirror_state_name(mirrored.state)};
            if (source_ends.contains(key)) row.source_end = source_ends.at(key).value();
            if (status != nullptr) row.log_end = status->high_watermark.value();
            if (mirrored.is_read_only()) {
                describe_copy(row, entry.of(topic->id, index), status, now);
            } else {
                describe_promoted(row, entry.of(topic->id, index));
            }
            rows.push_back(std::move(row));
        }
    }
    return rows;
}

void Report::add_partitions(const std::vector<PartitionRow>& rows) {
    out_.key("partitions").open('[');
    for (const PartitionRow& row : rows) {
        out_.open('{').key("topic").text(row.topic).key("partition").number(row.index.value());
        write_known(out_, "source_end", row.source_end);
        write_known(out_, "log_end", row.log_end);
        write_known(out_, "lag", row.lag);
        write_known(out_, "lag_seconds", row.lag_seconds);
        out_.key("state").text(row.state).key("reason").text(row.reason).close('}');
    }
    out_.close(']');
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

void Report::add_sync_state(const SyncState& state, Instant now) {
    out_.key("groups").open('[');
    for (const auto& [id, group] : state.groups) {
        out_.open('{').key("group").text(id).key("type").text(group.is_share ? "share"
                                                                             : "consumer");
        out_.key("state").text(group.state).key("partitions").number(group.partitions);
        write_known(out_, "age_seconds",
                    group.read_at ? (now - *group.read_at) / std::chrono::seconds(1) : -1);
        const bool is_ahead = group.state == "ahead" && group.error.empty();
        out_.key("reason")
            .text(is_ahead ? "some partition of the mirror is paused, stopped or behind"
                           : group.error)
            .close('}');
    }
    out_.close(']');
    for (const auto& [subject, text] : state.problems) note(fmt::format("{}: {}", subject, text));
    for (const std::string& text : state.notes) note(text);
}

void Report::add_mirror(const Definition& mirror,
                        const std::vector<PartitionRow>& rows,
                        size_t problems) {
    mirrors_.open('{').key("mirror").text(mirror.name).key("source").text(mirror.source_text());
    mirrors_.key("topics").number(
        std::ranges::count(rows, PartitionIndex{0}, &PartitionRow::index));
    std::string_view overall = mirror.values.contains(key::kFinished) ? "promoted" : "mirroring";
    for (const std::string_view state : {"promoted", "paused", "mirroring", "stopped"}) {
        const int64_t count = std::ranges::count(rows, state, &PartitionRow::state);
        mirrors_.key(state).number(count);
        if (count > 0) overall = state;
    }
    int64_t lag = 0;
    int64_t lag_seconds = -1;
    for (const PartitionRow& row : rows) {
        lag = lag < 0 || row.lag < 0 ? -1 : std::min(lag + row.lag, INT64_MAX / 2);
        lag_seconds = std::max(lag_seconds, row.lag_seconds);
    }
    write_known(mirrors_, "lag", lag);
    const auto is_unknown = [](const PartitionRow& row) {
        return row.state == "mirroring" && row.lag_seconds < 0;
    };
    write_known(mirrors_, "lag_seconds", std::ranges::any_of(rows, is_unknown) ? -1 : lag_seconds);
    mirrors_.key("state").text(overall).key("problems").number(problems).close('}');
}

std::string Report::finish() {
    constexpr size_t kMaxNotes = 100;
    if (const size_t count = notes_.size(); count > kMaxNotes) {
        notes_.resize(kMaxNotes);
        note(fmt::format("and {} more", count - kMaxNotes));
    }
    if (has_obstacle()) out_.key("obstacle").text(obstacle_);
    out_.key("mirrors").raw("[" + mirrors_.take() + "]");
    return out_.key("notes").list(notes_).close('}').take();
}

}  // namespace ottla::mirroring
