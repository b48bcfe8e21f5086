// SPDX-License-Identifier: Apache-2.0
// ottla consume TOPIC...: prints records as lines of text, by a format string, or as JSON lines.
#include <fmt/format.h>

#include "app/cli/consume_loop.h"
#include "app/cli/date_time.h"
#include "app/cli/record_schemas.h"
#include "app/cli/record_text.h"
#include "app/cli/usage.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "client/offsets.h"
#include "ottla/settings.h"

namespace ottla::app {
namespace {

class Consume final : public ConsumeLoop {
public:
    std::optional<RecordFormat> format;
    bool has_own_format = false;
    std::optional<std::string> isolation;
    std::optional<std::string> since;
    std::optional<std::string> until;
    RecordDecoding decoding;

    Task<Status> run(Session session) override {
        if (session.format == OutputFormat::json) {
            if (has_own_format)
                co_return usage_error("--format cannot be combined with --output json");
            format.reset();
        }
        const KeyValues& properties = session.options->properties;
        if (!isolation && find_property(properties, "isolation.level") != nullptr) {
            isolation = trimmed_property(properties, "isolation.level");
            CO_TRY_STATUS(options.set_isolation(*isolation));
        }
        options.commits = !is_false(properties, "enable.auto.commit");
        options.marks_transactions = !isolation || !format;
        const WallTime now = session.client.runtime().wall_time();
        if (since) {
            CO_TRY(options.start, parse_time_bound("--since", *since, now));
        }
        if (until) {
            CO_TRY(options.until, parse_time_bound("--until", *until, now));
        }
        CO_TRY_STATUS(co_await decoding.open(session));
        const Status done = co_await ConsumeLoop::run(session);
        const Status decoded = decoding.close();
        co_return done ? decoded : done;
    }

private:
    Task<Status> prepare(const std::string& topic,
                         std::span<const client::ConsumedRecord> records) override {
        return decoding.load(topic, records);
    }

    Result<bool> deliver(const std::string& topic,
                         std::span<const client::ConsumedRecord> records) override {
        constexpr size_t kWriteBytes = size_t{64} * 1024;
        std::string text;
        for (const client::ConsumedRecord& record : records) {
            if (text.size() >= kWriteBytes) {
                TRY(const bool has_reader, try_print(text));
                if (!has_reader) return false;
                text.clear();
            }
            const auto key = decoding.decode(topic, record, true);
            const auto value = decoding.decode(topic, record, false);
            const RecordView view{topic,
                                  record.partition,
                                  record.offset.value(),
                                  record.timestamp.value(),
                                  key ? key : record.key,
                                  value ? value : record.value,
                                  record.headers,
                                  record.transaction,
                                  {key.has_value(), value.has_value()}};
            warn_if_uncommitted(view);
            if (format) {
                format->append(text, view, for_terminal_);
            } else {
                text += for_terminal_ ? printable(record_json(view), SIZE_MAX) : record_json(view);
                text += '\n';
            }
        }
        return try_print(text);
    }

    /// Once for each outcome, and not if the user chose the isolation level.
    void warn_if_uncommitted(const RecordView& record) {
        if (record.transaction == client::TransactionOutcome::committed || isolation ||
            !warned_.insert(record.transaction).second)
            return;
        notice(
            fmt::format("warning: the output has records of {}, first at offset {} of {}-{}; "
                        "--isolation-level read_committed leaves them out",
                        record.transaction == client::TransactionOutcome::aborted
                            ? "aborted transactions"
                            : "transactions that may still be aborted",
                        record.offset, record.topic, record.partition));
    }

    std::set<client::TransactionOutcome> warned_;
    const bool for_terminal_ = output_is_terminal();
};

Status take_range(Arguments& arguments, Consume& consume) {
    ConsumeOptions& options = consume.options;
    TRY(const auto lists, arguments.options("--partition"));
    for (const std::string& list : lists) {
        const std::vector<std::string> items = split_list(list);
        if (items.empty()) return usage_error("--partition requires a partition number");
        for (const std::string& item : items) {
            const auto index = whole_number<int32_t>(item);
            if (!index)
                return usage_error(fmt::format("--partition {}: must be a list of numbers", list));
            options.partitions.insert(*index);
        }
    }
    TRY(const auto offset, arguments.option("--offset"));
    TRY(consume.since, arguments.option("--since"));
    TRY(consume.until, arguments.option("--until"));
    options.stops_at_end = arguments.flag("--to-end");
    const bool from_beginning = arguments.flag("--from-beginning");
    const int starts = (from_beginning ? 1 : 0) + (offset ? 1 : 0) + (consume.since ? 1 : 0);
    if (starts > 1) return usage_error("give only one of --from-beginning, --offset and --since");
    // A range that only has an end begins at the start of the log.
    if (from_beginning || consume.until || options.stops_at_end) options.start = client::kLogStart;
    if (offset) TRY_STATUS(options.set_offset(*offset));
    if (!options.group.empty() && (!lists.empty() || offset || consume.since || consume.until)) {
        return usage_error(
            "--group cannot be combined with --partition, --offset, --since or --until; move a "
            "group with `ottla group reset-offsets`");
    }
    return {};
}

/// Call it after the other options were taken.
Status take_share(Arguments& arguments, ConsumeOptions& options) {
    if (options.group.empty()) return usage_error("--share requires --group GROUP");
    if (options.start != client::kLogEnd ||
        options.isolation != client::Isolation::read_uncommitted) {
        return usage_error(
            "--share cannot be combined with --from-beginning, --to-end or --isolation-level; set "
            "the group's share.auto.offset.reset or share.isolation.level");
    }
    return options.take_acknowledgement(arguments);
}

Result<std::unique_ptr<Command>> read_consume(Arguments& arguments) {
    auto consume = std::make_unique<Consume>();
    ConsumeOptions& options = consume->options;
    TRY(const auto group, arguments.option("--group"));
    if (group == "") return usage_error("--group is empty");
    options.group = group.value_or("");
    TRY_STATUS(take_range(arguments, *consume));
    TRY(consume->isolation, arguments.option("--isolation-level"));
    if (consume->isolation) TRY_STATUS(options.set_isolation(*consume->isolation));
    TRY(options.max_records, arguments.number("--max-messages", 0, INT64_MAX));
    TRY(const auto idle, arguments.number("--idle-ms", 1, 86'400'000));
    if (idle) options.idle_timeout = std::chrono::milliseconds(*idle);

    std::string columns = arguments.flag("--headers") ? "%h\t" : "";
    if (arguments.flag("--keys")) columns += "%k\t";
    TRY(const auto format, arguments.option("--format"));
    if (format && !columns.empty())
        return usage_error("with --format, use %k and %h instead of --keys and --headers");
    consume->has_own_format = format.has_value();
    TRY(consume->format, RecordFormat::parse(format.value_or(columns + "%v\n")));
    if (arguments.flag("--share")) TRY_STATUS(take_share(arguments, options));
    TRY_STATUS(consume->decoding.take_options(arguments));
    options.topics = arguments.words();
    if (options.topics.empty()) return usage_error(kConsumeUsage);
    return consume;
}

}  // namespace

int consume_command(Arguments arguments) {
    return run_parsed(std::move(arguments), read_consume, kOttlaConsume);
}

}  // namespace ottla::app
