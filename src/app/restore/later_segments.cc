// SPDX-License-Identifier: Apache-2.0
#include "app/restore/later_segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "app/restore/batch_lookup.h"
#include "base/settings/topic.h"
#include "features/tiering/state/decisions.h"
#include "metadata/trash.h"
#include "ottla/fan_out.h"
#include "remote/backup/log_tail.h"

namespace ottla::app::restore {

namespace {

struct LaterSegment {
    remote::SegmentName name;
    remote::RemoteSegment segment{};
    /// Of the whole log up to its end.
    storage::LeaderEpochs epochs{};
    std::optional<Uuid> previous{};
    /// It has another batch than the log that it would continue.
    bool has_other_records = false;
};

bool is_tiered_topic(const RestorePlan& plan, const std::string& topic) {
    return topic_override(plan.image.config(metadata::ResourceType::topic, topic),
                          topic_setting::kRemoteStorageEnable) == "true";
}

/// Without the manifests only the starts are known, so the last segment below the log start is among them.
std::vector<LaterSegment> find_unlisted(const StoreIndex& index, const RestorePlan& plan) {
    std::vector<LaterSegment> found;
    const RestoredPartition blank{};
    for (const auto& [id, folder] : index.segments) {
        const metadata::TopicPtr topic = plan.image.topic(id.first);
        const bool is_selected =
            plan.selection.empty() || plan.selection.contains(folder.begin()->second.topic);
        if (!topic && (!is_selected || plan.known_topics.contains(id.first))) continue;
        const RestoredPartition* const known = plan.find(topic, id.second.value());
        const RestoredPartition& partition = known != nullptr ? *known : blank;
        std::set<Uuid> listed;
        for (const remote::RemoteSegment& segment : partition.segments) listed.insert(segment.id);
        Offset first{0};
        for (const auto& [segment_id, segment] : folder) {
            if (segment.is_whole() && segment.start <= partition.head.log_start)
                first = std::max(first, segment.start);
        }
        for (const auto& [segment_id, segment] : folder) {
            if (segment.is_whole() && segment.start >= first && !listed.contains(segment_id))
                found.push_back(
                    {{{segment.topic, id.first, id.second}, segment.start, segment_id}});
        }
    }
    return found;
}

Task<Status> read_description(remote::BackupStore& store, LaterSegment& later) {
    later.segment.id = later.name.id;
    later.segment.start = later.name.start;
    const remote::SegmentKeys keys = remote::keys_of(later.name.partition, later.segment);
    CO_TRY(const Buffer json, co_await store.read(keys.manifest, {0, remote::kMaxManifestBytes}));
    CO_TRY(later.segment, remote::segment_of_manifest(later.name, json.text()));
    later.previous = remote::previous_segment_of(json.text());
    const remote::IndexPart part = remote::parse_manifest(json.text())->leader_epochs;
    CO_TRY(const Buffer text,
           co_await store.read(keys.indexes, {part.position, std::max(part.size, 1U)}));
    later.epochs = storage::LeaderEpochs::parse(text.text()).value_or(storage::LeaderEpochs());
    later.segment.epochs =
        tiering::epochs_between(later.epochs, later.segment.start, later.segment.end);
    co_return Status();
}

/// A corrupt segment is not whole.
Task<Status> describe_if_whole(remote::BackupStore& store, LaterSegment& later) {
    const Status read = co_await read_description(store, later);
    co_return read || remote::is_damage(read.error()) ? Status() : read;
}

/// False also if that cannot be known, as for a segment of Kafka that overlaps nothing.
Task<Result<bool>> contradicts_plan(remote::BackupStore& store,
                                    const StoreIndex& index,
                                    const RestorePlan& plan,
                                    const LaterSegment& later) {
    const remote::RemotePartition& name = later.name.partition;
    const RestoredPartition* const partition =
        plan.find(plan.image.topic(name.topic_id), name.index.value());
    if (partition == nullptr || partition->segments.empty()) co_return false;
    const remote::RemoteSegment& last = partition->segments.back();
    remote::RemoteSegment overlap = later.segment;
    if (overlap.start > last.end || overlap.end <= last.end) co_return false;
    if (overlap.start == last.end) {
        if (!later.previous || later.previous == last.id) co_return false;
        const auto& folder = index.segments.at(partition->id());
        const auto previous = folder.find(*later.previous);
        if (previous == folder.end()) co_return true;
        overlap.id = previous->first;
        overlap.start = previous->second.start;
        overlap.topic = previous->second.topic;
    }
    const remote::SegmentKeys own_keys = remote::keys_of(partition->name, last);
    const remote::SegmentKeys other_keys = remote::keys_of(name, overlap);
    CO_TRY(const auto own, co_await batch_header_at(store, own_keys, last.start, last.end - 1));
    CO_TRY(const auto other,
           co_await batch_header_at(store, other_keys, overlap.start, last.end - 1));
    co_return own&& other && *own != *other;
}

/// Adds a partition, or its topic, that the point does not have. Nothing of it expires, since its settings are unknown.
Status add_partition(RestorePlan& plan, const remote::RemotePartition& name) {
    TRY(const std::string topic, add_partitions(plan, name));
    if (is_tiered_topic(plan, topic)) return {};
    return plan.configure(metadata::ResourceType::topic, topic,
                          {{"cleanup.policy", "delete"},
                           {"remote.storage.enable", "true"},
                           {"retention.bytes", "-1"},
                           {"retention.ms", "-1"}});
}

/// The start of the history that a restore has begun, or 0. A partition that was added since does not record it,
/// although the store may have segments of an earlier partition of that number.
WallTime restored_at(const RestorePlan& plan) {
    WallTime first{0};
    if (plan.point.generation == 0) return first;
    for (const RestoredPartition& partition : plan.partitions) {
        const WallTime start = partition.head.history_start;
        if (start > WallTime{0} && (first == WallTime{0} || start < first)) first = start;
    }
    return first;
}

/// Takes the segments of each partition in the order of their starts.
class Attacher {
public:
    Attacher(RestorePlan& plan, Attach attach, std::optional<WallTime> loss_at)
        : plan_(plan), attach_(attach), loss_at_(loss_at), restored_at_(restored_at(plan)) {}

