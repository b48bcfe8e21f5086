// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/copy/copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/backoff.h"
#include "base/time_slice.h"
#include "client/offsets.h"
#include "features/mirroring/findings/view.h"
#include "metadata/topic_guards.h"
#include "ottla/fan_out.h"
#include "ottla/log.h"
#include "replication/last_batch.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr Duration kReviewInterval = 250ms;
/// A leader that is cut off from its cluster reports no error.
constexpr Duration kMetadataMaxAge = 10s;
constexpr Duration kMaxFollowerDelay = 1s;
constexpr size_t kConcurrentReads = 8;

Task<> run_fetcher(std::shared_ptr<Fetcher> fetcher) { co_await fetcher->run(); }

void leave_fetcher(LedPartition& led) {
    if (led.fetcher != nullptr) led.fetcher->remove(led);
}

std::unexpected<Error> waiting(std::string why = {}) {
    return fail(ErrorCode::would_block, std::move(why));
}

}  // namespace

void CopyTotals::add(const CopyTotals& other) {
    partitions += other.partitions;
    paused += other.paused;
    stopped += other.stopped;
    lag = std::min(lag + other.lag, kMaxSourceOffset.value());
    lag_seconds = std::max(lag_seconds, other.lag_seconds);
    missed = std::min(missed + other.missed, kMaxSourceOffset.value());
}

Copier::Copier(Destination& destination, Definition mirror, FetchLimits& limits)
    : destination_(destination),
      services_(destination.services()),
      mirror_(std::move(mirror)),
      limits_(limits),
      source_(services_, destination.node(), mirror_),
      needs_review_(destination.runtime()),
      needs_metadata_(destination.runtime()),
      needs_store_(destination.runtime()),
      needs_disk_space_(destination.runtime()),
      remote_searches_(destination.runtime(), kConcurrentReads),
      background_(destination.runtime()) {}

void Copier::start() {
    background_.spawn(metadata_loop());
    background_.spawn(store_loop());
    background_.spawn(disk_loop());
    background_.spawn(review_loop());
}

void Copier::stop() {
    background_.stop();
    for (const auto& [target, fetcher] : fetchers_) fetcher->stop();
}

Task<> Copier::close() {
    stop();
    co_await source_.close();
    co_await background_.close();
}

Task<> Copier::review_loop() {
    while (!background_.is_stopped()) {
        if (std::exchange(needs_scan_, false)) co_await scan();
        std::erase_if(fetchers_, [](const auto& one) { return one.second->has_ended(); });
        CopyTotals totals;
        std::vector<LedPartitionPtr> moving;
        TimeSlice slice(destination_.runtime());
        for (auto at = led_.begin(); at != led_.end() && !background_.is_stopped();) {
            replication::Partition* const partition = at->second->find(services_);
            if (partition == nullptr) {
                leave_fetcher(*at->second);
                needs_scan_ = true;
            } else if (review(*at->second, *partition, totals)) {
                moving.push_back(at->second);
            }
            ++at;
            if (slice.is_over()) co_await slice.yield();
        }
        totals_ = totals;
        auto each = [&](size_t i) { return assign(moving[i]); };
        (void)co_await fan_out(destination_.runtime(), moving.size(), kConcurrentReads, each);
        (void)co_await background_.wait(needs_review_, destination_.now() + kReviewInterval);
    }
}

/// Only this changes `led_`.
Task<> Copier::scan() {
    const auto& open = services_.partitions.all();
    TimeSlice slice(destination_.runtime());
    for (auto at = open.begin(); at != open.end() && !background_.is_stopped();) {
        const PartitionKey key = at->first;
        if (at->second->config().mirror == mirror_.name &&
            at->second->leadership().leader == services_.node.id)
            track(key, *at->second);
        if (slice.is_over()) co_await slice.yield();
        at = open.upper_bound(key);
    }
    std::erase_if(led_, [this](const auto& one) {
        const bool is_gone = one.second->find(services_) == nullptr;
        if (is_gone) leave_fetcher(*one.second);
        return is_gone;
    });
}

