// SPDX-License-Identifier: Apache-2.0
#include "app/restore/later_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "base/uuid.h"
#include "metadata/effective_settings.h"
#include "ottla/fan_out.h"
#include "remote/backup/log_tail.h"
#include "remote/format/metadata_events.h"

namespace ottla::app::restore {

namespace {

using StoredKind = remote::PartitionBackup::Kind;
using RecordSource = remote::PartitionEvidence::Source;
using TopicType = remote::Coverage::Topic;

/// Its records can be appended to another backup's.
bool has_batches(const remote::PartitionBackup& backup) {
    return (backup.tail || backup.kind == StoredKind::batches) &&
           backup.records_end() > backup.log_start;
}

/// With the default cleanup.policy, which may have been in the brokers' files.
Settings settings_at(const RestorePlan& plan) {
    RestorePlan copy{.image = plan.image};
    (void)copy.configure(metadata::ResourceType::broker, "", plan.retention);
    return old_settings(copy);
}

RecordSource source_of(const RestoredPartition& partition) {
    if (partition.is_copy()) return RecordSource::copy;
    if (partition.head.tail) return RecordSource::tail;
    return partition.segments.empty() ? RecordSource::none : RecordSource::segments;
}

/// The first upload of a backup that was never complete.
WallTime began_at(const remote::PartitionBackup& backup) {
    WallTime first = backup.written;
    backup.for_each_extent([&first](const remote::Extent& extent) {
        if (const auto name = remote::backup_name(extent.key)) first = std::min(first, name->time);
    });
    return first;
}

/// `later` has been read like a partition of a point.
void append_records(RestoredPartition& partition,
                    RestoredPartition later,
                    const StoreIndex& index) {
    remote::PartitionBackup& head = partition.head;
    const remote::PartitionBackup& next = later.head;
    const Offset from = later.is_copy() ? next.log_start : next.end;
    if (from > partition.end() && from > next.log_start) {
        partition.missing = fmt::format("the segments below offset {} are missing", from.value());
        return;
    }
    std::vector<remote::Extent> extents = later.is_copy() ? next.extents : later.records;
    const auto is_missing = [&index](const remote::Extent& one) { return !index.has(one); };
    const bool is_whole = later.damage.empty() && std::ranges::none_of(extents, is_missing);
    // The records after the last object that exists are no longer in the store.
    while (!extents.empty() && is_missing(extents.back())) extents.pop_back();
    std::erase_if(extents, [&](const remote::Extent& one) { return one.end <= partition.end(); });
    if (!is_whole && extents.empty()) return;
    if (const auto first = std::ranges::find_if(extents, is_missing); first != extents.end())
        later.damage = first->key + " is missing or cut off";
    if (!later.damage.empty()) partition.missing = later.damage;
    std::erase_if(extents, is_missing);
    if (from > partition.end()) partition.gaps.emplace_back(partition.end(), from);
    if (partition.end() == head.log_start && from > head.end) {
        head.log_start = head.end = from;
    } else if (from > partition.end()) {
        partition.add_damage(fmt::format("offsets {} to {} were deleted before their backup",
                                         partition.end().value(), from.value() - 1));
    }
    if (is_whole && !partition.was_compacted && next.tail && next.end <= head.end) {
        head.tail = next.tail;
        remote::trim_tail(*head.tail, head.end);
        partition.records = std::move(later.records);
        std::erase_if(partition.records, [&head](const auto& one) { return one.end <= head.end; });
        partition.is_joined = false;
        partition.missing.clear();
    } else {
        head.tail = {.start = head.end,
                     .end = is_whole ? next.records_end() : extents.back().end,
                     .last_epoch = next.tail ? next.tail->last_epoch : next.last_epoch,
                     .complete_at = is_whole ? remote::complete_at(next) : partition.as_of()};
        partition.records.insert(partition.records.end(), extents.begin(), extents.end());
        partition.is_joined = true;
    }
    head.written = std::max(head.written, next.written);
}

/// An empty log starts at its first later segment. Names the later records before that, which only tails have.
std::string skipped_records(const RestoredPartition& partition,
                            const std::vector<remote::LaterBackups::Link>& links) {
    const Offset point_end = partition.stored ? partition.stored->records_end() : Offset{0};
    const Offset start = partition.head.log_start;
    for (const auto& [backup, is_whole] : links) {
        const Offset first = std::max(point_end, backup->end);
        if (backup->tail && first < std::min(backup->records_end(), start))
            return fmt::format("offsets {} to {} lie before a gap", first.value(),
                               start.value() - 1);
    }
    return {};
}

Task<Status> append_links(PointReader& points,
                          RestoredPartition& partition,
                          std::vector<remote::LaterBackups::Link> links) {
    std::string skipped = skipped_records(partition, links);
    for (const auto& [backup, is_whole] : links) {
        // Also if its records were deleted since.
        if (backup->records_end() == partition.end()) {
            if (auto& tail = partition.head.tail)
                tail->complete_at = std::max(tail->complete_at, remote::complete_at(*backup));
            if (remote::has_backlog(*backup))
                partition.head.written = std::max(partition.head.written, backup->written);
        }
        if (!has_batches(*backup) || backup->records_end() <= partition.end()) continue;
        RestoredPartition later;
        later.head = *backup;
        if (later.head.tail) CO_TRY_STATUS(co_await points.read_tail(later));
        append_records(partition, std::move(later), points.index());
    }
    if (partition.missing.empty()) partition.missing = std::move(skipped);
    if (!partition.missing.empty()) partition.add_damage(partition.missing);
    co_return Status();
}

/// Replaces the finding of later records by one for each range that the store has.
void split_at_gaps(const std::vector<remote::LaterBackups::Link>& links,
                   std::vector<remote::BackupFinding>& findings) {
    const auto found = std::ranges::find(findings, remote::BackupFinding::Kind::later_records,
                                         &remote::BackupFinding::kind);
    if (found == findings.end()) return;
    remote::BackupFinding range = *found;
    findings.erase(found);
    range.end = range.from;
    for (const auto& [backup, is_whole] : links) {
        if (backup->records_end() <= std::max(range.end, backup->log_start)) continue;
        range.from = std::max(range.end, backup->log_start);
        range.end = backup->records_end();
        findings.push_back(range);
    }
}

/// Until a confirmation is due, the store cannot tell an idle leader from one that is cut off.
class SilentLeaders {
public:
    explicit SilentLeaders(const Settings& settings) {
        const int64_t interval = remote::backup_interval_ms(settings);
        max_upload_ms_ = interval + std::clamp<int64_t>(interval / 2, 4'000, 10'000);
    }

