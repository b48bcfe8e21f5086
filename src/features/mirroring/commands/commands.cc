// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/commands/commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "audit/queue.h"
#include "base/printable.h"
#include "base/uuid.h"
#include "client/retry.h"
#include "config/node_facts.h"
#include "features/mirroring/commands/failover_offsets.h"
#include "features/mirroring/commands/setup.h"
#include "features/mirroring/commands/wanted_definition.h"
#include "ottla/log.h"
#include "ottla/workers.h"
#include "web/forwarded_calls.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

/// The last note of a promotion or failover that has met no obstacle.
std::string outcome_note(const MirrorView& view, bool has_switched) {
    if (view.topics.empty())
        return fmt::format(
            "mirror {} has no topics, so {}", view.name,
            has_switched
                ? "none was made writable, and it takes no new ones until you set topics.include "
                  "again"
                : "--execute would make none writable: check topics.include and topics.exclude");
    return has_switched
               ? "the topics are writable: restart their clients with this cluster's address"
               : "this was a preview: add --execute to make these topics writable";
}

/// Not an obstacle, because waiting would not help.
Status check_no_late_writes(const Findings& findings) {
    const auto first = std::ranges::find(findings, finding_kind::kLateRecords, &Finding::kind);
    if (first == findings.end()) return {};
    return fail(
        ErrorCode::policy_violation,
        fmt::format("the topics are promoted and writable, but {} of them lack records, which "
                    "will not be copied; first: {}",
                    std::ranges::count(findings, finding_kind::kLateRecords, &Finding::kind),
                    first->text));
}

/// Of the topics that the command names.
int64_t count_partitions(const MirrorView& view, auto predicate) {
    int64_t count = 0;
    for (const TopicView& topic : view.topics)
        count += topic.is_named ? std::ranges::count_if(topic.partitions, predicate) : 0;
    return count;
}

/// The rows of a failover keep the last known lag.
void show_as_promoted(MirrorView& before, const MirrorView& after) {
    std::map<PartitionKey, const PartitionView*> promoted;
    for (const TopicView& topic : after.topics) {
        for (const PartitionView& one : topic.partitions) promoted[one.key] = &one;
    }
    for (TopicView& topic : before.topics) {
        for (PartitionView& row : topic.partitions) {
            const PartitionView* const now = promoted[row.key];
            row.state = "promoted";
            row.missed = 0;
            row.is_stalled = false;
            row.problem = now != nullptr && now->may_differ ? now->problem : "";
            if (now == nullptr || now->log_end < 0)
                row.problem = "its leader here does not respond";
        }
    }
}

void report_raised(const RaisedGroups& outcome, Report& report) {
    if (!outcome.status)
        return report.set_obstacle(
            "the topics are promoted, but a group whose offset is below the log start would skip "
            "records, so repeat this command before its consumers start: " +
            outcome.status.error().detail);
    if (!outcome.raised.empty())
        report.note(
            "these groups had an offset below the log start, or none, and now resume at the log "
            "start there: " +
            some_of(outcome.raised));
    if (!outcome.unsupported.empty())
        report.note(
            "the coordinators of these groups run an older release, so reset any of their offsets "
            "that is below the log start with `ottla group reset-offsets`: " +
            some_of(outcome.unsupported));
}

/// The options that give another mirror the same settings; empty if all are defaults.
std::string options_of(const Definition& mirror, const MirrorView& view) {
    std::string options;
    // A failover has unset it.
    if (mirror.text("acls.enable") != "true" && std::ranges::any_of(view.acls, &LocalAcl::is_copy))
        options = " --set 'acls.enable=true'";
    for (const MirrorSetting& setting : kMirrorSettings) {
        if (mirror.text(setting.name) != setting.default_value)
            options += fmt::format(" --set '{}={}'", setting.name, mirror.text(setting.name));
    }
    return options;
}

