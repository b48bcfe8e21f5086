// SPDX-License-Identifier: Apache-2.0
#include "app/cli/property_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "app/common/spelling.h"
#include "base/java_text.h"
#include "base/listener_settings.h"
#include "base/numbers.h"
#include "ottla/settings.h"

namespace ottla::app {
namespace property_rules {
namespace {

constexpr PropertyUser kConsumers = kKafkaConsumer | kShareConsumer;
constexpr PropertyUser kProducers = kConsoleProducer | kPerfProducer;
constexpr PropertyUser kRegistryUsers =
    kAdminCommand | kOttlaConsume | kOttlaProduce | kMirrorSource;
constexpr PropertyUser kEveryone = ~0U;

constexpr std::string_view kAnyText;
constexpr std::string_view kBoolean = "true, false";
constexpr std::string_view kNumber = "a number";
constexpr int64_t kMaxNumber = int64_t{1} << 40;

/// For the users that it does not name, the property cannot change the result.
struct Rule {
    std::string_view key;
    std::string_view values;
    PropertyUser obey = 0;
    PropertyUser warn = 0;
    PropertyUser refuse = 0;
    /// The values that describe what the last two do anyway.
    std::string_view neutral{};
};

constexpr Rule kClientRules[] = {
    {"bootstrap.servers", kAnyText, kEveryone},
    {"client.id", kAnyText, kEveryone},
    {"default.api.timeout.ms", kNumber, kEveryone},
    {"sasl.jaas.config", kAnyText, kEveryone},
    {"sasl.mechanism", kAnyText, kEveryone},
    {"security.protocol", kAnyText, kEveryone},
    {"schema.registry.url", kAnyText, kRegistryUsers},
    {"basic.auth.credentials.source", kAnyText, kRegistryUsers},
    {"basic.auth.user.info", kAnyText, kRegistryUsers},
    {"bearer.auth.credentials.source", kAnyText, 0, kRegistryUsers, 0, "STATIC_TOKEN"},
    {"bearer.auth.token", kAnyText, kRegistryUsers},
    {"security.providers", kAnyText, 0, kEveryone},
    {"interceptor.classes", kAnyText, 0, kOttlaConsume | kOttlaProduce, kConsumers | kProducers},

    {"allow.auto.create.topics", kBoolean, kConsumers},
    {"auto.offset.reset", "earliest, latest", kKafkaConsumer, kOttlaConsume},
    {"enable.auto.commit", kBoolean, kKafkaConsumer | kOttlaConsume, 0, kShareConsumer},
    {"exclude.internal.topics", kBoolean, kConsumers},
    {"group.id", kAnyText, kConsumers, kOttlaConsume},
    {"group.instance.id", kAnyText, kKafkaConsumer, kOttlaConsume, kShareConsumer},
    {"group.protocol", kAnyText, 0, kConsumers | kOttlaConsume, 0, "classic"},
    {"group.remote.assignor", kAnyText, 0, kConsumers | kOttlaConsume, 0, "range"},
    {"isolation.level", "read_committed, read_uncommitted", kKafkaConsumer | kOttlaConsume},
    {"partition.assignment.strategy", kAnyText, 0, kConsumers | kOttlaConsume, 0, "RangeAssignor"},
    {"session.timeout.ms", kNumber, kKafkaConsumer},

    {"acks", "all, -1, 0, 1", kProducers, kOttlaProduce, 0, "all, -1"},
    {"batch.size", kNumber, kPerfProducer},
    {"buffer.memory", kNumber, kPerfProducer},
    {"compression.type", "none, gzip, snappy, lz4, zstd", kProducers, kOttlaProduce, 0, "none"},
    {"compression.codec", kAnyText, 0, kProducers | kOttlaProduce},  // librdkafka's
    {"delivery.timeout.ms", kNumber, kProducers, kOttlaProduce},
    {"enable.idempotence", kBoolean, kProducers, kOttlaProduce, 0, "true"},
    {"linger.ms", kNumber, kPerfProducer},
    {"max.block.ms", kNumber, kProducers, kOttlaProduce},
    {"max.in.flight.requests.per.connection", kNumber, kPerfProducer},
    {"max.request.size", kNumber, kProducers, kOttlaProduce},
    {"partitioner.class", "DefaultPartitioner, RoundRobinPartitioner, UniformStickyPartitioner",
     kProducers, 0, kOttlaProduce, "DefaultPartitioner"},
    {"partitioner.ignore.keys", kBoolean, kProducers, 0, kOttlaProduce, "false"},
    {"request.timeout.ms", kNumber, kProducers | kMirrorSource},
    {"retries", kNumber, kProducers, kOttlaProduce},
    {"retry.backoff.ms", kNumber, kProducers},
    {"transaction.timeout.ms", kNumber, kProducers},
    {"transaction.two.phase.commit.enable", kBoolean, 0, 0, kProducers | kOttlaProduce, "false"},
    {"transactional.id", kAnyText, kPerfProducer, 0, kConsoleProducer | kOttlaProduce},
};

/// They tune the Java clients. Kafka's own tools replace the serializers and deserializers too.
constexpr std::string_view kWithoutEffect[] = {"auto.commit.interval.ms",
                                               "auto.include.jmx.reporter",
                                               "bootstrap.controllers",
                                               "bootstrap.resolve.timeout.ms",
                                               "buffer.memory.allocation.strategy",
                                               "check.crcs",
                                               "client.dns.lookup",
                                               "client.rack",
                                               "compression.gzip.level",
                                               "compression.lz4.level",
                                               "compression.zstd.level",
                                               "connections.max.idle.ms",
                                               "enable.metrics.push",
                                               "fetch.max.bytes",
                                               "fetch.max.wait.ms",
                                               "fetch.min.bytes",
                                               "heartbeat.interval.ms",
                                               "internal.throw.on.fetch.stable.offset.unsupported",
                                               "key.deserializer",
                                               "key.serializer",
                                               "max.partition.fetch.bytes",
                                               "max.poll.interval.ms",
                                               "max.poll.records",
                                               "metadata.cluster.check.enable",
                                               "metadata.max.age.ms",
                                               "metadata.max.idle.ms",
                                               "metadata.recovery.rebootstrap.trigger.ms",
                                               "metadata.recovery.strategy",
                                               "metric.reporters",
                                               "metrics.num.samples",
                                               "metrics.recording.level",
                                               "metrics.sample.window.ms",
                                               "partitioner.adaptive.partitioning.enable",
                                               "partitioner.availability.timeout.ms",
                                               "partitioner.rack.aware",
                                               "receive.buffer.bytes",
                                               "reconnect.backoff.max.ms",
                                               "reconnect.backoff.ms",
                                               "retry.backoff.max.ms",
                                               "send.buffer.bytes",
                                               "share.acknowledgement.mode",
                                               "share.acquire.mode",
                                               "socket.connection.setup.timeout.max.ms",
                                               "socket.connection.setup.timeout.ms",
                                               "value.deserializer",
                                               "value.serializer"};

constexpr Rule kFormatRules[] = {
    {"headers.separator", kAnyText, kEveryone},
    {"key.separator", kAnyText, kEveryone},

    {"headers.delimiter", kAnyText, kMessageReader},
    {"headers.key.separator", kAnyText, kMessageReader},
    {"ignore.error", kBoolean, kMessageReader},
    {"key.serializer", kAnyText, 0, 0, kMessageReader, "StringSerializer, ByteArraySerializer"},
    {"null.marker", kAnyText, kMessageReader},
    {"parse.headers", kBoolean, kMessageReader},
    {"parse.key", kBoolean, kMessageReader},
    {"value.serializer", kAnyText, 0, 0, kMessageReader, "StringSerializer, ByteArraySerializer"},

    {"headers.deserializer", kAnyText, kMessageFormatter},
    {"key.deserializer", kAnyText, kMessageFormatter},
    {"value.deserializer", kAnyText, kMessageFormatter},
    {"null.literal", kAnyText, kMessageFormatter},
    {"line.separator", kAnyText, kMessageFormatter, 0, kMessageReader},
    {"key.deserializer.encoding", "UTF-8, UTF8", kMessageFormatter},
    {"value.deserializer.encoding", "UTF-8, UTF8", kMessageFormatter},
    {"print.delivery", kBoolean, kMessageFormatter},
    {"print.epoch", kBoolean, kMessageFormatter},
    {"print.headers", kBoolean, kMessageFormatter},
    {"print.key", kBoolean, kMessageFormatter},
    {"print.offset", kBoolean, kMessageFormatter},
    {"print.partition", kBoolean, kMessageFormatter},
    {"print.timestamp", kBoolean, kMessageFormatter},
    {"print.value", kBoolean, kMessageFormatter},
};

bool is_among(std::string_view value, std::string_view list) {
    return std::ranges::count(split_list(ascii_lower(list)), ascii_lower(kafka_class_name(value))) >
           0;
}

std::unexpected<Error> bad_property(std::string why) {
    return fail(ErrorCode::invalid_argument, std::move(why));
}

Result<std::string> apply_rule(const Rule& rule, PropertyUser user, std::string_view value) {
    if ((rule.obey & user) != 0) {
        const int64_t number = whole_number<int64_t>(value).value_or(-1);
        if (rule.values == kNumber) {
            if (number >= 0) return "";
            return bad_property(
                fmt::format("{}={}: must be a number that is not negative", rule.key, value));
        }
        if (rule.values == kAnyText || is_among(value, rule.values)) return "";
        return bad_property(fmt::format("{}={}: must be one of {}", rule.key, value, rule.values));
    }
    if (value.empty() || is_among(value, rule.neutral)) return "";
    const bool only_monitors =
        value.starts_with("io.confluent.monitoring.") && !value.contains(',');
    if ((rule.refuse & user) != 0 && !only_monitors)
        return bad_property(fmt::format("{}={} is not supported by this command", rule.key, value));
    if (((rule.warn | rule.refuse) & user) == 0) return "";
    return fmt::format("{}={} is ignored by this command{}{}", rule.key, value,
                       rule.neutral.empty() ? "" : ", which uses ",
                       rule.neutral.substr(0, rule.neutral.find(',')));
}

bool is_of_connection(std::string_view key) {
    return key.starts_with("ssl.") || key.starts_with("sasl.");
}

/// The connection's settings are checked when they are read. A broker's file may serve as a client's.
bool is_checked_elsewhere(std::string_view key, bool is_in_file) {
    if (key.starts_with("config.providers")) return true;
    for (const std::string_view prefix :
         {"schema.registry.ssl.", "schema.registry.basic.auth.", "schema.registry.bearer.auth."}) {
        if (is_in_file && key.starts_with(prefix)) return true;
    }
    if (!is_in_file && !is_of_connection(key)) return false;
    return find_broker_setting(key) != nullptr || find_listener_setting(key) != nullptr;
}

Result<std::string> check_unknown(std::span<const Rule> rules,
                                  PropertyUser user,
                                  std::string_view key,
                                  bool is_in_file,
                                  const KeyValues& all) {
    // A line that has lost its key may be a part of a password or of a private key.
    const bool may_be_secret = is_in_file && !key.contains('.');
    std::vector<std::string> obeyed;
    for (const Rule& rule : rules) {
        if ((rule.obey & user) != 0) obeyed.emplace_back(rule.key);
    }
    std::string plain = ascii_lower(key);
    std::ranges::replace_if(plain, [](char c) { return c == '_' || c == '-'; }, '.');
    const std::string meant =
        std::ranges::count(obeyed, plain) > 0 ? plain : nearest_word(plain, obeyed);
    // An application's own word, or another library's name for a property that the file sets too.
    const bool is_foreign =
        is_in_file && (find_property(all, meant) != nullptr ||
                       (!plain.contains('.') && meant.starts_with(plain + '.')));
    if (!meant.empty() && !is_foreign)
        return bad_property(fmt::format("unknown property {} (did you mean {}?)", key, meant));
    if (!is_in_file) return bad_property(fmt::format("unknown property {}", key));
    return may_be_secret ? "an unknown property is ignored"
                         : fmt::format("the unknown property {} is ignored", key);
}

}  // namespace
}  // namespace property_rules

Result<std::string> check_property(PropertyUser user,
                                   std::string_view key,
                                   std::string_view value,
                                   bool is_in_file,
                                   const KeyValues& all) {
    using property_rules::Rule;
    std::span<const Rule> own = property_rules::kClientRules;
    std::span<const Rule> other = property_rules::kFormatRules;
    const bool is_format = user == kMessageReader || user == kMessageFormatter;
    if (is_format) std::swap(own, other);
    if (user == kMirrorSource && is_of_registry_client(key)) return "";
    if (const auto rule = std::ranges::find(own, key, &Rule::key); rule != own.end())
        return property_rules::apply_rule(*rule, user, java_trim(value));
    if (std::ranges::count(property_rules::kWithoutEffect, key) > 0) return "";
    if (!is_format && property_rules::is_checked_elsewhere(key, is_in_file)) {
        const Setting* const row =
            property_rules::is_of_connection(key) ? find_broker_setting(key) : nullptr;
        const bool is_ignored = row != nullptr && !row->honoured() && row->moot.empty() &&
                                !value.starts_with("org.apache.kafka.") &&
                                !value.starts_with("software.amazon.msk.auth.iam.") &&
                                java_trim(value) != row->default_value.value_or("");
        return is_ignored ? fmt::format("{} has no effect in this version", key) : "";
    }
    if (std::ranges::count(other, key, &Rule::key) == 0)
        return property_rules::check_unknown(own, user, key, is_in_file, all);
    std::string why =
        fmt::format("{} has no effect here; give it with {}", key,
                    is_format ? "--command-property" : "--formatter-property or --reader-property");
    if (is_in_file) return why;
    return property_rules::bad_property(std::move(why));
}

bool is_of_registry_client(std::string_view key) {
    constexpr std::string_view kPrefix = "schema.registry.";
    // The last three have no effect on a mirror, which repeats its requests in every interval.
    constexpr std::string_view kKeys[] = {"http.connect.timeout.ms",
                                          "http.read.timeout.ms",
                                          "proxy.host",
                                          "proxy.port",
                                          "max.retries",
                                          "retries.max.wait.ms",
                                          "retries.wait.ms"};
    if (key.starts_with(kPrefix)) key.remove_prefix(kPrefix.size());
    return key.starts_with("basic.auth.") || key.starts_with("bearer.auth.") ||
           key.starts_with("request.header.") || std::ranges::count(kKeys, key) > 0;
}

bool is_obeyed(PropertyUser user, std::string_view client_key) {
    if (user == kMirrorSource && is_of_registry_client(client_key)) return true;
    return std::ranges::any_of(property_rules::kClientRules, [&](const auto& rule) {
        return rule.key == client_key && (rule.obey & user) != 0;
    });
}

bool is_true(const KeyValues& properties, std::string_view key) {
    return ascii_lower(trimmed_property(properties, key)) == "true";
}

bool is_false(const KeyValues& properties, std::string_view key) {
    return ascii_lower(trimmed_property(properties, key)) == "false";
}

int64_t number_property(const KeyValues& properties, std::string_view key, int64_t otherwise) {
    // Long.MAX_VALUE is a usual way to say "no limit". 34 years still fit into a Duration.
    const auto number = whole_number<int64_t>(trimmed_property(properties, key));
    return number ? std::min(*number, property_rules::kMaxNumber) : otherwise;
}

std::string property_or(const KeyValues& properties,
                        std::string_view key,
                        std::string_view otherwise) {
    const std::string* const value = find_property(properties, key);
    return value == nullptr ? std::string(otherwise) : *value;
}

std::string_view kafka_class_name(std::string_view java_class) {
    const bool is_kafkas =
        java_class.starts_with("org.apache.kafka.") || java_class.starts_with("kafka.");
    if (!is_kafkas || java_class.contains(',')) return java_class;
    return java_class.substr(java_class.find_last_of(".$") + 1);
}

}  // namespace ottla::app
