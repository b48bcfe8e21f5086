// SPDX-License-Identifier: Apache-2.0
// kafka-console-producer and kafka-console-consumer: Kafka's line reader and message formatter over
// the loops of `ottla produce` and `ottla consume`. The spellings of Kafka 3 work too.
#include <fmt/format.h>

#include "app/cli/produce_loop.h"
#include "app/kafka_tools/client_properties.h"
#include "app/kafka_tools/java_formats.h"
#include "app/kafka_tools/kafka_tools.h"
#include "client/offsets.h"

namespace ottla::app {
namespace console_tools {
namespace {

using Nullable = std::optional<std::string>;

std::unexpected<Error> no_plugin(std::string_view java_class) {
    return usage_error(fmt::format(
        "{} is not supported, because it is Java code; Apache Kafka's own tool works with Ottla",
        java_class));
}

class ConsoleProducer final : public ProduceLoop {
public:
    explicit ConsoleProducer(const KeyValues& reader)
        : parses_key_(is_true(reader, "parse.key")),
          parses_headers_(is_true(reader, "parse.headers")),
          ignores_errors_(is_true(reader, "ignore.error")),
          key_separator_(property_or(reader, "key.separator", "\t")),
          headers_delimiter_(property_or(reader, "headers.delimiter", "\t")),
          headers_separator_(property_or(reader, "headers.separator", ",")),
          header_key_separator_(property_or(reader, "headers.key.separator", ":")) {
        if (const std::string* marker = find_property(reader, "null.marker"))
            null_marker_ = *marker;
    }

private:
    void show_prompt() override {
        if (is_interactive_) print(">");
    }

    [[nodiscard]] Nullable nullable(std::string_view text) const {
        return null_marker_ == text ? std::nullopt : Nullable(text);
    }

    /// Removes the text up to `separator` from `rest`. Nothing if it is missing and errors are ignored.
    Result<std::optional<std::string_view>> take_until(std::string_view& rest,
                                                       std::string_view separator,
                                                       std::string_view name) const {
        const size_t at = rest.find(separator);
        if (at == std::string_view::npos && ignores_errors_) return std::nullopt;
        if (at == std::string_view::npos)
            return fail(ErrorCode::malformed, fmt::format("No {} found", name));
        const std::string_view front = rest.substr(0, at);
        rest.remove_prefix(at + separator.size());
        return front;
    }

    Status parse_headers(std::string_view text, InputRecord& record) const {
        while (!text.empty()) {
            const size_t end = std::min(text.find(headers_separator_), text.size());
            std::string_view pair = text.substr(0, end);
            text.remove_prefix(std::min(end + headers_separator_.size(), text.size()));
            TRY(const auto key, take_until(pair, header_key_separator_, "header key separator"));
            TRY_STATUS(record.add_header(std::string(key.value_or(pair)),
                                         key ? nullable(pair) : std::nullopt));
        }
        return {};
    }

    Result<std::optional<InputRecord>> parse(std::string line) override {
        InputRecord record;
        std::string_view rest = line;
        if (parses_headers_) {
            TRY(const auto headers, take_until(rest, headers_delimiter_, "headers delimiter"));
            if (headers && nullable(*headers)) TRY_STATUS(parse_headers(*headers, record));
        }
        if (parses_key_) {
            TRY(const auto key, take_until(rest, key_separator_, "key separator"));
            if (key) record.key = nullable(*key);
        }
        record.value = nullable(rest);
        return record;
    }

