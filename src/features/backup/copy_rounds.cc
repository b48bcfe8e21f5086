// SPDX-License-Identifier: Apache-2.0
#include "features/backup/copy_rounds.h"

#include <algorithm>
#include <chrono>

#include "base/backoff.h"
#include "base/settings/remote_storage.h"
#include "config/node_facts.h"
#include "config/store_connections.h"
#include "features/backup/each_shard.h"
#include "metadata/extensions.h"
#include "ottla/workers.h"
#include "remote/backup/saved_metadata.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

constexpr size_t kMinPackBytes = 256U << 10U;
constexpr size_t kMaxPackBytes = 4U << 20U;

}  // namespace

CopyRounds::CopyRounds(const broker::Services& services,
                       broker::RemoteLogs& logs,
                       RoundHost& host,
                       BackupStatus& status,
                       Background& background)
    : Sharded(services.router),
      services_(services),
      logs_(logs),
      host_(host),
      status_(status),
      background_(background),
      partitions_(services, logs) {}

void CopyRounds::start(remote::BackupStore& store) {
    const broker::NodeFacts& node = services_.node;
    const size_t memory = broker::backup_upload_bytes(node.memory.remote_bytes, router().count());
    packs_.emplace(runtime().random(),
                   std::clamp(std::max(memory / 32, node.memory.remote_bytes / 16), kMinPackBytes,
                              kMaxPackBytes));
    // The other connections are for reports, points and this shard's segments.
    const auto connections =
        static_cast<size_t>(broker::store_connections(node.settings, router().count()));
    uploader_.emplace(
        store, background_,
        Uploader::Limits{2 * packs_->large_bytes(), memory, std::max(connections / 4 * 3, 3UZ)});
    background_.spawn(run());
}

Intervals CopyRounds::intervals() const { return Intervals(services_.metadata.settings()); }

/// The rounds of all brokers begin together, so the parts of a point are of nearly the same time.
int64_t CopyRounds::current_round() const {
    return runtime().wall_time().value() / intervals().round.count();
}

Task<> CopyRounds::run() {
    Backoff backoff(runtime(), kStoreBackoff);
    for (int64_t last_round = -1; !background_.is_stopped();) {
        const int64_t round = current_round();
        co_await look_for_schemas();
        // At once, so that the next round passes it even if transactions are always open.
        const remote::RestorePointPtr point = host_.newest_point();
        if (point && point->barrier != barrier_) co_await note_barrier(point->barrier);
        const bool is_retry_due = retry_at_ && runtime().now() >= *retry_at_;
        Duration pause = intervals().tick;
        if (std::exchange(has_schemas_, false) || round != last_round || is_retry_due) {
            const Status done = co_await run_round();
            last_round = done ? round : -1;
            if (done) backoff.reset();
            if (!done) status_.report(Activity::copy, done);
            if (!done && is_failure(done.error())) pause = backoff.next();
            if (done && has_backlog_ && (has_schemas_ || current_round() != round)) continue;
        }
        (void)co_await background_.sleep_for(pause);
    }
}

Task<> CopyRounds::note_barrier(uint64_t barrier) {
    // After a time without a barrier, this broker may have learned of it a round late.
    if (std::exchange(barrier_, barrier) == 0) retry_at_ = runtime().now();
    auto note = [barrier](CopyRounds& there) { return there.partitions_.note_barrier(barrier); };
    (void)co_await on_each_shard(*this, background_, note);
}

Task<> CopyRounds::look_for_schemas() {
    const metadata::TopicPtr topic = services_.metadata.image().topic(metadata::kSchemasTopic);
    if (!topic) co_return;
    const broker::PartitionKey key{topic->id, PartitionIndex{0}};
    auto check = [key](CopyRounds& there) { return there.partitions_.has_new_schemas(key); };
    const bool has_new = co_await on(router().owner_of(key), check);
    has_schemas_ = has_schemas_ || has_new;
}

