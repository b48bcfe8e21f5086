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
#include "base/settings/remote_storage.h"
#include "config/node_facts.h"
#include "controller/clocks.h"
#include "features/backup/clone_guard.h"
#include "features/backup/led_partitions.h"
#include "features/backup/ownership.h"
#include "features/backup/point_writer.h"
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

constexpr size_t kMinPackBytes = 256U << 10U;
constexpr size_t kMaxPackBytes = 4U << 20U;

/// All follow from ottla.backup.interval.ms.
struct Intervals {
    explicit Intervals(const Settings& settings)
        : round(remote::backup_interval_ms(settings)),
          idle(remote::confirmation_interval_ms(settings)) {}

    milliseconds round;
    milliseconds tick = std::min<milliseconds>(round, seconds(1));
    /// Of a broker that waits for a report or a point.
    milliseconds poll = std::clamp<milliseconds>(round / 6, tick, seconds(30));
    /// An idle cluster writes a point this often, to show that it can.
    milliseconds idle;
    /// How long each broker waits for those before it to write a point.
    milliseconds takeover = std::clamp<milliseconds>(2 * round, seconds(5), seconds(60));
    milliseconds probe = std::clamp<milliseconds>(round, seconds(5), seconds(30));
    milliseconds roll_call = std::clamp<milliseconds>(round, seconds(1), seconds(5));
    milliseconds audit = std::clamp<milliseconds>(round, seconds(1), seconds(30));
    milliseconds collection = std::clamp<milliseconds>(4 * round, seconds(1), seconds(120));
};

