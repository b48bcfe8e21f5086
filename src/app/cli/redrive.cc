// SPDX-License-Identifier: Apache-2.0
#include "app/cli/redrive.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "client/redrive.h"

namespace ottla::app {

namespace {

class RedriveCommand final : public Command {
public:
    client::RedriveOptions options;

    Task<Status> run(Session session) override {
        options.timeout = session.timeout;
        client::Redrive redrive(session.client, options);
        const Status done = co_await redrive.run();
        const client::RedriveReport& report = redrive.report();
        std::map<std::string, client::RedriveReport::Counts> topics;
        int64_t missing = 0;
        for (const auto& [key, count] : report.counts) {
            topics[key.first].records += count.records;
            topics[key.first].missing += count.missing;
            missing += count.missing;
        }
        Rows rows{.columns = {"topic", "records", "missing"}, .rows = {}};
        for (const auto& [name, count] : topics)
            rows.rows.push_back({name, count.records, count.missing});
        if (done || !rows.rows.empty()) print(render(rows, session.format));
        if (report.aborted > 0)
            notice(fmt::format("skipped {} record(s) of aborted transactions", report.aborted));
        if (report.other_lock)
            notice(fmt::format("a redrive of group {} is running", options.group));
        if (!report.repeats.empty())
            notice(fmt::format(
                "an earlier redrive may have sent these already, so they may repeat: {}",
                client::describe_records(report.repeats)));
        if (!report.unrecorded.empty())
            notice(
                fmt::format("these may have been sent, and the next redrive sends them again: {}",
                            client::describe_records(report.unrecorded)));
        CO_TRY_STATUS(done);
        if (topics.empty())
            notice(fmt::format("topic {} has no new dead letters of group {}", report.topic,
                               options.group));
        else if (!options.executes)
            notice("dry run, nothing was changed: add --execute to send these records");
        if (missing == 0) co_return Status();
        co_return fail(
            ErrorCode::offset_out_of_range,
            fmt::format(
                "{} record(s) cannot be sent back: their partition is gone, or they are deleted "
                "and their dead letters have no copy (errors.deadletterqueue.copy.record.enable), "
                "or only one from an open transaction",
                missing));
    }
};

}  // namespace

Result<std::unique_ptr<Command>> read_redrive(Arguments& arguments) {
    auto command = std::make_unique<RedriveCommand>();
    client::RedriveOptions& options = command->options;
    options.executes = arguments.flag("--execute");
    TRY(options.topic, arguments.option_or("--from", ""));
    TRY(const auto cause, arguments.option("--cause"));
    if (cause && std::ranges::count(client::kDeadLetterCauses, *cause) == 0)
        return usage_error(
            fmt::format("--cause must be one of {}", fmt::join(client::kDeadLetterCauses, ", ")));
    options.cause = cause.value_or("");
    options.group = arguments.word().value_or("");
    if (options.group.empty()) return usage_error("group redrive requires a group id");
    return command;
}

}  // namespace ottla::app
