// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/mirroring.h"

#include <fmt/format.h>

#include "base/time_slice.h"
#include "features/mirroring/commands/commands.h"
#include "features/mirroring/copy/copier.h"
#include "ottla/fan_out.h"
#include "ottla/log.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

/// The first shard sets them for the whole broker. health/mirrors.h reads them.
struct MirrorGauges {
    Metrics& all;
    Gauge& partitions =
        all.gauge("ottla_mirror_partitions",
                  "Mirrored partitions that this broker leads and that are not promoted.");
    Gauge& paused = all.gauge("ottla_mirror_paused_partitions",
                              "Mirrored partitions led here that are paused.");
    Gauge& stopped = all.gauge("ottla_mirror_stopped_partitions",
                               "Mirrored partitions led here that are stopped.");
    Gauge& lag = all.gauge(
        "ottla_mirror_lag_offsets",
        "Offsets that the mirrored partitions led here lack of the source's last known ends.");
    Gauge& lag_seconds = all.gauge("ottla_mirror_lag_seconds",
                                   "Longest time since a running mirrored partition led here was "
                                   "known to have all of its source.");
    Gauge& missed = all.gauge(
        "ottla_mirror_missed_offsets",
        "Offsets that a source deleted before they were copied, until that loss is accepted.");
    Gauge& late = all.gauge("ottla_mirror_offsets_after_promotion",
                            "Offsets of promoted topics that only the source has.");
    Gauge& problems =
        all.gauge("ottla_mirror_sync_problems",
                  "Reasons why topics, settings, offsets, ACLs or schemas are not being mirrored.");
    Gauge& losses =
        all.gauge("ottla_mirror_losses",
                  "Findings of mirrors that a promotion refuses without --accept-loss.");
    Gauge& groups = all.gauge("ottla_mirror_diverged_groups",
                              "Mirrored groups that are ahead of the records or have moved here.");
};

