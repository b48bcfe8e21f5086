// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/client_properties.h"

#include <fmt/format.h>

#include "base/java_text.h"
#include "client/offsets.h"

namespace ottla::app {

Result<ProducerSettings> producer_settings_of(const KeyValues& properties) {
    const auto int32_of = [&properties](std::string_view key, int64_t otherwise) {
        return static_cast<int32_t>(
            std::min<int64_t>(number_property(properties, key, otherwise), INT32_MAX));
    };
    ProducerSettings settings;
    client::ProducerOptions& options = settings.options;
    options.acks = static_cast<int16_t>(int32_of("acks", -1));
    options.is_idempotent = !is_false(properties, "enable.idempotence");
    if (is_true(properties, "enable.idempotence") && options.acks != -1)
        return usage_error("enable.idempotence=true requires acks=all");
    TRY(options.compression.codec,
        parse_codec("compression.type",
                    java_trim(property_or(properties, "compression.type", "none"))));
    options.request_timeout = std::chrono::milliseconds(int32_of("request.timeout.ms", 30'000));
    options.retry_backoff = std::chrono::milliseconds(int32_of("retry.backoff.ms", 100));
    options.transaction_timeout_ms = int32_of("transaction.timeout.ms", 60'000);
    options.max_retries = int32_of("retries", INT32_MAX);
    options.max_batch_bytes = static_cast<size_t>(int32_of("max.request.size", INT32_MAX));
    if (const int32_t ms = int32_of("max.block.ms", -1); ms >= 0)
        settings.metadata_timeout = std::chrono::milliseconds(ms);
    if (const int32_t ms = int32_of("delivery.timeout.ms", -1); ms >= 0)
        settings.delivery_timeout = std::chrono::milliseconds(ms);
    const std::string partitioner =
        ascii_lower(kafka_class_name(trimmed_property(properties, "partitioner.class")));
    if (partitioner == "roundrobinpartitioner") {
        settings.partitioning = client::Partitioning::round_robin;
    } else if (partitioner == "uniformstickypartitioner" ||
               is_true(properties, "partitioner.ignore.keys")) {
        settings.partitioning = client::Partitioning::ignoring_keys;
    }
    return settings;
}

Status take_subscription(Arguments& arguments,
                         const KeyValues& properties,
                         ConsumeOptions& options) {
    arguments.alias("--whitelist", "--include");
    TRY(const auto topic, arguments.option("--topic"));
    TRY(options.include, arguments.option("--include"));
    if (topic.has_value() == options.include.has_value())
        return usage_error("exactly one of --topic and --include is required");
    if (topic) options.topics.push_back(*topic);
    options.waits_for_topics = true;
    options.creates_topics = !is_false(properties, "allow.auto.create.topics");
    options.includes_internal = is_false(properties, "exclude.internal.topics");
    options.commits = !is_false(properties, "enable.auto.commit");
    const std::string group_id = trimmed_property(properties, "group.id");
    TRY(const auto group, arguments.option("--group"));
    if (group == "") return usage_error("--group is empty");
    options.group = group.value_or(group_id);
    if (!group_id.empty() && group_id != options.group)
        return usage_error(
            fmt::format("--group {} contradicts group.id={}", options.group, group_id));
    if (std::string id = trimmed_property(properties, "group.instance.id"); !id.empty())
        options.member.instance_id = std::move(id);
    options.member.session_timeout = std::chrono::milliseconds(
        std::min<int64_t>(number_property(properties, "session.timeout.ms", 45'000), INT32_MAX));
    const std::string reset = ascii_lower(trimmed_property(properties, "auto.offset.reset"));
    if (!reset.empty()) options.start = reset == "earliest" ? client::kLogStart : client::kLogEnd;
    return options.set_isolation(
        java_trim(property_or(properties, "isolation.level", "read_uncommitted")));
}

}  // namespace ottla::app