/// The change of a partition's entry, if it needs one. Without `accepts_loss` a stopped one only tries again.
std::optional<MirrorChange::Item> resumption(const ConfigValues& entry,
                                             const PartitionStatus& status,
                                             bool accepts_loss) {
    MirrorChange::Item item{entry_name(status.key), {}, {key::kStopped}};
    const bool is_stopped = entry.contains(key::kStopped);
    if (!accepts_loss) {
        if (!is_stopped) return std::nullopt;
        // The source may have deleted the evidence since.
        item.values[key::kUnconfirmed] = "";
        return item;
    }
    if (is_stopped || !text_in(entry, key::kUnconfirmed).empty()) {
        item.removed.emplace_back(key::kUnconfirmed);
        item.values[key::kAcceptedEnd] =
            std::to_string(std::max(status.high_watermark, status.epoch_start).value());
        // The leader puts in the end that it finds.
        item.values[key::kAcceptedSourceEnd] = "";
    } else if (!entry.contains(key::kMissed)) {
        return std::nullopt;
    }
    item.removed.emplace_back(key::kMissed);
    return item;
}

/// Without the login.
std::string summary_of(const client::MirrorCommand& command) {
    std::string text = command.name;
    if (!command.source.empty()) text += " --source " + command.source;
    if (!command.login.empty()) text += " --source-config";
    for (const auto& [name, value] : command.set) text += " --set " + name;
    for (const std::string& name : command.unset) text += " --unset " + name;
    if (command.adopts) text += " --adopt";
    if (command.accepts_loss) text += " --accept-loss";
    if (command.all_topics) text += " --all-topics";
    for (const std::string& topic : command.topics) text += " " + topic;
    return printable(text, audit::kMaxValueBytes / 2);
}

}  // namespace

Commands::Commands(server::Frontend& frontend,
                   Destination& destination,
                   broker::SchemaRegistry& registry,
                   const Syncers& syncers,
                   Background& background)
    : frontend_(frontend),
      destination_(destination),
      registry_(registry),
      syncers_(syncers),
      background_(background),
      reads_(destination.services()),
      promotions_(destination.services()),
      failovers_(destination.services()) {}

void Commands::abort_fenced() {
    reads_.abort_fenced();
    promotions_.abort_fenced();
    failovers_.abort_fenced();
}

Task<> Commands::close() {
    co_await reads_.close();
    co_await promotions_.close();
    co_await failovers_.close();
}

Task<Result<Buffer>> Commands::serve(broker::ConsoleCall call) {
    constexpr size_t kMaxRunningReads = 8;
    CO_TRY(const Command command, Command::decode(call.params.text()));
    if (!command.is_read_only() && call.name == client::kDescribeMirrors)
        co_return fail(ErrorCode::cluster_authorization_failed, "this needs Alter on the cluster");
    // Each holds a row for every partition. Clients retry this code.
    const size_t reads = command.is_read_only() ? 1 : 0;
    if (running_reads_ + reads > kMaxRunningReads)
        co_return fail(ErrorCode::not_coordinator, "too many mirror commands are running");
    running_reads_ += reads;
    Result<Buffer> result = co_await route(command, std::move(call));
    running_reads_ -= reads;
    co_return result;
}