Task<Status> CopyRounds::run_round() {
    const Intervals every = intervals();
    const int64_t end_ms = (current_round() + 1) * every.round.count();
    const remote::RestorePointPtr point = host_.newest_point();
    if (!point) co_return fail(ErrorCode::would_block);
    CO_TRY_STATUS(co_await host_.check_point(*point, owes_report_));
    CO_TRY_STATUS(co_await upload_packs());
    // The leaderships may have changed.
    if (point->barrier != 0) co_await note_barrier(point->barrier);
    CopyRound round{*point, *packs_, std::exchange(owes_report_, true)};
    auto find = [&round](CopyRounds& there) { return there.partitions_.find_changed(round); };
    auto has_work = [](CopyRounds& there) { return there.partitions_.has_work(); };
    bool has_more = co_await on_each_shard(*this, background_, find);
    if (has_more) {
        CO_TRY_STATUS(co_await host_.check_point(*point, true));
        const Instant began = runtime().now();
        const Duration first_part = std::max(every.round / 4, every.tick);
        CO_TRY_STATUS(co_await copy_until(round, Priority::fresh, began + first_part));
        // Most rounds then need only one report.
        if (!has_backlog_)
            CO_TRY_STATUS(co_await copy_until(round, Priority::replacement, began + every.tick));
        has_more = co_await on_each_shard(*this, background_, has_work);
    }
    CO_TRY_STATUS(co_await publish(round));
    if (has_more) {
        owes_report_ = true;
        // Each priority gets a turn, so a link that is always full stops none of them for good.
        for (const Priority priority : {Priority::replacement, Priority::backlog})
            CO_TRY_STATUS(
                co_await copy_on_each_shard(round, priority, runtime().now() + every.tick));
        const std::chrono::milliseconds left(end_ms - runtime().wall_time().value());
        CO_TRY_STATUS(co_await copy_until(
            round, Priority::replacement,
            runtime().now() + std::clamp<Duration>(left, every.tick, every.round)));
        has_more = co_await on_each_shard(*this, background_, has_work);
        CO_TRY_STATUS(co_await publish(round));
    }
    has_backlog_ = has_more;
    retry_at_.reset();
    if (!round.is_incomplete) retries_ = 0;
    const BackoffPolicy retry{every.tick, std::max(every.round / 3, every.tick)};
    if (round.is_incomplete)
        retry_at_ = runtime().now() + retry.after(retries_++, runtime().random());
    status_.report(Activity::copy, round.first_error);
    co_return Status();
}

Task<Status> CopyRounds::copy_until(CopyRound& round, Priority lowest, Instant end) {
    while (runtime().now() < end && !background_.is_stopped()) {
        round.has_progress = false;
        bool has_more = false;
        for (const Priority priority : kPriorities) {
            if (priority > lowest || round.has_progress) break;
            CO_TRY(const bool is_unfinished, co_await copy_on_each_shard(round, priority, end));
            has_more = has_more || is_unfinished;
        }
        if (lowest != Priority::fresh) co_await look_for_schemas();
        if (has_schemas_ && lowest != Priority::fresh) break;
        if (round.has_progress) continue;
        // Only the quota holds up what is left.
        if (!has_more || quota_free_at_ >= end) break;
        (void)co_await background_.sleep_for(std::clamp<Duration>(
            quota_free_at_ - runtime().now(), std::chrono::milliseconds(1), intervals().tick));
    }
    co_return Status();
}

Task<Result<bool>> CopyRounds::copy_on_each_shard(CopyRound& round,
                                                  Priority priority,
                                                  Instant end) {
    auto copy = [&](CopyRounds& there) { return there.partitions_.copy(round, priority); };
    bool has_more = false;
    const uint32_t first = next_shard_;
    for (uint32_t i = 0; i < router().count() && !background_.is_stopped(); ++i) {
        const uint32_t shard = (first + i) % router().count();
        set_limits(round);
        const bool is_unfinished = co_await on(ShardIndex{shard}, copy);
        has_more = has_more || is_unfinished;
        if (round.uncharged_bytes > 0 || packs_->has_sealed()) next_shard_ = shard + 1;
        set_limits(round);
        if (!packs_->has_sealed()) continue;
        CO_TRY_STATUS(co_await uploader_->add(packs_->take_sealed()));
        if (runtime().now() >= end) co_return true;
    }
    co_return has_more;
}

