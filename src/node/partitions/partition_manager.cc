// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/partition_manager.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/backoff.h"
#include "base/coordinator_topics.h"
#include "base/settings/logs.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "config/topic_config.h"
#include "metadata/balancer_state.h"
#include "metadata/changes.h"
#include "metadata/directory_ids.h"
#include "metadata/min_isr.h"
#include "metadata/trash.h"
#include "metadata/undelete.h"
#include "node/partitions/overridden_settings.h"
#include "node/partitions/tiered_topics.h"
#include "ottla/workers.h"
#include "replication/partition_metadata.h"

namespace ottla::node {
namespace {

/// Of a start, whose plans are carried out in pieces: they take memory.
constexpr size_t kPartitionsInPiece = 4096;
/// A start waits for so many logs that have a catalogue entry. The others are compared with their folders while it serves.
constexpr size_t kLogsComparedAtStart = 512;
/// Batches of file work that wait for a disk; more make the metadata wait too.
constexpr size_t kMostBatches = 1000;
/// After a larger change, a worker frees the old image.
constexpr size_t kMaxInlineChanges = 256;
constexpr size_t kNamesInLine = 10;

std::string some_of(const std::vector<std::string_view>& topics) {
    const auto shown = std::span(topics).first(std::min(topics.size(), kNamesInLine));
    const char* const more = shown.size() < topics.size() ? ", ..." : "";
    return fmt::format("{} topic(s): {}{}", topics.size(), fmt::join(shown, ", "), more);
}

FileWork work_on_found(FileWork::Kind kind, storage::FoundLog log) {
    FileWork work{kind, {log.topic_id, log.name.partition}, log.name, log.log_dir};
    work.found = std::move(log);
    return work;
}

bool adds_replica(const metadata::MetadataChanges& changes, BrokerId self) {
    const auto has_replica = [self](const metadata::TopicPtr& topic, PartitionIndex index) {
        const metadata::Partition* const partition = topic ? topic->partition(index) : nullptr;
        return partition != nullptr && std::ranges::count(partition->replicas, self) != 0;
    };
    return std::ranges::any_of(changes.topics, [&](const metadata::TopicChange& change) {
        return std::ranges::any_of(change.partitions, [&](PartitionIndex index) {
            return has_replica(change.after, index) && !has_replica(change.before, index);
        });
    });
}

/// For NameTurns. A log may leave the trash under another name than it came with.
TopicPartition name_in_trash(const FileWork& work) {
    return {"/" + to_string(work.keep_as ? work.keep_as->topic_id : work.key.topic_id),
            work.key.index};
}

}  // namespace

PartitionManager::PartitionManager(const broker::NodeFacts& facts,
                                   broker::Shard& control,
                                   Logger& log)
    : facts_(facts),
      effective_(std::make_shared<const metadata::EffectiveSettings>(facts.settings, facts.id)),
      control_(control),
      log_(log),
      inventory_(facts, log),
      behind_(control.runtime()),
      full_disks_(control.runtime(), control.services().ports.files, behind_),
      placement_(facts, log, full_disks_),
      trash_(control.services(), log),
      turn_ended_(control.runtime()) {}

void PartitionManager::found(const std::vector<storage::FoundLog>& logs,
                             std::vector<storage::FoundCopy> copies,
                             std::vector<storage::ServedDirectory> directories) {
    inventory_.add(logs, std::move(copies));
    placement_.add_directories(std::move(directories));
}

Task<Status> PartitionManager::load(metadata::ImagePtr image) {
    CO_TRY_STATUS(inventory_.refuse_tiered_logs(*image));
    take_settings(*image);
    take_brokers(*image);
    if (effective_->settings().text(setting::kOttlaDurability) == "relaxed") {
        log_.write(
            LogLevel::warning,
            "ottla.durability=relaxed: records are acknowledged before they are synced to disk and "
            "can be lost in a power failure");
    }
    std::vector<std::string> topics;
    for (const auto& [name, topic] : image->topics) topics.push_back(name);
    warn_of_topics(*image, topics);
    co_await find_full_disks();
    Plan plan;
    TimeSlice slice(control_.runtime());
    co_await plan_obsolete(*image, plan, slice);
    work_behind(std::exchange(plan, {}).removals);
    for (const auto& [name, topic] : image->topics) {
        co_await plan_topic(*image, *topic, plan, slice);
        if (plan.planned >= kPartitionsInPiece) co_await open_now(std::exchange(plan, {}), image);
    }
    co_await open_now(std::move(plan), image);
    co_await publish(image);
    trash_.follow(std::move(image), true);
    co_return Status();
}

Task<Status> PartitionManager::apply(metadata::ImagePtr image, metadata::MetadataChanges changes) {
    while (turns_.batches() >= kMostBatches) (void)co_await turn_ended_.wait();
    const bool all = effective_->are_touched_by(changes.configs) &&
                     !(image_ && metadata::only_moves_differ(*image_, *image, facts_.id));
    if (all) take_settings(*image);
    take_brokers(*image);
    if (adds_replica(changes, facts_.id)) co_await find_full_disks();
    Plan plan;
    TimeSlice slice(control_.runtime());
    // All of them first: a topic that was made anew needs the names of the old one.
    co_await plan_obsolete(*image, plan, slice);
    for (const metadata::TopicChange& change : changes.topics) {
        if (slice.is_over()) co_await slice.yield();
        plan_removals(*image, change, plan);
    }
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.after) continue;
        for (const PartitionIndex index : change.partitions) {
            if (slice.is_over()) co_await slice.yield();
            plan_partition(*image, *change.after, index, plan);
        }
    }
    if (all) {
        for (const auto& [name, topic] : image->topics) {
            co_await plan_topic(*image, *topic, plan, slice);
        }
    }
    std::vector<std::string> configured;
    for (const metadata::ConfigResource& resource : changes.configs) {
        if (resource.type != metadata::ResourceType::topic) continue;
        const metadata::TopicPtr topic = image->topic(resource.name);
        if (!topic) continue;
        configured.push_back(resource.name);
        if (!all) co_await plan_topic(*image, *topic, plan, slice);
    }
    warn_of_topics(*image, configured);
    std::set<std::string> deleted;
    std::set<std::string> made_anew;
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.before || change.after) continue;
        auto& names = image->topic(change.before->name) ? made_anew : deleted;
        names.insert(change.before->name);
    }
    co_await change_roles_of(plan, image);
    trash_.follow(image, !changes.configs.empty());
    work_behind(std::move(plan.removals));
    work_behind(std::move(plan.openings));
    // Before anybody can commit to the new topic of a name, after the last commit to an old one.
    co_await forget_topics(std::move(made_anew));
    metadata::ImagePtr replaced = image_;
    co_await publish(std::move(image));
    co_await forget_topics(std::move(deleted));
    const size_t max_inline = facts_.faults.small_metadata_batches ? 0 : kMaxInlineChanges;
    if (replaced && metadata::replaced_entries(*replaced, *image_, changes) > max_inline)
        destroy_on_worker(control_.runtime(), behind_, std::move(replaced), std::move(changes));
    co_return Status();
}