    const bool is_interactive_ = input_is_terminal() && output_is_terminal();
    bool parses_key_;
    bool parses_headers_;
    bool ignores_errors_;
    std::string key_separator_;
    std::string headers_delimiter_;
    std::string headers_separator_;
    std::string header_key_separator_;
    Nullable null_marker_;
};

Status check_separators(const KeyValues& reader) {
    for (const std::string_view key :
         {"key.separator", "headers.delimiter", "headers.separator", "headers.key.separator"}) {
        const std::string* const separator = find_property(reader, key);
        const char* const needed = key == "key.separator" ? "parse.key" : "parse.headers";
        if (separator == nullptr) continue;
        if (!is_true(reader, needed)) {
            notice(fmt::format("warning: {} has no effect without {}=true", key, needed));
        } else if (separator->empty()) {
            return usage_error(
                fmt::format("{} is empty; put a separator such as ; or | in quotes", key));
        } else if (key == "headers.separator" && separator->size() > 1 &&
                   separator->find_first_of("\\[") != std::string::npos) {
            return usage_error("headers.separator must be plain text, not a regular expression");
        }
    }
    return {};
}

Result<std::unique_ptr<Command>> read_producer(Arguments& arguments, const KeyValues& given) {
    TRY(const KeyValues reader,
        take_properties(arguments, "--reader-config", "--reader-property", kMessageReader));
    TRY_STATUS(check_separators(reader));
    auto producer = std::make_unique<ConsoleProducer>(reader);
    TRY(producer->topic, required_option(arguments, "--topic"));
    TRY(const std::string line_reader, arguments.option_or("--line-reader", "LineMessageReader"));
    if (kafka_class_name(line_reader) != "LineMessageReader") return no_plugin(line_reader);
    KeyValues properties = given;
    if (const auto codec = arguments.flag_or_option("--compression-codec")) {
        properties.emplace_back("compression.type", codec->empty() ? "gzip" : *codec);
    }
    for (const auto& [option, key] : {std::pair{"--request-required-acks", "acks"},
                                      std::pair{"--request-timeout-ms", "request.timeout.ms"},
                                      std::pair{"--max-block-ms", "max.block.ms"},
                                      std::pair{"--message-send-max-retries", "retries"},
                                      std::pair{"--retry-backoff-ms", "retry.backoff.ms"}}) {
        TRY(const auto value, arguments.option(option));
        if (!value) continue;
        TRY_STATUS(check_property(kConsoleProducer, key, *value, false));
        properties.emplace_back(key, *value);
    }
    TRY(producer->settings, producer_settings_of(properties));
    if (arguments.flag("--sync")) producer->max_batch_records = 1;
    // These tune the buffers of the Java producer.
    for (const char* option : {"--batch-size", "--max-memory-bytes", "--max-partition-memory-bytes",
                               "--metadata-expiry-ms", "--socket-buffer-size", "--timeout"}) {
        TRY_STATUS(arguments.number(option, -1, INT64_MAX));
    }
    return producer;
}

Result<Deserializer> deserializer_named(std::string_view name) {
    const Deserializer found =
        find_deserializer(name.empty() ? "StringDeserializer" : kafka_class_name(name));
    if (found == nullptr) return no_plugin(name);
    return found;
}

class ConsoleConsumer final : public ConsumeLoop {
public:
    Deserializer of_keys = nullptr;
    Deserializer of_values = nullptr;
    Deserializer of_headers = nullptr;
    /// Null for the default formatter.
    RecordFormatter record_formatter = nullptr;
    bool prints = true;
    bool skips_errors = false;

    explicit ConsoleConsumer(const KeyValues& formatter)
        : separator_(property_or(formatter, "key.separator", "\t")),
          line_separator_(property_or(formatter, "line.separator", "\n")),
          headers_separator_(property_or(formatter, "headers.separator", ",")),
          null_literal_(property_or(formatter, "null.literal", "null")),
          record_end_(property_or(formatter, "line.separator", for_terminal_ ? "\n" : "")) {
        for (const std::string_view field :
             {"timestamp", "partition", "offset", "delivery", "epoch", "headers", "key", "value"}) {
            const std::string key = fmt::format("print.{}", field);
            if (is_true(formatter, key) ||
                (field == "value" && find_property(formatter, key) == nullptr))
                fields_.push_back(field);
        }
    }

    [[nodiscard]] bool ends_itself() const override { return true; }

