// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/copy/fetcher.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/backoff.h"
#include "base/time_slice.h"
#include "client/topic_requests.h"
#include "shard/metadata_view.h"
#include "storage/directory/log_store.h"
#include "storage/disk/journal_admission.h"
#include "storage/log/cleaned_end.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr int16_t kLastFetchWithNames = 12;
constexpr int64_t kMinResponseBytes = 16LL * 1024;
constexpr int32_t kMaxResponseBytes = 16 * 1024 * 1024;
/// Batches are appended one after another, so each must not wait for a commit of its own.
constexpr size_t kAdmissionBytes = 1024UZ * 1024;
constexpr Duration kIdleTimeout = 10s;
/// Below the stall timeout of the connection.
constexpr Duration kMaxFetchWait = 12s;
constexpr uint64_t kEmptyResponsesBeforeProblem = 9;

/// A partition that joins a fetcher has to wait for the request in progress.
Duration usual_wait(const Fetcher::Target& target) { return target.is_for_backlog ? 100ms : 500ms; }

bool has_transactional_batch(const Fetched& fetched) {
    const Buffer bytes = fetched.records ? fetched.records->flatten() : Buffer();
    for (BatchCursor cursor(bytes.span()); cursor.next() == BatchStep::batch;) {
        if (cursor.batch().is_transactional()) return true;
    }
    return false;
}

template <class Item>
void rotate_by(std::vector<Item>& items, uint64_t count) {
    if (!items.empty())
        std::ranges::rotate(items,
                            items.begin() + static_cast<std::ptrdiff_t>(count % items.size()));
}

}  // namespace

LocalLog local_log(replication::Partition& partition) {
    storage::Log& log = partition.log();
    return {log.log_start(),
            log.local_log_start(),
            log.log_end(),
            partition.high_watermark(),
            storage::cleaned_end(log),
            log.config().compacts,
            interval_of(log.config().delete_retention_ms)};
}

FetchLimits::FetchLimits(const broker::Services& services)
    : Sharded(services.router),
      memory_bytes_(services.node.memory.request_bytes / 4),
      bytes_(services.metrics.counter(
          "ottla_mirror_bytes_total",
          "Bytes of records that mirrors have fetched from their sources.")) {}

Fetcher::Fetcher(const broker::Services& services,
                 const Definition& mirror,
                 FetchLimits& limits,
                 Target target,
                 const client::ConnectionOptions& options)
    : services_(services),
      runtime_(services.ports.runtime),
      mirror_(mirror),
      limits_(limits),
      target_(std::move(target)),
      connector_(services.ports, options),
      max_wait_(usual_wait(target_)),
      changed_(runtime_) {}

bool Fetcher::needs_comparison(const LedPartition& led) const {
    return led.copy.copying_since().value_or(kLongAgo) < connected_at_;
}

void Fetcher::add(const LedPartitionPtr& led, const Uuid& source_id) {
    CHECK(led->fetcher == nullptr && accepts(led->key), "a partition has one fetch at a time");
    led->fetcher = this;
    members_[led->key] = led;
    source_names_[led->key.topic_id] = {led->name.topic, source_id};
    local_ids_[{led->name.topic, Uuid()}] = local_ids_[{"", source_id}] = led->key.topic_id;
    want(*led);
    changed_.notify_all();
}

void Fetcher::want(const LedPartition& led) {
    session_.wants(led.key, {led.copy.fetch_offset(), kNoLeaderEpoch, led.source.epoch, kNoOffset});
}

void Fetcher::remove(LedPartition& led) {
    CHECK(led.fetcher == this, "it leaves the fetcher that it has");
    led.fetcher = nullptr;
    session_.rests(led.key);
    members_.erase(PartitionKey(led.key));
}

void Fetcher::drop(LedPartition& led, const Error& why) {
    led.copy.interrupt();
    led.needs_range = why.code == ErrorCode::offset_out_of_range;
    led.needs_metadata = true;
    // The first failure is usually a leader change.
    led.retry_at = runtime_.now() + (led.problem.empty() ? Duration() : led.backoff.next());
    led.problem = why.detail;
    remove(led);
}

void Fetcher::stop() {
    has_ended_ = true;
    connector_.cancel();
    if (connection_) connection_->abort();
    changed_.notify_all();
}