void PartitionManager::take_settings(const metadata::MetadataImage& image) {
    auto next = std::make_shared<const metadata::EffectiveSettings>(effective_->at(image));
    for (const std::string& why : next->ignored()) {
        const auto& said = effective_->ignored();
        if (std::ranges::find(said, why) != said.end()) continue;
        log_.write(LogLevel::warning, "ignoring a dynamic config: " + why);
    }
    if (!next->without_effect().empty() && next->without_effect() != effective_->without_effect()) {
        log_.write(LogLevel::warning,
                   fmt::format("these dynamic configs have no effect in this version: {}",
                               fmt::join(next->without_effect(), ", ")));
    }
    const auto logged = std::exchange(overridden_, overridden_settings(*next, image));
    for (const std::string& sentence : overridden_) {
        if (!logged.contains(sentence)) log_.write(LogLevel::warning, sentence);
    }
    effective_ = std::move(next);
}

void PartitionManager::take_brokers(const metadata::MetadataImage& image) {
    if (image_ && image_->brokers.is_same(image.brokers) &&
        active_->slow_disks == metadata::SlowDisks(image))
        return;
    active_ = replication::active_brokers(image);
}

void PartitionManager::warn_of_topics(const metadata::MetadataImage& image,
                                      std::span<const std::string> topics) const {
    std::vector<std::string_view> relaxed;
    std::vector<std::string_view> tiered;
    for (const std::string& topic : topics) {
        const auto& own = image.config(metadata::ResourceType::topic, topic);
        if (broker::is_relaxed(own)) relaxed.emplace_back(topic);
        if (facts_.is_broker && facts_.object_stores.empty() && is_tiered(image, topic))
            tiered.emplace_back(topic);
    }
    if (!relaxed.empty()) {
        log_.write(
            LogLevel::warning,
            fmt::format("flush.messages=9223372036854775807: records are acknowledged before they "
                        "are synced to disk and can be lost in a power failure, for {}",
                        some_of(relaxed)));
    }
    if (!tiered.empty()) {
        log_.write(
            LogLevel::warning,
            fmt::format(
                "remote.storage.enable=true is set for {}, but ottla.remote.storage is not: "
                "this broker accepts no new replicas of them, and cannot restart while it has one",
                some_of(tiered)));
    }
}

