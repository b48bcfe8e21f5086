// SPDX-License-Identifier: Apache-2.0
#include "broker/shard.h"

#include <fmt/format.h>

#include "base/interval.h"
#include "base/printable.h"
#include "broker/client_quotas.h"
#include "broker/connection_memory.h"
#include "broker/fetch_sessions.h"
#include "broker/follower_pacing.h"
#include "broker/group_coordinators.h"
#include "broker/internal_topics.h"
#include "broker/replicas.h"
#include "broker/storage_settings.h"
#include "broker/transaction_coordinators.h"
#include "protocol/allocate_producer_ids.h"
#include "protocol/create_topics.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;

/// Of what the shard has for slow clients.
constexpr size_t kSessionsPart = 8;

FetchSessions::Limits session_limits(const NodeFacts& facts) {
    const auto slots =
        static_cast<size_t>(facts.settings.number("max.incremental.fetch.session.cache.slots"));
    const size_t share = std::max<size_t>(slots / facts.shard_count, 1);
    return {.sessions = std::min(slots, share), .bytes = facts.memory.client_bytes / kSessionsPart};
}

RateWindows quota_windows(const NodeFacts& facts) {
    return {.count = facts.settings.number("quota.window.num"),
            .span = std::chrono::seconds(facts.settings.number("quota.window.size.seconds"))};
}

/// What it asks for itself nobody judges.
controller::Asker this_node() {
    controller::Asker self;
    self.is_this_process = true;
    return self;
}

}  // namespace

Shard::Shard(Ports ports, const NodeFacts& facts, Logger& log, storage::StorageSettings storage)
    : ports_(ports),
      facts_(facts),
      log_(log),
      fetch_sessions_(std::make_unique<FetchSessions>(
          session_limits(facts), ports.runtime.shard(), facts.shard_count)),
      client_quotas_(std::make_unique<ClientQuotas>(quota_windows(facts))),
      access_(facts.settings),
      late_appends_(ports.runtime),
      entering_appends_(ports.runtime),
      image_(std::make_shared<const metadata::MetadataImage>()),
      effective_(std::make_shared<const metadata::EffectiveSettings>(facts.settings, facts.id)),
      image_changed_(ports.runtime),
      hosted_(ports.runtime, facts.id),
      damaged_batches_(metrics_.counter("ottla_storage_damaged_batches_total",
                                        "Damaged places found in segments: records are lost.")),
      damaged_indexes_(metrics_.counter("ottla_storage_damaged_indexes_total",
                                        "Damaged index files found and rebuilt.")),
      damaged_states_(metrics_.counter("ottla_storage_damaged_states_total",
                                       "Damaged snapshots and checkpoints found.")),
      unreadable_files_(metrics_.counter("ottla_storage_unreadable_files_total",
                                         "Segments that cannot be read at all.")),
      index_bytes_(metrics_.gauge("ottla_storage_index_bytes",
                                  "Memory that the indexes of closed segments take.")),
      journal_syncs_(metrics_.histogram("ottla_journal_sync_duration_seconds",
                                        "How long the write and sync of a journal group took.")),
      journal_bytes_(metrics_.counter("ottla_journal_bytes_total", "Bytes written to journals.")),
      limits_(std::make_unique<LimitLog>(ports.runtime, metrics_, log)),
      connection_memory_(std::make_unique<ConnectionMemory>(
          ports.runtime, ConnectionMemory::sizes_of(facts), *limits_)),
      follower_pacing_(std::make_unique<FollowerPacing>(*this)),
      producer_id_turn_(ports.runtime, 1),
      background_(ports.runtime),
      replicas_(std::make_unique<Replicas>(*this)),
      groups_(std::make_unique<GroupCoordinators>(*this)),
      transactions_(std::make_unique<TransactionCoordinators>(*this)),
      store_(ports, storage, this) {}

Shard::~Shard() = default;

void Shard::join(std::span<Shard* const> shards,
                 ControllerLink& controller,
                 DirectoryWatcher& watcher) {
    shards_.assign(shards.begin(), shards.end());
    controller_ = &controller;
    watcher_ = &watcher;
}

void Shard::publish(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective) {
    CHECK(image_ == nullptr || image->end >= image_->end,
          "a shard's view of the cluster does not go back");
    image_ = std::move(image);
    if (effective != effective_) {
        effective_ = std::move(effective);
        store_.configure(storage_settings(settings(), facts_));
        groups_->configure(settings());
        for (SettingsWatcher* watcher : settings_watchers_) watcher->settings_changed(settings());
    }
    replicas_->follow(*image_, settings());
    client_quotas_->follow(*image_);
    access_.follow(*image_);
    groups_->follow(*image_);
    transactions_->follow(*image_);
    image_changed_.notify_all();
}

Task<Status> SettingsWatcher::check_settings(Settings) { co_return Status(); }

Task<Status> Shard::check_settings(Settings proposed) {
    for (SettingsWatcher* watcher : settings_watchers_) {
        CO_TRY_STATUS(co_await watcher->check_settings(proposed));
    }
    co_return Status();
}

Task<Status> Shard::show(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective) {
    publish(std::move(image), std::move(effective));
    co_return Status();
}

