// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/syncer.h"

#include <algorithm>

namespace ottla::mirroring {

Syncer::Syncer(Destination& destination,
               Definition mirror,
               broker::SchemaRegistry& registry,
               const Syncers& all)
    : destination_(destination),
      mirror_(std::move(mirror)),
      context_{destination, mirror_, state_, background_},
      source_(destination.services(), destination.node(), mirror_),
      topics_(destination, source_, mirror_, registry),
      groups_(destination, source_, mirror_, state_),
      reader_(context_, source_, topics_, groups_),
      configs_(context_, source_, topics_, groups_, registry),
      siblings_(context_, all),
      offsets_(context_, groups_, reader_, siblings_),
      changed_(destination.runtime()),
      promoter_(context_, reader_, configs_, offsets_, siblings_, changed_),
      round_ended_(destination.runtime()),
      background_(destination.runtime()) {}

void Syncer::start() {
    state_.named_registry = source_.login().registry.url;
    state_.began_at = destination_.now();
    background_.spawn(run());
    background_.spawn(configs_.import_schemas());
}

void Syncer::update(Definition mirror) {
    mirror_ = std::move(mirror);
    if (context_.is_finished()) offsets_.drop_pending();
    request_round();
}

Task<> Syncer::refresh() {
    constexpr Duration kTimeout = std::chrono::seconds(3);
    const Instant began = destination_.now();
    request_round();
    while (last_round_ < began && destination_.now() < began + kTimeout &&
           !background_.is_stopped())
        (void)co_await background_.wait(round_ended_, began + kTimeout);
}

void Syncer::request_round() {
    next_round_ = {};
    changed_.notify_all();
}

Progress Syncer::progress_since(Instant since) {
    const bool was_active = reader_.watch().is_active(destination_.now());
    const Progress progress = reader_.watch().progress_since(since, destination_.now());
    if (progress == Progress::behind && !was_active) changed_.notify_all();
    return progress;
}

bool Syncer::flush_offsets(Instant since) {
    if (offsets_.flush(since)) return true;
    if (!offsets_.has_pending_since(since)) request_round();
    return false;
}

void Syncer::on_backfill(Instant at) {
    offsets_.on_backfill(at);
    request_round();
}

void Syncer::stop() {
    background_.stop();
    configs_.stop();
}

Task<> Syncer::close() {
    stop();
    co_await source_.close();
    co_await background_.close();
}

Task<> Syncer::run() {
    ProgressWatch& watch = reader_.watch();
    while (!background_.is_stopped()) {
        if (promoter_.has_requests()) co_await promoter_.run_next(survey_);
        if (destination_.now() >= next_round_) {
            next_round_ = kNever;
            const Instant began = destination_.now();
            co_await round();
            co_await summarize();
            last_round_ = began;
            round_ended_.notify_all();
            next_round_ = std::min(next_round_, destination_.now() + mirror_.sync_interval);
        }
        if (watch.needs_reading(destination_.now()) && !background_.is_stopped())
            (void)co_await reader_.read(SourceReader::Groups::none, survey_);
        pass_on_backfill();
        const auto is_waiting = [&] {
            return offsets_.is_waiting() || topics_.has_pending() ||
                   watch.is_active(destination_.now());
        };
        if (is_waiting() && !background_.is_stopped()) co_await settle();
        configs_.collect_differences();
        const Instant due = is_waiting()
                                ? std::min(next_round_, destination_.now() + kSettleInterval)
                                : next_round_;
        if (!promoter_.has_requests()) (void)co_await background_.wait(changed_, due);
    }
}

Task<> Syncer::round() {
    const bool is_finished = context_.is_finished();
    if (is_finished) {
        std::erase_if(state_.problems, [](const auto& one) {
            return one.first != kSchemas && !is_topic_subject(one.first);
        });
        topics_.forget_changes({});
    } else {
        survey_ = co_await destination_.survey(mirror_.name);
    }
    (void)co_await topics_.store_progress(survey_);
    const auto groups = is_finished ? SourceReader::Groups::none : SourceReader::Groups::committed;
    const Result<SourceSnapshot> snapshot = co_await reader_.read(groups, survey_);
    pass_on_backfill();
    // The marks of a finished mirror matter for as long as a sibling may lack the output of its groups.
    if (snapshot && (!is_finished || !siblings_.names().empty()))
        offsets_.await_records(snapshot->reading);
    // A finished mirror only watches for late writes, and its source may be gone for good.
    if (is_finished) co_return;
    context_.set_problem(kTheSource, snapshot ? Status() : std::unexpected(snapshot.error()),
                         Problem::Blocks::any_promotion);
    if (snapshot) co_await configs_.copy_some(snapshot->cluster);
}

Task<> Syncer::summarize() {
    Observation seen{.survey = survey_, .sync = state_};
    const Assessment found = co_await assess(destination_, mirror_, std::move(seen));
    summary_ = Summary::of(found.view, found.findings);
}

void Syncer::pass_on_backfill() {
    if (backfill_at_ == reader_.backfill_at()) return;
    backfill_at_ = reader_.backfill_at();
    offsets_.on_backfill(backfill_at_);
    siblings_.announce_backfill(backfill_at_);
}

Task<> Syncer::settle() {
    survey_ = co_await destination_.survey(mirror_.name);
    reader_.watch().check(destination_.image(), survey_);
    (void)co_await topics_.apply_settings(survey_);
    co_await offsets_.settle(survey_);
}

}  // namespace ottla::mirroring
