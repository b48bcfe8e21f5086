// SPDX-License-Identifier: Apache-2.0
#include "features/backup/backup.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/background.h"
#include "base/backoff.h"
#include "base/settings/object_store.h"
#include "config/node_facts.h"
#include "controller/clocks.h"
#include "features/backup/clone_guard.h"
#include "features/backup/copy_rounds.h"
#include "features/backup/each_shard.h"
#include "features/backup/intervals.h"
#include "features/backup/ownership.h"
#include "features/backup/point_writer.h"
#include "features/backup/wake_signal.h"
#include "metadata/backup.h"
#include "metadata/extensions.h"
#include "metadata/trash.h"
#include "ottla/workers.h"
#include "remote/backup/saved_metadata.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// The first shard runs the loops.
class Backup final : public broker::Feature,
                     public broker::StoreGuard,
                     public broker::PurgeProgress,
                     private DeletionGuard,
                     private RoundHost {
public:
    Backup(const broker::Services& services, broker::RemoteLogs& logs)
        : Feature(services),
          services_(services),
          logs_(logs),
          status_(services_),
          background_(runtime()),
          rounds_(services_, logs, *this, status_, background_) {
        logs.set_guard(*this);
        if (runtime().shard() != ShardIndex{0}) return;
        store_.emplace(runtime(), *services.node.object_stores.front(), 1);
        ownership_.emplace(services, *store_, logs);
        clones_.emplace(services_, *store_);
        wake_.emplace(*store_);
    }

    void on_serving() override {
        if (remote::is_rehearsal(services_.metadata.image())) return;
        rounds_.start(*store_);
        background_.spawn(watch_for_clones());
        background_.spawn(follow_points());
        background_.spawn(audit_segments());
        background_.spawn(measure());
    }
    Task<> drain() override { return resign(); }
    Task<> resign() override {
        background_.stop();
        co_return;
    }
    Task<> stop() override { return background_.close(); }

    Task<Status> check_owner() override {
        auto check = [](Backup& first) { return first.check_writer(); };
        CO_TRY_STATUS(co_await on(ShardIndex{0}, check));
        co_return Status();
    }
    Task<Status> probe() override {
        CO_TRY_STATUS(co_await check_writer(owner_max_age()));
        const Intervals every = intervals();
        const Duration interval =
            std::max<Duration>(is_idle() ? every.idle : every.refresh, seconds(5));
        co_return co_await ownership_->probe(interval);
    }
    [[nodiscard]] bool awaits_acceptance() const override {
        return ownership_ && !ownership_->is_identified() &&
               !remote::is_rehearsal(services_.metadata.image());
    }
    [[nodiscard]] std::vector<std::string> problems() const override {
        std::vector<std::string> found = status_.problems();
        if (const auto problem = clones_ ? clones_->problem() : std::nullopt)
            found.push_back(*problem);
        return found;
    }

    Task<std::string> purge_backlog(Uuid topic) override {
        const metadata::MetadataImage& image = services_.metadata.image();
        if (remote::is_rehearsal(image) || image.topic(topic)) co_return "";
        if (!point_ || !point_->purged.contains(topic)) {
            is_point_awaited_ = true;
            co_return "the remote store has not recorded the purge yet, so a restore would bring the topic back";
        }
        auto find = [topic](Backup& there) { return there.logs_.has_segments(topic); };
        const bool has_segments = co_await on_each_shard(find);
        co_return has_segments ? "its remote segments are still being deleted" : "";
    }

    [[nodiscard]] remote::KeptSegments kept_segments(
        const broker::PartitionKey& key) const override {
        if (services_.node.faults.planted("delete-named-segments")) return {};
        if (!point_ || !may_delete_) return {.deleted_after = kNoTimestamp};
        const Offset from = point_->kept_start({key.topic_id, key.index});
        const metadata::MetadataImage& image = services_.metadata.image();
        const metadata::TrashEntry trash(image, key.topic_id);
        if (!image.topic(key.topic_id) && trash.number(metadata::kTrashPurged)) return {from};
        const Settings& settings = services_.metadata.settings();
        if (settings.flag(setting::kOttlaRemoteRetentionPaused))
            return {.deleted_after = kNoTimestamp};
        // Its time began with the deletion, and not when it left the trash.
        if (trash.is_discarded() && has_full_history_)
            return {.from = from, .with_unfinished = has_held_points_};
        // The time covers the segments that continue a point, and those in a backup of version 0.3.
        const WallTime now = std::min(point_->name.time, runtime().wall_time());
        return {from, WallTime{now.value() - settings.number(setting::kOttlaBackupRetentionMs)},
                has_held_points_};
    }

private:
    [[nodiscard]] Intervals intervals() const { return Intervals(services_.metadata.settings()); }

    template <class Work>
    Task<bool> on_each_shard(Work work) {
        return backup::on_each_shard(*this, background_, std::move(work));
    }

    /// Then it lists the store seldom. Older brokers wake no other.
    [[nodiscard]] bool is_idle() const {
        return !wake_->is_awake() &&
               metadata::first_node_below(services_.metadata.image(),
                                          metadata::kConfirmedBackupLevel) == kNoBroker;
    }

    // Who may write.

    /// For a check that no write follows.
    [[nodiscard]] Duration owner_max_age() const {
        return std::max<Duration>(is_idle() ? intervals().idle : Duration(), Ownership::kMaxAge);
    }

    /// The generation to write with.
    Task<Result<uint32_t>> check_writer(Duration max_age = Ownership::kMaxAge) {
        CO_TRY(const uint32_t generation, co_await ownership_->check(max_age));
        CO_TRY_STATUS(clones_->may_write());
        co_return generation;
    }

    Task<> watch_for_clones() {
        for (Backoff backoff(runtime(), kDefaultBackoff); !background_.is_stopped();) {
            const milliseconds interval = intervals().roll_call;
            const Result<uint32_t> generation = co_await ownership_->check(owner_max_age());
            if (generation) {
                const bool is_woken = co_await wake_->poll(intervals().awake);
                co_await clones_->run_round(*generation, interval, is_woken);
            }
            auto set = [may = clones_->may_delete()](Backup& there) {
                return there.set_may_delete(may);
            };
            if (may_delete_ != clones_->may_delete()) (void)co_await on_each_shard(set);
            const Duration pause = generation ? interval : backoff.next();
            (void)co_await background_.sleep_for(pause);
        }
    }

    Task<bool> set_may_delete(bool may_delete) {
        may_delete_ = may_delete;
        co_return true;
    }

    // Restore points.

    Task<Result<controller::ClusterTime>> cluster_time() {
        CO_TRY(const auto response,
               co_await services_.controller.send(controller::clock_request()));
        auto time = controller::read_clock_response(response);
        CHECK(time.has_value(), "this node itself has responded");
        // Without its quorum a broker goes on with the backup, by what it last knew.
        if (time->earliest) clock_correction_ms_ = time->agreed.value() - time->own.value();
        time->agreed = WallTime{time->own.value() + clock_correction_ms_};
        co_return *time;
    }

    Task<Status> start_collection() {
        CO_TRY(const controller::ClusterTime time, co_await cluster_time());
        if (!time.earliest) co_return fail(ErrorCode::would_block);
        collecting_writer_ = writer_;
        background_.spawn(collect(*time.earliest));
        co_return Status();
    }

    /// Runs beside `follow_points`, so that no restore point waits for it.
    Task<> collect(WallTime earliest) {
        const Status collected =
            co_await collecting_writer_->collect(intervals().collection, audit_, earliest, *this);
        status_.report(Activity::collect, collected);
        collecting_writer_.reset();
    }

    /// New records get the link first. A deletion waits for only one upload, so a busy broker still deletes.
    Task<Status> admit_deletion() override {
        co_await rounds_.wait_for_upload();
        const Result<uint32_t> generation = co_await check_writer();
        if (generation != collecting_writer_->generation() || collecting_writer_ != writer_ ||
            !may_delete_ || background_.is_stopped())
            co_return fail(ErrorCode::would_block);
        co_return Status();
    }

    Task<> audit_segments() {
        constexpr int64_t kRequestsPerInterval = 8;
        for (Backoff backoff(runtime(), kStoreBackoff); !background_.is_stopped();) {
            Result<int64_t> requests = 0;
            if (writer_) requests = co_await run_audit();
            if (!writer_) audit_ = {};
            status_.report(Activity::audit,
                           requests ? Status() : std::unexpected(requests.error()));
            const Intervals every = intervals();
            const int64_t rounds = 1 + (requests.value_or(0) / kRequestsPerInterval);
            Duration pause =
                rounds * (requests.value_or(0) > 0 && is_idle() ? every.collection : every.audit);
            // Each attempt may list the whole store.
            if (requests) backoff.reset();
            if (!requests && is_failure(requests.error())) pause = every.audit + backoff.next();
            if (!writer_) pause = seconds(1);
            (void)co_await background_.sleep_for(pause);
        }
    }

    /// Returns the number of its requests.
    Task<Result<int64_t>> run_audit() {
        CO_TRY_STATUS(co_await check_writer(owner_max_age()));
        CO_TRY(const controller::ClusterTime time, co_await cluster_time());
        const WallTime started_at = time.agreed;
        const broker::StoreUse use = co_await logs_.store_use();
        if (!use.is_current) co_return fail(ErrorCode::would_block);
        std::vector<broker::StoredSegments> expected;
        auto collect = [](Backup& there) { return there.logs_.stored_segments(); };
        for (uint32_t shard = 0; shard < router().count() && !background_.is_stopped(); ++shard) {
            broker::StoredSegments some = co_await on(ShardIndex{shard}, collect);
            expected.push_back(std::move(some));
        }
        ForgottenSegments forgotten;
        if (may_delete_) forgotten = {point_, retained_since()};
        CO_TRY(const UnlistedSegments unlisted,
               co_await find_unlisted_segments(*store_, std::move(expected), forgotten));
        if (!point_ || background_.is_stopped()) co_return fail(ErrorCode::would_block);
        auto filter = [&, newest = point_] {
            return SegmentAudit{started_at, named_by_points(unlisted.segments, *newest)};
        };
        audit_ = co_await run_on_worker(runtime(), filter);
        if (!forgotten.empty()) {
            CO_TRY_STATUS(co_await check_writer());
            if (may_delete_) CO_TRY_STATUS(co_await forgotten.remove_purged(*store_));
            if (retained_since()) CO_TRY_STATUS(co_await forgotten.remove_expired(*store_));
        }
        co_return unlisted.requests;
    }

    /// The start of the backup's retention. Empty while nothing may expire, or no point is so old.
    [[nodiscard]] std::optional<WallTime> retained_since() const {
        const Settings& settings = services_.metadata.settings();
        if (!point_ || !may_delete_ || has_held_points_ || known_.list.points.empty() ||
            settings.flag(setting::kOttlaRemoteRetentionPaused))
            return std::nullopt;
        const WallTime now = std::min(point_->name.time, runtime().wall_time());
        const WallTime since{now.value() - settings.number(setting::kOttlaBackupRetentionMs)};
        if (known_.list.points.begin()->first.time > since) return std::nullopt;
        return since;
    }

    Task<> follow_points() {
        for (Backoff backoff(runtime(), kStoreBackoff); !background_.is_stopped();) {
            Duration pause = intervals().tick;
            // Tiering reports a store that cannot be used.
            const Result<uint32_t> generation = co_await check_writer(owner_max_age());
            if (generation) {
                const Status updated = co_await update_points(*generation);
                status_.report(Activity::write_point, updated);
                if (updated) backoff.reset();
                if (!updated && is_failure(updated.error())) pause = backoff.next();
                co_await publish_point(*generation);
                if (updated && may_delete_ && !collecting_writer_ && writer_ &&
                    writer_->is_collection_due()) {
                    const Status started = co_await start_collection();
                    if (!started) status_.report(Activity::collect, started);
                }
            }
            (void)co_await background_.wait(reported_, runtime().now() + pause);
        }
    }

    Task<Status> update_points(uint32_t generation) {
        const Intervals every = intervals();
        const Instant now = runtime().now();
        const bool is_waiting =
            !writer_ && (expects_point_since_ || !point_ || point_->barrier != 0);
        const milliseconds refresh = is_idle() ? every.idle : every.refresh;
        if (std::exchange(is_point_awaited_, false) || !listed_at_ ||
            now - *listed_at_ >= (is_waiting ? every.poll : refresh)) {
            CO_TRY_STATUS(co_await known_.refresh(*store_));
            listed_at_ = now;
            co_await publish_point(generation);
        }
        CO_TRY(const controller::ClusterTime time, co_await cluster_time());
        const Instant measured = runtime().now();
        const bool is_due = !point_ || std::abs(time.agreed.value() - point_->name.time.value()) >=
                                           every.idle.count();
        if (is_due && !expects_point_since_) expects_point_since_ = now;
        if (!should_write_points(every)) {
            writer_.reset();
            status_.report(Activity::collect, Status());
            co_return Status();
        }
        if (!writer_ || writer_->generation() != generation) {
            writer_ = std::make_shared<PointWriter>(
                services_, *store_, known_,
                remote::BackupName{.generation = generation, .writer = rounds_.writer()});
            reports_read_at_.reset();
        }
        // Reports that only confirm idle partitions wake no broker.
        const milliseconds poll = is_idle() && !has_confirmed_ ? every.idle / 3 : every.poll;
        if (!reports_read_at_ || now - *reports_read_at_ >= poll) {
            CO_TRY_STATUS(co_await writer_->read_reports(time.earliest.value_or(WallTime{0})));
            reports_read_at_ = now;
            has_confirmed_ = false;
        }
        CO_TRY(const bool wakes_brokers,
               co_await writer_->update(is_due, may_delete_, time.agreed, measured));
        if (wakes_brokers) co_await wake_->wake_all(every.awake);
        co_return Status();
    }

    /// A broker before this one may lack the store, or have a wrong one.
    [[nodiscard]] bool should_write_points(const Intervals& every) const {
        const metadata::MetadataImage& image = services_.metadata.image();
        const int64_t rank = broker_rank(image, services_.node.id);
        return image.is_alive(services_.node.id) &&
               (rank == 0 || (point_ && point_->name.writer == rounds_.writer()) ||
                (expects_point_since_ &&
                 runtime().now() - *expects_point_since_ > rank * every.takeover));
    }

    Task<> publish_point(uint32_t generation) {
        const remote::RestorePointPtr newest =
            known_.newest && known_.newest->name.generation == generation ? known_.newest : nullptr;
        if (newest == point_) co_return;
        expects_point_since_.reset();
        remote::RestorePointPtr replaced = point_;
        const int64_t retention_ms =
            services_.metadata.settings().number(setting::kOttlaBackupRetentionMs);
        const bool is_full =
            newest && !known_.list.points.empty() &&
            newest->name.time.value() - known_.list.points.begin()->first.time.value() >=
                retention_ms;
        auto set = [newest, held = !known_.list.held.empty(), is_full](Backup& there) {
            return there.set_point(newest, held, is_full);
        };
        (void)co_await on_each_shard(set);
        auto release = [&replaced] { return std::exchange(replaced, nullptr) != nullptr; };
        (void)co_await run_on_worker(runtime(), release);
    }

    Task<bool> set_point(remote::RestorePointPtr point,
                         bool has_held_points,
                         bool has_full_history) {
        has_full_history_ = has_full_history;
        has_held_points_ = has_held_points;
        point_ = std::move(point);
        co_return true;
    }

    // This broker's partitions.

    [[nodiscard]] remote::RestorePointPtr newest_point() const override { return point_; }

    Task<Status> check_point(const remote::RestorePoint& point, bool will_write) override {
        const Duration max_age = will_write ? Ownership::kMaxAge : owner_max_age();
        const Result<uint32_t> generation = co_await check_writer(max_age);
        if (generation != point.name.generation ||
            remote::is_behind(services_.metadata.image(), point))
            co_return fail(ErrorCode::would_block);
        co_return Status();
    }

    Task<> note_report(bool wakes_brokers, bool has_partitions) override {
        if (!wakes_brokers) {
            // The other brokers confirm in the same round, and one point is to have all their reports.
            has_confirmed_ = is_idle();
            if (has_confirmed_) reports_read_at_ = runtime().now();
            co_return;
        }
        if (has_partitions && !expects_point_since_) expects_point_since_ = runtime().now();
        reports_read_at_.reset();
        reported_.notify_all();
        co_await wake_->wake_all(intervals().awake);
    }

    Task<> measure() {
        OldestUnsaved oldest;
        for (Instant next; !background_.is_stopped();) {
            const Intervals every = intervals();
            // Without a listing it is unknown what the backup has.
            if (listed_at_ && runtime().now() >= next) {
                next = runtime().now() + every.poll;
                oldest = co_await rounds_.find_oldest_unsaved(known_.newest);
            }
            status_.update(known_.newest, known_.list, audit_.missing, oldest,
                           std::max<Duration>(3 * every.idle, seconds(60)), clock_correction_ms_);
            (void)co_await background_.sleep_for(seconds(1));
        }
    }

    const broker::Services services_;
    broker::RemoteLogs& logs_;
    BackupStatus status_;
    /// The newest, if it is of this cluster's generation.
    remote::RestorePointPtr point_;
    bool has_held_points_ = false;
    /// The points reach back through the whole retention.
    bool has_full_history_ = false;
    bool may_delete_ = false;

    // Of the first shard only.
    std::optional<remote::BackupStore> store_;
    std::optional<Ownership> ownership_;
    std::optional<CloneGuard> clones_;
    SegmentAudit audit_;
    /// What to add to this node's clock for the time of the cluster.
    int64_t clock_correction_ms_ = 0;
    bool is_point_awaited_ = false;
    std::optional<WakeSignal> wake_;
    KnownPoints known_;
    std::optional<Instant> listed_at_;
    std::optional<Instant> expects_point_since_;
    std::shared_ptr<PointWriter> writer_;
    /// A collection keeps its writer alive after this broker has stopped writing points.
    std::shared_ptr<PointWriter> collecting_writer_;
    std::optional<Instant> reports_read_at_;
    bool has_confirmed_ = false;
    Event reported_{runtime()};

    Background background_;
    CopyRounds rounds_;
};

}  // namespace

BackupFeature make_backup(const broker::Services& services, broker::RemoteLogs& remote_logs) {
    auto backup = std::make_unique<Backup>(services, remote_logs);
    broker::PurgeProgress& purges = *backup;
    return {std::move(backup), purges};
}

}  // namespace ottla::backup
