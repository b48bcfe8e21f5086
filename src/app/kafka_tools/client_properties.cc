// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/client_properties.h"

#include <fmt/format.h>

#include "app/cli/produce_loop.h"
#include "base/java_text.h"
#include "base/numbers.h"
#include "client/offsets.h"

namespace ottla::app {

bool is_true(const KeyValues& properties, std::string_view key) {
    return ascii_lower(trimmed_property(properties, key)) == "true";
}

std::string property_or(const KeyValues& properties,
                        std::string_view key,
                        std::string_view otherwise) {
    const std::string* const value = find_property(properties, key);
    return value == nullptr ? std::string(otherwise) : *value;
}

Result<int64_t> number_property(const KeyValues& properties,
                                std::string_view key,
                                int64_t otherwise) {
    const std::string text = trimmed_property(properties, key);
    const int64_t number = text.empty() ? otherwise : whole_number<int64_t>(text).value_or(-1);
    constexpr int64_t kMax = int64_t{1} << 40;
    if (number >= 0 && number <= kMax) return number;
    return usage_error(fmt::format("{}={}: must be a number from 0 to {}", key, text, kMax));
}

Result<client::ProducerOptions> producer_options_of(const KeyValues& properties) {
    client::ProducerOptions options;
    const std::string acks = trimmed_property(properties, "acks");
    if (acks == "0" || acks == "1") {
        options.acks = acks == "0" ? 0 : 1;
    } else if (!acks.empty() && acks != "all" && acks != "-1") {
        return usage_error(fmt::format("acks={}: must be all, -1, 0 or 1", acks));
    }
    TRY(options.compression.codec,
        parse_codec("compression.type",
                    java_trim(property_or(properties, "compression.type", "none"))));
    TRY(const int64_t timeout, number_property(properties, "request.timeout.ms", 30'000));
    TRY(const int64_t backoff, number_property(properties, "retry.backoff.ms", 100));
    options.request_timeout = std::chrono::milliseconds(std::min<int64_t>(timeout, INT32_MAX));
    options.retry_backoff = std::chrono::milliseconds(backoff);
    return options;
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
    options.creates_topics = trimmed_property(properties, "allow.auto.create.topics") != "false";
    TRY(options.group, arguments.option_or("--group", trimmed_property(properties, "group.id")));
    const std::string reset = trimmed_property(properties, "auto.offset.reset");
    if (!reset.empty() && reset != "earliest" && reset != "latest") {
        return usage_error(
            fmt::format("auto.offset.reset={}: only earliest and latest are supported", reset));
    }
    if (!reset.empty()) options.start = reset == "earliest" ? client::kLogStart : client::kLogEnd;
    return options.set_isolation(
        java_trim(property_or(properties, "isolation.level", "read_uncommitted")));
}

}  // namespace ottla::app