Task<> PartitionManager::recreate(std::map<broker::PartitionKey, Recreation> logs) {
    Plan plan;
    for (const auto& [key, how] : logs) {
        const metadata::Partition* const partition = partition_in(*image_, key);
        if (partition == nullptr || partition->leader_epoch != how.epoch) continue;
        const metadata::TopicPtr topic = image_->topic(key.topic_id);
        std::optional<storage::KeptLog> keep_as;
        if (how.keeps_old && !facts_.faults.planted("delete-diverged-log"))
            keep_as = trash_.as_unexplained(*image_, key, {topic->name, key.index});
        plan_removal(*topic, key.index,
                     {ErrorCode::not_leader_or_follower,
                      "this replica is being deleted and replicated again"},
                     plan, std::move(keep_as));
        plan_partition(*image_, *topic, key.index, plan);
    }
    co_await change_roles_of(plan, image_);
    work_behind(std::move(plan.removals));
    work_behind(std::move(plan.openings));
}

Task<> PartitionManager::find_full_disks() {
    return placement_.find_full_disks(
        effective_->settings().number(setting::kOttlaDiskReserveBytes));
}

Task<> PartitionManager::plan_obsolete(const metadata::MetadataImage& image,
                                       Plan& plan,
                                       TimeSlice& slice) {
    using Fate = ObsoleteLog::Fate;
    std::vector<ObsoleteLog> logs = co_await inventory_.take_obsolete(image, slice);
    for (auto& [log, fate] : logs) {
        if (slice.is_over()) co_await slice.yield();
        FileWork work = work_on_found(FileWork::Kind::discard, std::move(log));
        if (fate == Fate::unexplained) {
            work.keep_as = trash_.as_unexplained(image, work.key, work.name);
            unexplained_.emplace(work.log_dir, work.name);
        } else if (fate == Fate::trash) {
            work.keep_as = {work.name, work.key.topic_id, storage::KeepReason::deleted};
        } else if (fate == Fate::rename) {
            work.keep_as = {work.name, work.key.topic_id, storage::KeepReason::unexplained};
        }
        add_removal(std::move(work), plan);
    }
}

void PartitionManager::plan_removals(const metadata::MetadataImage& image,
                                     const metadata::TopicChange& change,
                                     Plan& plan) {
    const metadata::Topic& topic = change.after ? *change.after : *change.before;
    const Error why = change.after
                          ? Error{ErrorCode::not_leader_or_follower,
                                  "this broker is no longer a replica of the partition"}
                          : Error{ErrorCode::unknown_topic_or_partition, "the topic was deleted"};
    const bool is_kept = !change.after && metadata::is_live_or_in_trash(image, topic.id);
    for (const PartitionIndex index : change.partitions) {
        const metadata::Partition* now = change.after ? change.after->partition(index) : nullptr;
        if (now != nullptr && now->has_replica(facts_.id)) continue;
        std::optional<storage::KeptLog> keep_as;
        if (is_kept) keep_as = {{topic.name, index}, topic.id, storage::KeepReason::deleted};
        plan_removal(topic, index, why, plan, std::move(keep_as));
        if (!image.topic(topic.id)) placement_.forget({topic.id, index});
    }
}