void Copier::track(const PartitionKey& key, replication::Partition& partition) {
    const MetadataImage& image = destination_.image();
    const metadata::TopicPtr topic = image.topic(key.topic_id);
    const metadata::Partition* const known = topic ? topic->partition(key.index) : nullptr;
    const LeaderEpoch epoch = partition.leadership().epoch;
    // A partition gets its role before the shard gets the image, and leads only after a truncation has ended.
    if (known == nullptr || known->leader_epoch != epoch || !partition.replicas().is_leading()) {
        needs_scan_ = true;
        return;
    }
    const MirroredTopic mirrored(image, topic->name);
    LedPartitionPtr& led = led_[key];
    if (!led || led->epoch != epoch) {
        const MirrorEntry entry(image, mirror_.name);
        PartitionStatus before{.current_at = destination_.now()};
        if (led) {
            leave_fetcher(*led);
            led->copy.report(local_log(partition), before);
        }
        const int64_t age_ms = destination_.runtime().wall_time().value() -
                               number_in(entry.of(key.topic_id), key::kCompleteAt).value_or(0);
        const Instant complete_at =
            std::max(before.complete_at, destination_.now() + -interval_of(age_ms));
        const ConfigValues& stored = entry.of(key.topic_id, key.index);
        led = std::make_shared<LedPartition>(LedPartition{
            key, partition.log_name(), epoch,
            PartitionCopy(stored, before.current_at, complete_at, services_.node.faults), stored,
            mirrored.source_id, Backoff(destination_.runtime(), kBackgroundBackoff)});
    }
    led->is_paused = mirrored.state != MirrorState::mirroring;
}

void Copier::report(replication::Partition& partition, PartitionStatus& status) {
    const auto found = led_.find(status.key);
    if (found == led_.end() || found->second->epoch != partition.leadership().epoch) return;
    LedPartition& led = *found->second;
    led.copy.report(local_log(partition), status);
    if (status.is_stopped || led.is_paused) return;
    if (!led.problem.empty()) status.reason = led.problem;
    status.is_stopped = led.is_replaced;
    if (led.fetcher != nullptr || source_.other_cluster().empty()) return;
    status.is_stopped = true;
    status.reason = source_.other_cluster();
}

bool Copier::review(LedPartition& led, replication::Partition& partition, CopyTotals& totals) {
    PartitionStatus status{.key = led.key};
    report(partition, status);
    totals.add({1, led.is_paused ? 1 : 0, status.is_stopped ? 1 : 0,
                std::max<int64_t>(status.source_end - partition.high_watermark(), 0),
                led.is_paused || status.is_stopped ? 0 : status.lag_seconds(destination_.now()),
                is_purged_topic(led.name.topic) ? 0 : status.missed});
    if (led.copy.entry() != led.stored) needs_store_.notify_all();
    if (led.fetcher != nullptr) follow_log_start(led, partition, status.missed > 0);
    if (partition.high_watermark() >= led.awaited_end) {
        led.awaited_end = partition.log().log_end();
        led.awaited_since = destination_.now();
    }
    const Result<Fetcher::Target> target = route(led, partition);
    if (target) return led.fetcher == nullptr || led.fetcher->target() != *target;
    if (!target.error().detail.empty()) led.problem = target.error().detail;
    leave_fetcher(led);
    // While nobody fetches, a topic without an id can be replaced unnoticed.
    if (led.pinned_id.is_zero()) led.copy.interrupt();
    return false;
}

void Copier::follow_log_start(const LedPartition& led,
                              replication::Partition& partition,
                              bool has_missed) {
    const LocalLog log = local_log(partition);
    // Without topic ids, a source that has overtaken the copy cannot be told from a new topic of that name.
    bool follows = mirror_.follows_log_start && !(has_missed && led.pinned_id.is_zero());
    if (follows && led.copy.wanted_start(log, true) > log.start &&
        !services_.node.faults.planted("mirror-trims-protected"))
        follows = metadata::check_unprotected(destination_.image(), led.name.topic, {}).has_value();
    const Offset start = led.copy.wanted_start(log, follows);
    if (start > log.start) (void)partition.advance_log_start(start);
}

