// SPDX-License-Identifier: Apache-2.0
#include "features/followers/replica_fetcher.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/descriptors.h"
#include "config/node_facts.h"
#include "config/peer_options.h"
#include "features/followers/replicas.h"
#include "ottla/log.h"
#include "shard/metadata_view.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;
using protocol::FetchRequest;
using protocol::FetchResponse;

/// For syncs and cuts, before the others are fetched without them.
constexpr Duration kSyncPatience = 20ms;
/// A change of metadata gives many partitions another leader, one after the other.
constexpr Duration kGathering = 3ms;
constexpr Duration kImageTimeout = 2s;
/// The longest wait of a fetch that could not be interrupted, because the spare connection is not ready.
constexpr Duration kShortPoll = 10ms;
/// How much longer than its wait an abandoned fetch may keep the fetcher from sending long polls.
constexpr Duration kDrainTimeout = 2s;
constexpr Duration kRepeatInterval = 2s;
constexpr Duration kFirstPause = 20ms;
constexpr int16_t kFirstWithIds = 13;

client::ConnectionOptions connection_options(const Services& services) {
    auto options = peer_options(services.node.to_brokers, services.node.settings);
    options.client_id = fmt::format("broker-{}-fetcher", services.node.id.value());
    return options;
}

}  // namespace

ReplicaFetcher::ReplicaFetcher(const Services& services, Replicas& replicas, BrokerId leader)
    : runtime_(services.ports.runtime),
      node_(services.node),
      log_(services.log),
      metadata_(services.metadata),
      partitions_(services.partitions),
      controller_(services.controller),
      replicas_(replicas),
      leader_(leader),
      has_one_directory_(log_directory_count(services.node.settings) == 1),
      changed_(services.ports.runtime),
      connections_(services.ports, connection_options(services), changed_),
      inside_(services.ports.runtime) {}

void ReplicaFetcher::follow(const PartitionKey& key) {
    followed_[key] = {};
    repeat_at_ = std::min(repeat_at_, runtime_.now() + kRepeatInterval);
    pending_.erase(key);
    news_.insert(key);
    changed_.notify_all();
    if (is_running_ || is_closing_) return;
    is_running_ = true;
    runtime_.spawn(run());
}

void ReplicaFetcher::leave(const PartitionKey& key) {
    if (followed_.erase(key) == 0) return;
    news_.insert(key);
    if (pending_.contains(key)) end_pending(key);
}

/// A slow or failed disk keeps its partitions pending, so the others wait for them only until `patience_`.
void ReplicaFetcher::end_pending(const PartitionKey& key) {
    const bool was_pending = pending_.erase(key) != 0;
    if (!was_pending || pending_.empty() || runtime_.now() >= patience_) changed_.notify_all();
}

void ReplicaFetcher::moved(const PartitionKey& key) {
    // One that catches up has asked for more before its sync: that request is not given up.
    const replication::Partition* const partition = find(key);
    if (partition != nullptr && partition->may_fetch() &&
        session_.is_wanted(key, partition->position()))
        return;
    news_.insert(key);
    end_pending(key);
}

void ReplicaFetcher::look_again() {
    for (const auto& [key, followed] : followed_) news_.insert(key);
    changed_.notify_all();
}

/// After a network cut TCP may wait as long again before it retransmits, and a machine that lost power closed nothing.
/// A new connection has neither problem.
bool ReplicaFetcher::has_lost_contact() {
    const metadata::MetadataImage& image = metadata_.image();
    const metadata::Broker* const leader = image.broker(leader_);
    const BrokerEpoch epoch = leader == nullptr ? BrokerEpoch{-1} : leader->epoch;
    const bool is_live = image.is_alive(node_.id);
    const bool is_leader_live = image.is_alive(leader_);
    const bool has_restarted = std::exchange(leader_epoch_, epoch) != epoch;
    const bool was_fenced = std::exchange(was_live_, is_live) && !is_live;
    const bool was_leader_fenced =
        std::exchange(was_leader_live_, is_leader_live) && !is_leader_live;
    return has_restarted || was_fenced || was_leader_fenced;
}

void ReplicaFetcher::metadata_changed() {
    repeat_at_ = std::min(repeat_at_, runtime_.now() + kRepeatInterval);
    if (has_lost_contact()) {
        connections_.disconnect();
        was_connected_ = false;
    }
    for (const auto& [until, key] : resting_) {
        const auto followed = followed_.find(key);
        if (followed != followed_.end()) followed->second.rests_until = Instant{};
        news_.insert(key);
    }
    resting_.clear();
    changed_.notify_all();
}

Task<> ReplicaFetcher::close() {
    is_closing_ = true;
    connections_.disconnect();
    changed_.notify_all();
    co_await inside_.close();
}

Task<> ReplicaFetcher::wait_for_news(Instant until) {
    auto news = changed_.wait();
    auto late = runtime_.sleep_until(until);
    (void)co_await when_any(news, late);
}

