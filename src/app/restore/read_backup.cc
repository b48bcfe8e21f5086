// SPDX-License-Identifier: Apache-2.0
#include "app/restore/read_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "app/restore/group_positions.h"
#include "app/restore/later_segments.h"
#include "app/restore/newest_rights.h"
#include "base/iso_time.h"
#include "base/printable.h"
#include "base/settings/access.h"
#include "base/settings/object_store.h"
#include "config/internal_topic_names.h"
#include "metadata/extensions.h"
#include "ottla/fan_out.h"
#include "remote/backup/coverage.h"
#include "remote/backup/metadata_changes.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"
#include "storage/segment/producer_state.h"

namespace ottla::app::restore {

namespace {

/// An older point than this is the operator's choice.
constexpr int64_t kMaxFallbackMs = 3'600'000;

void note_lost_offsets(RestoredPartition& partition, Offset from, Offset end) {
    if (from < end)
        partition.add_damage(
            fmt::format("offsets {} to {} are given up", from.value(), end.value() - 1));
}

/// A log has no holes, so what lies before a lost segment is lost too.
void keep_last_contiguous_range(RestoredPartition& partition) {
    if (partition.is_copy()) return;
    std::vector<remote::RemoteSegment>& segments = partition.segments;
    remote::PartitionBackup& head = partition.head;
    if (segments.empty()) {
        head.log_start = head.end;
        return;
    }
    auto first = segments.end() - 1;
    while (first != segments.begin() && std::prev(first)->end >= first->start) --first;
    segments.erase(segments.begin(), first);
    head.end = segments.back().end;
    head.log_start = std::min(std::max(head.log_start, segments.front().start), head.end);
}

/// Whether the plan has some of each partition that has records in a newer point.
bool has_all_partitions(const RestorePlan& plan, const remote::PartitionBackups& newer) {
    return std::ranges::all_of(newer, [&plan](const auto& one) {
        const auto& [id, backup] = one;
        const RestoredPartition* const partition =
            plan.find(plan.image.topic(id.first), id.second.value());
        const bool is_empty = backup->extents.empty() && backup->records_end() == backup->end;
        const bool is_left_out =
            !plan.image.topic(id.first) && plan.known_topics.contains(id.first);
        return is_empty || is_left_out ||
               (partition != nullptr && partition->end() > backup->log_start);
    });
}

/// The nodes' new files may have other defaults than those that were lost.
Status keep_retention(RestorePlan& plan) {
    using metadata::ResourceType;
    const metadata::ConfigValues dynamic = plan.image.config(ResourceType::broker, "");
    if (plan.retention.empty())
        plan.retention.emplace(setting::kOttlaRemoteRetentionPaused.name, "true");
    std::erase_if(plan.retention, [&](const auto& one) {
        return dynamic.contains(one.first) &&
               one.first != setting::kOttlaRemoteRetentionPaused.name;
    });
    TRY_STATUS(plan.configure(ResourceType::broker, "", plan.retention));
    if (plan.image.config(ResourceType::broker, "").contains("log.cleanup.policy")) return {};
    for (const RestoredPartition& partition : plan.partitions) {
        const std::string& topic = partition.name.topic;
        if (partition.is_copy() &&
            !plan.image.config(ResourceType::topic, topic).contains("cleanup.policy"))
            TRY_STATUS(plan.configure(ResourceType::topic, topic, {{"cleanup.policy", "compact"}}));
    }
    return {};
}

/// The setting that has brought the plain topics into the backup may have been in a file too.
Status keep_continuous_backup(RestorePlan& plan) {
    const auto is_plain = [](const RestoredPartition& partition) {
        return partition.head.tail && partition.head.kind == remote::PartitionBackup::Kind::none;
    };
    if (std::ranges::none_of(plan.partitions, is_plain)) return {};
    return plan.configure(metadata::ResourceType::topic, std::string(metadata::kBackupResource),
                          {{std::string(metadata::kBackupDefaultContinuous), "all"}});
}

class BackupReader {
public:
    BackupReader(RestoreContext& context, PointChoice choice)
        : context_(context),
          store_(context.store()),
          choice_(std::move(choice)),
          points_(store_, choice_.at) {}