Result<Fetcher::Target> Copier::route(LedPartition& led, replication::Partition& partition) {
    if (led.is_paused || led.copy.is_stopped()) return waiting();
    if (led.fetcher == nullptr &&
        (led.is_appending || led.copy.entry() != led.stored || destination_.now() < led.retry_at))
        return waiting();
    if (led.needs_metadata || led.needs_range) {
        needs_metadata_.notify_all();
        if (led.needs_metadata) return waiting(led.is_replaced ? "" : source_problem_);
    }
    const SourceTopic* const topic = cluster_.find(led.name.topic);
    led.is_replaced = topic != nullptr && !topic->id.is_zero() && !led.pinned_id.is_zero() &&
                      topic->id != led.pinned_id;
    const Result<SourceLeader> leader =
        led.is_replaced ? waiting("the topic was deleted and created again at the source")
                        : cluster_.leader_of(led.name);
    if (!leader) {
        led.needs_metadata = true;
        led.retry_at = destination_.now() + led.backoff.next();
    }
    if (const SourceLeader now = leader.value_or(SourceLeader());
        std::exchange(led.source, now) != now) {
        leave_fetcher(led);
        led.copy.interrupt();
    }
    TRY_STATUS(leader);
    if (led.needs_range) return waiting();
    if (!partition.replicas().has_enough_in_sync())
        return waiting("too few local replicas are in sync");
    if (partition.log().first_open_transaction())
        return waiting("a local transaction is still open");
    if (partition.high_watermark() < led.awaited_end &&
        destination_.now() - led.awaited_since > kMaxFollowerDelay)
        return waiting("waiting for the local replicas");
    if (waits_for_uploads(partition))
        return waiting(
            "waiting for uploads to the remote store, because the disk is over 80% full");
    const bool is_for_backlog = led.copy.is_catching_up();
    return Fetcher::Target{cluster_.brokers.at(leader->id), is_for_backlog, !topic->id.is_zero(),
                           is_for_backlog && !led.has_transactions};
}

Task<Status> Copier::assign(LedPartitionPtr led) {
    replication::Partition* const partition = led->find(services_);
    if (partition == nullptr || background_.is_stopped()) co_return Status();
    const Result<Fetcher::Target> target = route(*led, *partition);
    if (!target || led->is_appending) co_return Status();
    const Uuid source_id = cluster_.find(led->name.topic)->id;
    std::shared_ptr<Fetcher> fetcher = fetchers_[*target];
    if (!fetcher) {
        fetcher = fetchers_[*target] = std::make_shared<Fetcher>(
            services_, mirror_, limits_, *target, source_.login().connection);
        background_.spawn(run_fetcher(fetcher));
    }
    if (!fetcher->accepts(led->key)) co_return Status();
    leave_fetcher(*led);
    if (fetcher->needs_comparison(*led)) {
        const Gate::Pass inside = partition->enter();
        const Offset end = partition->log().log_end();
        const Result<Buffer> last = co_await replication::last_batch(
            partition->log(), kNoOffset, end, replication::BatchKind::committed_records);
        if (!last) led->problem = "cannot read the local log: " + last.error().detail;
        if (!last || led->find(services_) != partition || partition->log().log_end() != end)
            co_return Status();
        if (!begin_comparison(led, *partition, *last)) co_return Status();
    }
    if (fetcher->accepts(led->key)) fetcher->add(led, source_id);
    co_return Status();
}

/// The store is read only where a record has to match, so that its outage stops no running copy.
bool Copier::begin_comparison(const LedPartitionPtr& led,
                              replication::Partition& partition,
                              Buffer last) {
    LocalLog log = local_log(partition);
    std::optional<Buffer> remote = std::exchange(led->remote_last, std::nullopt);
    if (last.empty() && log.start < log.local_start && led->stored.contains(key::kUnconfirmed)) {
        if (!remote) {
            led->retry_at = kNever;
            led->problem = "reading its last records from the remote store";
            background_.spawn(find_remote_last(led, log));
            return false;
        }
        last = *std::move(remote);
        log.local_start = log.start;
    }
    led->copy.begin(last, log, decoder_of(services_));
    return true;
}

Task<> Copier::find_remote_last(LedPartitionPtr led, LocalLog log) {
    const auto read = [&](Offset from, size_t max_bytes) {
        return read_remote(*led, {from, log.local_start, max_bytes, true});
    };
    (void)co_await remote_searches_.take(1);
    const Result<Buffer> last = co_await replication::last_batch_of(
        read, log.start, log.local_start, replication::BatchKind::committed_records);
    remote_searches_.give_back(1);
    led->retry_at = destination_.now() + (last ? Duration() : led->backoff.next());
    if (last) led->remote_last = Buffer::copy_of(last->span());
    if (!last) led->problem = "cannot read the remote store: " + last.error().detail;
}