Task<> Fetcher::run() {
    limits_.add_fetchers(1);
    const Status outcome = co_await fetch_until_idle();
    limits_.add_fetchers(-1);
    has_ended_ = true;
    const Error why{
        ErrorCode::network_exception,
        outcome ? ""
                : "cannot fetch from " + to_string(target_.broker) + ": " + outcome.error().detail};
    while (!members_.empty()) drop(*members_.begin()->second, why);
    if (connection_) co_await connection_->close();
}

Task<Status> Fetcher::fetch_until_idle() {
    Result<std::unique_ptr<client::Connection>> opened = co_await connector_.open(target_.broker);
    // The connector allows more time for each attempt, which a saturated link may need.
    for (int left = 3;
         left > 0 && !has_ended_ && !opened && opened.error().code == ErrorCode::request_timed_out;
         --left)
        opened = co_await connector_.open(target_.broker);
    CO_TRY(connection_, std::move(opened));
    connected_at_ = runtime_.now();
    while (!has_ended_) {
        if (!members_.empty()) {
            CO_TRY_STATUS(co_await fetch_once());
            continue;
        }
        session_.broke();
        auto added = changed_.wait();
        const Status woken = co_await with_deadline(runtime_, added, runtime_.now() + kIdleTimeout);
        if (!woken && members_.empty()) break;
    }
    co_return Status();
}

protocol::FetchRequest Fetcher::next_request() {
    response_bytes_ = std::min(response_bytes_, limits_.max_response_bytes());
    if (mirror_.max_bytes_per_second > 0)
        response_bytes_ = std::min(response_bytes_, mirror_.max_bytes_per_second / 4);
    response_bytes_ = std::clamp<int64_t>(response_bytes_, kMinResponseBytes, kMaxResponseBytes);
    auto request =
        client::fetch_request({target_.reads_uncommitted ? client::Isolation::read_uncommitted
                                                         : client::Isolation::read_committed,
                               max_wait_, 1, static_cast<int32_t>(response_bytes_)});
    session_.fill_request(request, kMaxResponseBytes);
    // A source without sessions serves the partitions in the order of each request.
    rotate_by(request.topics, runtime_.random());
    for (auto& topic : request.topics) {
        std::tie(topic.topic, topic.topic_id) = source_names_.at(topic.topic_id);
        rotate_by(topic.partitions, runtime_.random());
    }
    for (auto& topic : request.forgotten_topics_data)
        std::tie(topic.topic, topic.topic_id) = source_names_.at(topic.topic_id);
    return request;
}

Task<Status> Fetcher::fetch_once() {
    const Instant sent = runtime_.now();
    const int16_t max_version =
        target_.has_topic_ids ? protocol::FetchRequest::kMaxVersion : kLastFetchWithNames;
    CO_TRY(auto response, co_await connection_->call(next_request(), kNever, max_version));
    const Duration took = runtime_.now() - sent;
    const ErrorCode code{response.error_code};
    if (code != ErrorCode::none && code != ErrorCode::fetch_session_id_not_found)
        co_return std::unexpected(source_error(response.error_code));
    int64_t bytes = 0;
    has_progress_ = false;
    std::set<PartitionKey> seen;
    TimeSlice slice(runtime_);
    for (const auto& topic : std::exchange(response.responses, {})) {
        const auto id = local_ids_.find({topic.topic, topic.topic_id});
        if (id == local_ids_.end()) continue;
        for (const Fetched& fetched : topic.partitions) {
            bytes += fetched.records ? static_cast<int64_t>(fetched.records->size()) : 0;
            const PartitionKey key{id->second, PartitionIndex{fetched.partition_index}};
            if (seen.insert(key).second) co_await take(key, fetched, sent);
            if (slice.is_over()) co_await slice.yield();
        }
    }
    // A session leaves out what has not changed, and a throttled response everything.
    if (code == ErrorCode::none && response.throttle_time_ms <= 0 &&
        sent - confirmed_at_ >= 200ms) {
        confirmed_at_ = sent;
        for (const auto& [key, led] : members_) {
            if (session_.requested(key) != nullptr) led->copy.confirm(sent);
        }
    }
    session_.take_response(response);
    if (took < 1s && bytes > response_bytes_ / 2) response_bytes_ *= 2;
    if (took > 2s) response_bytes_ /= 2;
    co_await wait_for_quotas(std::max<Duration>(response.throttle_time_ms * 1ms, pace(took)),
                             bytes);
    co_return Status();
}