void PartitionManager::plan_removal(const metadata::Topic& topic,
                                    PartitionIndex index,
                                    Error why,
                                    Plan& plan,
                                    std::optional<storage::KeptLog> keep_as) {
    const broker::PartitionKey key{topic.id, index};
    withdrawing_.erase(key);
    std::optional<std::string> log_dir = placement_.remove(key);
    if (!log_dir) return;
    trash_.release(key);
    RoleChange role;
    role.key = key;
    role.gone = std::move(why);
    FileWork files;
    files.kind = FileWork::Kind::remove;
    files.key = key;
    files.name = {topic.name, index};
    files.log_dir = *std::move(log_dir);
    files.keep_as = std::move(keep_as);
    plan.roles[broker::owner_of(key, facts_.shard_count)].push_back(std::move(role));
    add_removal(std::move(files), plan);
}

void PartitionManager::add_removal(FileWork work, Plan& plan) {
    trash_.on_planned(work);
    plan.names_in_use.insert(placement_.folder_of(work.name));
    plan.removals[broker::owner_of(work.key, facts_.shard_count)].push_back(std::move(work));
}

Task<> PartitionManager::plan_topic(const metadata::MetadataImage& image,
                                    const metadata::Topic& topic,
                                    Plan& plan,
                                    TimeSlice& slice) {
    for (const auto& [index, partition] : topic.partitions) {
        if (slice.is_over()) co_await slice.yield();
        plan_partition(image, topic, index, plan);
    }
}

void PartitionManager::plan_partition(const metadata::MetadataImage& image,
                                      const metadata::Topic& topic,
                                      PartitionIndex index,
                                      Plan& plan) {
    const metadata::Partition* partition = topic.partition(index);
    if (partition == nullptr || !partition->has_replica(facts_.id)) return;
    ++plan.planned;
    RoleChange role;
    role.key = {topic.id, index};
    role.name = {topic.name, index};
    role.leadership = replication::leadership_of(*partition, active_);
    const TopicOverrides& overrides = image.config(metadata::ResourceType::topic, topic.name);
    if (std::exchange(plan.last_overrides, &overrides) != &overrides)
        plan.last_config = broker::partition_config(effective_->settings(), overrides);
    role.config = plan.last_config;
    if (!partition->adding_replicas.empty() && !facts_.faults.planted("wait-for-adding-replicas"))
        role.config.min_in_sync = metadata::effective_min_isr(*partition, role.config.min_in_sync);
    // Kafka's controller accepts the setting for them, and its brokers ignore it.
    if (find_system_topic(topic.name) != nullptr) role.config.log.tiering = {};
    broker::set_throttles(role.config, overrides, index, facts_.id);
    role.config.rules.max_decompressed_bytes =
        std::clamp(role.config.rules.max_message_bytes, facts_.memory.decompressed_bytes,
                   facts_.memory.max_decompressed_bytes);
    if (partition->leader_epoch.value() >= metadata::kUndeleteEpochGap) {
        const auto epoch = metadata::TrashEntry(image, topic.id).number(metadata::kTrashRestored);
        role.undelete_epoch = LeaderEpoch{static_cast<int32_t>(epoch.value_or(-1))};
    }
    // Its copy could not be restored, and may be replaced now that nothing counts on it.
    if (withdrawing_.contains(role.key) &&
        !metadata::must_withdraw({image, topic.id}, *partition, facts_.id)) {
        plan_removal(topic, index,
                     {ErrorCode::not_leader_or_follower, "this replica is being replicated again"},
                     plan);
    }
    if (!placement_.is_hosted(role.key)) {
        if (!plan_log(image, *partition, role, plan)) return;
    } else if (image_) {
        placement_.note_unassigned(*image_, *partition, role.key);
    }
    plan.roles[broker::owner_of(role.key, facts_.shard_count)].push_back(std::move(role));
}