Task<Result<storage::CommittedSlice>> Copier::read_remote(const LedPartition& led,
                                                          storage::Wanted wanted) {
    for (Backoff backoff(destination_.runtime(), {2ms, 20ms});;) {
        replication::Partition* const partition = led.find(services_);
        if (partition == nullptr || partition->remote_tier() == nullptr ||
            wanted.from < partition->log().log_start() || background_.is_stopped())
            co_return fail(ErrorCode::cancelled, "the log has changed");
        auto slice = partition->remote_tier()->read(*partition, wanted, true);
        if (slice || slice.error().code != ErrorCode::would_block) co_return slice;
        CO_TRY_STATUS(co_await background_.sleep_for(backoff.next()));
    }
}

bool Copier::waits_for_uploads(replication::Partition& partition) {
    const replication::RemoteTier* const tier = partition.remote_tier();
    if (tier == nullptr || tier->usage(partition).pending_segments == 0) return false;
    needs_disk_space_.notify_all();
    return is_disk_filling_[partition.log().log_dir()];
}

Task<> Copier::disk_loop() {
    while (true) {
        const Status woken =
            co_await background_.wait(needs_disk_space_, destination_.now() + 1min);
        if (!woken) co_return;
        for (auto& [log_dir, is_filling] : is_disk_filling_) {
            const Result<DiskSpace> space = co_await services_.ports.files.space(log_dir);
            is_filling = space && space->free < space->size / 5;
        }
    }
}

Task<std::vector<LedPartitionPtr>> Copier::all_led() {
    std::vector<LedPartitionPtr> found;
    TimeSlice slice(destination_.runtime());
    for (auto at = led_.begin(); at != led_.end();) {
        found.push_back((at++)->second);
        if (!slice.is_over()) continue;
        co_await slice.yield();
        at = led_.upper_bound(found.back()->key);
    }
    co_return found;
}

Task<> Copier::metadata_loop() {
    Backoff backoff(destination_.runtime(), kBackgroundBackoff);
    for (Instant all_due = destination_.now() + kMetadataMaxAge;;) {
        const Status woken = co_await background_.wait(needs_metadata_, all_due);
        if (!woken) co_return;
        const bool of_all = destination_.now() >= all_due;
        const Status read = co_await read_metadata(of_all);
        source_problem_ = read ? "" : read.error().detail;
        if (read) co_await read_ranges();
        if (read && of_all) co_await read_starts();
        if (of_all) all_due = destination_.now() + kMetadataMaxAge;
        needs_review_.notify_all();
        if (read) backoff.reset();
        const Duration pause = read ? 100ms : backoff.next();
        (void)co_await background_.sleep_for(pause);
    }
}

Task<Status> Copier::read_metadata(bool of_all) {
    std::map<std::string, std::vector<LedPartitionPtr>> wanted;
    const std::vector<LedPartitionPtr> all = co_await all_led();
    TimeSlice slice(destination_.runtime());
    for (const LedPartitionPtr& led : all) {
        if (slice.is_over()) co_await slice.yield();
        if (of_all || led->needs_metadata || led->needs_range)
            wanted[led->name.topic].push_back(led);
    }
    if (of_all)
        std::erase_if(cluster_.topics,
                      [&wanted](const auto& one) { return !wanted.contains(one.first); });
    if (wanted.empty()) co_return Status();
    std::vector<std::string> names;
    names.reserve(wanted.size());
    for (const auto& [name, partitions] : wanted) names.push_back(name);
    CO_TRY(SourceMetadata fresh, co_await source_.metadata(std::move(names)));
    for (const auto& [id, endpoint] : fresh.brokers) cluster_.brokers[id] = endpoint;
    for (const auto& [name, partitions] : wanted) {
        if (slice.is_over()) co_await slice.yield();
        SourceTopic& known = cluster_.topics[name];
        const SourceTopic before = std::exchange(known, std::move(fresh.topics[name]));
        for (const LedPartitionPtr& led : partitions) {
            led->needs_metadata = false;
            // A broker that is behind does not take a working leader away.
            const auto index = static_cast<size_t>(led->key.index.value());
            if (led->fetcher != nullptr && before.id == known.id &&
                index < known.partitions.size() &&
                known.partitions[index].epoch < led->source.epoch)
                known.partitions[index] = led->source;
        }
    }
    co_return Status();
}