class Mirroring final : public broker::Feature,
                        public broker::ConsoleCallServer,
                        public broker::MirrorReporter {
public:
    Mirroring(server::Frontend& frontend,
              broker::MirroredOffsets& offsets,
              broker::SchemaRegistry& registry,
              const broker::NodeView& node)
        : Feature(frontend.services()),
          services_(frontend.services()),
          offsets_(offsets),
          registry_(registry),
          background_(runtime()),
          calls_(runtime()),
          limits_(services_),
          destination_(services_, node, *this),
          commands_(frontend, destination_, registry, syncers_, background_),
          gauges_{services_.metrics} {}

    void on_serving() override {
        is_serving_ = true;
        on_metadata(destination_.image());
    }

    void on_metadata(const MetadataImage& image) override {
        if (!services_.node.is_broker || runtime().shard().value() >= router().count() ||
            background_.is_stopped())
            return;
        const std::vector<std::string> names = MirrorEntry::all_names(image);
        if (names.empty() && mirrors_.empty()) return;
        destination_.abort_fenced();
        commands_.abort_fenced();
        const bool has_configs =
            !std::exchange(configs_, names.empty() ? decltype(configs_)() : image.configs)
                 .is_same(image.configs);
        const bool has_topics =
            !std::exchange(topics_, names.empty() ? decltype(topics_)() : image.topics)
                 .is_same(image.topics);
        if (has_configs) read_definitions(image, names);
        reconcile(copiers_, true, limits_);
        reconcile(syncers_, is_serving_ && syncing_broker(image) == services_.node.id, registry_,
                  syncers_);
        if (has_configs || has_topics) rescan();
        if (is_serving_ && !std::exchange(is_measuring_, true)) background_.spawn(measure());
    }

    void on_partition_open(const PartitionKey& /*key*/) override { rescan(); }

    /// The listeners close only when the commands have ended, and those may be waiting for a source.
    Task<> drain() override { return resign(); }

    Task<> resign() override {
        background_.stop();
        reconcile(copiers_, false, limits_);
        reconcile(syncers_, false, registry_, syncers_);
        co_return;
    }

    Task<> stop() override {
        co_await resign();
        co_await commands_.close();
        co_await destination_.close();
        co_await calls_.close();
        co_await background_.close();
    }

    Task<broker::ConsoleResult> serve_forwarded(broker::ConsoleCall call) override {
        auto work = [&call](Mirroring& first) { return first.serve(std::move(call)); };
        const Result<Buffer> result = co_await on(ShardIndex{0}, work);
        co_return web::forwarded_result(result);
    }

    [[nodiscard]] std::vector<health::Condition> findings() const override {
        std::map<std::string, const Summary*> summaries;
        for (const auto& [name, syncer] : syncers_) summaries.emplace(name, &syncer->summary());
        return warnings_of(summaries);
    }

private:
    void rescan() {
        for (const auto& [name, copier] : copiers_) copier->rescan();
    }

    void read_definitions(const MetadataImage& image, const std::vector<std::string>& names) {
        mirrors_.clear();
        for (const std::string& name : names) {
            Result<Definition> mirror = Definition::of(image, name);
            if (mirror) {
                mirrors_.emplace(name, *std::move(mirror));
                continue;
            }
            services_.log.write(LogLevel::error, fmt::format("mirror {} does not run: {}", name,
                                                             mirror.error().detail));
        }
        std::erase_if(newest_commits_,
                      [this](const auto& one) { return !mirrors_.contains(one.first); });
    }

    /// This task must not be the last owner: a runtime that ends destroys it before the worker's older tasks.
    template <class Worker>
    Task<> close_worker(std::shared_ptr<Worker> worker) {
        closing_.push_back(worker);
        co_await worker->close();
        std::erase(closing_, worker);
    }

    /// One worker for each mirror, or none.
    template <class Worker, class... Arguments>
    void reconcile(std::map<std::string, std::shared_ptr<Worker>>& workers,
                   bool are_wanted,
                   Arguments&... arguments) {
        std::erase_if(workers, [&](const auto& one) {
            const auto mirror = mirrors_.find(one.first);
            if (are_wanted && mirror != mirrors_.end() &&
                mirror->second.connects_like(one.second->definition()))
                return false;
            background_.spawn(close_worker(one.second));
            return true;
        });
        if (!are_wanted) return;
        for (const auto& [name, mirror] : mirrors_) {
            std::shared_ptr<Worker>& worker = workers[name];
            if (!worker) {
                worker = std::make_shared<Worker>(destination_, mirror, arguments...);
                worker->start();
            }
            if (worker->definition().values != mirror.values) worker->update(mirror);
        }
    }

    Task<Result<Buffer>> serve(broker::ConsoleCall call) {
        const Gate::Pass inside = calls_.enter();
        if (!inside || background_.is_stopped())
            co_return fail(ErrorCode::broker_not_available, "this broker is stopping");
        if (call.name == kSurveyCall) co_return co_await survey(call.params);
        if (call.name == kCommitCall || call.name == kReadOffsetsCall ||
            call.name == kRaiseOffsetsCall)
            co_return co_await serve_groups(call.name, call.params);
        if (call.name == kConfiguredCall) co_return check_configured(call.params.text());
        co_return co_await commands_.serve(std::move(call));
    }

    [[nodiscard]] Result<Buffer> check_configured(std::string_view name) const {
        const Definition without_address{std::string(name), {}, "{}"};
        TRY_STATUS(without_address.access(services_.node.settings));
        return Buffer();
    }

    Task<Result<Buffer>> survey(const Buffer& params) {
        CO_TRY(const auto request, decode_message<SurveyRequest>(params, runtime().now()));
        std::vector<PartitionStatus> statuses;
        for (uint32_t shard = 0; shard < router().count(); ++shard) {
            auto work = [&](Mirroring& there) { return there.survey_shard(request, statuses); };
            CO_TRY_STATUS(co_await on(ShardIndex{shard}, work));
        }
        co_return encode_message(std::move(statuses), runtime().now(), request.version);
    }

    Task<Status> survey_shard(const SurveyRequest& request, std::vector<PartitionStatus>& into) {
        CO_TRY_STATUS(
            co_await services_.metadata.wait_for_image(request.metadata_end, runtime().now() + 2s));
        const auto& open = services_.partitions.all();
        TimeSlice slice(runtime());
        for (auto at = open.begin(); at != open.end() && !background_.is_stopped();) {
            const PartitionKey key = at->first;
            replication::Partition& partition = *at->second;
            if (partition.replicas().is_leading() && is_surveyed(partition, request.mirror)) {
                into.push_back({key, partition.leadership().epoch,
                                partition.replicas().epoch_start(), partition.high_watermark(),
                                partition.high_watermark(), kNoOffset, runtime().now()});
                into.back().log_start = partition.log().log_start();
                if (copiers_.contains(request.mirror))
                    copiers_.at(request.mirror)->report(partition, into.back());
            }
            if (slice.is_over()) co_await slice.yield();
            at = open.upper_bound(key);
        }
        co_return Status();
    }

    [[nodiscard]] bool is_surveyed(replication::Partition& partition,
                                   const std::string& mirror) const {
        if (mirror.empty()) return partition.log().first_open_transaction().has_value();
        return mirror == kAllPartitions || partition.config().mirror == mirror ||
               (partition.config().has_copied_gaps &&
                MirroredTopic(destination_.image(), partition.log_name().topic).mirror == mirror);
    }

    Task<Result<Buffer>> serve_groups(std::string_view name, const Buffer& params) {
        constexpr size_t kConcurrentCommits = 32;
        CO_TRY(const auto request, decode_message<CommitRequest>(params, runtime().now()));
        // A coordinator drops the offsets of topics that it does not know as mirrored.
        for (uint32_t shard = 0; shard < router().count(); ++shard) {
            auto work = [&request](Mirroring& there) {
                return there.services_.metadata.wait_for_image(request.metadata_end,
                                                               there.runtime().now() + 2s);
            };
            CO_TRY_STATUS(co_await on(ShardIndex{shard}, work));
        }
        std::vector<CommitResult> results(request.groups.size());
        auto each = [&](size_t i) {
            const broker::MirroredGroup& group = request.groups[i];
            if (name == kReadOffsetsCall)
                return read_group_offsets(request.mirror, group, results[i]);
            if (name == kRaiseOffsetsCall) return raise_group(group, results[i]);
            return commit_group(request, group, results[i]);
        };
        CO_TRY_STATUS(co_await fan_out(runtime(), results.size(), kConcurrentCommits, each));
        co_return encode_message(std::move(results), runtime().now(),
                                 name == kCommitCall ? int8_t{0} : kLocalOffsetsVersion);
    }

    Task<Status> read_group_offsets(const std::string& mirror,
                                    const broker::MirroredGroup& group,
                                    CommitResult& result) {
        auto found = co_await offsets_.read_local(mirror, group);
        if (!found) result.error = "failed to read its offsets here: " + found.error().detail;
        if (found) result.offsets = *std::move(found);
        co_return Status();
    }

    Task<Status> raise_group(const broker::MirroredGroup& group, CommitResult& result) {
        const Status raised = co_await offsets_.raise_mirrored(group);
        if (!raised) result.error = "failed to commit: " + raised.error().detail;
        co_return Status();
    }

    Task<Status> commit_group(const CommitRequest& request,
                              const broker::MirroredGroup& group,
                              CommitResult& result) {
        const std::pair order(request.metadata_end, request.sequence);
        if (!mirrors_.contains(request.mirror) || order < newest_commits_[request.mirror] ||
            background_.is_stopped())
            co_return fail(ErrorCode::not_coordinator, "these offsets are out of date");
        newest_commits_[request.mirror] = order;
        const Result<bool> has_moved = co_await offsets_.commit_mirrored(group);
        result = {has_moved.value_or(false),
                  has_moved ? "" : "failed to commit: " + has_moved.error().detail};
        co_return Status();
    }

    Task<CopyTotals> totals() const {
        CopyTotals sum;
        for (const auto& [name, copier] : copiers_) sum.add(copier->totals());
        co_return sum;
    }

    Task<> measure() {
        for (bool has_any = true; has_any;) {
            const Status slept = co_await background_.sleep_for(500ms);
            if (!slept) break;
            CopyTotals sum;
            for (uint32_t shard = 0; shard < router().count(); ++shard) {
                auto work = [](Mirroring& there) { return there.totals(); };
                const CopyTotals one = co_await on(ShardIndex{shard}, work);
                sum.add(one);
            }
            set_gauges(sum);
            has_any = !mirrors_.empty() || sum.partitions > 0;
        }
        is_measuring_ = false;
    }

    void set_gauges(const CopyTotals& sum) {
        gauges_.partitions.set(sum.partitions);
        gauges_.paused.set(sum.paused);
        gauges_.stopped.set(sum.stopped);
        gauges_.lag.set(sum.lag);
        gauges_.lag_seconds.set(sum.lag_seconds);
        gauges_.missed.set(sum.missed);
        Summary found;
        int64_t problems = 0;
        for (const auto& [name, syncer] : syncers_) {
            found.losses += syncer->summary().losses;
            found.groups += syncer->summary().groups;
            found.offsets_after_promotion += syncer->summary().offsets_after_promotion;
            problems += std::ssize(syncer->state().problems);
        }
        gauges_.losses.set(found.losses);
        gauges_.groups.set(found.groups);
        gauges_.late.set(found.offsets_after_promotion);
        gauges_.problems.set(problems);
    }

    const broker::Services& services_;
    broker::MirroredOffsets& offsets_;
    broker::SchemaRegistry& registry_;
    Background background_;
    Gate calls_;
    FetchLimits limits_;
    Destination destination_;
    /// Of the last image, while there are mirrors.
    decltype(MetadataImage::configs) configs_;
    decltype(MetadataImage::topics) topics_;
    std::map<std::string, Definition> mirrors_;
    std::map<std::string, std::shared_ptr<Copier>> copiers_;
    std::vector<std::shared_ptr<void>> closing_;
    // The rest is used on the first shard only.
    Syncers syncers_;
    Commands commands_;
    MirrorGauges gauges_;
    std::map<std::string, std::pair<Offset, int64_t>> newest_commits_;
    bool is_serving_ = false;
    bool is_measuring_ = false;
};

}  // namespace

MirroringFeature make_mirroring(server::Frontend& frontend,
                                broker::MirroredOffsets& offsets,
                                broker::SchemaRegistry& registry,
                                web::ForwardedCalls& forwarded,
                                const broker::NodeView& node) {
    auto feature = std::make_unique<Mirroring>(frontend, offsets, registry, node);
    for (const std::string_view name :
         {client::kDescribeMirrors, client::kAlterMirrors, kSurveyCall, kCommitCall,
          kReadOffsetsCall, kRaiseOffsetsCall, kConfiguredCall, kCommandCall})
        forwarded.add(name, *feature);
    const broker::MirrorReporter& reporter = *feature;
    return {std::move(feature), reporter};
}

}  // namespace ottla::mirroring