    Status take(const LaterSegment& later) {
        const remote::RemotePartition& name = later.name.partition;
        const remote::RemoteSegment& segment = later.segment;
        plan_.last_upload = std::max(plan_.last_upload, segment.event_time);
        const RestoredPartition* partition = find(name);
        if (partition == nullptr || partition->is_copy() ||
            !is_tiered_topic(plan_, partition->name.topic)) {
            // The cluster had given up those from before the point.
            if (segment.event_time <= plan_.point.time) return {};
            if (partition != nullptr && partition->head.tail && attach_ != Attach::all &&
                segment.end <= partition->end())
                return {};
            if (attach_ != Attach::all || (partition != nullptr && partition->is_copy()) ||
                name.index.value() >= metadata::kMaxTrashPartitions)
                return abandon(later,
                               "are of a partition that the restore point does not have as tiered");
            TRY_STATUS(add_partition(plan_, name));
            partition = find(name);
        }
        return extend(plan_.partitions[static_cast<size_t>(partition - plan_.partitions.data())],
                      later);
    }

    void finish() {
        for (const auto& [name, one] : abandoned_)
            plan_.abandoned.emplace(name, fmt::format("{} whole segment(s) up to offset {} {}",
                                                      one.count, one.end.value() - 1, one.why));
    }

private:
    struct Abandoned {
        std::string_view why;
        size_t count = 0;
        Offset end{0};
    };

    [[nodiscard]] const RestoredPartition* find(const remote::RemotePartition& name) const {
        return plan_.find(plan_.image.topic(name.topic_id), name.index.value());
    }

    Status abandon(const LaterSegment& later, std::string_view why) {
        // An undelete may have given the topic another name.
        const RestoredPartition* const known = find(later.name.partition);
        const remote::RemotePartition& name = known != nullptr ? known->name : later.name.partition;
        Abandoned& all = abandoned_.emplace(name, Abandoned{why}).first->second;
        ++all.count;
        all.end = std::max(all.end, later.segment.end);
        return {};
    }

    /// The other history may upload before the loss is noticed. It begins with offsets that the log has.
    bool is_after_loss(const RestoredPartition& partition, const remote::RemoteSegment& segment) {
        constexpr int64_t kMaxUnnoticedMs = 120'000;
        if (!loss_at_ || partition.continued_at >= *loss_at_) return false;
        WallTime& since = other_since_.emplace(partition.id(), *loss_at_).first->second;
        if (!partition.segments.empty() && segment.start < partition.head.end &&
            segment.event_time > partition.segments.back().event_time &&
            segment.event_time.value() > loss_at_->value() - kMaxUnnoticedMs)
            since = std::min(since, segment.event_time);
        return segment.event_time >= since;
    }