Task<Result<Buffer>> Commands::route(const Command& command, broker::ConsoleCall call) {
    Report report;
    if (command.verb != "list" && command.verb != "create")
        CO_TRY_STATUS(Definition::of(destination_.image(), command.name));
    const BrokerId syncing = syncing_broker(destination_.image());
    if (call.name != kCommandCall && syncing != destination_.services().node.id) {
        if (command.verb != "failover") call.name = kCommandCall;
        if (command.verb == "promote" || command.verb == "delete") {
            auto result = co_await web::forward_call(promotions_, syncing, call,
                                                     destination_.now() + command.timeout + 10s);
            if (!result && client::is_retriable(result.error().code))
                co_return fail(
                    ErrorCode::not_coordinator,
                    "the outcome is unknown, so repeat the command: " + result.error().detail);
            co_return result;
        }
        if (command.is_read_only() && !MirrorEntry::all_names(destination_.image()).empty()) {
            auto result =
                co_await web::forward_call(reads_, syncing, call, destination_.now() + 5s);
            if (result) co_return result;
            report.note("groups and problems are unknown: " + result.error().detail);
        }
    }
    const Status done = co_await run(command, call, report);
    // A promotion that waits is repeated twice a second.
    const bool is_waiting = command.verb == "promote" && report.has_obstacle();
    if (!command.is_read_only() && command.executes && !is_waiting) record(call, command, done);
    CO_TRY_STATUS(done);
    co_return Buffer::copy_of(std::string_view(report.finish()));
}

void Commands::record(const broker::ConsoleCall& call,
                      const Command& command,
                      const Status& result) const {
    const std::string principal = "User:" + call.user;
    const std::string summary = summary_of(command);
    const std::string verb = printable(command.verb, 20);
    const audit::ConsoleChange change{{principal, call.client_host},
                                      verb,
                                      summary,
                                      result ? "" : name_of(result.error().code),
                                      "mirror"};
    if (frontend_.audit() != nullptr)
        frontend_.audit()->record(change, destination_.runtime().wall_time());
    if (result)
        destination_.services().log.write(
            LogLevel::info, fmt::format("mirror {} {}, requested by {} from {}", verb, summary,
                                        in_quotes(principal), call.client_host));
}

Task<Status> Commands::run(const Command& command,
                           const broker::ConsoleCall& call,
                           Report& report) {
    const std::string& verb = command.verb;
    if (verb == "list") co_return co_await list(report);
    if (verb == "create" || verb == "alter") {
        const uint64_t high = destination_.runtime().random();
        const uint64_t low = destination_.runtime().random();
        CO_TRY(Definition wanted,
               wanted_definition(destination_.image(), destination_.services().node.settings,
                                 command, make_uuid(high, low)));
        Setup setup(destination_, registry_, command, std::move(wanted), report);
        co_return co_await setup.run(background_);
    }
    CO_TRY(const Definition mirror, Definition::of(destination_.image(), command.name));
    if (verb == "describe") co_return co_await describe(mirror, report);
    if (verb == "promote") co_return co_await promote(mirror, command, report);
    if (verb == "failover") co_return co_await fail_over(mirror, command, call, report);
    if (!command.executes)
        co_return fail(ErrorCode::invalid_request, "this command has no preview");
    if (verb == "pause" || verb == "resume")
        co_return co_await pause_or_resume(mirror, command, report);
    if (verb != "delete")
        co_return fail(ErrorCode::invalid_request, "this broker does not know the command");
    co_return co_await remove(mirror, report);
}

Task<Status> Commands::remove(const Definition& mirror, Report& report) {
    // This is the last chance to learn what only the source has.
    if (syncers_.contains(mirror.name)) {
        const std::shared_ptr<Syncer> syncer = syncers_.at(mirror.name);
        co_await syncer->refresh();
    }
    const Assessment found = co_await assess_now(mirror, Purpose::describe);
    report.add_findings(found.findings);
    if (const std::string options = options_of(mirror, found.view); !options.empty())
        report.note("a new mirror does not inherit the settings of this one, which were" + options);
    CO_TRY_STATUS(co_await destination_.change(mirror, Operation::remove, Items()));
    (void)co_await destination_.survey(mirror.name);
    report.add_deleted(mirror.name);
    co_return Status();
}

const SyncState& Commands::sync_state(const std::string& mirror) const {
    return syncers_.contains(mirror) ? syncers_.at(mirror)->state() : no_state_;
}

