// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/partition_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

#include "base/java_text.h"
#include "base/json.h"
#include "base/json_writer.h"

namespace ottla::app {
namespace {

std::unexpected<Error> bad_file(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

/// Empty if the key is missing.
std::span<const Json> list_at(const Json& object, std::string_view key) {
    const Json* const list = object.find(key);
    return list != nullptr && list->kind() == Json::Kind::list ? std::span(list->items())
                                                               : std::span<const Json>();
}

Result<Json> parse_document(std::string_view text, std::string_view key) {
    auto json = Json::parse(without_byte_order_mark(text));
    if (!json || !is_utf8(text)) return bad_file("not valid JSON");
    if (json->integer("version").value_or(1) != 1) return bad_file("only version 1 is supported");
    if (list_at(*json, key).empty())
        return bad_file(fmt::format("\"{}\" must be a list that is not empty", key));
    return json;
}

Result<PartitionEntry> parse_entry(const Json& item) {
    PartitionEntry entry;
    entry.offset = item.integer("offset");
    std::set<int64_t> seen;
    for (const Json& replica : list_at(item, "replicas")) {
        const int64_t broker = replica.as_integer().value_or(-1);
        if (broker < 0 || broker > INT32_MAX || !seen.insert(broker).second)
            return bad_file("replicas must be distinct broker ids");
        entry.replicas.push_back(static_cast<int32_t>(broker));
    }
    for (const Json& directory : list_at(item, "log_dirs"))
        entry.log_dirs.push_back(directory.value());
    if (entry.log_dirs.empty()) entry.log_dirs.assign(entry.replicas.size(), "any");
    if (entry.log_dirs.size() != entry.replicas.size())
        return bad_file("log_dirs must have one item for each replica");
    return entry;
}

}  // namespace

Result<PartitionFile> parse_partition_file(std::string_view text) {
    TRY(const Json json, parse_document(text, "partitions"));
    PartitionFile file;
    for (const Json& item : list_at(json, "partitions")) {
        const auto topic = item.text("topic");
        const int64_t index = item.integer("partition").value_or(-1);
        if (!topic || index < 0 || index > INT32_MAX)
            return bad_file(R"(each partition requires "topic" and "partition")");
        auto entry = parse_entry(item);
        if (!entry) return bad_file(fmt::format("{}-{}: {}", *topic, index, entry.error().detail));
        if (!file.emplace(TopicPartition{*topic, PartitionIndex{static_cast<int32_t>(index)}},
                          *std::move(entry))
                 .second) {
            return bad_file(fmt::format("{}-{} is given twice", *topic, index));
        }
    }
    return file;
}

Result<std::set<std::string>> parse_topics_file(std::string_view text) {
    TRY(const Json json, parse_document(text, "topics"));
    std::set<std::string> topics;
    for (const Json& item : list_at(json, "topics")) {
        const auto topic = item.text("topic");
        if (!topic || !topics.insert(*topic).second)
            return bad_file(R"(each item of "topics" requires a distinct "topic")");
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
