// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/partition_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>

#include "app/common/json_view.h"
#include "base/java_text.h"
#include "base/json_writer.h"

namespace ottla::app {
namespace {

constexpr size_t kMaxPlanEntries = 500'000;
constexpr size_t kMaxPlanReplicas = 1000;

/// The list under `key`.
Result<JsonView> parse_document(std::string_view text, std::string_view key) {
    TRY(const JsonView json, JsonView::parse(text, JsonView::Source::file));
    if (!is_utf8(text)) return fail(ErrorCode::malformed, "not valid JSON: save the file as UTF-8");
    const std::string_view known[] = {"version", key};
    TRY(auto fields, json.fields(known));
    const JsonView version = fields["version"];
    if (!version.is_null() && version.text() != "1")
        return version.error("only version 1 is supported, not " + version.text());
    const JsonView list = fields[key];
    if (!list.is_list() || !list.first_item())
        return json.error(fmt::format("\"{}\" must be a list that is not empty", key));
    size_t count = 0;
    for (auto item = list.first_item(); item; item = item->next_item()) {
        if (++count > kMaxPlanEntries)
            return item->error(fmt::format("the limit is {} {}", kMaxPlanEntries, key));
    }
    return list;
}

Result<std::vector<JsonView>> per_replica(JsonView::Fields& fields, std::string_view key) {
    const JsonView list = fields[key];
    if (!list.is_null() && !list.is_list())
        return list.error(fmt::format("\"{}\" must be a list", key));
    std::vector<JsonView> items;
    for (auto item = list.first_item(); item; item = item->next_item()) {
        if (items.size() == kMaxPlanReplicas)
            return list.error(fmt::format("the limit is {} {}", kMaxPlanReplicas, key));
        items.push_back(*item);
    }
    return items;
}

Result<PartitionEntry> parse_entry(JsonView::Fields& fields) {
    PartitionEntry entry;
    TRY(entry.offset, fields["offset"].integer("offset", -1, INT64_MAX));
    TRY(const auto replicas, per_replica(fields, "replicas"));
    std::set<int64_t> seen;
    for (const JsonView& replica : replicas) {
        TRY(const auto broker, replica.integer("replicas", 0, INT32_MAX));
        if (!broker || !seen.insert(*broker).second)
            return replica.error("replicas must be distinct broker ids");
        entry.replicas.push_back(static_cast<int32_t>(*broker));
    }
    TRY(const auto directories, per_replica(fields, "log_dirs"));
    for (const JsonView& directory : directories) {
        const std::string& path = entry.log_dirs.emplace_back(directory.text());
        if (path != "any" && !path.starts_with('/'))
            return directory.error(R"(log_dirs must be absolute paths or "any")");
    }
    if (entry.log_dirs.empty()) entry.log_dirs.assign(entry.replicas.size(), "any");
    if (entry.log_dirs.size() != entry.replicas.size())
        return fields["log_dirs"].error("log_dirs must have one item for each replica");
    return entry;
}

}  // namespace

Result<PartitionFile> parse_partition_file(std::string_view text) {
    constexpr std::string_view kFields[] = {"topic", "partition", "replicas", "log_dirs", "offset"};
    text = without_byte_order_mark(text);
    TRY(const JsonView list, parse_document(text, "partitions"));
    int64_t line = 1;
    size_t counted = 0;
    PartitionFile file;
    for (auto item = list.first_item(); item; item = item->next_item()) {
        TRY(auto fields, item->fields(kFields));
        TRY(const auto index, fields["partition"].integer("partition", 0, INT32_MAX));
        if (!fields["topic"].is_string() || fields["topic"].text().empty() || !index)
            return item->error(R"(each partition requires "topic", as a string, and "partition")");
        const TopicPartition partition{fields["topic"].text(),
                                       PartitionIndex{static_cast<int32_t>(*index)}};
        TRY(auto entry, parse_entry(fields));
        line += std::ranges::count(text.substr(counted, item->offset() - counted), '\n');
        counted = item->offset();
        entry.line = line;
        if (!file.emplace(partition, std::move(entry)).second)
            return item->error(fmt::format("{}-{} is given twice", partition.topic, *index));
    }
    return file;
}

Result<std::set<std::string>> parse_topics_file(std::string_view text) {
    constexpr std::string_view kFields[] = {"topic"};
    TRY(const JsonView list, parse_document(without_byte_order_mark(text), "topics"));
    std::set<std::string> topics;
    for (auto item = list.first_item(); item; item = item->next_item()) {
        TRY(auto fields, item->fields(kFields));
        if (!fields["topic"].is_string() || !topics.insert(fields["topic"].text()).second)
            return item->error(R"(each item of "topics" requires a distinct "topic")");
    }
    return topics;
}

std::string partition_file_text(const PartitionFile& file) {
    JsonWriter out;
    out.open('{').key("version").number(1).key("partitions").open('[');
    for (const auto& [partition, entry] : file) {
        out.open('{')
            .key("topic")
            .text(partition.topic)
            .key("partition")
            .number(partition.partition.value());
        out.key("replicas").list(entry.replicas).key("log_dirs").list(entry.log_dirs).close('}');
    }
    return out.close(']').close('}').take();
}

}  // namespace ottla::app