Task<Status> Shard::forget_topics(std::set<std::string> names) {
    groups_->topics_deleted(names);
    co_return Status();
}

Task<Status> Shard::wait_for_image(Offset end, Instant deadline) {
    while (image_->end < end) {
        auto wait = image_changed_.wait();
        auto timed = with_deadline(runtime(), wait, deadline);
        CO_TRY_STATUS(co_await timed);
    }
    co_return Status();
}

bool Shard::log_opened(const PartitionKey& key, storage::Log& log) {
    if (hosted_.opened(key, log) == nullptr) return false;
    groups_->partition_opened(key);
    transactions_->partition_opened(key);
    return true;
}

void Shard::park(uint64_t ticket, replication::FetchWaiter& waiter) { parked_[ticket] = &waiter; }
void Shard::unpark(uint64_t ticket) { parked_.erase(ticket); }
void Shard::disarm(uint64_t ticket) {
    const auto found = parked_.find(ticket);
    if (found != parked_.end()) found->second->call_off();
}

uint64_t Shard::next_ticket() { return ++tickets_ * count() + runtime().shard().value(); }

Task<Result<Buffer>> Shard::ask_encoded(controller::ControllerAsk ask) {
    auto work = [held = std::move(ask)](Shard& there) mutable {
        return there.controller_->ask(std::move(held));
    };
    co_return co_await on(ShardIndex{0}, std::move(work));
}

Task<Result<int64_t>> Shard::next_producer_id() {
    auto work = [](Shard& there) { return there.next_producer_id_here(); };
    co_return co_await on(ShardIndex{0}, std::move(work));
}

Task<Status> Shard::assign_directories(std::vector<AssignedLog> logs) {
    auto work = [held = std::move(logs)](Shard& there) mutable {
        return there.controller_->assign_directories(std::move(held));
    };
    co_return co_await on(ShardIndex{0}, std::move(work));
}

Task<Status> Shard::tell_moved(AssignedLog log) {
    auto work = [held = std::move(log)](Shard& there) mutable {
        return there.note_moved(std::move(held));
    };
    co_return co_await on(ShardIndex{0}, std::move(work));
}

Task<Instant> Shard::metadata_valid_until() {
    if (runtime().shard() == ShardIndex{0}) co_return controller_->metadata_valid_until();
    auto work = [](Shard& there) { return there.metadata_valid_until(); };
    co_return co_await on(ShardIndex{0}, std::move(work));
}

Task<Status> Shard::recreate_log(PartitionKey key, LeaderEpoch epoch) {
    if (runtime().shard() != ShardIndex{0}) {
        auto work = [key, epoch](Shard& there) { return there.recreate_log(key, epoch); };
        co_return co_await on(ShardIndex{0}, std::move(work));
    }
    controller_->recreate_log(key, epoch);
    co_return Status();
}

Task<Status> Shard::note_moved(AssignedLog log) {
    controller_->log_moved(log);
    co_return Status();
}

Task<Result<Shard::ProducerIdBlock>> Shard::allocate_producer_ids() {
    protocol::AllocateProducerIdsRequest request;
    request.broker_id = facts_.id.value();
    request.broker_epoch = controller_->broker_epoch().value();
    CO_TRY(const auto response, co_await ask_controller(std::move(request), this_node()));
    if (response.error_code != 0) co_return fail(static_cast<ErrorCode>(response.error_code), {});
    co_return ProducerIdBlock{response.producer_id_start, response.producer_id_len};
}

Task<Result<int64_t>> Shard::next_producer_id_here() {
    CO_TRY_STATUS(co_await producer_id_turn_.take(1));
    if (producer_ids_.count == 0) {
        Result<ProducerIdBlock> block = co_await allocate_producer_ids();
        if (!block || block->count == 0) {
            producer_id_turn_.give_back(1);
            co_return fail(ErrorCode::coordinator_not_available,
                           block ? "the controller gave no producer ids" : block.error().detail);
        }
        producer_ids_ = *block;
    }
    --producer_ids_.count;
    const int64_t id = producer_ids_.first++;
    producer_id_turn_.give_back(1);
    co_return id;
}

void Shard::auto_create(const std::string& topic) {
    if (!being_created_.emplace(topic, runtime().now()).second) return;
    runtime().spawn(auto_create_now(topic));
}

Task<Status> Shard::wait_for_auto_creation(std::vector<std::string> topics) {
    constexpr std::chrono::seconds kTimeout{3};
    for (const std::string& topic : topics) {
        const auto creation = being_created_.find(topic);
        if (creation == being_created_.end()) continue;
        const Instant since = creation->second;
        const auto is_pending = [&] {
            const auto found = being_created_.find(topic);
            return found != being_created_.end() && found->second == since;
        };
        while (is_pending()) {
            auto created = auto_created_.wait();
            auto timed = with_deadline(runtime(), created, since + kTimeout);
            CO_TRY_STATUS(co_await timed);
        }
    }
    co_return Status();
}

