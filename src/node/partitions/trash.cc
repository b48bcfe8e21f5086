// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/trash.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/process_stats.h"
#include "base/settings/balancer.h"
#include "base/settings/logs.h"
#include "base/settings/topic.h"
#include "base/time_slice.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "contracts/remote_logs.h"
#include "metadata/trash.h"
#include "ottla/fan_out.h"
#include "ottla/workers.h"
#include "storage/directory/kept_folder.h"

namespace ottla::node {
namespace {

using broker::PartitionKey;
using metadata::TrashEntry;
using storage::KeepReason;

constexpr size_t kParallelFolders = 8;
/// An undelete takes effect or fails within this time.
constexpr Duration kHoldTime = std::chrono::minutes(1);
constexpr BackoffPolicy kRemovalBackoff{std::chrono::seconds(4), std::chrono::seconds(30)};
constexpr Duration kMaxSpaceCheckInterval = std::chrono::seconds(5);
/// A log that takes longer to arrive may itself be waiting for space.
constexpr Duration kArrivalTimeout = std::chrono::seconds(10);
/// No disk is filled faster.
constexpr int64_t kMaxBytesPerMs = 4'000'000;

PartitionKey key_of(const storage::KeptLog& log) { return {log.topic_id, log.name.partition}; }

Uuid derived_id(const Uuid& id, std::string_view topic) {
    uint64_t hash = broker::placement_hash({id, PartitionIndex{1}});
    for (const char letter : topic) hash = broker::mix(hash + static_cast<uint8_t>(letter));
    return make_uuid(hash, broker::mix(hash));
}

int64_t bounded(uint64_t bytes) {
    return static_cast<int64_t>(std::min<uint64_t>(bytes, INT64_MAX / 4));
}

/// With less than this, writes are about to fail.
int64_t critical_free_bytes(const Settings& settings, int64_t size) {
    const int64_t reserve = std::min(settings.number(setting::kOttlaDiskReserveBytes), size);
    return 3 * (reserve < 0 ? std::min<int64_t>(size / 8, 256LL << 20U) : reserve);
}

/// It leaves a margin above the health warning (health/node.cc).
int64_t min_free_bytes(const Settings& settings, int64_t size) {
    return std::max(size / 100 * 12, critical_free_bytes(settings, size));
}

}  // namespace

Trash::Trash(const broker::Services& services, Logger& log)
    : services_(services),
      runtime_(services.ports.runtime),
      log_(log),
      size_(services.metrics.gauge("ottla_trash_logs",
                                   "Logs that this broker keeps in its trash, or has set aside.")),
      changed_(runtime_),
      background_(runtime_),
      mover_(services, log, background_, *this) {}

void Trash::found(const std::vector<storage::KeptLog>& logs,
                  const std::vector<storage::ServedDirectory>& directories) {
    for (const storage::ServedDirectory& directory : directories) {
        if (!directory.failure) directories_.emplace(directory.path, directory);
    }
    for (const storage::KeptLog& log : logs) add(log);
}

void Trash::add(const storage::KeptLog& log, Instant planned_at) {
    if (directories_.contains(log.log_dir))
        entries_.insert_or_assign(
            {key_of(log), log.log_dir},
            Entry{.log = log, .planned_at = planned_at, .serial = ++last_serial_});
}

void Trash::follow(metadata::ImagePtr image, bool may_have_changed) {
    const bool is_first = std::exchange(image_, std::move(image)) == nullptr;
    if (is_first) {
        // The first check waits, so that it does not delay the start.
        next_check_ = runtime_.now() + std::chrono::seconds(1);
        background_.spawn(run());
    }
    if (is_first || !may_have_changed || entries_.empty()) return;
    is_check_due_ = true;
    changed_.notify_all();
}

storage::KeptLog Trash::as_unexplained(const metadata::MetadataImage& image,
                                       const PartitionKey& key,
                                       const TopicPartition& name) const {
    Uuid id = key.topic_id;
    while (id.is_zero() || image.topic(id) ||
           TrashEntry(image, id).number(metadata::kTrashPurged) ||
           (id != key.topic_id && TrashEntry(image, id).deleted()) ||
           directory_of({id, key.index}) || arriving_.contains({id, key.index}))
        id = derived_id(id, name.topic);
    storage::KeptLog kept{name, id, KeepReason::unexplained, {}};
    log_.write(LogLevel::warning,
               fmt::format("the metadata does not explain the log {}-{} of topic id {}: setting it "
                           "aside as {}; see `ottla topic trash`",
                           name.topic, name.partition.value(), to_string(key.topic_id),
                           storage::kept_folder_name(kept)));
    return kept;
}

std::optional<std::string> Trash::directory_of(const PartitionKey& key,
                                               const Uuid& assigned) const {
    if (const auto [first, end] = arriving_.equal_range(key);
        first != end && directories_.contains(std::prev(end)->second.log_dir))
        return std::prev(end)->second.log_dir;
    std::optional<std::string> found;
    for (auto at = entries_.lower_bound({key, {}}); at != entries_.end() && at->first.first == key;
         ++at) {
        if (!found || directories_.at(at->first.second).directory_id == assigned)
            found = at->first.second;
    }
    return found;
}

bool Trash::claim(const PartitionKey& key) {
    if (!directory_of(key) && !arriving_.contains(key)) return false;
    claimed_.insert(key);
    return true;
}

void Trash::on_planned(const FileWork& work) {
    if (!work.keep_as) return;
    const bool is_deleted = work.keep_as->reason == KeepReason::deleted;
    arriving_.emplace(key_of(*work.keep_as),
                      Arrival{work.log_dir, is_deleted ? runtime_.now() : kNever});
}

void Trash::on_start(FileWork& work) {
    if (!work.restores) return;
    const auto found = entries_.find({work.key, work.log_dir});
    if (found == entries_.end() || found->second.is_being_removed) return;
    work.kept = std::move(found->second.log);
    entries_.erase(found);
}

void Trash::on_end(FileWork& work) {
    Instant planned_at{};
    if (work.keep_as)
        planned_at =
            arriving_.extract(arriving_.lower_bound(key_of(*work.keep_as))).mapped().planned_at;
    if (work.restores && !work.kept && !arriving_.contains(work.key)) release(work.key);
    if (work.kept) add(*std::exchange(work.kept, std::nullopt), planned_at);
    if (!std::exchange(is_check_due_, true)) changed_.notify_all();
}

TrashState Trash::state_of(const Entry& entry) const {
    const TrashEntry recorded(*image_, entry.log.topic_id);
    if (entry.is_being_removed || recorded.number(metadata::kTrashPurged))
        return TrashState::purging;
    if (entry.log.reason == KeepReason::unexplained) return TrashState::unexplained;
    return recorded.deleted() ? TrashState::deleted : TrashState::purging;
}

Task<std::vector<Trash::Key>> Trash::keys_of(Uuid topic) {
    std::vector<Key> keys;
    TimeSlice slice(runtime_);
    auto at = entries_.lower_bound({{topic, PartitionIndex{0}}, {}});
    while (at != entries_.end() && (topic.is_zero() || at->second.log.topic_id == topic)) {
        keys.push_back(at->first);
        if (slice.is_over()) co_await slice.yield();
        at = entries_.upper_bound(keys.back());
    }
    co_return keys;
}

std::optional<IdleLog> Trash::idle_log(const Key& key) const {
    const auto found = entries_.find(key);
    if (found == entries_.end() || claimed_.contains(key.first) || arriving_.contains(key.first) ||
        state_of(found->second) == TrashState::purging)
        return std::nullopt;
    const Entry& entry = found->second;
    return IdleLog{entry.log, entry.serial,
                   entry.details.transform([](const Details& one) { return one.log; }),
                   entry.details ? entry.details->record_bytes : 0};
}

void Trash::relocate(const Key& key, const std::string& target) {
    Entry moved = std::move(entries_.extract(key).mapped());
    moved.log.log_dir = target;
    if (moved.details) moved.details->log.directory = directories_.at(target).directory_id;
    entries_.try_emplace({key.first, target}, std::move(moved));
}

// Listing.

health::Tally Trash::unexplained() const {
    health::Tally tally;
    for (const auto& [key, entry] : entries_) {
        if (entry.log.reason == KeepReason::unexplained && !claimed_.contains(key.first))
            tally.add(entry.log.name.topic, entry.log.name.partition.value());
    }
    return tally;
}

Task<Status> Trash::read_details(Key key) {
    auto found = entries_.find(key);
    if (found == entries_.end() || (found->second.is_read && found->second.details))
        co_return Status();
    const auto content = co_await storage::read_kept_log(services_.ports.files, found->second.log);
    found = entries_.find(key);
    if (found == entries_.end()) co_return Status();
    found->second.is_read = true;
    found->second.details.reset();
    if (!content) {
        // The operator may have removed the folder by hand.
        if (content.error().code == ErrorCode::not_found &&
            found->second.log.reason == KeepReason::unexplained)
            entries_.erase(found);
        co_return Status();
    }
    const storage::FoundLog& log = content->log;
    found->second.details = Details{
        log.name.topic,
        content->since,
        {.partition = key.first.index.value(),
         .directory = directories_.at(key.second).directory_id,
         .bytes = static_cast<int64_t>(content->bytes),
         .last_epoch = log.epochs && !log.epochs->empty() ? log.epochs->back().epoch.value() : -1,
         .end_offset = log.end.value_or(kNoOffset).value(),
         .has_remote_part = log.tiered_start.has_value(),
         .is_complete = log.end.has_value() && !content->is_stub && !content->lacks_records},
        content->is_stub,
        content->record_bytes};
    co_return Status();
}

std::optional<broker::TrashListing::value_type> Trash::describe(
    const Uuid& id, const std::vector<std::string>& targets) const {
    const PartitionKey first{id, PartitionIndex{0}};
    const TrashEntry recorded(*image_, id);
    const std::optional<metadata::DeletedTopic> deleted = recorded.deleted();
    const std::vector<metadata::DeletedPartition> partitions = recorded.partitions();
    broker::TrashListing::value_type topic{.topic_id = id};
    const auto arriving = arriving_.lower_bound(first);
    topic.is_busy = arriving != arriving_.end() && arriving->first.topic_id == id;
    TrashState state = deleted ? TrashState::deleted : TrashState::purging;
    for (auto at = entries_.lower_bound({first, {}});
         at != entries_.end() && at->second.log.topic_id == id; ++at) {
        const Entry& entry = at->second;
        if (claimed_.contains(at->first.first)) continue;
        topic.name = entry.details ? entry.details->topic : entry.log.name.topic;
        const TrashState own = state_of(entry);
        state = std::min(state, own);
        // It has arrived during this listing.
        if (!entry.is_read) topic.is_busy = true;
        if (!entry.details || own == TrashState::purging) continue;
        ListedLog& log = topic.logs.emplace_back(entry.details->log);
        log.is_moving = mover_.should_move(at->first, targets);
        topic.since_ms = entry.details->since.value();
        topic.partitions = std::min(log.partition, metadata::kMaxTrashPartitions) + 1;
        const auto index = static_cast<size_t>(log.partition);
        if (deleted && (index >= partitions.size() ||
                        std::ranges::count(partitions[index].complete, services_.node.id) == 0))
            log.is_complete = false;
    }
    topic.state = std::to_underlying(state);
    if (deleted) {
        topic.name = deleted->name;
        topic.since_ms = deleted->deleted_at.value();
        topic.expires_ms = recorded.expires_at(services_.metadata.settings()).value();
        topic.partitions = deleted->partitions;
    }
    if (topic.name.empty() && !topic.is_busy) return std::nullopt;
    return topic;
}

Task<broker::TrashListing> Trash::list(Uuid held) {
    broker::TrashListing listing;
    if (!image_) co_return listing;
    std::set<Uuid> ids{held};
    if (held.is_zero()) {
        for (const auto& [key, arrival] : arriving_) ids.insert(ids.end(), key.topic_id);
    }
    const std::vector<Key> keys = co_await keys_of(held);
    if (held.is_zero()) {
        auto collect = [&keys, &ids, image = image_] {
            for (const Uuid& id : TrashEntry::all_ids(*image)) ids.insert(id);
            for (const Key& key : keys) ids.insert(key.first.topic_id);
            return true;
        };
        (void)co_await run_on_worker(runtime_, collect);
    } else if (!keys.empty()) {
        held_[held] = runtime_.now() + kHoldTime;
        // An undelete relies on what the files say now.
        for (const Key& key : keys) {
            if (const auto found = entries_.find(key); found != entries_.end())
                found->second.is_read = false;
        }
    }
    auto read = [this, &keys](size_t i) { return read_details(keys[i]); };
    (void)co_await fan_out(runtime_, keys.size(), kParallelFolders, read);
    TimeSlice slice(runtime_);
    const std::vector<std::string> targets = mover_.targets();
    for (const Uuid& id : ids) {
        if (auto topic = describe(id, targets)) listing.push_back(*std::move(topic));
        if (slice.is_over()) co_await slice.yield();
    }
    co_return listing;
}

// Removal.

Task<> Trash::run() {
    constexpr Duration kMinInterval = std::chrono::milliseconds(10);
    while (!background_.is_stopped()) {
        std::erase_if(held_, [this](const auto& one) { return one.second <= runtime_.now(); });
        if (std::exchange(is_check_due_, false) || next_check_ <= runtime_.now()) {
            next_check_ = kNever;
            std::vector<Key> keys = co_await keys_of({});
            co_await remove_all(std::move(keys), /*needs_space=*/false);
        }
        Duration interval = kMaxSpaceCheckInterval;
        for (const auto& [path, served] : directories_) {
            if (entries_.empty()) break;
            int64_t left = co_await headroom(path);
            if (left < 0) left = co_await make_space(path);
            const Duration until_pressed = std::chrono::milliseconds(left / kMaxBytesPerMs);
            if (left >= 0) interval = std::min(interval, until_pressed);
        }
        for (auto& [path, pending] : pending_space_) pending.end_removal();
        if (!entries_.empty()) mover_.check();
        size_.set(std::ssize(entries_));
        const Instant next =
            entries_.empty() ? kNever : std::min(next_check_, runtime_.now() + interval);
        if (!is_check_due_) (void)co_await background_.wait(changed_, next);
        // A check takes longer in a larger trash, so changes are collected for longer.
        const auto pause = std::chrono::microseconds(is_check_due_ ? 20 * entries_.size() : 0);
        (void)co_await background_.sleep_for(kMinInterval + std::min<Duration>(pause, interval));
    }
}

bool Trash::may_remove(const Key& key, bool needs_space) const {
    const auto found = entries_.find(key);
    if (found == entries_.end() || claimed_.contains(key.first) || arriving_.contains(key.first) ||
        background_.is_stopped())
        return false;
    const TrashState state = state_of(found->second);
    return state == TrashState::purging ||
           (needs_space && state == TrashState::deleted && !held_.contains(key.first.topic_id));
}

Task<Status> Trash::remove(Key key, bool needs_space) {
    if (!may_remove(key, needs_space)) co_return Status();
    (void)co_await read_details(key);
    (void)co_await measure(key.second);
    if (!may_remove(key, needs_space)) co_return Status();
    auto found = entries_.find(key);
    const TrashState state = state_of(found->second);
    const storage::KeptLog log = found->second.log;
    if (!std::exchange(found->second.is_being_removed, true) && found->second.details) {
        const ListedLog& listed = found->second.details->log;
        pending_space_[key.second].expect(listed.bytes, runtime_.now());
        // Its broker or its disk may have been away during the undelete.
        if (found->second.planned_at == Instant{} && image_->topic(log.topic_id))
            log_.write(LogLevel::warning,
                       fmt::format("trash: removing {} (log end offset {}), because its topic was "
                                   "undeleted without this copy",
                                   storage::kept_path(log), listed.end_offset));
    }
    if (state == TrashState::deleted) {
        const Result<bool> stays = co_await drop_local_records(log);
        found = entries_.find(key);
        if (stays == true && found != entries_.end())
            found->second = Entry{.log = log, .serial = ++last_serial_};
        if (stays == true) co_return Status();
    }
    storage::DirectorySync syncs(services_.ports.files, directories_.at(log.log_dir).sync_state);
    const Status removed = co_await storage::remove_kept_log(syncs, log);
    found = entries_.find(key);
    if (removed && found != entries_.end() && found->second.is_being_removed) entries_.erase(found);
    if (entries_.empty()) failed_removals_ = 0;
    if (!removed && next_check_ == kNever) {
        next_check_ = runtime_.now() + kRemovalBackoff.after(failed_removals_++, runtime_.random());
        log_.write(LogLevel::warning, fmt::format("trash: failed to remove {}, will retry: {}",
                                                  storage::kept_path(log), removed.error().detail));
    }
    co_return Status();
}

Task<Result<bool>> Trash::drop_local_records(storage::KeptLog log) {
    FileSystem& files = services_.ports.files;
    const PartitionKey key = key_of(log);
    const ShardIndex owner = broker::owner_of(key, services_.node.shard_count);
    broker::RemoteLogs* const remote = remote_logs_.at(owner.value());
    if (remote == nullptr || topic_override(TrashEntry(*image_, log.topic_id).topic_config(),
                                            topic_setting::kRemoteStorageEnable) != "true")
        co_return false;
    CO_TRY(const storage::KeptContent content, co_await storage::read_kept_log(files, log));
    const storage::FoundLog& local = content.log;
    if (!local.end || !local.epochs) co_return false;
    auto find = [&](Runtime&) {
        return remote->covered_end(key, local.log_start, *local.end, *local.epochs);
    };
    const Offset uploaded_end = co_await call_on(runtime_, owner, find);
    const storage::ServedDirectory& served = directories_.at(log.log_dir);
    storage::DirectorySync syncs(files, served.sync_state);
    co_return co_await storage::drop_local_records(syncs, log, served.directory_id, uploaded_end);
}

Task<> Trash::remove_all(std::vector<Key> keys, bool needs_space) {
    auto each = [&](size_t i) { return remove(keys[i], needs_space); };
    (void)co_await fan_out(runtime_, keys.size(), kParallelFolders, each);
}

Task<Result<DiskSpace>> Trash::measure(std::string log_dir) {
    CO_TRY(DiskSpace space, co_await services_.ports.files.space(log_dir));
    const int64_t pending = pending_space_[log_dir].observe(bounded(space.free), runtime_.now());
    space.free += static_cast<uint64_t>(pending);
    co_return space;
}

Instant Trash::oldest_arrival(const std::string& log_dir) const {
    Instant oldest = kNever;
    for (const auto& [key, arrival] : arriving_) {
        if (runtime_.now() - arrival.planned_at < kArrivalTimeout && arrival.log_dir == log_dir)
            oldest = std::min(oldest, arrival.planned_at);
    }
    return oldest;
}

Task<int64_t> Trash::headroom(std::string log_dir) {
    const Result<DiskSpace> space = co_await measure(log_dir);
    if (!space || space->size == 0) co_return INT64_MAX;
    const Settings& settings = services_.metadata.settings();
    const int64_t left = bounded(space->free) - min_free_bytes(settings, bounded(space->size));
    if (image_->brokers.size() < 2 || settings.text(setting::kOttlaBalancerMode) != "full")
        co_return left;
    const int64_t percent = 105 - settings.number(setting::kOttlaBalancerDiskMaxPercent);
    // The balancer leaves out the blocks that the file system reserves.
    uint64_t size = space->size;
    if (const ProcessStats* const stats = process_stats(runtime_)) {
        auto measure = [&] { return stats->reserved_disk_bytes(log_dir); };
        const uint64_t reserved = co_await run_on_worker(runtime_, measure);
        size -= std::min(size, reserved);
    }
    co_return std::min(left, bounded(space->free) - (bounded(size) / 100 * percent));
}

Task<int64_t> Trash::min_useful_bytes(std::string log_dir) {
    constexpr int64_t kMinBytes = 1 << 20U;
    const Result<DiskSpace> space = co_await services_.ports.files.space(log_dir);
    if (!space) co_return kMinBytes;
    const int64_t size = bounded(space->size);
    const bool is_critical =
        bounded(space->free) < critical_free_bytes(services_.metadata.settings(), size);
    co_return is_critical ? kMinBytes : std::max(kMinBytes, size / 1000);
}

Task<int64_t> Trash::make_space(std::string log_dir) {
    /// For the folder and the small files of a log.
    constexpr int64_t kBytesPerLog = 16 << 10U;
    struct Candidate {
        std::vector<Key> logs;
        int64_t bytes = 0;
    };
    const Instant arriving_since = oldest_arrival(log_dir);
    const std::vector<Key> keys = co_await keys_of({});
    // What has left the trash anyway goes first.
    co_await remove_all(keys, /*needs_space=*/false);
    auto read = [this, &keys](size_t i) { return read_details(keys[i]); };
    (void)co_await fan_out(runtime_, keys.size(), kParallelFolders, read);
    std::map<std::tuple<WallTime, std::string, Uuid>, Candidate> oldest_first;
    int64_t remaining = 0;
    TimeSlice slice(runtime_);
    for (const Key& key : keys) {
        if (slice.is_over()) co_await slice.yield();
        const Uuid& id = key.first.topic_id;
        const auto found = entries_.find(key);
        if (key.second != log_dir || found == entries_.end() || held_.contains(id) ||
            state_of(found->second) != TrashState::deleted ||
            found->second.planned_at > arriving_since)
            continue;
        const std::optional<Details>& details = found->second.details;
        const auto topic = TrashEntry(*image_, id).deleted();
        if (!topic || (details && details->is_stub)) continue;
        Candidate& candidate = oldest_first[{topic->deleted_at, topic->name, id}];
        candidate.logs.push_back(key);
        // One that cannot be read may have any size.
        const int64_t bytes = details ? details->log.bytes + kBytesPerLog : INT32_MAX;
        candidate.bytes += bytes;
        remaining += bytes;
    }
    const int64_t min_bytes = co_await min_useful_bytes(log_dir);
    for (const bool takes_small : {false, true}) {
        for (auto& [topic, candidate] : oldest_first) {
            if (slice.is_over()) co_await slice.yield();
            if ((candidate.bytes < min_bytes) != takes_small || remaining < min_bytes) continue;
            const int64_t left = co_await headroom(log_dir);
            if (left >= 0 || background_.is_stopped()) co_return left;
            log_.write(
                LogLevel::warning,
                fmt::format(
                    "trash: {} is short of space: removing {} log(s) of the deleted topic {} early",
                    log_dir, candidate.logs.size(), std::get<std::string>(topic)));
            remaining -= candidate.bytes;
            co_await remove_all(std::move(candidate.logs), /*needs_space=*/true);
        }
    }
    co_return co_await headroom(log_dir);
}

}  // namespace ottla::node