Task<Assessment> Commands::assess_now(Definition mirror,
                                      Purpose purpose,
                                      std::optional<std::set<std::string>> named) {
    Survey survey = co_await destination_.survey(mirror.name);
    Observation seen{purpose, std::move(named), std::move(survey), sync_state(mirror.name)};
    co_return co_await assess(destination_, std::move(mirror), std::move(seen));
}

Task<Status> Commands::list(Report& report) {
    for (const std::string& name : MirrorEntry::all_names(destination_.image())) {
        const Result<Definition> mirror = Definition::of(destination_.image(), name);
        if (!mirror) continue;
        const Assessment found = co_await assess_now(*mirror, Purpose::describe);
        report.add_mirror(*mirror, found.view);
    }
    co_return Status();
}

Task<Status> Commands::describe(const Definition& mirror, Report& report) {
    const Assessment found = co_await assess_now(mirror, Purpose::describe);
    auto write = [&] {
        report.add_partitions(found.view);
        report.add_mirror(mirror, found.view);
        report.add_settings(mirror);
        report.add_groups(found.view.sync, found.view.now);
        report.add_findings(found.findings);
        return true;
    };
    (void)co_await run_on_worker(destination_.runtime(), write);
    co_return Status();
}

Task<Status> Commands::pause_or_resume(const Definition& mirror,
                                       const Command& command,
                                       Report& report) {
    const bool resumes = command.verb == "resume";
    const Survey survey = co_await destination_.survey(mirror.name);
    CO_TRY(const Topics topics, named_topics(destination_.image(), command));
    const MirrorEntry entry(destination_.image(), mirror.name);
    Items items;
    for (const metadata::TopicPtr& topic : topics) {
        if (!command.all_topics && !MirroredTopic(destination_.image(), topic->name).is_read_only())
            co_return fail(
                ErrorCode::policy_violation,
                fmt::format("topic {} is promoted, so it is no longer copied", topic->name));
        items.push_back({to_string(topic->id)});
        for (const auto& [index, partition] : topic->partitions) {
            const auto status = survey.find({topic->id, index});
            if (!resumes || status == survey.end()) continue;
            if (auto item =
                    resumption(entry.of(topic->id, index), status->second, command.accepts_loss))
                items.push_back(*std::move(item));
        }
    }
    const bool retries = items.size() > topics.size();
    const Operation operation = resumes ? Operation::resume : Operation::pause;
    CO_TRY_STATUS(co_await destination_.change(mirror, operation, std::move(items)));
    // So that a partition which stops again is shown as stopped.
    if (retries) CO_TRY_STATUS(co_await background_.sleep_for(2s));
    const Assessment found = co_await assess_now(mirror, Purpose::describe, names_in(command));
    report.add_partitions(found.view);
    const auto count = [&found](std::string_view state) {
        return count_partitions(found.view,
                                [state](const auto& one) { return one.state == state; });
    };
    if (resumes && count("promoted") > 0) {
        const std::string text = fmt::format(
            "{} partition(s) are promoted, and are not copied any more: after a drill, run `ottla "
            "mirror alter {} --adopt`",
            count("promoted"), mirror.name);
        if (count("mirroring") > 0) report.note(text);
        if (count("mirroring") == 0) report.set_obstacle(text);
    }
    const int64_t stopped = count("stopped");
    if (resumes && stopped > 0)
        report.set_obstacle(
            fmt::format("{} partition(s) are still stopped, and may have the only copy of their "
                        "records: see \"When a partition stops\" in the manual",
                        stopped));
    co_return Status();
}