    /// `reported`: the partition's last backup. `found`: its other findings.
    /// `leader_epoch`: the partition's in the point's metadata.
    void add(const remote::PartitionEvidence& partition,
             const remote::PartitionBackup& reported,
             const std::vector<remote::BackupFinding>& found,
             LeaderEpoch leader_epoch) {
        WallTime& last = last_reports_.try_emplace(reported.writer, kNoTimestamp).first->second;
        last = std::max({last, reported.written, remote::complete_at(reported)});
        if (!found.empty() || partition.confirmation_due == kNoTimestamp ||
            partition.as_of == kNoTimestamp || partition.coverage.topic == TopicType::state ||
            partition.coverage.topic == TopicType::rebuilt)
            return;
        const int64_t age_ms = partition.expected.value() - partition.as_of.value();
        if (age_ms <= max_upload_ms_) return;
        candidates_.push_back({{.kind = remote::BackupFinding::Kind::lagging,
                                .subject = partition.topic,
                                .partition = partition.index,
                                .from = partition.end,
                                .end = partition.end,
                                .since = partition.as_of,
                                .age_ms = age_ms},
                               reported.writer,
                               partition.expected,
                               reported.leader_epoch < leader_epoch});
    }

    /// A broker's report has the backlog of every partition that it still leads.
    void append_to(std::vector<remote::BackupFinding>& findings) const {
        for (const auto& [finding, writer, expected, has_new_leader] : candidates_) {
            if (has_new_leader ||
                expected.value() - last_reports_.at(writer).value() > max_upload_ms_)
                findings.push_back(finding);
        }
    }

private:
    struct Candidate {
        remote::BackupFinding finding;
        uint64_t writer = 0;
        WallTime expected;
        bool has_new_leader = false;
    };