Task<> Shard::auto_create_now(std::string topic) {
    const Gate::Pass inside = background_.enter();
    if (!inside) co_return;
    constexpr std::chrono::milliseconds kBetweenLooks{50};
    const Instant deadline = runtime().now() + kWaitForBrokers;
    while (runtime().now() < deadline && expects_more_brokers(topic, facts_.settings, *image_)) {
        co_await runtime().sleep_for(kBetweenLooks);
        if (stopping_) co_return;
    }
    protocol::CreateTopicsRequest request;
    request.topics.push_back(automatic_topic(topic, facts_.settings, *image_));
    auto creating = ask_controller(std::move(request), this_node());
    const Result<protocol::CreateTopicsResponse> response = co_await std::move(creating);
    being_created_.erase(topic);
    auto_created_.notify_all();
    if (!response) {
        log_.write(LogLevel::warning, fmt::format("topic \"{}\" was not created automatically: {}",
                                                  topic, response.error().detail));
        co_return;
    }
    for (const auto& result : response->topics) {
        const auto code = static_cast<ErrorCode>(result.error_code);
        if (code == ErrorCode::none || code == ErrorCode::topic_already_exists) continue;
        log_.write(LogLevel::warning,
                   fmt::format("topic {} was not created automatically: {} ({})", quoted(topic),
                               result.error_message.value_or("no reason given"), name_of(code)));
    }
}

Task<Status> Shard::stop_waiting_for_space() {
    stopping_ = true;
    store_.stop_waiting_for_space();
    co_return Status();
}

Task<Status> Shard::close() {
    const Error why{ErrorCode::not_leader_or_follower, "the broker is stopping"};
    co_await replicas_->close();
    groups_->resign();
    transactions_->resign();
    co_await hosted_.close(why);
    co_await groups_->close();
    co_await transactions_->close();
    co_await background_.close();
    co_return Status();
}

void Shard::directory_failed(const std::string& log_dir, const Error& why) {
    log_.write(LogLevel::error,
               fmt::format("log directory {} is offline: {}", log_dir, why.detail));
    // At the end each shard saves what it can: one that had no space does not take the others along.
    if (!stopping_) runtime().spawn(spread_failure(log_dir, why));
}

void Shard::directory_full(const std::string& log_dir, const Error& why) {
    replicas().repairs().set_full(log_dir, true);
    log_.write(LogLevel::error, fmt::format("shard {} refuses writes until there is space: {}",
                                            runtime().shard().value(), why.detail));
}

void Shard::directory_has_room(const std::string& log_dir) {
    replicas().repairs().set_full(log_dir, false);
    log_.write(LogLevel::info, fmt::format("shard {} writes to {} again: there is space",
                                           runtime().shard().value(), log_dir));
}

void Shard::directory_is_buffered(const std::string& log_dir) {
    runtime().spawn(tell_buffered(log_dir));
}

Task<> Shard::tell_buffered(std::string log_dir) {
    const Gate::Pass inside = background_.enter();
    if (!inside) co_return;
    auto tell = [log_dir](Shard& there) { return there.hear_of_buffered(log_dir); };
    auto telling = on(ShardIndex{0}, std::move(tell));
    (void)co_await std::move(telling);
}

/// Every shard finds out on its own; one line a directory is enough.
Task<Status> Shard::hear_of_buffered(std::string log_dir) {
    if (buffered_directories_.insert(log_dir).second) {
        log_.write(LogLevel::info,
                   fmt::format("log directory {} takes no direct writes: segments are flushed "
                               "through the page cache",
                               log_dir));
    }
    co_return Status();
}

void Shard::damage_found(const storage::Damage& damage) {
    switch (damage.kind) {
        case storage::Damage::Kind::batch: damaged_batches_.add(); break;
        case storage::Damage::Kind::index: damaged_indexes_.add(); break;
        case storage::Damage::Kind::state: damaged_states_.add(); break;
        case storage::Damage::Kind::file: unreadable_files_.add(); break;
    }
    const bool lost =
        damage.kind == storage::Damage::Kind::batch || damage.kind == storage::Damage::Kind::file;
    log_.write(lost ? LogLevel::error : LogLevel::warning, "damage: " + damage.what);
    if (!lost) return;
    replicas().repairs().segment_damaged(damage.path, damage.kind == storage::Damage::Kind::file);
}

void Shard::journal_synced(size_t bytes, Duration took) {
    journal_syncs_.observe(took);
    journal_bytes_.add(bytes);
}

void Shard::retention_took(const std::string& what) {
    log_.write(LogLevel::info, "retention: " + what);
}

Task<> Shard::spread_failure(std::string log_dir, Error why) {
    const Gate::Pass inside = background_.enter();
    if (!inside) co_return;
    for (uint32_t index = 0; index < count(); ++index) {
        auto tell = [log_dir, why](Shard& there) { return there.hear_of_failure(log_dir, why); };
        auto telling = on(ShardIndex{index}, std::move(tell));
        (void)co_await std::move(telling);
    }
}

Task<Status> Shard::hear_of_failure(std::string log_dir, Error why) {
    store_.take_offline(log_dir, why);
    if (runtime().shard() == ShardIndex{0}) watcher_->directory_lost(log_dir, why);
    co_return Status();
}

}  // namespace ottla::broker
