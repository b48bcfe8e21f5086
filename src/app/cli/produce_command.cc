// SPDX-License-Identifier: Apache-2.0
// ottla produce TOPIC: records from lines of text, JSON lines or whole files, with acks=all.
#include <fmt/format.h>

#include "app/cli/produce_loop.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"

namespace ottla::app {
namespace {

class Produce final : public ProduceLoop {
public:
    bool reads_json = false;
    bool repartitions = false;
    std::optional<int32_t> partition;
    std::optional<std::string> key;
    std::optional<std::string> key_separator;
    std::vector<client::Header> headers;

private:
    Status check_topic(const client::Topic& found) override {
        return partition ? check_partition(found, *partition) : Status();
    }

    Result<std::optional<InputRecord>> parse(std::string line) override {
        InputRecord record;
        const size_t at = key_separator ? line.find(*key_separator) : std::string::npos;
        if (reads_json) {
            if (without_blanks(line).empty()) return std::nullopt;
            TRY(record, parse_record_json(line));
        } else if (at != std::string::npos) {
            record.key = line.substr(0, at);
            record.value = line.substr(at + key_separator->size());
        } else {
            record.value = std::move(line);
        }
        if (!record.key) record.key = key;
        if (partition || repartitions) record.partition = partition;
        record.headers.insert(record.headers.end(), headers.begin(), headers.end());
        return record;
    }
};

Result<std::unique_ptr<Command>> read_produce(Arguments& arguments) {
    auto produce = std::make_unique<Produce>();
    TRY(const auto partition, arguments.number("--partition", 0, 1'000'000));
    if (partition) produce->partition = static_cast<int32_t>(*partition);
    TRY(const auto separator, arguments.option("--key-separator"));
    if (separator) produce->key_separator = unescape(*separator);
    TRY(produce->key, arguments.option("--key"));
    TRY(const auto headers, arguments.options("--header"));
    for (const std::string& header : headers) {
        const size_t equals = header.find('=');
        if (equals == std::string::npos)
            return usage_error(fmt::format("--header {}: must be KEY=VALUE", header));
        produce->headers.push_back({header.substr(0, equals), header.substr(equals + 1)});
    }
    TRY(const std::string codec, arguments.option_or("--compression", "none"));
    TRY(produce->producer_options.compression.codec, parse_codec("--compression", codec));
    TRY(auto files, arguments.options("--file"));
    if (!files.empty()) produce->files = std::move(files);
    TRY(const std::string input, arguments.option_or("--input", "lines"));
    if (input != "lines" && input != "json" && input != "whole") {
        return usage_error(fmt::format("--input {}: must be lines, json or whole", input));
    }
    if (separator && input != "lines") return usage_error("--key-separator requires --input lines");
    produce->reads_json = input == "json";
    produce->sends_whole_files = input == "whole";
    produce->repartitions = arguments.flag("--repartition");
    const auto topic = arguments.word();
    if (!topic) return usage_error(kProduceUsage);
    produce->topic = *topic;
    return produce;
}

}  // namespace

int produce_command(Arguments arguments) { return run_parsed(std::move(arguments), read_produce); }

}  // namespace ottla::app