    Status extend(RestoredPartition& partition, const LaterSegment& later) {
        const remote::RemoteSegment& segment = later.segment;
        remote::PartitionBackup& head = partition.head;
        const bool is_other = is_after_loss(partition, segment);
        const bool was_given_up = segment.event_time < std::max(head.history_start, restored_at_);
        if ((was_given_up && attach_ != Attach::all) ||
            segment.end <= point_ends_.emplace(partition.id(), head.end).first->second)
            return {};
        // The tail has the same records.
        if (attach_ == Attach::none && segment.end <= head.records_end()) return {};
        // The log may have got other records in their place.
        if (was_given_up && (!partition.records.empty() || partition.has_later_records)) return {};
        const LeaderEpoch epoch = segment.epochs.back().epoch;
        const tiering::Lineage lineage{later.epochs, segment.end};
        std::string_view why;
        if (attach_ == Attach::none) {
            why = "were uploaded after the restore point";
        } else if (is_other) {
            why = "are of the history after the loss";
        } else if (partition.final_epoch &&
                   int64_t{epoch.value()} - partition.final_epoch->value() > kLeaderEpochJump / 2) {
            why = "are of the history after another restore";
        } else if (partition.was_compacted && !partition.records.empty()) {
            why = "may lack records of the restore point, because the topic was compacted since";
        } else if (later.has_other_records ||
                   (!partition.segments.empty() && lineage.shared_end(partition.segments.back()) <
                                                       std::min(head.end, segment.end))) {
            why = "are of a conflicting history";
        } else if (segment.start > head.end &&
                   (attach_ != Attach::all || !partition.segments.empty() ||
                    !partition.records.empty())) {
            why = "lie behind a gap";
        }
        if (!why.empty()) return was_given_up ? Status() : abandon(later, why);
        if (segment.end <= head.end) return {};
        if (segment.start > head.end) head.log_start = segment.start;
        head.kind = remote::PartitionBackup::Kind::segments;
        head.end = segment.end;
        partition.segments.push_back(segment);
        if (!head.tail) return {};
        // A later epoch within the tail's offsets means that the log had gone back.
        if (epoch > head.tail->last_epoch) head.tail = remote::LogTail();
        remote::trim_tail(*head.tail, head.end);
        std::erase_if(partition.records, [&head](const remote::Extent& extent) {
            return extent.end <= head.end || extent.end > head.tail->end;
        });
        return {};
    }

    RestorePlan& plan_;
    const Attach attach_;
    const std::optional<WallTime> loss_at_;
    const WallTime restored_at_;
    std::map<remote::PartitionId, WallTime> other_since_;
    std::map<remote::PartitionId, Offset> point_ends_;
    std::map<remote::RemotePartition, Abandoned> abandoned_;
};

}  // namespace

Task<Status> attach_later_segments(remote::BackupStore& store,
                                   const StoreIndex& index,
                                   RestorePlan& plan,
                                   Attach attach,
                                   std::optional<WallTime> loss_at) {
    std::vector<LaterSegment> later = find_unlisted(index, plan);
    auto describe = [&](size_t i) { return describe_if_whole(store, later[i]); };
    CO_TRY_STATUS(co_await fan_out(store.runtime(), later.size(), kParallelReads, describe));
    std::erase_if(later, [&index](const LaterSegment& one) {
        return one.segment.epochs.empty() ||
               !index.missing_object(one.name.partition, one.segment).empty();
    });
    std::ranges::sort(later, {}, [](const LaterSegment& one) {
        return std::tuple(one.segment.start, one.segment.event_time, one.segment.id);
    });
    Attacher attacher(plan, attach, loss_at);
    for (LaterSegment& one : later) {
        if (attach != Attach::none) {
            CO_TRY(one.has_other_records, co_await contradicts_plan(store, index, plan, one));
        }
        CO_TRY_STATUS(attacher.take(one));
    }
    attacher.finish();
    co_return Status();
}

}  // namespace ottla::app::restore