bool PartitionManager::plan_log(const metadata::MetadataImage& image,
                                const metadata::Partition& partition,
                                RoleChange& role,
                                Plan& plan) {
    FileWork files;
    files.key = role.key;
    files.name = role.name;
    inventory_.claim_log(files);
    files.is_sole_copy = partition.replicas.size() == 1;
    files.undelete_epoch = role.undelete_epoch;
    files.is_in_sync =
        partition.in_isr(facts_.id) || std::ranges::count(partition.eligible, facts_.id) != 0;
    files.restores = !files.found && trash_.claim(files.key);
    if (auto kept_in = trash_.directory_of(files.key, partition.directory_of(facts_.id)))
        placement_.prefer(files.key, *std::move(kept_in));
    if (!image_ && placement_.place_offline(partition, files, inventory_, role)) return true;
    files.is_unverified = !files.found && role.undelete_epoch != kNoLeaderEpoch &&
                          metadata::must_withdraw({image, role.key.topic_id}, partition, facts_.id);
    if (files.is_unverified && !files.restores && !facts_.faults.planted("lead-without-kept-log")) {
        withdrawing_.insert(role.key);
        return false;
    }
    withdrawing_.erase(role.key);
    files.log_dir = placement_.place(image, partition, files, inventory_, role);
    role.is_tiered = facts_.object_stores.empty() && is_tiered(image, role.name.topic);
    if (placement_.has_failed_at_startup(files.log_dir))
        role.is_offline = role.must_report_offline = true;
    if (role.is_tiered || role.is_offline) return true;
    inventory_.take_copies(files);
    // A repair that recreates a log brings it online itself, once it has caught up. Before that, its leader would
    // add it to the ISR for the end of the old log.
    if (!image_ || partition.directory_of(facts_.id) != metadata::kLostDirectory)
        placement_.note_misplaced(partition, files);
    const TopicPartition folder = placement_.folder_of(files.name);
    const bool is_free = turns_.is_free(folder) && !plan.names_in_use.contains(folder) &&
                         !blocked_.contains({files.log_dir, folder});
    if (is_free && !files.found && !files.restores && files.copies.empty()) {
        role.new_log_in = files.log_dir;
        return true;
    }
    plan.openings[broker::owner_of(files.key, facts_.shard_count)].push_back(std::move(files));
    return true;
}

Task<> PartitionManager::change_roles_of(Plan& plan, metadata::ImagePtr image) {
    std::vector<Task<Status>> calls;
    for (auto& [owner, roles] : plan.roles) {
        auto on_owner = [held = std::move(roles), image](broker::Shard& there) mutable {
            there.partitions().replica_events().prepare_roles(*image);
            return change_roles(there, std::move(held));
        };
        calls.push_back(control_.on(owner, std::move(on_owner)));
    }
    auto all = when_all(control_.runtime(), std::move(calls));
    (void)co_await std::move(all);
}

/// Of a start: what needs the trash or another log's name comes later, since nothing is renamed
/// before the journals begin.
Task<> PartitionManager::open_now(Plan plan, metadata::ImagePtr image) {
    co_await change_roles_of(plan, image);
    FilesByShard later;
    std::vector<Task<std::vector<FileWork>>> calls;
    for (auto& [owner, works] : plan.openings) {
        for (FileWork& work : works) {
            // A log without an entry may take minutes to scan, in which this broker should not lead.
            const bool is_quick =
                work.found && work.found->entry && !find_system_topic(work.name.topic);
            work.is_deferred = is_quick && ++compared_logs_ > kLogsComparedAtStart;
        }
        const auto waits = std::ranges::partition(works, [this](const FileWork& work) {
            if (work.is_deferred) return false;
            if (work.found) return true;
            const TopicPartition folder = placement_.folder_of(work.name);
            return !work.restores && turns_.is_free(folder) &&
                   !blocked_.contains({work.log_dir, folder});
        });
        if (!waits.empty()) {
            later[owner].assign(std::make_move_iterator(waits.begin()),
                                std::make_move_iterator(waits.end()));
            works.erase(waits.begin(), waits.end());
        }
        calls.push_back(work_on(owner, std::move(works)));
    }
    auto all = when_all(control_.runtime(), std::move(calls));
    std::vector<std::vector<FileWork>> left = co_await std::move(all);
    for (std::vector<FileWork>& lacking : left) {
        for (FileWork& work : lacking) {
            later[broker::owner_of(work.key, facts_.shard_count)].push_back(std::move(work));
        }
    }
    work_behind(std::move(later));
}

Task<std::vector<FileWork>> PartitionManager::work_on(ShardIndex owner,
                                                      std::vector<FileWork> works) {
    auto on_owner = [held = std::move(works)](broker::Shard& there) mutable {
        return work_on_files(there, std::move(held));
    };
    auto working = control_.on(owner, std::move(on_owner));
    co_return co_await std::move(working);
}