Task<Status> Commands::promote(const Definition& mirror, const Command& command, Report& report) {
    if (!syncers_.contains(mirror.name))
        co_return fail(ErrorCode::not_coordinator, "another broker is taking over the mirror");
    const std::shared_ptr<Syncer> syncer = syncers_.at(mirror.name);
    Status promoted;
    std::optional<Findings> decisive;
    const bool is_repeated = is_promoted(destination_.image(), command);
    if (is_repeated) {
        co_await syncer->refresh();
    } else {
        promoted = co_await syncer->promoter().promote(command, decisive);
    }
    if (!promoted && promoted.error().code != ErrorCode::would_block) co_return promoted;
    CO_TRY_STATUS(named_topics(destination_.image(), command));
    const Assessment found = co_await assess_now(mirror, Purpose::describe, names_in(command));
    if (promoted && command.executes) CO_TRY_STATUS(check_no_late_writes(found.findings));
    report.add_partitions(found.view);
    report.add_groups(found.view.sync, found.view.now);
    report.add_findings(decisive.value_or(found.findings));
    if (!promoted && command.executes)
        report.set_obstacle("nothing was promoted: " + promoted.error().detail);
    if (!promoted && !command.executes)
        report.note("the promotion would wait: " + promoted.error().detail);
    if (const int64_t unknown =
            count_partitions(found.view, [](const auto& one) { return one.lag < 0; });
        is_repeated && unknown > 0)
        report.note(fmt::format(
            "{} partition(s) could not be checked for further records at the source", unknown));
    if (!report.has_obstacle())
        report.note(outcome_note(found.view, command.executes || is_repeated));
    co_return Status();
}

Task<std::optional<Findings>> Commands::request_findings(Command command,
                                                         broker::ConsoleCall call) {
    const BrokerId syncing = syncing_broker(destination_.image());
    if (call.name == kCommandCall || syncing == destination_.services().node.id)
        co_return std::nullopt;
    command.executes = false;
    call.name = kCommandCall;
    call.params = Buffer::copy_of(std::string_view(command.encode()));
    const auto preview =
        co_await web::forward_call(failovers_, syncing, std::move(call), destination_.now() + 2s);
    if (!preview) co_return std::nullopt;
    auto parse = [&preview] { return findings_in(preview->text()); };
    co_return co_await run_on_worker(destination_.runtime(), parse);
}

Task<Status> Commands::fail_over(const Definition& mirror,
                                 const Command& command,
                                 const broker::ConsoleCall& call,
                                 Report& report) {
    const Instant deadline = destination_.now() + std::min<Duration>(command.timeout, 10s);
    const std::optional<Findings> forwarded = co_await request_findings(command, call);
    const Survey before = co_await destination_.survey(mirror.name, 1s);
    CO_TRY(const Topics topics, named_topics(destination_.image(), command));
    Observation seen{Purpose::fail_over, names_in(command), before, sync_state(mirror.name)};
    if (!forwarded) co_await read_local_offsets(destination_, mirror.name, seen.sync);
    Assessment found = co_await assess(destination_, mirror, seen);
    const Findings& findings = forwarded ? *forwarded : found.findings;
    report.add_findings(findings, Report::kAllOfKind);
    if (command.executes) {
        CO_TRY(seen.survey, co_await switch_over(destination_, mirror, command, topics, before));
        if (!destination_.services().node.faults.planted("mirror-keeps-deleted-offsets")) {
            const RaisedGroups raised = co_await raise_to_log_starts(
                destination_, mirror.name, topics, seen.survey, findings, deadline);
            report_raised(raised, report);
        }
        const Assessment after = co_await assess(destination_, mirror, std::move(seen));
        show_as_promoted(found.view, after.view);
        if (const int64_t down =
                count_partitions(after.view, [](const auto& one) { return one.log_end < 0; });
            down > 0)
            report.set_obstacle(fmt::format(
                "the topics are promoted, but the leaders of {} partition(s) do not respond",
                down));
        const Status skipped = co_await skip_schema_ids(destination_, mirror, registry_);
        if (!skipped) report.note(skipped.error().detail);
    }
    report.add_partitions(found.view);
    if (!report.has_obstacle()) report.note(outcome_note(found.view, command.executes));
    co_return Status();
}

}  // namespace ottla::mirroring