Instant ReplicaFetcher::next_end_of_rest() const {
    return resting_.empty() ? kNever : resting_.begin()->first;
}

void ReplicaFetcher::take_news() {
    const Instant now = runtime_.now();
    while (!resting_.empty() && resting_.begin()->first <= now) {
        news_.insert(resting_.begin()->second);
        resting_.erase(resting_.begin());
    }
    for (const PartitionKey& key : news_) look_at(key);
    news_.clear();
}

void ReplicaFetcher::look_at(const PartitionKey& key) {
    slow_.erase(key);
    const auto followed = followed_.find(key);
    const bool rests = followed == followed_.end() || followed->second.is_reshaping ||
                       followed->second.rests_until > runtime_.now();
    replication::Partition* partition = rests ? nullptr : find(key);
    const bool is_early = partition != nullptr && !replicas_.may_follow(partition->log().log_dir());
    if (is_early) partition = nullptr;
    if (partition != nullptr && partition->may_fetch() &&
        !hold_back(key, partition->log().log_dir())) {
        const Duration pause = std::min<Duration>(replicas_.pause_of(*partition), 1s);
        if (pause > Duration{}) return rest_until(key, runtime_.now() + pause);
        if (!waits_for_repair(key, *partition)) session_.wants(key, partition->position());
        return;
    }
    session_.rests(key);
    if (partition == nullptr || partition->log().is_offline()) return;
    (replicas_.is_on_slow_disk(*partition) ? slow_ : pending_).insert(key);
}

bool ReplicaFetcher::hold_back(const PartitionKey& key, const std::string& log_dir) {
    if (const auto own = held_back_.find(log_dir); own != held_back_.end()) own->second.insert(key);
    // The log may have moved since its records were queued.
    return std::ranges::any_of(held_back_, [&key](const auto& one) { return one.second.contains(key); });
}

Task<> ReplicaFetcher::run() {
    const Gate::Pass inside = inside_.enter();
    // Whoever called is in the middle of changing roles.
    co_await runtime_.yield();
    while (!is_closing_) {
        take_news();
        const Instant now = runtime_.now();
        const bool waits_for_sync = !pending_.empty() && now < patience_;
        if ((!session_.wants_any() && checks_.empty()) || waits_for_sync) {
            const Instant latest = waits_for_sync ? patience_ : kNever;
            co_await wait_for_news(std::min(next_end_of_rest(), latest));
            continue;
        }
        if (metadata_.image().broker(leader_) == nullptr) {
            // Roles are known before the image is that names their brokers.
            co_await wait_for_news(now + kImageTimeout);
            continue;
        }
        // Others may have come to this leader while it was called: they go along.
        Status done;
        if (connections_.active() != nullptr) {
            if (!checks_.empty()) done = co_await check_leader();
            if (done && session_.wants_any() && connections_.active() != nullptr)
                done = co_await fetch_once();
        } else {
            done = co_await connect();
        }
        // `cancelled`: the connection was closed on this side, and the next one is opened at once.
        if (done || done.error().code == ErrorCode::cancelled) continue;
        co_await fail_for_now(std::move(done).error());
    }
    co_await connections_.close();
}

void ReplicaFetcher::note_loss() {
    if (std::exchange(was_connected_, false) && !has_failed_) lost_at_ = runtime_.now();
}

Task<> ReplicaFetcher::fail_for_now(Error why) {
    note_loss();
    if (!std::exchange(has_failed_, true) && !is_closing_) {
        log_.write(LogLevel::warning,
                   fmt::format("shard {} cannot replicate from broker {}, retrying: {}",
                               runtime_.shard().value(), leader_.value(), why.detail));
    }
    connections_.disconnect();
    const Instant until = runtime_.now() + kFirstPause * 5;
    while (!is_closing_ && !has_partitions_to_add() && runtime_.now() < until) {
        co_await wait_for_news(until);
    }
}

Task<Status> ReplicaFetcher::connect() {
    note_loss();
    const std::string listener = peer_listeners(node_.settings).broker;
    const metadata::Broker* const broker = metadata_.image().broker(leader_);
    const metadata::ListenerEndpoint* const at =
        broker == nullptr ? nullptr : broker->endpoint(listener);
    if (at == nullptr) {
        co_return fail(
            ErrorCode::broker_not_available,
            fmt::format("the broker has no registered endpoint for listener {}", listener));
    }
    if (auto error = connections_.take_error()) co_return std::unexpected(*std::move(error));
    session_.broke();
    (void)has_lost_contact();  // Only later changes count.
    connections_.connect({at->host, at->port});
    if (auto error = connections_.take_error()) co_return std::unexpected(*std::move(error));
    if (connections_.active() == nullptr) (void)co_await changed_.wait();
    co_return Status();
}

bool ReplicaFetcher::has_partitions_to_add() const {
    return std::ranges::any_of(news_, [this](const auto& key) { return followed_.contains(key); });
}