    Task<Result<RestorePlan>> read(const Settings& settings) {
        points_.select(choice_.topics, true);
        CO_TRY_STATUS(co_await points_.open());
        if (!choice_.at) CO_TRY_STATUS(co_await check_histories());
        CO_TRY(RestorePlan plan, co_await choose());
        CO_TRY_STATUS(check_selection(plan));
        context_.begin_phase("reading the backup", plan.partitions.size());
        auto complete_one = [&](size_t i) { return complete(plan, plan.partitions[i]); };
        CO_TRY_STATUS(co_await fan_out(store_.runtime(), plan.partitions.size(), kParallelReads,
                                       complete_one));
        CO_TRY_STATUS(co_await take_newest_rights(
            context_, points_, plan, settings.find(setting::kOttlaBackupKey).value_or(""),
            choice_.has_point_rights));
        if (settings.flag(setting::kAllowEveryoneIfNoAclFound))
            CO_TRY_STATUS(co_await warn_of_open_topics(context_, points_, plan));
        CO_TRY_STATUS(keep_retention(plan));
        CO_TRY_STATUS(keep_continuous_backup(plan));
        CO_TRY_STATUS(co_await note_unsaved_partitions(plan));
        warn_of_later_partitions(plan);
        CO_TRY_STATUS(co_await read_share_states(plan));
        CO_TRY_STATUS(co_await judge_groups(plan));
        std::ranges::move(later_.judge(plan, attaches(), settings),
                          std::back_inserter(plan.findings));
        CO_TRY_STATUS(note_store(plan));
        co_return plan;
    }

private:
    Task<Status> check_histories() {
        for (const remote::BackupName& held : points_.index().points.held) {
            if (held.generation != points_.points().back().name.generation) continue;
            CO_TRY(const std::string why, co_await points_.why_held(held));
            co_return fail(ErrorCode::policy_violation,
                           fmt::format("it has conflicting histories: the restore point of {0} is "
                                       "held, because {1}. Choose the earlier history with "
                                       "`--at {0} --reattach`, or give it up with `--release {0}`; "
                                       "`--list` shows all points",
                                       format_date_time(held.time), why));
        }
        co_return Status();
    }

    [[nodiscard]] Status check_selection(const RestorePlan& plan) const {
        for (const std::string& topic : choice_.topics) {
            if (plan.image.topic(topic)) continue;
            return fail(
                ErrorCode::not_found,
                fmt::format("the restore point of {} has no topic {}. `--list --topic` shows "
                            "the points that have it, and `--at` chooses one",
                            format_date_time(plan.point.time), in_quotes(topic)));
        }
        return {};
    }

    [[nodiscard]] Attach attaches() const {
        if (choice_.reattaches) return Attach::all;
        return choice_.at ? Attach::none : Attach::continuing;
    }

    Task<Status> attach(RestorePlan& plan) {
        for (RestoredPartition& partition : plan.partitions) keep_last_contiguous_range(partition);
        later_ = {};
        last_image_.reset();
        for (const ListedPoint& listed : std::views::reverse(points_.points())) {
            if (listed.key == plan.point_key) break;
            CO_TRY(const ReadPoint later, co_await points_.read_outline(listed));
            later_.add(later, points_.index());
            if (later.plan && !last_image_) last_image_ = later.plan->image;
        }
        const Attach which = attaches();
        if (which == Attach::none && choice_.is_rehearsal) co_return Status();
        CO_TRY_STATUS(later_.prepare(plan, which));
        CO_TRY(const auto loss_at, co_await first_loss_after(plan.point));
        if (choice_.at && choice_.reattaches && metadata::has_schema_registry(plan.image))
            context_.warn(
                "schemas that were registered after the restore point do not come back, although "
                "reattached records may use them");
        CO_TRY_STATUS(
            co_await attach_later_segments(store_, points_.index(), plan, which, loss_at));
        co_return co_await later_.attach(points_, plan, which);
    }