Task<> Copier::read_ranges() {
    std::vector<LedPartitionPtr> wanted;
    std::vector<TopicPartition> names;
    const std::vector<LedPartitionPtr> all = co_await all_led();
    TimeSlice slice(destination_.runtime());
    for (const LedPartitionPtr& led : all) {
        if (slice.is_over()) co_await slice.yield();
        // ListOffsets knows topics only by name.
        const SourceTopic* const topic =
            led->needs_range && !led->needs_metadata ? cluster_.find(led->name.topic) : nullptr;
        if (topic == nullptr ||
            MirroredTopic(destination_.image(), led->name.topic).is_replaced_by(topic->id))
            continue;
        wanted.push_back(led);
        names.push_back(led->name);
    }
    const auto starts = co_await source_.offsets(cluster_, names, client::kLogStart);
    const auto ends = co_await source_.offsets(cluster_, names, client::kLogEnd);
    for (const LedPartitionPtr& led : wanted) {
        if (slice.is_over()) co_await slice.yield();
        replication::Partition* const partition = led->find(services_);
        led->needs_range = false;
        led->retry_at = destination_.now() + led->backoff.next();
        if (partition == nullptr || !starts.contains(led->name) || !ends.contains(led->name))
            continue;
        led->copy.learn_range(starts.at(led->name), ends.at(led->name), local_log(*partition),
                              destination_.now());
        if (ends.at(led->name) >= partition->log().log_end()) led->retry_at = {};
    }
}

Task<> Copier::read_starts() {
    std::vector<LedPartitionPtr> wanted;
    std::vector<TopicPartition> names;
    const std::vector<LedPartitionPtr> all = co_await all_led();
    TimeSlice slice(destination_.runtime());
    for (const LedPartitionPtr& led : all) {
        if (slice.is_over()) co_await slice.yield();
        replication::Partition* const partition = led->find(services_);
        if (partition == nullptr || led->fetcher == nullptr) continue;
        PartitionStatus status;
        led->copy.report(local_log(*partition), status);
        if (status.only_at_source == 0 || led->has_fetched_start) continue;
        wanted.push_back(led);
        names.push_back(led->name);
    }
    const auto starts = co_await source_.offsets(cluster_, names, client::kLogStart);
    for (const LedPartitionPtr& led : wanted) {
        if (starts.contains(led->name)) led->copy.learn_start(starts.at(led->name));
    }
}

Task<> Copier::store_loop() {
    constexpr size_t kMaxEntries = 1000;
    while (true) {
        const Status woken = co_await background_.wait(needs_store_, destination_.now() + 1min);
        if (!woken) co_return;
        Items items;
        std::vector<std::pair<LedPartitionPtr, ConfigValues>> changed;
        const std::vector<LedPartitionPtr> all = co_await all_led();
        TimeSlice slice(destination_.runtime());
        for (const LedPartitionPtr& led : all) {
            if (slice.is_over()) co_await slice.yield();
            if (led->copy.entry() == led->stored || items.size() == kMaxEntries) continue;
            changed.emplace_back(led, led->copy.entry());
            items.push_back({entry_name(led->key), led->copy.entry(), {key::kUnconfirmed}});
            items.back().values[MirrorChange::kLeaderEpoch] = std::to_string(led->epoch.value());
        }
        if (items.empty()) continue;
        const auto errors =
            co_await destination_.change(mirror_, Operation::note, std::move(items));
        for (auto& [led, entry] : changed) {
            if (!errors || errors->contains(entry_name(led->key))) continue;
            log_change(*led, entry);
            led->stored = std::move(entry);
        }
        if (errors && errors->empty()) needs_review_.notify_all();
    }
}

void Copier::log_change(const LedPartition& led, const ConfigValues& entry) const {
    const auto warn = [&](const char* name, std::string_view what) {
        const std::string_view value = text_in(entry, name);
        if (value.empty() || value == text_in(led.stored, name)) return;
        services_.log.write(LogLevel::warning,
                            fmt::format("mirror {}: {}-{} {} {}", mirror_.name, led.name.topic,
                                        led.key.index.value(), what, value));
    };
    warn(key::kStopped, "is stopped:");
    warn(key::kUnconfirmed, "is stopped:");
    warn(key::kMissedEnd,
         "has missed records that the source has deleted, and continues at offset");
}

}  // namespace ottla::mirroring
