// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/plan.h"

#include <algorithm>

#include "base/coordinator_topics.h"
#include "base/printable.h"
#include "base/resource_settings.h"
#include "base/settings/access.h"
#include "base/settings/requests.h"
#include "base/settings/topic.h"
#include "base/uuid.h"
#include "controller/access_rules.h"
#include "controller/tiering_rules.h"
#include "metadata/extensions.h"

namespace ottla::mirroring {
namespace {

/// Of DescribeConfigs.
constexpr int8_t kSetOnTopic = 1;
constexpr int8_t kSetOnGroup = 8;

/// They are copied also where the source's brokers supply them, because the defaults here may keep less.
constexpr std::string_view kEffectiveSettings[] = {
    "cleanup.policy",         "delete.retention.ms",   "max.compaction.lag.ms", "max.message.bytes",
    "message.timestamp.type", "min.compaction.lag.ms", "retention.bytes",       "retention.ms"};
constexpr std::string_view kTieringSettings[] = {"remote.storage.enable", "local.retention.bytes",
                                                 "local.retention.ms"};

bool is_effective_setting(std::string_view name) {
    return std::ranges::count(kEffectiveSettings, name) > 0;
}

}  // namespace

bool is_copied_acl(const security::Acl& acl) {
    using enum security::ResourceType;
    return acl.resource == topic || acl.resource == group || acl.resource == transactional_id;
}

bool is_selected(const Definition& mirror,
                 const Settings& local,
                 const std::string& name,
                 const SourceTopic& topic) {
    const bool is_internal = topic.is_internal || find_system_topic(name) != nullptr ||
                             name == "__cluster_metadata" ||
                             name == local.text(setting::kOttlaAuditTopic);
    const bool is_imported =
        name == metadata::kSchemasTopic && !mirror.text(key::kRegistryUrl).empty();
    return !is_internal && !is_imported && !topic.partitions.empty() && mirror.topics.matches(name);
}

TopicSettings plan_settings(const Definition& mirror,
                            const Settings& local,
                            const SourceConfig& source) {
    TopicSettings plan;
    ConfigValues tiering;
    for (const auto& entry : source) {
        if (!entry.value) continue;
        if (std::ranges::count(kTieringSettings, entry.name) > 0 &&
            check_topic_setting(entry.name, *entry.value))
            tiering[entry.name] = *entry.value;
        if (entry.name == "ottla.deletion.protection" && entry.value == "true")
            plan.initial[entry.name] = "true";
        if (std::ranges::count(kRetentionSettings, entry.name) > 0 &&
            check_topic_setting(entry.name, *entry.value))
            plan.retention[entry.name] = *entry.value;
        const bool is_own = entry.config_source == kSetOnTopic;
        if ((!is_own && !is_effective_setting(entry.name)) ||
            !metadata::is_copied_setting(mirror.values, entry.name))
            continue;
        if (check_topic_setting(entry.name, *entry.value)) {
            plan.copied[entry.name] = *entry.value;
        } else {
            plan.skipped.insert(entry.name);
        }
    }
    // A retention that the source does not reveal is not replaced by a guess.
    for (const char* const name : {"retention.bytes", "retention.ms"}) {
        if (!plan.copied.contains(name) && metadata::is_copied_setting(mirror.values, name))
            plan.initial[name] = "-1";
    }
    ConfigValues all = plan.copied;
    all.insert(tiering.begin(), tiering.end());
    if (text_in(tiering, "remote.storage.enable") != "true") return plan;
    if (controller::check_tiering_settings(local, {}, {}, all)) {
        plan.initial.merge(tiering);
    } else {
        plan.skipped.emplace("remote.storage.enable");
    }
    return plan;
}

MirrorChange::Item settings_change(const Definition& mirror,
                                   const ConfigValues& current,
                                   const ConfigValues& copied) {
    MirrorChange::Item change;
    std::ranges::set_difference(copied, current, std::inserter(change.values, change.values.end()));
    for (const auto& [name, value] : current) {
        if (!copied.contains(name) && !is_effective_setting(name) &&
            metadata::is_copied_setting(mirror.values, name))
            change.removed.push_back(name);
    }
    return change;
}

ConfigValues longer_retention(const Settings& local,
                              const ConfigValues& current,
                              const ConfigValues& copied) {
    ConfigValues longer;
    for (const TopicNumberKey limit :
         {topic_setting::kRetentionMs, topic_setting::kRetentionBytes}) {
        const int64_t ours = topic_number(local, current, limit);
        const int64_t theirs = number_in(copied, limit.name).value_or(ours);
        if (ours >= 0 && (theirs < 0 || theirs > ours))
            longer.emplace(limit.name, std::to_string(theirs));
    }
    return longer;
}

size_t replicas_of(const metadata::Topic& topic) {
    size_t fewest = SIZE_MAX;
    for (const auto& [index, partition] : topic.partitions)
        fewest = std::min(fewest, partition->replicas.size());
    return fewest;
}

size_t replicas_of_copy(const MetadataImage& image,
                        const Settings& local,
                        const std::string& name,
                        const SourceTopic& source) {
    const size_t brokers = std::max<size_t>(image.live_brokers().size(), 1);
    if (name == metadata::kSchemasTopic) return std::min(metadata::kSchemasReplicas, brokers);
    if (local.is_set(setting::kDefaultReplicationFactor.name))
        return static_cast<size_t>(local.number(setting::kDefaultReplicationFactor));
    return std::clamp<size_t>(source.replicas, 1, brokers);
}

GroupSettings plan_group_settings(const Settings& local,
                                  const ConfigValues& current,
                                  const ConfigValues& before,
                                  const SourceConfig& source) {
    GroupSettings plan;
    for (const auto& entry : source) {
        if (entry.config_source == kSetOnGroup && entry.value)
            plan.at_source[entry.name] = *entry.value;
    }
    ConfigValues after = current;
    for (const auto& [name, value] : current) {
        if (plan.at_source.contains(name)) continue;
        if (before.contains(name)) {
            plan.change.removed.push_back(name);
            after.erase(name);
        } else {
            plan.differing.insert(name);
        }
    }
    // Some are valid only together, and a single one that is not must not keep the others out.
    const bool are_all_valid =
        check_group_settings(local, overridden(after, plan.at_source)).has_value();
    for (const auto& [name, value] : plan.at_source) {
        if (current.contains(name) && current.at(name) == value) continue;
        if (are_all_valid || check_group_settings(local, overridden(after, {{name, value}}))) {
            after[name] = plan.change.values[name] = value;
        } else {
            plan.differing.insert(printable(name, 100));
        }
    }
    return plan;
}

bool is_confirmed(const Survey& survey, const PartitionKey& key, Instant since) {
    const auto status = survey.find(key);
    return status != survey.end() && !status->second.is_stopped &&
           status->second.confirmed_at >= since;
}

std::vector<broker::MirroredGroup> local_offsets(const MetadataImage& image,
                                                 const std::string& mirror,
                                                 const SourceGroups& source) {
    std::vector<broker::MirroredGroup> groups;
    for (const auto& [id, group] : source.groups) {
        broker::MirroredGroup local{id, group.is_share};
        local.is_complete = source.status && group.unstable_topics.empty();
        const std::string* name = nullptr;
        metadata::TopicPtr topic;
        for (const SourceGroup::Committed& one : group.offsets) {
            if (name == nullptr || *name != one.partition.topic) {
                name = &one.partition.topic;
                const MirroredTopic mirrored(image, *name);
                topic = mirrored.mirror == mirror && mirrored.is_read_only() ? image.topic(*name)
                                                                             : nullptr;
            }
            if (topic)
                local.offsets.push_back(
                    {{topic->id, one.partition.partition}, one.offset, one.metadata});
        }
        if (!local.offsets.empty()) groups.push_back(std::move(local));
    }
    return groups;
}

void OffsetReading::keep_only(const std::vector<metadata::TopicPtr>& topics) {
    std::set<Uuid> ids;
    for (const metadata::TopicPtr& topic : topics) ids.insert(topic->id);
    std::erase_if(ends, [&ids](const auto& one) { return !ids.contains(one.first.topic_id); });
    for (broker::MirroredGroup& group : groups) {
        const size_t dropped = std::erase_if(group.offsets, [&ids](const auto& one) {
            return !ids.contains(one.partition.topic_id);
        });
        if (dropped > 0) group.is_complete = false;
        std::ranges::sort(group.offsets, {}, &broker::MirroredOffset::partition);
    }
    std::erase_if(groups, [](const auto& group) { return group.offsets.empty(); });
}

void OffsetReading::correct_ends(const OffsetReading& later) {
    const size_t gone =
        std::erase_if(ends, [&](const auto& one) { return !later.ends.contains(one.first); });
    if (gone > 0 && later.lacks_topics) lacks_topics = true;
    for (auto& [key, end] : ends) {
        const Offset other = later.ends.at(key);
        if (other != kNoOffset && (end == kNoOffset || other < end)) end = other;
    }
}

std::multimap<std::string, StoredGroupName> stored_group_names(const MirrorEntry& entry) {
    std::multimap<std::string, StoredGroupName> names;
    for (const metadata::TopicPtr& topic : entry.topics()) {
        for (const auto& [name, value] : entry.of(topic->id)) {
            if (name.starts_with(kGroupKeyPrefix))
                names.emplace(name.substr(kGroupKeyPrefix.size()),
                              StoredGroupName{topic->id, value});
        }
    }
    return names;
}

std::vector<std::string> mirrors_of_same_source(const MetadataImage& image,
                                                const std::string& mirror) {
    const auto source_of = [&image](const std::string& name) {
        return text_in(MirrorEntry(image, name).definition(), key::kSourceClusterId);
    };
    std::vector<std::string> names = MirrorEntry::all_names(image);
    std::erase_if(names, [&](const std::string& other) {
        return other == mirror || source_of(other) != source_of(mirror);
    });
    return names;
}

std::vector<std::string> siblings_of(const MetadataImage& image, const std::string& mirror) {
    std::vector<std::string> names = mirrors_of_same_source(image, mirror);
    std::erase_if(names, [&image](const std::string& name) {
        const MirrorEntry entry(image, name);
        return entry.definition().contains(key::kFinished) &&
               std::ranges::none_of(entry.topics(), [&entry](const metadata::TopicPtr& topic) {
                   return entry.of(topic->id).contains(kFailedOver);
               });
    });
    return names;
}

bool is_cut_short(const MetadataImage& image, const PartitionKey& key, Offset end) {
    const metadata::TopicPtr topic = image.topic(key.topic_id);
    if (!topic) return false;
    const MirroredTopic mirrored(image, topic->name);
    if (mirrored.state != MirrorState::promoted) return false;
    const MirrorEntry entry(image, mirrored.mirror);
    return entry.of(topic->id).contains(kFailedOver) &&
           (end == kNoOffset ||
            end.value() > number_in(entry.of(topic->id, key.index), key::kPromotedEnd).value_or(0));
}

Progress progress_of(const MetadataImage& image,
                     const OffsetReading& reading,
                     const Survey& survey) {
    Progress progress = reading.lacks_topics ? Progress::blocked : Progress::reached;
    for (const auto& [key, end] : reading.ends) {
        const auto status = survey.find(key);
        const bool has_all =
            status != survey.end() && end != kNoOffset && status->second.reached >= end;
        if (has_all && is_confirmed(survey, key, reading.at)) continue;
        const metadata::TopicPtr topic = image.topic(key.topic_id);
        const MirrorState state =
            topic ? MirroredTopic(image, topic->name).state : MirrorState::none;
        // The older offsets are the better ones, until a later reading shows that the source goes on.
        if (is_cut_short(image, key, end)) return Progress::behind;
        if (state == MirrorState::promoted || (state == MirrorState::paused && has_all)) continue;
        if (state == MirrorState::mirroring &&
            (status == survey.end() || !status->second.is_stopped))
            return Progress::behind;
        progress = Progress::blocked;
    }
    return progress;
}

std::vector<broker::MirroredGroup> plan_offsets(const MetadataImage& image,
                                                OffsetReading reading,
                                                const Survey& survey) {
    const auto is_same_log = [&](const PartitionKey& key) {
        if (is_confirmed(survey, key, reading.at)) return true;
        const metadata::TopicPtr topic = image.topic(key.topic_id);
        if (!topic || !survey.contains(key)) return false;
        const MirroredTopic mirrored(image, topic->name);
        return mirrored.state == MirrorState::paused && !mirrored.source_id.is_zero() &&
               !survey.at(key).is_stopped && reading.ends.at(key) >= survey.at(key).high_watermark;
    };
    for (broker::MirroredGroup& group : reading.groups) {
        const size_t dropped = std::erase_if(group.offsets, [&](const auto& one) {
            return !reading.ends.contains(one.partition) || !is_same_log(one.partition);
        });
        if (dropped > 0) group.is_complete = false;
        for (broker::MirroredOffset& one : group.offsets) {
            const PartitionStatus& status = survey.at(one.partition);
            if (status.only_at_source > 0) one.offset = std::max(one.offset, status.log_start);
            one.offset = std::min(one.offset, status.high_watermark);
        }
    }
    std::erase_if(reading.groups, [](const auto& group) { return group.offsets.empty(); });
    return std::move(reading.groups);
}

std::vector<AclStep> plan_acls(const MetadataImage& image,
                               const std::string& mirror,
                               const std::vector<security::Acl>& source,
                               bool may_remove) {
    constexpr size_t kMaxItems = 1000;
    using enum MirrorChange::Operation;
    using enum security::Effect;
    const MirrorEntry entry(image, mirror);
    std::set<security::Acl> missing;
    std::ranges::copy_if(source, std::inserter(missing, missing.end()), is_copied_acl);
    std::map<std::pair<MirrorChange::Operation, security::Effect>, std::vector<MirrorChange::Item>>
        changes;
    for (const auto& [id, record] : image.acls) {
        const security::Acl acl = controller::acl_of(*record);
        if (missing.erase(acl) == 0 && may_remove && entry.own_acl_id(id) == id)
            changes[{remove_acls, acl.effect}].push_back({to_string(id)});
    }
    for (const security::Acl& acl : missing) {
        auto& items = changes[{add_acls, acl.effect}];
        items.push_back(MirrorChange::acl_item(items.size(), acl));
    }
    std::vector<AclStep> steps;
    for (const auto& kind : {std::pair(add_acls, deny), std::pair(remove_acls, allow),
                             std::pair(add_acls, allow), std::pair(remove_acls, deny)}) {
        for (size_t i = 0; i < changes[kind].size(); ++i) {
            if (i % kMaxItems == 0) steps.push_back({kind.first, {}});
            steps.back().items.push_back(std::move(changes[kind][i]));
        }
    }
    return steps;
}

}  // namespace ottla::mirroring