    Task<Result<std::optional<WallTime>>> first_loss_after(remote::BackupName point) {
        remote::PointList later = points_.index().points;
        std::erase_if(later.points, [&point](const auto& one) {
            return one.first <= point || one.first.generation != point.generation;
        });
        std::set<WallTime> times;
        if (const auto held = later.held.lower_bound(point); held != later.held.end()) {
            const auto next = later.points.upper_bound(*held);
            if (next != later.points.end()) times.insert(next->first.time);
        }
        // The hold may have been released, and the point after it may have expired.
        CO_TRY(const remote::RestorePointPtr last, co_await store_.read_newest_point(later));
        for (const auto& [id, backup] : last ? last->partitions : remote::PartitionBackups()) {
            if (backup->history_start > point.time) times.insert(backup->history_start);
        }
        co_return times.empty() ? std::nullopt : std::optional(*times.begin());
    }

    /// The newest whole point, unless that gives up far more than the damage of the newest.
    Task<Result<RestorePlan>> choose() {
        std::optional<remote::BackupName> newest;
        std::optional<RestorePlan> damaged;
        std::string damage;
        size_t before_damaged = 0;
        for (const ListedPoint& listed : std::views::reverse(points_.points())) {
            if (choice_.at && listed.name.time > *choice_.at) continue;
            if (!newest) newest = listed.name;
            const bool is_near = listed.name.generation == newest->generation &&
                                 newest->time.value() - listed.name.time.value() <= kMaxFallbackMs;
            if (!is_near && damaged) break;
            CO_TRY(ReadPoint point, co_await points_.read(listed));
            if (wanted_.empty()) wanted_ = point.partitions;
            if (damage.empty()) damage = point.damage;
            tried_.emplace_back(point.point.metadata.key, point.point.changes);
            if (!damaged && !damage.empty()) {
                damaged = point.plan;
                before_damaged = tried_.size() - 1;
            }
            if (!point.damage.empty()) continue;
            CO_TRY_STATUS(co_await attach(*point.plan));
            if (damage.empty()) co_return *std::move(point.plan);
            if (!is_near || (!point.plan->abandoned.empty() && !choice_.at) ||
                !has_all_partitions(*point.plan, wanted_))
                break;
            context_.warn(fmt::format(
                "the restore point of {} is not whole ({}), so that of {} is used",
                format_date_time(newest->time), damage, format_date_time(listed.name.time)));
            note_lost_changes(*point.plan, tried_.size() - 1);
            co_return *std::move(point.plan);
        }
        if (!newest)
            co_return fail(ErrorCode::not_found,
                           "its oldest restore point is of " +
                               format_date_time(points_.points().front().name.time));
        if (!damaged) co_return fail(ErrorCode::corrupt, "no restore point can be read: " + damage);
        CO_TRY_STATUS(context_.tolerate(
            fmt::format("the restore point of {} is not whole (--list shows the others)",
                        format_date_time(newest->time)),
            {ErrorCode::corrupt, damage}));
        CO_TRY_STATUS(co_await attach(*damaged));
        note_lost_changes(*damaged, before_damaged);
        co_return *std::move(damaged);
    }

    /// One of them may have lengthened a retention, so nothing expires until the operator has looked.
    void note_lost_changes(RestorePlan& plan, size_t skipped) {
        constexpr size_t kMaxLength = 1000;
        std::set<std::string> known{tried_.at(skipped).first};
        for (const auto& [key, changes] :
             tried_ | std::views::take(skipped) | std::views::reverse) {
            if (!known.insert(key).second) continue;
            for (const std::string& change :
                 key.empty() ? std::vector<std::string>{remote::kUnknownChanges} : changes) {
                if (remote::is_change_of_rights(change)) continue;
                context_.warn("the older metadata lacks " + printable(change, kMaxLength));
                plan.retention.emplace(setting::kOttlaRemoteRetentionPaused.name, "true");
            }
        }
    }

    /// A point has even the empty partitions, so one that it lacks may have had records.
    Task<Status> note_unsaved_partitions(RestorePlan& plan) {
        if (!plan.point_key.starts_with(remote::kPointsFolder)) co_return Status();
        const Settings settings = old_settings(plan);
        std::map<size_t, metadata::MetadataImage> images;
        for (RestoredPartition& partition : plan.partitions) {
            if (partition.stored || partition.is_added || partition.end() > Offset{0} ||
                !remote::coverage_of(plan.image, settings, partition.name.topic).is_copied())
                continue;
            partition.add_damage("its leader had not backed it up");
            CO_TRY(partition.unsaved_since, co_await first_point_with(plan, partition, images));
        }
        co_return Status();
    }