/// The first shard runs the loops, and has the other shards work on their partitions.
class Backup final : public broker::Feature,
                     public broker::StoreGuard,
                     public broker::PurgeProgress,
                     private DeletionGuard {
public:
    Backup(const broker::Services& services, broker::RemoteLogs& logs)
        : Feature(services),
          services_(services),
          logs_(logs),
          status_(services_),
          partitions_(services_, logs),
          background_(runtime()) {
        logs.set_guard(*this);
        if (runtime().shard() != ShardIndex{0}) return;
        store_.emplace(runtime(), *services.node.object_stores.front(), 1);
        ownership_.emplace(services, *store_, logs);
        clones_.emplace(services_, *store_);
    }

    void on_serving() override {
        if (remote::is_rehearsal(services_.metadata.image())) return;
        packs_.emplace(runtime().random(), std::clamp(services_.node.memory.remote_bytes / 16,
                                                      kMinPackBytes, kMaxPackBytes));
        background_.spawn(watch_for_clones());
        background_.spawn(follow_points());
        background_.spawn(audit_segments());
        background_.spawn(copy_partitions());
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
        CO_TRY_STATUS(co_await check_writer());
        co_return co_await ownership_->probe(intervals().probe);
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
        if (!image.topic(key.topic_id) &&
            metadata::TrashEntry(image, key.topic_id).number(metadata::kTrashPurged))
            return {from};
        const Settings& settings = services_.metadata.settings();
        if (settings.flag(setting::kOttlaRemoteRetentionPaused))
            return {.deleted_after = kNoTimestamp};
        // The time covers the segments that continue a point, and those in a backup of version 0.3.
        const WallTime now = std::min(point_->name.time, runtime().wall_time());
        return {from, WallTime{now.value() - settings.number(setting::kOttlaBackupRetentionMs)},
                has_held_points_};
    }

private:
    [[nodiscard]] Intervals intervals() const { return Intervals(services_.metadata.settings()); }

    /// One after another. Returns whether `work` has returned true on any.
    template <class Work>
    Task<bool> on_each_shard(Work work) {
        bool any = false;
        for (uint32_t shard = 0; shard < router().count() && !background_.is_stopped(); ++shard) {
            const bool result = co_await on(ShardIndex{shard}, work);
            any = any || result;
        }
        co_return any;
    }

    // Who may write.

    /// The generation to write with.
    Task<Result<uint32_t>> check_writer() {
        CO_TRY(const uint32_t generation, co_await ownership_->check());
        CO_TRY_STATUS(clones_->may_write());
        co_return generation;
    }

    Task<> watch_for_clones() {
        for (Backoff backoff(runtime(), kDefaultBackoff); !background_.is_stopped();) {
            const milliseconds interval = intervals().roll_call;
            const Result<uint32_t> generation = co_await ownership_->check();
            if (generation) co_await clones_->run_round(*generation, interval);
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
        CollectionPlan plan =
            co_await writer_->plan_collection(intervals().collection, audit_, *time.earliest);
        background_.spawn(finish_collection(std::move(plan)));
        co_return Status();
    }

    /// Runs beside `follow_points`, so that no restore point waits for deletions and erasures.
    Task<> finish_collection(CollectionPlan plan) {
        collecting_writer_ = writer_;
        const Status collected =
            co_await collecting_writer_->finish_collection(std::move(plan), *this);
        status_.report(Activity::collect, collected);
        collecting_writer_.reset();
    }

    /// New records get the link first. A deletion waits for only one upload, so a busy broker still deletes.
    Task<Status> admit_deletion() override {
        if (is_uploading_) (void)co_await uploaded_.wait();
        const Result<uint32_t> generation = co_await check_writer();
        if (generation != collecting_writer_->generation() || collecting_writer_ != writer_ ||
            !may_delete_ || background_.is_stopped())
            co_return fail(ErrorCode::would_block);
        co_return Status();
    }

    Task<> audit_segments() {
        constexpr int64_t kRequestsPerInterval = 8;
        while (!background_.is_stopped()) {
            Result<int64_t> requests = 0;
            if (writer_) requests = co_await run_audit();
            if (!writer_) audit_ = {};
            status_.report(Activity::audit,
                           requests ? Status() : std::unexpected(requests.error()));
            const int64_t rounds = 1 + (requests.value_or(0) / kRequestsPerInterval);
            const milliseconds pause = writer_ ? rounds * intervals().audit : seconds(1);
            (void)co_await background_.sleep_for(pause);
        }
    }

    /// Returns the number of its requests.
    Task<Result<int64_t>> run_audit() {
        CO_TRY_STATUS(co_await check_writer());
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
        while (!background_.is_stopped()) {
            // Tiering reports a store that cannot be used.
            const Result<uint32_t> generation = co_await check_writer();
            if (generation) {
                const Status updated = co_await update_points(*generation);
                status_.report(Activity::write_point, updated);
                co_await publish_point(*generation);
                if (updated && may_delete_ && !collecting_writer_ && writer_ &&
                    writer_->is_collection_due()) {
                    const Status started = co_await start_collection();
                    if (!started) status_.report(Activity::collect, started);
                }
            }
            (void)co_await background_.wait(reported_, runtime().now() + intervals().tick);
        }
    }

    Task<Status> update_points(uint32_t generation) {
        const Intervals every = intervals();
        const Instant now = runtime().now();
        const bool is_waiting =
            !writer_ && (expects_point_since_ || !point_ || point_->barrier != 0);
        if (std::exchange(is_point_awaited_, false) || !listed_at_ ||
            now - *listed_at_ >= (is_waiting ? every.poll : std::min(every.round, every.probe))) {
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
                remote::BackupName{.generation = generation, .writer = packs_->writer()});
            next_poll_ = now;
        }
        if (now >= next_poll_) {
            CO_TRY_STATUS(co_await writer_->read_reports(time.earliest.value_or(WallTime{0})));
            next_poll_ = now + every.poll;
        }
        co_return co_await writer_->update(is_due, may_delete_, time.agreed, measured);
    }

    /// A broker before this one may lack the store, or have a wrong one.
    [[nodiscard]] bool should_write_points(const Intervals& every) const {
        const metadata::MetadataImage& image = services_.metadata.image();
        const int64_t rank = broker_rank(image, services_.node.id);
        return image.is_alive(services_.node.id) &&
               (rank == 0 || (point_ && point_->name.writer == packs_->writer()) ||
                (expects_point_since_ &&
                 runtime().now() - *expects_point_since_ > rank * every.takeover));
    }

    Task<> publish_point(uint32_t generation) {
        const remote::RestorePointPtr newest =
            known_.newest && known_.newest->name.generation == generation ? known_.newest : nullptr;
        if (newest == point_) co_return;
        expects_point_since_.reset();
        remote::RestorePointPtr replaced = point_;
        auto set = [newest, held = !known_.list.held.empty()](Backup& there) {
            return there.set_point(newest, held);
        };
        (void)co_await on_each_shard(set);
        auto release = [&replaced] { return std::exchange(replaced, nullptr) != nullptr; };
        (void)co_await run_on_worker(runtime(), release);
    }

    Task<bool> set_point(remote::RestorePointPtr point, bool has_held_points) {
        has_held_points_ = has_held_points;
        point_ = std::move(point);
        co_return true;
    }

    // This broker's partitions.

    Task<> copy_partitions() {
        // The rounds of all brokers begin together, so the parts of a point are of nearly the same time.
        int64_t last_round = -1;
        while (!background_.is_stopped()) {
            const int64_t round = runtime().wall_time().value() / intervals().round.count();
            const bool has_schemas = co_await has_new_schemas();
            // At once, so that the next round passes it even if transactions are always open.
            if (point_ && point_->barrier != barrier_) co_await note_barrier(point_->barrier);
            const bool is_retry_due = retry_at_ && runtime().now() >= *retry_at_;
            if (has_schemas || round != last_round || is_retry_due) {
                const Result<bool> has_more = co_await run_round();
                if (!has_more) status_.report(Activity::copy, std::unexpected(has_more.error()));
                last_round = has_more == false ? round : -1;
                if (has_more == true) continue;
            }
            (void)co_await background_.sleep_for(intervals().tick);
        }
    }

    Task<> note_barrier(uint64_t barrier) {
        // After a time without transactions, this broker may have learned of it a round late.
        if (std::exchange(barrier_, barrier) == 0) retry_at_ = runtime().now();
        auto note = [barrier](Backup& there) { return there.partitions_.note_barrier(barrier); };
        (void)co_await on_each_shard(note);
    }

    Task<bool> has_new_schemas() {
        const metadata::TopicPtr topic = services_.metadata.image().topic(metadata::kSchemasTopic);
        if (!topic) co_return false;
        const broker::PartitionKey key{topic->id, PartitionIndex{0}};
        auto check = [key](Backup& there) { return there.partitions_.has_new_schemas(key); };
        co_return co_await on(router().owner_of(key), check);
    }

    /// Returns whether copies are left for the next round.
    Task<Result<bool>> run_round() {
        const Result<uint32_t> generation = co_await check_writer();
        const remote::RestorePointPtr point = point_;
        if (!point || generation != point->name.generation ||
            remote::is_behind(services_.metadata.image(), *point))
            co_return fail(ErrorCode::would_block);
        CO_TRY_STATUS(co_await upload_packs());
        // The leaderships may have changed.
        if (point->barrier != 0) co_await note_barrier(point->barrier);
        CopyRound round{*point, *packs_, std::exchange(owes_report_, true)};
        auto find = [&round](Backup& there) { return there.partitions_.find_changed(round); };
        const Instant end = runtime().now() + intervals().round;
        bool has_more = co_await on_each_shard(find);
        while (has_more && !background_.is_stopped()) {
            CO_TRY(has_more, co_await copy_on_each_shard(round));
            if (runtime().now() >= end) break;
            if (!has_more || !round.is_over_quota) continue;
            const bool has_schemas = co_await has_new_schemas();
            if (has_schemas) break;
            if (!round.has_filled_packs)
                (void)co_await background_.sleep_for(std::clamp<Duration>(
                    quota_free_at_ - runtime().now(), milliseconds(1), intervals().tick));
        }
        CO_TRY_STATUS(co_await upload_packs());
        CO_TRY_STATUS(co_await write_report(round));
        owes_report_ = false;
        retry_at_.reset();
        if (round.is_incomplete) retry_at_ = runtime().now() + (intervals().round / 3);
        status_.report(Activity::copy, round.first_error);
        co_return has_more;
    }

    Task<Status> upload_packs() {
        is_uploading_ = true;
        const Status uploaded = co_await packs_->flush(*store_);
        is_uploading_ = false;
        uploaded_.notify_all();
        co_return uploaded;
    }

    /// Returns whether copies are left.
    Task<Result<bool>> copy_on_each_shard(CopyRound& round) {
        auto copy = [&round](Backup& there) { return there.partitions_.copy(round); };
        bool has_more = false;
        round.has_filled_packs = false;
        const uint32_t first = next_shard_;
        for (uint32_t i = 0; i < router().count() && !background_.is_stopped(); ++i) {
            const uint32_t shard = (first + i) % router().count();
            apply_quota(round);
            const bool is_unfinished = co_await on(ShardIndex{shard}, copy);
            has_more = has_more || is_unfinished;
            if (round.uncharged_bytes > 0) next_shard_ = shard + 1;
            apply_quota(round);
            if (!packs_->is_full()) continue;
            round.has_filled_packs = true;
            CO_TRY_STATUS(co_await upload_packs());
        }
        co_return has_more;
    }

    /// The tails wait only for what they have caused, so they and the segments' uploads both advance.
    void apply_quota(CopyRound& round) {
        const int64_t limit =
            services_.metadata.settings().number(setting::kRemoteLogManagerCopyMaxBytesPerSecond);
        const bool has_changed = std::exchange(upload_limit_, limit) != limit;
        if (has_changed || round.uncharged_bytes > 0)
            quota_free_at_ =
                runtime().now() + logs_.charge_upload(std::exchange(round.uncharged_bytes, 0));
        round.has_quota = limit != INT64_MAX;
        round.is_over_quota = runtime().now() < quota_free_at_;
    }

    Task<Status> write_report(const CopyRound& round) {
        remote::BackupReport report;
        report.broker = services_.node.id;
        report.retention = remote::retention_settings(services_.metadata.settings());
        auto confirm = [&round](Backup& there) { return there.partitions_.confirm(round); };
        const bool has_confirmed = co_await on_each_shard(confirm);
        report.passed_barrier = barrier_;
        auto check = [&](Backup& there) { return there.partitions_.check_barrier(report); };
        const bool is_waiting = co_await on_each_shard(check);
        if (is_waiting) report.passed_barrier = 0;
        const std::pair passed(report.passed_barrier, report.leaderships);
        const bool has_changes = round.has_changes || has_confirmed ||
                                 report.retention != reported_retention_ ||
                                 (report.passed_barrier != 0 && passed != reported_barrier_);
        // A report can be lost, so it is repeated until a point has it.
        if (!has_changes && runtime().now() < next_repetition_) co_return Status();
        auto add = [&](Backup& there) { return there.partitions_.add_to(report, round); };
        (void)co_await on_each_shard(add);
        if (background_.is_stopped()) co_return fail(ErrorCode::cancelled);
        next_repetition_ = runtime().now() + intervals().idle;
        if (!has_changes && report.partitions.empty() && report.passed_barrier == 0)
            co_return Status();
        auto encode = [&report] { return remote::encode_report(report); };
        Buffer bytes = co_await run_on_worker(runtime(), encode);
        const remote::BackupName name =
            packs_->next_name(round.point.name.generation, runtime().wall_time());
        CO_TRY_STATUS(co_await store_->write(remote::report_key(name), std::move(bytes)));
        reported_retention_ = std::move(report.retention);
        reported_barrier_ = passed;
        if (!report.partitions.empty() && !expects_point_since_)
            expects_point_since_ = runtime().now();
        next_poll_ = Instant();
        reported_.notify_all();
        co_return Status();
    }

    Task<OldestUnsaved> find_oldest_unsaved() {
        OldestUnsaved oldest;
        for (uint32_t shard = 0; shard < router().count() && !background_.is_stopped(); ++shard) {
            auto find = [point = known_.newest, oldest](Backup& there) {
                return there.partitions_.find_oldest_unsaved(point, oldest);
            };
            oldest = co_await on(ShardIndex{shard}, find);
        }
        co_return oldest;
    }

    Task<> measure() {
        OldestUnsaved oldest;
        for (Instant next; !background_.is_stopped();) {
            const Intervals every = intervals();
            // Without a listing it is unknown what the backup has.
            if (listed_at_ && runtime().now() >= next) {
                next = runtime().now() + every.poll;
                oldest = co_await find_oldest_unsaved();
            }
            status_.update(known_.newest, known_.list, audit_.missing, oldest,
                           std::max<Duration>(3 * every.idle, seconds(60)), clock_correction_ms_);
            (void)co_await background_.sleep_for(seconds(1));
        }
    }

    const broker::Services services_;
    broker::RemoteLogs& logs_;
    BackupStatus status_;
    LedPartitions partitions_;
    /// The newest, if it is of this cluster's generation.
    remote::RestorePointPtr point_;
    bool has_held_points_ = false;
    bool may_delete_ = false;

    // Of the first shard only.
    std::optional<remote::BackupStore> store_;
    std::optional<Ownership> ownership_;
    std::optional<CloneGuard> clones_;
    SegmentAudit audit_;
    /// What to add to this node's clock for the time of the cluster.
    int64_t clock_correction_ms_ = 0;
    bool is_point_awaited_ = false;
    std::optional<remote::PackWriter> packs_;
    bool is_uploading_ = false;
    Event uploaded_{runtime()};
    KnownPoints known_;
    std::optional<Instant> listed_at_;
    std::optional<Instant> expects_point_since_;
    std::shared_ptr<PointWriter> writer_;
    /// A collection keeps its writer alive after this broker has stopped writing points.
    std::shared_ptr<PointWriter> collecting_writer_;
    Instant next_poll_;
    Event reported_{runtime()};
    metadata::ConfigValues reported_retention_;
    Instant next_repetition_;
    bool owes_report_ = false;
    /// Of a round before the next regular one.
    std::optional<Instant> retry_at_;
    uint64_t barrier_ = 0;
    std::pair<uint64_t, uint64_t> reported_barrier_;
    int64_t upload_limit_ = INT64_MAX;
    Instant quota_free_at_;
    uint32_t next_shard_ = 0;
    Background background_;
};

}  // namespace

BackupFeature make_backup(const broker::Services& services, broker::RemoteLogs& remote_logs) {
    auto backup = std::make_unique<Backup>(services, remote_logs);
    broker::PurgeProgress& purges = *backup;
    return {std::move(backup), purges};
}

}  // namespace ottla::backup