    Task<Status> run(Session session) override {
        const Status done = co_await ConsumeLoop::run(session);
        skipped_.flush();
        print_error(fmt::format("Processed a total of {} messages\n", delivered()));
        co_return done;
    }

private:
    [[nodiscard]] Result<std::string> deserialize(const Nullable& bytes,
                                                  Deserializer deserializer) const {
        if (!bytes) return null_literal_;
        TRY(std::string text, deserializer(*bytes));
        return for_terminal_ ? escaped(text) : std::move(text);
    }

    [[nodiscard]] Result<std::string> field_text(std::string_view field,
                                                 const client::ConsumedRecord& record) const {
        if (field == "value") return deserialize(record.value, of_values);
        if (field == "key") return deserialize(record.key, of_keys);
        if (field == "partition") return fmt::format("Partition:{}", record.partition);
        if (field == "offset") return fmt::format("Offset:{}", record.offset.value());
        if (field == "delivery" && record.delivery_count > 0)
            return fmt::format("Delivery:{}", record.delivery_count);
        if (field == "delivery") return "Delivery:NOT_PRESENT";
        if (field == "epoch") return "Epoch:NOT_PRESENT";
        if (field == "timestamp") {
            return fmt::format("{}:{}",
                               record.timestamp_type == TimestampType::create_time
                                   ? "CreateTime"
                                   : "LogAppendTime",
                               record.timestamp.value());
        }
        std::string text;
        for (const client::Header& header : record.headers) {
            TRY(const std::string value, deserialize(header.value, of_headers));
            text += fmt::format("{}{}:{}", text.empty() ? "" : headers_separator_,
                                for_terminal_ ? escaped(header.key) : header.key, value);
        }
        return text.empty() ? "NO_HEADERS" : text;
    }

    [[nodiscard]] Result<std::string> line_of(const client::ConsumedRecord& record) const {
        if (record_formatter != nullptr) {
            if (!record.key) return "";
            TRY(const std::string json, record_formatter(*record.key, record.value));
            return json.empty() ? "" : json + record_end_;
        }
        std::string line;
        for (size_t i = 0; i < fields_.size(); ++i) {
            TRY(const std::string text, field_text(fields_[i], record));
            line += text;
            line += i + 1 < fields_.size() ? separator_ : line_separator_;
        }
        return line;
    }

    Result<bool> deliver(const std::string& topic,
                         std::span<const client::ConsumedRecord> records) override {
        if (!prints) return true;
        std::string text;
        for (const client::ConsumedRecord& record : records) {
            const auto line = line_of(record);
            if (line) {
                text += *line;
                continue;
            }
            const std::string where =
                fmt::format("{}-{}, offset {}", topic, record.partition, record.offset.value());
            const std::string& why = line.error().detail;
            if (!skips_errors) {
                TRY_STATUS(try_print(text));
                return fail(ErrorCode::malformed, fmt::format("{}: {}", where, why));
            }
            skipped_.add(where, why + (options.acknowledgement ? "; rejected" : "; skipped"));
            reject(topic, record);
        }
        return try_print(text);
    }