    /// `images`: the metadata that earlier searches have read, by the index of its point.
    Task<Result<WallTime>> first_point_with(const RestorePlan& plan,
                                            const RestoredPartition& partition,
                                            std::map<size_t, metadata::MetadataImage>& images) {
        const std::vector<ListedPoint>& all = points_.points();
        size_t first = 0;
        auto last = static_cast<size_t>(std::ranges::find(all, plan.point_key, &ListedPoint::key) -
                                        all.begin());
        while (first < last) {
            const size_t middle = (first + last) / 2;
            if (!images.contains(middle)) {
                CO_TRY(const ReadPoint point, co_await points_.read_outline(all[middle]));
                images[middle] = point.plan ? point.plan->image : metadata::MetadataImage();
            }
            const metadata::TopicPtr topic = images[middle].topic(partition.name.topic_id);
            if (topic && topic->partition(partition.name.index) != nullptr) {
                last = middle;
            } else {
                first = middle + 1;
            }
        }
        co_return all[last].name.time;
    }

    void warn_of_later_partitions(const RestorePlan& plan) {
        constexpr auto kIsLater = &RestoredPartition::is_later_than_requested;
        const auto first = std::ranges::find_if(plan.partitions, kIsLater);
        if (first == plan.partitions.end()) return;
        context_.warn(
            fmt::format("{} partition(s), first {}, come back as of a later time than --at: their "
                        "leader ran version 0.3, which keeps only its newest backup",
                        std::ranges::count_if(plan.partitions, kIsLater), first->label()));
    }

    Task<Status> complete(const RestorePlan& plan, RestoredPartition& partition) {
        while (!partition.segments.empty()) {
            const Status loaded = co_await read_producers(partition);
            if (loaded) break;
            CO_TRY_STATUS(context_.tolerate(partition.label(), loaded.error()));
            partition.add_damage(loaded.error().detail);
            partition.segments.pop_back();
            keep_last_contiguous_range(partition);
        }
        if (const auto wanted = wanted_.find(partition.id()); wanted != wanted_.end()) {
            note_lost_offsets(partition, wanted->second->log_start, partition.head.log_start);
            if (partition.head.tail && partition.stored)
                note_lost_offsets(partition, partition.head.end, partition.stored->end);
            note_lost_offsets(partition, partition.end(), wanted->second->records_end());
        }
        if (plan.abandoned.contains(partition.name))
            partition.add_damage(plan.abandoned.at(partition.name));
        context_.advance(1);
        co_return Status();
    }

    Task<Status> read_producers(RestoredPartition& partition) {
        const remote::SegmentKeys keys = points_.keys_of(partition.name, partition.segments.back());
        CO_TRY(const Buffer json,
               co_await store_.read(keys.manifest, {0, remote::kMaxManifestBytes}));
        const auto manifest = remote::parse_manifest(json.text());
        if (!manifest)
            co_return fail(manifest.error().code, keys.manifest + ": " + manifest.error().detail);
        const remote::IndexPart part = manifest->producer_snapshot;
        if (part.size == 0) co_return Status();
        CO_TRY(Buffer snapshot, co_await store_.read(keys.indexes, {part.position, part.size}));
        storage::ProducerState producers;
        const Status loaded = producers.load_snapshot(snapshot.span());
        if (!loaded)
            co_return fail(ErrorCode::corrupt, keys.indexes + ": " + loaded.error().detail);
        partition.producer_snapshot = std::move(snapshot);
        const Offset listed_end = partition.stored ? partition.stored->end : Offset{0};
        if (listed_end == partition.head.end) co_return Status();
        const uint64_t parts_end = uint64_t{part.position} + part.size +
                                   manifest->leader_epochs.size + manifest->transactions.size;
        CO_TRY(const Buffer rest, co_await store_.read(keys.indexes, {parts_end, part.size}));
        if (auto aborted = remote::decode_aborted_producers(rest)) {
            partition.head.aborted = *std::move(aborted);
            co_return Status();
        }
        // Kafka and older versions do not store the outcomes. No aborted record may become visible.
        for (const auto& producer : producers.facts()) {
            if (producer.transaction_start &&
                (listed_end > partition.head.end || *producer.transaction_start >= listed_end))
                partition.head.aborted.push_back(producer.id);
        }
        co_return Status();
    }