void PartitionManager::work_behind(FilesByShard works) {
    for (auto& [owner, some] : works) {
        std::vector<TopicPartition> names;
        for (const FileWork& work : some) {
            names.push_back(placement_.folder_of(work.name));
            if (work.keep_as || work.restores) names.push_back(name_in_trash(work));
        }
        const NameTurns::Ticket ticket = turns_.join(std::move(names));
        control_.runtime().spawn(work_in_turn(owner, std::move(some), ticket));
    }
}

void PartitionManager::open_unclaimed() {
    FilesByShard works;
    for (storage::FoundLog& log : inventory_.take_unambiguous()) {
        FileWork work = work_on_found(FileWork::Kind::open, std::move(log));
        works[broker::owner_of(work.key, facts_.shard_count)].push_back(std::move(work));
    }
    work_behind(std::move(works));
}

Task<> PartitionManager::work_in_turn(ShardIndex owner,
                                      std::vector<FileWork> works,
                                      NameTurns::Ticket ticket) {
    const Gate::Pass inside = behind_.enter();
    while (!turns_.may_begin(ticket)) (void)co_await turn_ended_.wait();
    TimeSlice slice(control_.runtime());
    for (FileWork& work : works) {
        if (slice.is_over()) co_await slice.yield();
        work.is_blocked = blocked_.contains({work.log_dir, placement_.folder_of(work.name)});
        trash_.on_start(work);
    }
    works = co_await work_on(owner, std::move(works));
    for (FileWork& work : works) {
        if (slice.is_over()) co_await slice.yield();
        if (work.is_blocked) blocked_.emplace(work.log_dir, placement_.folder_of(work.name));
        if (work.restores && work.is_unusable && image_ && placement_.is_hosted(work.key)) {
            const metadata::Partition* const partition = partition_in(*image_, work.key);
            if (partition != nullptr &&
                metadata::must_withdraw({*image_, work.key.topic_id}, *partition, facts_.id))
                withdrawing_.insert(work.key);
        }
        if (work.keep_as && work.kept) unexplained_.erase({work.log_dir, work.name});
        trash_.on_end(work);
    }
    std::erase_if(works, [](const FileWork& work) { return !work.lacks_space; });
    turns_.leave(ticket);
    turn_ended_.notify_all();
    if (works.empty() || is_closing_) co_return;
    // Without their names: deletions that make space go first.
    const Duration pause =
        kBackgroundBackoff.after(works.front().pauses, control_.runtime().random());
    for (FileWork& work : works) ++work.pauses;
    (void)co_await control_.runtime().sleep_for(pause);
    FilesByShard again;
    again.emplace(owner, std::move(works));
    if (!is_closing_) work_behind(std::move(again));
}

Task<> PartitionManager::publish(metadata::ImagePtr image) {
    image_ = image;
    for (uint32_t index = 0; index < control_.router().count_with_control(); ++index) {
        auto show = [image, effective = effective_](broker::Shard& there) {
            return there.show(image, effective);
        };
        auto showing = control_.on(ShardIndex{index}, std::move(show));
        (void)co_await std::move(showing);
    }
}

Task<> PartitionManager::forget_topics(std::set<std::string> names) {
    for (uint32_t index = 0; index < facts_.shard_count && !names.empty(); ++index) {
        auto work = [names](broker::Shard& there) { return there.topics_deleted(names); };
        auto telling = control_.on(ShardIndex{index}, std::move(work));
        (void)co_await std::move(telling);
    }
}

Task<> PartitionManager::resign() {
    for (uint32_t index = 0; index < facts_.shard_count; ++index) {
        auto work = [](broker::Shard& there) { return resign_replicated(there); };
        (void)co_await control_.on(ShardIndex{index}, std::move(work));
    }
}

/// A clean stop writes checkpoints and indexes of open logs only, so a node that stops before it has joined opens them.
Task<> PartitionManager::close() {
    is_closing_ = true;
    if (image_ == nullptr) open_unclaimed();
    co_await trash_.close();
    while (turns_.batches() != 0) (void)co_await turn_ended_.wait();
    co_await behind_.close();
}

}  // namespace ottla::node
