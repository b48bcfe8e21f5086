// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/promoter.h"

#include <algorithm>

#include "features/mirroring/sync/switchover.h"

namespace ottla::mirroring {
namespace {

Status check_findings(const Findings& findings, bool accepts_loss) {
    const Finding* const blocker = first_blocker(findings, accepts_loss);
    if (blocker == nullptr) return {};
    return obstacle(blocker->sentence() + (blocker->severity == Severity::loss
                                               ? ". With --accept-loss it is promoted anyway"
                                               : ""));
}

}  // namespace

struct Promoter::Request {
    Request(client::MirrorCommand given, Runtime& runtime)
        : command(std::move(given)),
          arrived_at(runtime.now()),
          deadline(arrived_at + command.timeout),
          done(runtime) {}

    client::MirrorCommand command;
    Instant arrived_at;
    Instant deadline;
    Event done;
    bool is_committing = false;
    std::optional<Status> result{};
    std::optional<Findings> findings{};
};

Task<Status> Promoter::promote(client::MirrorCommand command, std::optional<Findings>& findings) {
    const auto request =
        std::make_shared<Request>(std::move(command), context_.destination.runtime());
    const Instant deadline = request->deadline;
    requests_.push_back(request);
    queued_.notify_all();
    (void)co_await context_.background.wait(request->done, deadline);
    if (request->is_committing && !request->result) (void)co_await request->done.wait();
    if (request->result) findings = std::move(request->findings);
    if (request->result) co_return *request->result;
    request->deadline = kLongAgo;
    std::erase(requests_, request);
    if (context_.background.is_stopped())
        co_return fail(ErrorCode::not_coordinator, "another broker is taking over the mirror");
    co_return obstacle(last_obstacle_.empty() ? "the source does not respond in time"
                                              : last_obstacle_);
}

Task<> Promoter::run_next(Survey& survey) {
    const std::shared_ptr<Request> request = requests_.front();
    requests_.pop_front();
    request->result = co_await attempt(*request, survey);
    request->done.notify_all();
}

Task<Status> Promoter::attempt(Request& request, Survey& survey) {
    CO_TRY(Topics topics, named_topics(context_.image(), request.command));
    if (is_promoted(context_.image(), request.command)) co_return Status();
    const Status ready = co_await prepare(request, topics, survey);
    last_obstacle_ = ready ? "" : ready.error().detail;
    if (!ready) co_return obstacle(last_obstacle_);
    if (!request.command.executes) co_return Status();
    if (context_.now() >= request.deadline || context_.background.is_stopped())
        co_return obstacle("the time is over");
    request.is_committing = true;
    CO_TRY_STATUS(co_await configs_.reserve_missing_schema_ids());
    CO_TRY_STATUS(co_await switch_over(context_.destination, context_.mirror, request.command,
                                       topics, survey));
    co_return Status();
}

Task<Status> Promoter::prepare(Request& request, Topics& topics, Survey& survey) {
    const client::MirrorCommand& command = request.command;
    // An application that writes to the promoted topics may read those of a sibling.
    if (command.executes) {
        standstill_of(command).note_request(request.arrived_at, command.timeout);
        siblings_.refresh_groups();
    }
    CO_TRY(SourceSnapshot snapshot, co_await reader_.read(SourceReader::Groups::stable, survey));
    OffsetReading& reading = snapshot.reading;
    offsets_.on_backfill(reader_.backfill_at());
    context_.set_problem(kTheSource, {});
    CO_TRY(topics, named_topics(context_.image(), command));
    std::erase_if(topics, [this](const auto& topic) {
        return !MirroredTopic(context_.image(), topic->name).is_read_only();
    });
    // The findings say why the others need not, or cannot, be equal to the source's.
    Topics compared = topics;
    std::erase_if(compared, [this](const auto& topic) {
        return is_vendor_topic(topic->name) || !context_.state.source_topics.contains(topic->id);
    });
    co_await reader_.read_expired(snapshot.cluster, compared);
    survey = co_await context_.destination.survey(context_.mirror.name);
    OffsetReading own = reading;
    own.keep_only(compared);
    Standstill& standstill = standstill_of(command);
    standstill.observe(context_.image(), own, context_.now());
    const bool is_due = command.executes && reading.began >= standstill.cutoff();
    PromotionStage stage{.cutoff = is_due ? standstill.cutoff() : kLongAgo};
    CO_TRY_STATUS(co_await judge(request, survey, stage));
    if (!command.executes) co_return Status();
    if (!is_due)
        co_return obstacle(
            standstill.moved() +
            " at the source have not stood still for 5 s: stop its producers and consumers");
    if (const Status flushed = flush_siblings(stage.cutoff, command.accepts_loss); !flushed) {
        // Each rejection makes the siblings store their offsets again, so its cause comes first.
        CO_TRY_STATUS(check_findings(request.findings.value_or(Findings()), command.accepts_loss));
        co_return flushed;
    }
    // The same offsets were read then.
    const Instant read_at = std::exchange(reading.at, reading.began + -kStandstill);
    for (const auto& [key, end] : own.ends) {
        if (!is_confirmed(survey, key, reading.at) && !context_.faults().planted("promote-behind"))
            co_return obstacle("a partition has not been compared with the source in the last 5 s");
    }
    CO_TRY_STATUS(co_await configs_.copy_all(snapshot.cluster, compared, survey));
    CO_TRY_STATUS(
        co_await offsets_.commit_for_promotion(std::move(reading), compared, survey, read_at));
    // Only now is it known which groups have moved, and what could not be copied.
    stage.has_stored_offsets = true;
    Status judged = co_await judge(request, survey, stage);
    if (!judged) rejected_at_ = context_.now();
    co_return judged;
}

Standstill& Promoter::standstill_of(const client::MirrorCommand& command) {
    constexpr size_t kMaxStandstills = 16;
    if (standstills_.size() == kMaxStandstills && !standstills_.contains(command.topics))
        standstills_.clear();
    return standstills_[command.topics];
}

Status Promoter::flush_siblings(Instant cutoff, bool accepts_loss) {
    Status flushed = siblings_.flush_offsets(std::max(cutoff, rejected_at_));
    const bool has_waited = context_.now() - cutoff > 2 * kMaxSiblingWait;
    return accepts_loss && has_waited ? Status() : flushed;
}

Task<Status> Promoter::judge(Request& request, const Survey& survey, PromotionStage stage) {
    Observation seen{Purpose::promote, names_in(request.command), survey, context_.state};
    seen.stage = stage;
    Assessment found = co_await assess(context_.destination, context_.mirror, std::move(seen));
    const Findings theirs = co_await siblings_.judge_groups(stage);
    for (const Finding& one : theirs)
        found.findings.insert(
            std::ranges::upper_bound(found.findings, one.severity, {}, &Finding::severity), one);
    if (context_.faults().planted("promote-behind"))
        std::erase_if(found.findings, [](const Finding& one) { return !one.topic.empty(); });
    if (context_.faults().planted("promote-later-start"))
        std::erase_if(found.findings,
                      [](const Finding& one) { return one.kind == "starts_later"; });
    request.findings = found.findings;
    // The members may have left since the last round, which only the next commit shows.
    if ((request.command.executes && !stage.has_stored_offsets) ||
        context_.faults().planted("promote-held-group"))
        std::erase_if(found.findings,
                      [](const Finding& one) { return one.kind == finding_kind::kGroupNotCopied; });
    co_return check_findings(found.findings, request.command.accepts_loss);
}

}  // namespace ottla::mirroring
