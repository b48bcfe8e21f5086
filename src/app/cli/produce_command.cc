// SPDX-License-Identifier: Apache-2.0
// ottla produce TOPIC: records from lines of text, JSON lines or whole files, with acks=all.
#include <fmt/format.h>

#include "app/cli/date_time.h"
#include "app/cli/produce_loop.h"
#include "app/cli/record_schemas.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "base/settings/topic.h"
#include "client/configs.h"
#include "records/delivery_headers.h"

namespace ottla::app {
namespace {

struct TimeHeader {
    std::string_view name;
    int64_t ms = 0;
    /// `ms` counts from when the record is read.
    bool is_relative = false;
};

Status take_time_header(Arguments& arguments,
                        std::string_view option,
                        std::string_view name,
                        std::vector<TimeHeader>& headers) {
    TRY(const auto text, arguments.option(option));
    if (!text) return {};
    if (const auto span = parse_span_ms(*text)) {
        headers.push_back({name, std::min(*span, INT64_MAX / 2), true});
    } else if (const auto time = parse_date_time(*text)) {
        headers.push_back({name, time->value(), false});
    } else {
        return usage_error(fmt::format(
            "{} {}: must be a span from now (30s, 15m, 2h) or a time (2026-01-31T12:00:00)", option,
            *text));
    }
    return {};
}

class Produce final : public ProduceLoop {
public:
    bool reads_json = false;
    bool repartitions = false;
    std::optional<int32_t> partition;
    std::optional<std::string> key;
    std::optional<std::string> key_separator;
    std::vector<client::Header> headers;
    std::vector<TimeHeader> time_headers;
    RecordEncoding encoding;

    Task<Status> run(Session session) override {
        runtime_ = &session.client.runtime();
        if (!time_headers.empty()) CO_TRY_STATUS(co_await check_headers_enabled(session));
        CO_TRY_STATUS(co_await encoding.load(session, topic));
        const Status done = co_await ProduceLoop::run(session);
        if (unsplit_ > 0)
            notice(fmt::format(
                "warning: {} line(s) have no key, because they lack the --key-separator",
                unsplit_));
        if (aborted_ > 0)
            notice(fmt::format("warning: skipped {} record(s) of aborted transactions", aborted_));
        if (open_ > 0)
            notice(
                fmt::format("warning: {} record(s) were in transactions that may still have been "
                            "aborted, and are now ordinary records; dump with --isolation-level "
                            "read_committed to leave them out",
                            open_));
        co_return done;
    }

private:
    Task<Status> check_headers_enabled(Session session) const {
        const std::string_view setting = topic_setting::kOttlaDeliveryHeadersEnable.name;
        const auto configs = co_await client::describe_configs(
            session.client, client::ConfigOf::topic, topic, session.deadline());
        // A producer need not be allowed to read settings.
        if (!configs && configs.error().code == ErrorCode::topic_authorization_failed)
            co_return Status();
        if (!configs) co_return std::unexpected(configs.error());
        const auto found = std::ranges::find(*configs, setting, &client::ConfigEntry::name);
        if (found != configs->end() && found->value == "true") co_return Status();
        co_return fail(ErrorCode::invalid_config,
                       fmt::format("topic {0} would ignore the delivery time and the expiry; first "
                                   "run: ottla config alter topic {0} --set {1}=true",
                                   topic, setting));
    }

    Status check_topic(const client::Topic& found) override {
        return partition ? check_partition(found, *partition) : Status();
    }

    Result<std::optional<InputRecord>> parse(std::string line) override {
        InputRecord record;
        const size_t at = key_separator ? line.find(*key_separator) : std::string::npos;
        if ((reads_json || encoding.parts().value) && without_blanks(line).empty())
            return std::nullopt;
        if (reads_json) {
            TRY(record, parse_record_json(line, encoding.parts()));
            open_ += record.transaction == client::TransactionOutcome::open ? 1 : 0;
            if (record.transaction == client::TransactionOutcome::aborted) {
                ++aborted_;
                return std::nullopt;
            }
        } else if (at != std::string::npos) {
            record.key = line.substr(0, at);
            record.value = line.substr(at + key_separator->size());
        } else {
            unsplit_ += key_separator && !key ? 1 : 0;
            record.value = std::move(line);
        }
        if (!record.key) record.key = key;
        TRY_STATUS(encoding.encode(record));
        if (partition || repartitions) record.partition = partition;
        record.headers.insert(record.headers.end(), headers.begin(), headers.end());
        for (const auto& [name, ms, is_relative] : time_headers) {
            record.headers.push_back(
                {std::string(name),
                 std::to_string(ms + (is_relative ? runtime_->wall_time().value() : 0))});
        }
        return record;
    }

    const Runtime* runtime_ = nullptr;
    int64_t unsplit_ = 0;
    int64_t aborted_ = 0;
    int64_t open_ = 0;
};

Result<std::unique_ptr<Command>> read_produce(Arguments& arguments) {
    auto produce = std::make_unique<Produce>();
    TRY(const auto partition, arguments.number("--partition", 0, 1'000'000));
    if (partition) produce->partition = static_cast<int32_t>(*partition);
    TRY(const auto separator, arguments.option("--key-separator"));
    if (separator == "") return usage_error("--key-separator is empty");
    if (separator) produce->key_separator = unescape(*separator);
    TRY(produce->key, arguments.option("--key"));
    TRY(const auto headers, arguments.options("--header"));
    for (const std::string& header : headers) {
        const size_t equals = header.find('=');
        if (equals == std::string::npos)
            return usage_error(fmt::format("--header {}: must be KEY=VALUE", header));
        produce->headers.push_back({header.substr(0, equals), header.substr(equals + 1)});
    }
    TRY_STATUS(
        take_time_header(arguments, "--deliver-at", kDeliverAtHeader, produce->time_headers));
    TRY_STATUS(
        take_time_header(arguments, "--expires-at", kExpiresAtHeader, produce->time_headers));
    TRY(const std::string codec, arguments.option_or("--compression", "none"));
    TRY(produce->settings.options.compression.codec, parse_codec("--compression", codec));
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
    TRY_STATUS(produce->encoding.take_options(arguments));
    const auto topic = arguments.word();
    if (!topic) return usage_error(kProduceUsage);
    produce->topic = *topic;
    return produce;
}

}  // namespace

int produce_command(Arguments arguments) {
    return run_parsed(std::move(arguments), read_produce, kOttlaProduce);
}

}  // namespace ottla::app