    const bool for_terminal_ = output_is_terminal();
    std::vector<std::string_view> fields_;
    std::string separator_;
    std::string line_separator_;
    std::string headers_separator_;
    std::string null_literal_;
    /// After a record of an internal topic. Kafka's formatters write none.
    std::string record_end_;
    RepeatedNotices skipped_;
};

Status take_position(Arguments& arguments, ConsumeOptions& options) {
    TRY(const auto partition, arguments.number("--partition", 0, INT32_MAX));
    TRY(const auto offset, arguments.option("--offset"));
    const bool from_beginning = arguments.flag("--from-beginning");
    if (partition && (options.include || !options.group.empty()))
        return usage_error("--partition requires --topic, and cannot be combined with a group");
    if (offset && (!partition || from_beginning))
        return usage_error(
            "--offset requires --partition, and cannot be combined with --from-beginning");
    if (partition) options.partitions.insert(static_cast<int32_t>(*partition));
    if (from_beginning) options.start = client::kLogStart;
    if (offset) TRY_STATUS(options.set_offset(*offset));
    if (options.offset.value_or(0) < 0) return usage_error("--offset must not be negative");
    return {};
}

/// The options that both console consumers have.
Result<std::unique_ptr<ConsoleConsumer>> make_consumer(Arguments& arguments,
                                                       const KeyValues& properties) {
    TRY(const KeyValues formatter, take_properties(arguments, "--formatter-config",
                                                   "--formatter-property", kMessageFormatter));
    auto consumer = std::make_unique<ConsoleConsumer>(formatter);
    ConsumeOptions& options = consumer->options;
    TRY_STATUS(take_subscription(arguments, properties, options));
    TRY(const auto max, arguments.number("--max-messages", -1, INT64_MAX));
    if (max != -1) options.max_records = max;
    TRY(const auto timeout, arguments.number("--timeout-ms", -1, INT32_MAX));
    if (timeout.value_or(-1) >= 0) options.idle_timeout = std::chrono::milliseconds(*timeout);
    TRY(const std::string name, arguments.option_or("--formatter", "DefaultMessageFormatter"));
    const std::string_view simple_name = kafka_class_name(name);
    consumer->prints = simple_name != "NoOpMessageFormatter";
    consumer->record_formatter = find_record_formatter(simple_name);
    if (consumer->prints && consumer->record_formatter == nullptr &&
        simple_name != "DefaultMessageFormatter")
        return no_plugin(name);
    TRY(const std::string of_keys,
        arguments.option_or("--key-deserializer", trimmed_property(formatter, "key.deserializer")));
    TRY(const std::string of_values,
        arguments.option_or("--value-deserializer",
                            trimmed_property(formatter, "value.deserializer")));
    TRY(consumer->of_keys, deserializer_named(of_keys));
    TRY(consumer->of_values, deserializer_named(of_values));
    TRY(consumer->of_headers,
        deserializer_named(trimmed_property(formatter, "headers.deserializer")));
    return consumer;
}

Result<std::unique_ptr<Command>> read_consumer(Arguments& arguments, const KeyValues& properties) {
    TRY(auto consumer, make_consumer(arguments, properties));
    ConsumeOptions& options = consumer->options;
    TRY_STATUS(take_position(arguments, options));
    TRY(const auto isolation, arguments.option("--isolation-level"));
    if (isolation) TRY_STATUS(options.set_isolation(*isolation));
    consumer->skips_errors = arguments.flag("--skip-message-on-error");
    return consumer;
}

Result<std::unique_ptr<Command>> read_share_consumer(Arguments& arguments,
                                                     const KeyValues& properties) {
    for (const char* key : {"auto.offset.reset", "isolation.level"}) {
        if (find_property(properties, key) == nullptr) continue;
        return usage_error(
            fmt::format("a share consumer has no {0}; set the group's share.{0}", key));
    }
    TRY(auto consumer, make_consumer(arguments, properties));
    if (consumer->options.group.empty()) consumer->options.group = "console-share-consumer";
    TRY_STATUS(consumer->options.take_acknowledgement(arguments));
    consumer->skips_errors = arguments.flag("--reject-message-on-error");
    return consumer;
}

}  // namespace
}  // namespace console_tools

int kafka_console_producer(Arguments arguments) {
    arguments.alias("--broker-list", "--bootstrap-server");
    arguments.alias("--producer.config", "--command-config");
    arguments.alias("--producer-property", "--command-property");
    arguments.alias("--property", "--reader-property");
    return run_kafka_client(std::move(arguments), console_tools::read_producer, kConsoleProducer);
}

int kafka_console_consumer(Arguments arguments) {
    arguments.alias("--consumer.config", "--command-config");
    arguments.alias("--consumer-property", "--command-property");
    arguments.alias("--property", "--formatter-property");
    return run_kafka_client(std::move(arguments), console_tools::read_consumer, kKafkaConsumer);
}

int kafka_console_share_consumer(Arguments arguments) {
    arguments.alias("--consumer-config", "--command-config");
    arguments.alias("--consumer-property", "--command-property");
    arguments.alias("--property", "--formatter-property");
    return run_kafka_client(std::move(arguments), console_tools::read_share_consumer,
                            kShareConsumer);
}

}  // namespace ottla::app