    int64_t max_upload_ms_ = 0;
    /// By writer.
    std::map<uint64_t, WallTime> last_reports_;
    std::vector<Candidate> candidates_;
};

}  // namespace

Result<std::string> add_partitions(RestorePlan& plan, const remote::RemotePartition& name) {
    metadata::MetadataDelta delta(plan.image);
    const metadata::TopicPtr known = plan.image.topic(name.topic_id);
    std::string topic = known ? known->name : name.topic;
    constexpr size_t kMaxStemLength = 200;
    if (!known && plan.image.topic(topic))
        topic = fmt::format("{}-{}", topic.substr(0, kMaxStemLength), to_string(name.topic_id));
    if (!known) {
        TRY_STATUS(delta.replay(protocol::TopicRecord{topic, name.topic_id}));
        plan.added_topics[name.topic_id].old_name = name.topic;
    }
    const auto& replicas =
        plan.image
            .partition(known ? std::string_view(topic) : remote::kMetadataTopic, PartitionIndex{0})
            ->replicas;
    std::vector<RestoredPartition> added;
    for (auto index = static_cast<int32_t>(known ? known->partitions.size() : 0);
         index <= name.index.value(); ++index) {
        protocol::PartitionRecord record;
        record.topic_id = name.topic_id;
        record.partition_id = index;
        record.leader_epoch = record.partition_epoch = 0;
        for (const BrokerId broker : replicas) record.replicas.push_back(broker.value());
        TRY_STATUS(delta.replay(record));
        added.emplace_back().name = {topic, name.topic_id, PartitionIndex{index}};
        added.back().is_added = true;
    }
    plan.image = delta.after();
    if (added.empty()) return topic;
    const auto at =
        std::ranges::lower_bound(plan.partitions, added.front().name, {}, &RestoredPartition::name);
    plan.partitions.insert(at, added.begin(), added.end());
    return topic;
}

void LaterRecords::add(const ReadPoint& later, const StoreIndex& index) {
    // The objects of a topic in the trash may be gone.
    remote::PartitionBackups live = later.point.partitions;
    if (later.plan)
        std::erase_if(live,
                      [&](const auto& one) { return !later.plan->image.topic(one.first.first); });
    std::set<remote::PartitionId> damaged;
    for (const auto& entry : live) {
        entry.second->for_each_extent([&](const remote::Extent& extent) {
            if (!index.has(extent)) damaged.insert(entry.first);
        });
    }
    backups_.add(later.point.name.generation, live, damaged);
    if (!later.plan || later.plan->metadata_key == metadata_key_) return;
    metadata_key_ = later.plan->metadata_key;
    const metadata::MetadataImage& image = later.plan->image;
    const Settings settings = settings_at(*later.plan);
    for (const auto& [name, topic] : image.topics) {
        const remote::Coverage coverage = remote::coverage_of(image, settings, name);
        if (coverage.topic == TopicType::compacted) compacted_.insert(topic->id);
        const auto partitions = static_cast<int32_t>(topic->partitions.size());
        if (const auto known = topics_.find(topic->id); known != topics_.end()) {
            // A restore in between may have given up partitions.
            known->second.partitions = std::max(known->second.partitions, partitions);
            continue;
        }
        topics_[topic->id] = {name,
                              partitions,
                              image.config(metadata::ResourceType::topic, name),
                              coverage,
                              later.plan->point.time,
                              image.acls};
    }
}

remote::LaterBackups::Continuation LaterRecords::after(const RestorePlan& plan,
                                                       const RestoredPartition& partition) const {
    return backups_.after(partition.id(), plan.point.generation, partition.stored.get());
}

std::vector<remote::PartitionEvidence> LaterRecords::later_partitions(
    const RestorePlan& plan) const {
    std::vector<remote::PartitionEvidence> found;
    for (const auto& [id, topic] : topics_) {
        const metadata::TopicPtr known = plan.image.topic(id);
        for (auto index = static_cast<int32_t>(known ? known->partitions.size() : 0);
             index < topic.partitions; ++index) {
            const auto later = backups_.after({id, PartitionIndex{index}}, 0, nullptr);
            if (later.links.empty()) continue;
            const bool is_copy = later.links.back().backup->kind == StoredKind::batches &&
                                 topic.coverage.topic != TopicType::tiered;
            found.push_back({.topic = topic.name,
                             .topic_id = id,
                             .index = PartitionIndex{index},
                             .coverage = topic.coverage,
                             .source = is_copy ? RecordSource::copy : RecordSource::tail,
                             .is_later = true,
                             .later = later.ends});
        }
    }
    return found;
}

Status LaterRecords::prepare(RestorePlan& plan, Attach attach) const {
    for (const remote::PartitionEvidence& later : attach == Attach::all
                                                      ? later_partitions(plan)
                                                      : std::vector<remote::PartitionEvidence>()) {
        const Topic& topic = topics_.at(later.topic_id);
        if (later.source == RecordSource::copy || later.later.end == Offset{0} ||
            topic.coverage.topic == TopicType::rebuilt)
            continue;
        const bool is_new = !plan.image.topic(later.topic_id);
        TRY(const std::string name, add_partitions(plan, {topic.name, later.topic_id,
                                                          PartitionIndex{topic.partitions - 1}}));
        if (!is_new) continue;
        plan.added_topics.at(later.topic_id).last_acls = topic.acls;
        // Its retention may be the mistake that the restore is to undo.
        metadata::ConfigValues config{
            {"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
        config.insert(topic.config.begin(), topic.config.end());
        TRY_STATUS(plan.configure(metadata::ResourceType::topic, name, config));
    }
    for (RestoredPartition& partition : plan.partitions) {
        const auto later = after(plan, partition);
        const auto is_copy = [](const auto& one) {
            return one.backup->kind == StoredKind::batches;
        };
        partition.was_compacted = compacted_.contains(partition.name.topic_id) ||
                                  std::ranges::any_of(later.links, is_copy);
        partition.has_later_records = later.ends.end > partition.end();
        const auto& newest = later.links.empty() ? partition.stored : later.links.back().backup;
        if (!later.is_last && newest && newest->tail) partition.final_epoch = newest->leader_epoch;
        if (!later.is_last || later.links.empty()) continue;
        const remote::PartitionBackup& last = *later.links.back().backup;
        if (last.tail) partition.continued_at = std::max(last.written, last.tail->complete_at);
    }
    return {};
}

Task<Status> LaterRecords::attach(PointReader& points, RestorePlan& plan, Attach attach) const {
    if (attach == Attach::none) co_return Status();
    const Settings settings = settings_at(plan);
    std::vector<std::pair<RestoredPartition*, std::vector<remote::LaterBackups::Link>>> logs;
    for (RestoredPartition& partition : plan.partitions) {
        auto links = after(plan, partition).links;
        if (links.empty()) continue;
        const TopicType type =
            remote::coverage_of(plan.image, settings, partition.name.topic).topic;
        if (type == TopicType::state || type == TopicType::rebuilt) continue;
        if (!partition.is_copy() && type != TopicType::compacted) {
            logs.emplace_back(&partition, std::move(links));
            continue;
        }
        // Without --at, the operator wants no writes undone.
        for (const auto& [backup, is_whole] : links) {
            if (!points.has_time() && is_whole && backup->kind == StoredKind::batches) {
                partition.stored = backup;
                partition.head = *backup;
            }
        }
    }
    auto append = [&](size_t i) {
        return append_links(points, *logs[i].first, std::move(logs[i].second));
    };
    co_return co_await fan_out(points.runtime(), logs.size(), kParallelReads, append);
}

remote::PartitionEvidence LaterRecords::evidence_of(const RestorePlan& plan,
                                                    const RestoredPartition& partition,
                                                    remote::Coverage coverage,
                                                    Attach attach) const {
    const auto later = after(plan, partition);
    const remote::PartitionBackup& head = partition.head;
    remote::PartitionEvidence evidence{.topic = partition.name.topic,
                                       .topic_id = partition.name.topic_id,
                                       .index = partition.name.index,
                                       .coverage = coverage,
                                       .source = source_of(partition),
                                       .is_later = partition.is_added && !head.tail,
                                       .end = partition.end(),
                                       .as_of = partition.as_of(),
                                       .later = later.ends,
                                       .missing = partition.missing};
    if (const auto abandoned = plan.abandoned.find(partition.name);
        abandoned != plan.abandoned.end())
        evidence.abandoned = abandoned->second;
    if (partition.is_held_back()) {
        evidence.held_since =
            head.written != kNoTimestamp ? head.written : began_at(*partition.stored);
        evidence.as_of = remote::complete_at(*partition.stored);
    }
    if (!partition.stored && !head.tail) evidence.as_of = partition.unsaved_since;
    const remote::PartitionBackup& newest = partition.is_held_back() ? *partition.stored : head;
    const bool has_backlog = remote::has_backlog(newest);
    evidence.is_unfinished = (head.tail || has_backlog) && evidence.as_of == kNoTimestamp;
    if (evidence.is_unfinished) evidence.as_of = began_at(newest);
    evidence.lacks_records =
        partition.was_read_further || (has_backlog && plan.is_confirmed(partition));
    if (plan.is_confirmed(partition) || evidence.is_unfinished) {
        evidence.expected = plan.point.time;
    } else if (head.tail) {
        evidence.expected = head.written;
    }
    if (attach == Attach::none || partition.is_copy() || coverage.topic == TopicType::compacted)
        return evidence;
    // All later records that the store still has are attached, `missing` or `abandoned`.
    evidence.later.end = std::min(evidence.later.end, evidence.end);
    const auto topic = topics_.find(partition.name.topic_id);
    if (later.is_last && topic != topics_.end() && plan.is_confirmed(partition))
        evidence.expected = std::max(evidence.expected, topic->second.seen_at);
    return evidence;
}

std::vector<remote::BackupFinding> LaterRecords::judge(const RestorePlan& plan,
                                                       Attach attach,
                                                       const Settings& settings) const {
    const Settings old = settings_at(plan);
    const Settings own_settings =
        metadata::with_dynamic(settings, plan.image.config(metadata::ResourceType::broker, ""));
    const int64_t max_lag_ms = remote::max_normal_lag_ms(own_settings);
    const WallTime confirmation_due = remote::last_due_confirmation(own_settings, plan.point.time);
    std::vector<remote::BackupFinding> findings;
    const auto judge_one = [&](remote::PartitionEvidence& evidence,
                               const remote::PartitionBackup* own = nullptr) {
        evidence.reattaches = attach != Attach::none;
        std::vector<remote::BackupFinding> found;
        remote::judge_partition(evidence, max_lag_ms, found);
        if (evidence.later.end > evidence.end)
            split_at_gaps(
                backups_.after({evidence.topic_id, evidence.index}, plan.point.generation, own)
                    .links,
                found);
        findings.insert(findings.end(), found.begin(), found.end());
        return found;
    };
    SilentLeaders silent(own_settings);
    for (const RestoredPartition& partition : plan.partitions) {
        remote::PartitionEvidence evidence = evidence_of(
            plan, partition, remote::coverage_of(plan.image, old, partition.name.topic), attach);
        if (plan.is_confirmed(partition)) evidence.confirmation_due = confirmation_due;
        const auto found = judge_one(evidence, partition.stored.get());
        remote::PartitionBackupPtr reported = partition.stored;
        if (attach != Attach::none && partition.head.tail) {
            if (const auto links = after(plan, partition).links; !links.empty())
                reported = links.back().backup;
        }
        if (reported)
            silent.add(
                evidence, *reported, found,
                plan.image.partition(partition.name.topic, partition.name.index)->leader_epoch);
        for (const auto& [from, end] : partition.gaps)
            findings.push_back(
                {.kind = remote::BackupFinding::Kind::left_out,
                 .subject = partition.name.topic,
                 .partition = partition.name.index,
                 .from = from,
                 .end = end,
                 .reason = "have a gap, where records were deleted before their backup"});
    }
    silent.append_to(findings);
    for (remote::PartitionEvidence& evidence : later_partitions(plan)) judge_one(evidence);
    for (const auto& [name, what] : plan.abandoned) {
        if (plan.find(plan.image.topic(name.topic_id), name.index.value()) != nullptr) continue;
        remote::PartitionEvidence evidence{
            .topic = name.topic, .index = name.index, .is_later = true, .abandoned = what};
        judge_one(evidence);
    }
    return findings;
}

}  // namespace ottla::app::restore