Duration Fetcher::pace(Duration took) {
    const bool has_timed_out = took >= max_wait_ * 3 / 4;
    bool is_starved = false;
    for (auto at = members_.begin(); (has_timed_out || !has_progress_) && at != members_.end();
         ++at) {
        LedPartition& led = *at->second;
        if (!led.copy.expects_records()) continue;
        is_starved = true;
        if (has_progress_ || (max_wait_ < 1s && empty_responses_ < kEmptyResponsesBeforeProblem))
            break;
        led.problem = fmt::format(
            "the source sends no records from offset {} on, although it has them; its remote "
            "store may be slow",
            led.copy.fetch_offset().value());
    }
    if (has_timed_out && is_starved) {
        max_wait_ = std::min(2 * max_wait_, kMaxFetchWait);
    } else if (has_timed_out || took < usual_wait(target_) / 2) {
        max_wait_ = usual_wait(target_);
    }
    empty_responses_ = has_progress_ || has_timed_out ? 0 : empty_responses_ + 1;
    // The first one may have brought a new high watermark.
    return empty_responses_ < 2 ? Duration()
                                : kPeerBackoff.after(empty_responses_ - 2, runtime_.random());
}

Task<> Fetcher::wait_for_quotas(Duration pause, int64_t bytes) {
    const int64_t rate = mirror_.max_bytes_per_second;
    const Duration own = co_await limits_.charge(mirror_.name, rate, bytes);
    const Instant until = runtime_.now() + std::max<Duration>(own, std::min<Duration>(pause, 5min));
    while (!has_ended_ && runtime_.now() < until && rate == mirror_.max_bytes_per_second) {
        auto stopped = changed_.wait();
        (void)co_await with_deadline(runtime_, stopped, std::min(until, runtime_.now() + 1s));
    }
}

Task<> Fetcher::take(PartitionKey key, const Fetched& fetched, Instant sent) {
    const auto member = members_.find(key);
    if (member == members_.end() || session_.requested(key) == nullptr) co_return;
    const LedPartitionPtr led = member->second;
    if (target_.reads_uncommitted && has_transactional_batch(fetched)) {
        led->has_transactions = has_progress_ = true;
        co_return remove(*led);
    }
    const Offset before = led->copy.fetch_offset();
    led->is_appending = true;
    const Status appended = co_await append(*led, fetched, sent);
    led->is_appending = false;
    if (!appended) led->copy.interrupt();
    if (led->fetcher != this) co_return;
    if (!appended) co_return drop(*led, appended.error());
    led->problem.clear();
    led->backoff.reset();
    led->has_fetched_start = fetched.log_start_offset > 0;
    has_progress_ = has_progress_ || led->copy.fetch_offset() != before;
    want(*led);
}

Task<Status> Fetcher::append(LedPartition& led, const Fetched& fetched, Instant sent) {
    if (ErrorCode{fetched.error_code} == ErrorCode::offset_out_of_range)
        co_return fail(ErrorCode::offset_out_of_range);
    if (fetched.error_code != 0) co_return std::unexpected(source_error(fetched.error_code));
    replication::Partition* partition = led.find(services_);
    if (partition == nullptr ||
        MirroredTopic(services_.metadata.image(), led.name.topic).state != MirrorState::mirroring)
        co_return fail(ErrorCode::not_leader_or_follower);
    CO_TRY(const std::vector<Buffer> batches, led.copy.take(fetched, local_log(*partition), sent,
                                                            runtime_.now(), decoder_of(services_)));
    TimeSlice slice(runtime_);
    for (size_t next = 0; next < batches.size();) {
        const Buffer& batch = batches[next];
        storage::JournalAdmission& admission = partition->log().admission();
        if (admitted_bytes_ < batch.size() && !admission.try_enter(batch.size())) {
            admitted_bytes_ = std::max(batch.size(), kAdmissionBytes);
            co_await admission.wait(account_, admitted_bytes_);
        }
        admitted_bytes_ -= std::min(admitted_bytes_, batch.size());
        partition = led.find(services_);
        if (partition == nullptr || has_ended_) co_return fail(ErrorCode::not_leader_or_follower);
        const Status stored = partition->append_mirrored(led.epoch, batch.span());
        if (!stored && stored.error().code != ErrorCode::would_block) co_return stored;
        if (stored) ++next;
        if (!stored) co_await services_.store.wait_for_room(partition->log().log_dir());
        if (slice.is_over()) co_await slice.yield();
        partition = led.find(services_);
        if (partition == nullptr) co_return fail(ErrorCode::not_leader_or_follower);
    }
    led.copy.appended();
    co_return Status();
}

}  // namespace ottla::mirroring
