// SPDX-License-Identifier: Apache-2.0
// The calls for queues: what is due, the dead letters, and their redrive. All but the first work for a few seconds and say
// how far they have come.
#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

#include "base/base64.h"
#include "base/json_writer.h"
#include "client/redrive.h"
#include "config/internal_topic_names.h"
#include "features/console/append_check.h"
#include "features/console/calls.h"
#include "features/console/user_client.h"

namespace ottla::console {

namespace {

constexpr Duration kRedriveSlice = std::chrono::seconds(3);
constexpr size_t kMaxShownLetters = 200;
constexpr size_t kMaxRunBytes = 32;

Result<client::RedriveOptions> redrive_options(const Json& params, bool executes) {
    client::RedriveOptions options;
    TRY(options.group, name_in(params, "group"));
    options.cause = params.text("cause").value_or("");
    if (!options.cause.empty() && std::ranges::count(client::kDeadLetterCauses, options.cause) == 0)
        return fail(ErrorCode::invalid_request, "unknown cause");
    options.executes = executes;
    options.max_samples = executes ? 0 : kMaxShownLetters;
    if (!executes) return options;
    TRY(options.topic, name_in(params, "topic"));
    TRY(options.run, name_in(params, "run"));
    if (options.run.size() > kMaxRunBytes ||
        options.run.find_first_not_of("0123456789abcdef") != std::string::npos)
        return fail(ErrorCode::invalid_request, "run must have up to 32 hexadecimal digits");
    const Json* const ends = params.find("ends");
    if (ends == nullptr) return fail(ErrorCode::invalid_request, "ends must be those of a preview");
    options.ends.emplace();
    for (const Json& one : ends->items()) {
        const int64_t partition = one.integer("partition").value_or(-1);
        const int64_t end = one.integer("end").value_or(-1);
        if (partition < 0 || partition > INT32_MAX || end < 0)
            return fail(ErrorCode::invalid_request, "ends must be those of a preview");
        options.ends->emplace(static_cast<int32_t>(partition), end);
    }
    return options;
}

void write_field(const client::RedriveSample::Field& field, JsonWriter& out) {
    if (field) {
        out.open('[').text(to_base64(field->first)).number(field->second).close(']');
    } else {
        out.null();
    }
}

std::string report_json(const client::RedriveReport& report, const Status& done) {
    JsonWriter out;
    out.open('{').key("topic").text(report.topic).key("isComplete").flag(report.is_complete);
    out.key("errorCode").number(done ? 0 : wire_code(done.error().code));
    out.key("errorMessage").text(done ? "" : done.error().detail);
    out.key("otherLockSeconds").number(report.other_lock.value_or(std::chrono::seconds()).count());
    out.key("checkError").text(report.check_error).key("accepted").number(report.accepted);
    out.key("repeats").text(client::describe_records(report.repeats));
    out.key("unrecorded").text(client::describe_records(report.unrecorded));
    out.key("aborted").number(report.aborted).key("ends").open('[');
    for (const auto& [partition, end] : report.ends)
        out.open('{').key("partition").number(partition).key("end").number(end.value()).close('}');
    out.close(']').key("counts").open('[');
    for (const auto& [key, count] : report.counts) {
        out.open('{').key("topic").text(key.first).key("cause").text(key.second);
        out.key("records").number(count.records).key("missing").number(count.missing).close('}');
    }
    out.close(']').key("letters").open('[');
    for (const client::RedriveSample& one : report.samples) {
        out.open('{').key("time").number(one.time.value()).key("cause").text(one.cause);
        out.key("deliveries").text(one.deliveries).key("topic").text(one.source.topic);
        out.key("partition")
            .number(one.source.partition.value())
            .key("offset")
            .number(one.offset.value());
        out.key("hasOriginal").flag(one.has_original).key("isMissing").flag(one.is_missing);
        write_field(one.key, out.key("key"));
        write_field(one.value, out.key("value"));
        out.close('}');
    }
    return out.close(']').close('}').take();
}

JsonTask run_redrive(Calls& calls, Caller& caller, const Json& params, Reach reach) {
    const bool executes = reach == Reach::write;
    CO_TRY(client::RedriveOptions options, redrive_options(params, executes));
    // FindCoordinator would create it.
    if (!caller.services().metadata.image().topic(broker::kGroupTopic))
        co_return fail(ErrorCode::not_found, "this group does not exist");
    UserClient user(caller, calls.node_view());
    LeaderCheck check(calls, caller);
    if (reach == Reach::preview) options.check = &check;
    options.timeout = user.deadline() - caller.runtime().now();
    options.pause_at = caller.runtime().now() + kRedriveSlice;
    client::Redrive redrive(user.client(), std::move(options));
    const Status done = co_await user.finish(redrive.run());
    co_await check.close();
    // The report of a redrive that has failed says how far it came.
    if (!executes) CO_TRY_STATUS(done);
    co_return report_json(redrive.report(), done);
}

}  // namespace

JsonTask call_queue_backlogs(Calls& calls, Caller& caller, const Json& params) {
    const Json* const names = params.find("groups");
    if (names == nullptr)
        co_return fail(ErrorCode::invalid_request, "groups must be a list of group ids");
    std::set<std::string> groups;
    for (const Json& name : names->items()) {
        if (caller.may_describe(security::ResourceType::group, name.value()))
            groups.insert(name.value());
    }
    const broker::QueueBacklogs backlogs = co_await calls.lags().queue_backlogs(std::move(groups));
    server::Slices slices;
    JsonWriter out;
    out.open('[');
    for (const auto& [queue, backlog] : backlogs) {
        if (slices.is_over()) co_await caller.runtime().yield();
        const auto& [group, topic, partition] = queue;
        if (!caller.may_describe(security::ResourceType::topic, topic)) continue;
        out.open('{')
            .key("group")
            .text(group)
            .key("topic")
            .text(topic)
            .key("partition")
            .number(partition.value());
        out.key("due").number(backlog.due).key("notDue").number(backlog.not_due);
        out.key("unexamined")
            .number(backlog.unexamined)
            .key("lateMs")
            .number(backlog.late_ms)
            .close('}');
    }
    co_return out.close(']').take();
}

JsonTask call_dead_letters(Calls& calls, Caller& caller, const Json& params) {
    return run_redrive(calls, caller, params, Reach::read);
}

JsonTask call_check_redrive(Calls& calls, Caller& caller, const Json& params) {
    return run_redrive(calls, caller, params, Reach::preview);
}

JsonTask call_redrive(Calls& calls, Caller& caller, const Json& params) {
    return run_redrive(calls, caller, params, Reach::write);
}

}  // namespace ottla::console
