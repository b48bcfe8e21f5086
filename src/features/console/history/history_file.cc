// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/history_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <utility>

#include "base/crc32c.h"
#include "features/console/history/event_log.h"
#include "protocol/wire.h"

namespace ottla::console::history {

namespace {

constexpr int16_t kFileVersion = 1;
constexpr size_t kMaxNodeSeries = 32;
constexpr protocol::Lengths kLengths = protocol::Lengths::classic;
constexpr std::array kEventTexts{&ClusterEvent::kind,     &ClusterEvent::text,
                                 &ClusterEvent::subject,  &ClusterEvent::values,
                                 &ClusterEvent::resource, &ClusterEvent::authors};

void write_entries(const TopSeries::Entries& entries, protocol::Writer& out) {
    out.array_size(entries.size(), kLengths);
    for (const auto& [name, entry] : entries) {
        out.string(name, kLengths);
        out.uint32(std::bit_cast<uint32_t>(entry.peak));
        out.int64(entry.seen_at.value());
        for (const TimeSeries& series : entry.series) series.write(out);
    }
}

void write_texts(const auto& texts, protocol::Writer& out) {
    out.array_size(texts.size(), kLengths);
    for (const std::string& text : texts) out.string(text, kLengths);
}

void write_event(const ClusterEvent& event, protocol::Writer& out) {
    out.int64(event.time.value());
    out.int64(event.from.value());
    out.int64(event.to.value());
    out.int8(std::to_underlying(event.type));
    for (const auto text : kEventTexts) out.string(event.*text, kLengths);
    out.int8(std::to_underlying(event.names_type));
    write_texts(event.names, out);
}

size_t read_count(protocol::Reader& in, size_t max) {
    const size_t count = in.array_size(kLengths);
    if (count > max) in.fail("a list is too long");
    return in.ok() ? count : 0;
}

std::string read_text(protocol::Reader& in, size_t max_bytes) {
    const std::string_view text = in.string(kLengths);
    if (text.size() > max_bytes) in.fail("a text is too long");
    return std::string(text);
}

WallTime read_time(protocol::Reader& in) {
    const int64_t time = in.int64();
    if (time < 0) in.fail("a time is negative");
    return WallTime{time};
}

TopSeries::Entries read_entries(protocol::Reader& in, size_t max_names, size_t series_per_name) {
    TopSeries::Entries entries;
    for (size_t left = read_count(in, max_names); left > 0 && in.ok(); --left) {
        TopSeries::Entry& entry = entries[read_text(in, kMaxGroupIdBytes)];
        entry.peak = std::bit_cast<float>(in.uint32());
        if (!std::isfinite(entry.peak)) in.fail("a peak is not a number");
        entry.seen_at = read_time(in);
        entry.series.resize(series_per_name);
        for (TimeSeries& series : entry.series) series.read(in);
    }
    return entries;
}

security::ResourceType read_resource_type(protocol::Reader& in) {
    const security::ResourceType type{in.int8()};
    if (type < security::ResourceType::topic || type > security::ResourceType::cluster)
        in.fail("a resource type is unknown");
    return type;
}

ClusterEvent read_event(protocol::Reader& in) {
    ClusterEvent event;
    event.time = read_time(in);
    event.from = Offset{in.int64()};
    event.to = Offset{in.int64()};
    event.type = read_resource_type(in);
    for (const auto text : kEventTexts) event.*text = read_text(in, EventLog::kMaxTextBytes);
    event.names_type = read_resource_type(in);
    for (size_t left = read_count(in, kMaxEventNames); left > 0; --left)
        event.names.push_back(read_text(in, EventLog::kMaxTextBytes));
    if (std::ranges::count(kEventKinds, event.kind) == 0) in.fail("an event is of an unknown kind");
    return event;
}

}  // namespace

Buffer encode_history(const SavedHistory& history) {
    protocol::Writer out;
    out.string(history.cluster_id, kLengths);
    out.int32(history.broker.value());
    out.int64(history.started_at.value());
    out.array_size(history.node.size(), kLengths);
    for (const auto& [name, series] : history.node) {
        out.string(name, kLengths);
        series.write(out);
    }
    write_entries(history.topics, out);
    write_entries(history.groups, out);
    out.array_size(history.events.size(), kLengths);
    for (const ClusterEvent& event : history.events) write_event(event, out);
    write_texts(history.faults, out);
    Chain body = out.finish();
    uint32_t crc = 0;
    for (const Buffer& piece : body.pieces()) crc = crc32c(crc, piece.span());
    out.int16(kFileVersion);
    out.uint32(crc);
    Chain file = out.finish();
    file.append(std::move(body));
    return file.flatten();
}

Result<SavedHistory> decode_history(const Buffer& bytes) {
    protocol::Reader in(bytes);
    const int16_t version = in.int16();
    const uint32_t crc = in.uint32();
    TRY_STATUS(in.status());
    if (version != kFileVersion)
        return fail(ErrorCode::malformed, fmt::format("it has the unknown version {}", version));
    if (crc != crc32c(0, bytes.span().subspan(in.position())))
        return fail(ErrorCode::malformed, "its checksum is wrong");
    SavedHistory history;
    history.cluster_id = in.string(kLengths);
    history.broker = BrokerId{in.int32()};
    history.started_at = read_time(in);
    for (size_t left = read_count(in, kMaxNodeSeries); left > 0; --left)
        history.node[read_text(in, EventLog::kMaxTextBytes)].read(in);
    history.topics = read_entries(in, kMaxTopics, 2);
    history.groups = read_entries(in, kMaxGroups, 1);
    for (size_t left = read_count(in, kEventKinds.size() * EventLog::kMaxEvents); left > 0; --left)
        history.events.push_back(read_event(in));
    for (size_t left = read_count(in, EventLog::kMaxFaults); left > 0; --left)
        history.faults.insert(read_text(in, EventLog::kMaxTextBytes));
    TRY_STATUS(in.finished());
    return history;
}

}  // namespace ottla::console::history