FetchRequest ReplicaFetcher::make_request(Duration wait) const {
    const metadata::Broker* const self = metadata_.image().broker(node_.id);
    FetchRequest request;
    request.replica_id = node_.id.value();
    request.replica_state.replica_id = request.replica_id;
    request.replica_state.replica_epoch = self == nullptr ? -1 : self->epoch.value();
    request.max_wait_ms = static_cast<int32_t>(wait / 1ms);
    request.min_bytes = replicas_.fetcher_settings().min_bytes;
    request.max_bytes = replicas_.fetcher_settings().max_response_bytes;
    return request;
}

Task<std::optional<ReplicaFetcher::Answer>> ReplicaFetcher::ask(FetchRequest request) {
    if (connections_.active() == nullptr) co_return std::nullopt;
    Runtime& runtime = runtime_;
    const Duration wait = std::chrono::milliseconds(request.max_wait_ms);
    const Instant poll_end = runtime.now() + wait;
    const Duration timeout = replicas_.fetcher_settings().socket_timeout;
    const auto call = connections_.fetch(std::move(request), poll_end + timeout);
    Instant abandon_at = kNever;
    while (!call->response) {
        const Instant now = runtime.now();
        if (abandon_at == kNever && wait > kShortPoll && has_partitions_to_add()) {
            abandon_at = now + kGathering;
        }
        if (now >= abandon_at && connections_.has_spare()) {
            connections_.switch_to_spare(std::max(now, poll_end) + kDrainTimeout);
            session_.broke();
            co_return std::nullopt;
        }
        const Instant until = now < abandon_at ? abandon_at : kNever;
        co_await wait_for_news(until);
    }
    co_return std::move(call->response);
}

/// A fetch session sends offsets and the log start once. If either side has missed one, a replica outside the ISR would
/// stay there for good.
void ReplicaFetcher::repeat_out_of_sync() {
    repeat_at_ = kNever;
    for (auto& [key, followed] : followed_) {
        const replication::Partition* const partition = find(key);
        if (partition == nullptr) continue;
        if (std::ranges::count(partition->leadership().in_sync_replicas, node_.id) > 0) {
            followed.copied_at_purge_count.reset();
            continue;
        }
        session_.repeat(key);
        repeat_at_ = runtime_.now() + kRepeatInterval;
    }
}

Task<Status> ReplicaFetcher::fetch_once() {
    was_connected_ = true;
    lost_at_.reset();
    CO_TRY(const int16_t version, connections_.active()->version_of(FetchRequest::kApiKey));
    if (version < kFirstWithIds) {
        co_return fail(ErrorCode::unsupported_version, "the broker is older than Kafka 3.1");
    }
    const FetcherSettings& settings = replicas_.fetcher_settings();
    const Instant now = runtime_.now();
    Duration wait{};
    if (pending_.empty() && !session_.is_repeating() && checks_.empty()) wait = settings.max_wait;
    if (connections_.expects_spare() || !slow_.empty()) wait = std::min(wait, kShortPoll);
    if (!resting_.empty()) wait = std::min(wait, next_end_of_rest() - now);
    FetchRequest request = make_request(wait);
    const int32_t most = request.max_bytes;
    session_.fill_request(request, settings.max_partition_bytes);
    auto asking = ask(std::move(request));
    std::optional<Answer> answer = co_await std::move(asking);
    if (!answer) co_return Status();
    CO_TRY(FetchResponse response, *std::move(answer));
    if (std::exchange(has_failed_, false)) {
        log_.write(LogLevel::info, fmt::format("shard {} resumed replicating from broker {}",
                                               runtime_.shard().value(), leader_.value()));
    }
    const auto code = static_cast<ErrorCode>(response.error_code);
    const bool is_about_session = code == ErrorCode::fetch_session_id_not_found ||
                                  code == ErrorCode::invalid_fetch_session_epoch ||
                                  code == ErrorCode::fetch_session_topic_id_error;
    if (code != ErrorCode::none && !is_about_session) {
        co_return fail(code, fmt::format("the Fetch response has error {}", name_of(code)));
    }
    size_t bytes = 0;
    for (const auto& topic : response.responses) {
        for (const Data& data : topic.partitions) bytes += data.records ? data.records->size() : 0;
    }
    // A full answer left something behind: the others go on while this is synced.
    const bool is_full = bytes >= static_cast<size_t>(std::max(most, 0)) / 2;
    patience_ = runtime_.now() + (is_full ? Duration{} : kSyncPatience);
    co_await take(std::move(response));
    // After a full response, partitions are waiting for their turn and would lose it.
    if (!is_full && runtime_.now() >= repeat_at_) repeat_out_of_sync();
    if (strays_.empty()) co_return Status();
    auto finding = find_places(std::exchange(strays_, {}));
    co_return co_await std::move(finding);
}

}  // namespace ottla::broker