    /// `take` gets the batches of each intact extent, and the end of the safe part if the extent is behind it.
    template <class Take>
    Task<Status> read_positions(const RestoredPartition& partition, Take take) {
        for (const auto* extents : {&partition.head.extents, &partition.records}) {
            std::optional<Offset> later_from;
            if (extents == &partition.records) later_from = partition.head.end;
            for (const remote::Extent& extent : *extents) {
                const Result<Buffer> batches = co_await store_.read_extent(extent);
                CO_TRY_STATUS(batches ? take(*batches, later_from)
                                      : context_.tolerate(partition.label(), batches.error()));
            }
        }
        co_return Status();
    }

    Task<Status> read_share_states(RestorePlan& plan) {
        const auto note = [&plan](const Buffer& batches, std::optional<Offset> /*later_from*/) {
            return note_share_states(plan, batches);
        };
        for (const RestoredPartition& partition : plan.partitions) {
            if (partition.name.topic == broker::kShareStateTopic)
                CO_TRY_STATUS(co_await read_positions(partition, note));
        }
        co_return Status();
    }

    Task<Status> judge_groups_of(RestorePlan& plan, const RestoredPartition& partition) {
        if (!partition.is_held_back()) co_return Status();
        Codecs codecs;
        PositionRewriter positions(plan, partition, codecs);
        const auto note = [&](const Buffer& batches, std::optional<Offset> later_from) -> Status {
            TRY_STATUS(positions.rewrite_all(batches, later_from));
            return {};
        };
        CO_TRY_STATUS(co_await read_positions(partition, note));
        for (const auto& [name, group] : positions.held().groups())
            remote::judge_group(name, group, plan.point.time, plan.findings);
        for (const auto& [name, commit] : positions.held().highest_commits()) {
            const RestoredPartition* const read =
                plan.find(plan.image.topic(name.first), name.second);
            // A client can also commit an offset that its partition has never reached.
            if (read != nullptr && commit.offset > read->end() && commit.time > read->as_of())
                plan.partitions[static_cast<size_t>(read - plan.partitions.data())]
                    .was_read_further = true;
        }
        co_return Status();
    }

    Task<Status> judge_groups(RestorePlan& plan) {
        constexpr size_t kParallelPartitions = 8;
        auto judge = [&](size_t i) { return judge_groups_of(plan, plan.partitions[i]); };
        co_return co_await fan_out(store_.runtime(), plan.partitions.size(), kParallelPartitions,
                                   judge);
    }

    /// The cluster that the store is taken from may be a later one than that of the point.
    Status note_store(RestorePlan& plan) {
        if (!choice_.is_rehearsal) {
            plan.last_point = points_.points().back().name;
            plan.last_image = last_image_.value_or(plan.image);
            return {};
        }
        plan.last_image = plan.image;
        // Its records are to be read, however old they are by now.
        TRY_STATUS(
            plan.configure(metadata::ResourceType::broker, "",
                           {{std::string(setting::kOttlaRemoteRetentionPaused.name), "true"}}));
        return plan.configure(metadata::ResourceType::topic, std::string(metadata::kBackupResource),
                              {{std::string(remote::kRehearsalKey), "true"}});
    }

    RestoreContext& context_;
    remote::BackupStore& store_;
    const PointChoice choice_;
    PointReader points_;
    /// Of the points after the chosen one, and the newest metadata among them.
    LaterRecords later_;
    std::optional<metadata::MetadataImage> last_image_;
    /// Of the point that would be used if it were whole.
    remote::PartitionBackups wanted_;
    /// The metadata key and the changes of each point that was read, the newest first.
    std::vector<std::pair<std::string, std::vector<std::string>>> tried_;
};

}  // namespace

Task<Result<RestorePlan>> read_backup(RestoreContext& context,
                                      PointChoice choice,
                                      const Settings& settings) {
    BackupReader reader(context, std::move(choice));
    co_return co_await reader.read(settings);
}

}  // namespace ottla::app::restore
