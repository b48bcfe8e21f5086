// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/subscriptions.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "base/crc32c.h"
#include "base/java_text.h"
#include "ottla/buffer.h"
#include "ottla/settings.h"

namespace ottla::telemetry {
namespace {

constexpr int64_t kDefaultIntervalMs = 300'000;

}  // namespace

Subscriptions::Rule Subscriptions::parse(const metadata::ConfigValues& values) {
    const auto text = [&values](std::string_view name) {
        const auto found = values.find(name);
        return found == values.end() ? std::string_view() : java_trim(found->second);
    };
    Rule rule;
    rule.metrics = split_list(text("metrics"));
    int64_t interval_ms = kDefaultIntervalMs;
    const std::string_view interval = text("interval.ms");
    std::from_chars(interval.begin() + (interval.starts_with('+') ? 1 : 0), interval.end(),
                    interval_ms);
    rule.interval = std::chrono::milliseconds(interval_ms);
    for (const std::string_view pair : split_list(text("match"))) {
        const size_t sign = pair.find('=');
        Condition condition{.property = std::string(java_trim(pair.substr(0, sign)))};
        auto pattern = security::JavaRegex::compile(java_trim(pair.substr(sign + 1)));
        if (pattern) condition.pattern = *std::move(pattern);
        rule.conditions.push_back(std::move(condition));
    }
    return rule;
}

void Subscriptions::update(const metadata::MetadataImage& image) {
    if (image.configs.is_same(parsed_)) return;
    parsed_ = image.configs;
    rules_.clear();
    const metadata::ConfigResource first{metadata::ResourceType::client_metrics, ""};
    for (auto at = parsed_.lower_bound(first); at != parsed_.end(); ++at) {
        const auto& [resource, values] = *at;
        if (resource.type != first.type) break;
        rules_.push_back(parse(*values));
    }
}

bool Subscriptions::Rule::matches(const ClientProperties& client) const {
    for (const Condition& condition : conditions) {
        const auto value = client.find(condition.property);
        if (value == client.end() || !condition.pattern) return false;
        if (!condition.pattern->matches(value->second).value_or(false)) return false;
    }
    return true;
}

Subscription Subscriptions::match(const ClientProperties& client) const {
    std::set<std::string> metrics;
    // As in Kafka, no interval is above the default, so that clients notice a new subscription.
    Duration interval = std::chrono::milliseconds(kDefaultIntervalMs);
    for (const Rule& rule : rules_) {
        if (!rule.matches(client)) continue;
        metrics.insert(rule.metrics.begin(), rule.metrics.end());
        interval = std::min(interval, rule.interval);
    }
    if (metrics.contains("*")) metrics = {"*"};
    std::string summary = client.at("client_instance_id") + std::to_string(interval.count());
    for (const std::string& metric : metrics) summary.append(",").append(metric);
    return {.id = static_cast<int32_t>(crc32c(0, as_bytes(summary))),
            .interval = interval,
            .metrics = {metrics.begin(), metrics.end()}};
}

}  // namespace ottla::telemetry