/// The tails wait only for what they have caused, so they and the segments' uploads both advance.
void CopyRounds::set_limits(CopyRound& round) {
    const int64_t limit =
        services_.metadata.settings().number(setting::kRemoteLogManagerCopyMaxBytesPerSecond);
    const bool has_changed = std::exchange(upload_limit_, limit) != limit;
    if (has_changed || round.uncharged_bytes > 0)
        quota_free_at_ =
            runtime().now() + logs_.charge_upload(std::exchange(round.uncharged_bytes, 0));
    round.has_quota = limit != INT64_MAX;
    round.is_over_quota = runtime().now() < quota_free_at_;
    // A step takes about a second of the quota or the link at most.
    round.step_bytes = std::clamp(std::min(uploader_->window() / 2, static_cast<size_t>(limit)),
                                  packs_->large_bytes(), 2 * packs_->pack_bytes());
}

Task<Status> CopyRounds::upload_packs() {
    packs_->seal();
    CO_TRY_STATUS(co_await uploader_->add(packs_->take_sealed()));
    co_return co_await uploader_->flush();
}

Task<Status> CopyRounds::publish(CopyRound& round) {
    CO_TRY_STATUS(co_await upload_packs());
    CO_TRY_STATUS(co_await write_report(round));
    owes_report_ = round.has_changes = false;
    co_return Status();
}

Task<Status> CopyRounds::write_report(CopyRound& round) {
    remote::BackupReport report;
    report.broker = services_.node.id;
    report.retention = remote::retention_settings(services_.metadata.settings());
    auto confirm = [&round](CopyRounds& there) { return there.partitions_.confirm(round); };
    const bool has_confirmed = co_await on_each_shard(*this, background_, confirm);
    report.passed_barrier = barrier_;
    auto check = [&](CopyRounds& there) { return there.partitions_.check_barrier(report); };
    const bool is_waiting = co_await on_each_shard(*this, background_, check);
    if (is_waiting) report.passed_barrier = 0;
    const std::pair passed(report.passed_barrier, report.leaderships);
    const bool has_changes = round.has_changes || report.retention != reported_retention_ ||
                             (report.passed_barrier != 0 && passed != reported_barrier_);
    // A report can be lost, so it is repeated until a point has it.
    if (!has_changes && !has_confirmed && runtime().now() < next_repetition_) co_return Status();
    auto add = [&](CopyRounds& there) { return there.partitions_.add_to(report, round); };
    (void)co_await on_each_shard(*this, background_, add);
    if (background_.is_stopped()) co_return fail(ErrorCode::cancelled);
    next_repetition_ = runtime().now() + intervals().idle;
    const bool has_packs = !report.partitions.empty() || !report.unfinished_packs.empty();
    if (!has_changes && !has_packs && !has_reported_packs_ && report.passed_barrier == 0)
        co_return Status();
    CO_TRY_STATUS(co_await host_.check_point(round.point, true));
    auto encode = [&report] { return remote::encode_report(report); };
    Buffer bytes = co_await run_on_worker(runtime(), encode);
    const remote::BackupName name =
        packs_->next_name(round.point.name.generation, runtime().wall_time());
    CO_TRY_STATUS(co_await uploader_->write(remote::report_key(name), std::move(bytes)));
    reported_retention_ = std::move(report.retention);
    reported_barrier_ = passed;
    has_reported_packs_ = has_packs;
    const bool wakes_brokers = has_changes || (!has_confirmed && !report.partitions.empty());
    co_await host_.note_report(wakes_brokers, !report.partitions.empty());
    co_return Status();
}

Task<OldestUnsaved> CopyRounds::find_oldest_unsaved(remote::RestorePointPtr point) {
    OldestUnsaved oldest;
    for (uint32_t shard = 0; shard < router().count() && !background_.is_stopped(); ++shard) {
        auto find = [&](CopyRounds& there) {
            return there.partitions_.find_oldest_unsaved(point, std::move(oldest));
        };
        oldest = co_await on(ShardIndex{shard}, find);
    }
    co_return oldest;
}

}  // namespace ottla::backup
