// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/topic_sync.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "base/settings/requests.h"
#include "base/settings/topic.h"
#include "base/time_slice.h"
#include "base/uuid.h"
#include "controller/topic_names.h"
#include "metadata/extensions.h"
#include "metadata/promoted_names.h"
#include "ottla/log.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

constexpr size_t kTopicsPerRound = 500;

/// Null unless the local topic is being copied, and the source still has the same one.
const SourceTopic* running_source(const MetadataImage& image,
                                  const SourceMetadata& cluster,
                                  const std::string& name) {
    const MirroredTopic mirrored(image, name);
    const SourceTopic* const topic = cluster.find(name);
    return topic != nullptr && mirrored.state == MirrorState::mirroring &&
                   !mirrored.is_replaced_by(topic->id)
               ? topic
               : nullptr;
}

/// A topic that was promoted alone is in use here. 0.4.0 did not store which command it was.
bool was_failed_over(const MetadataImage& image, const std::string& name) {
    const MirroredTopic mirrored(image, name);
    const MirrorEntry entry(image, mirrored.mirror);
    const metadata::TopicPtr topic = image.topic(name);
    return topic && mirrored.state == MirrorState::promoted &&
           (entry.of(topic->id).contains(kFailedOver) ||
            entry.definition().contains(key::kFinished));
}

bool is_same_topic(const MetadataImage& image,
                   const metadata::Topic& topic,
                   const Survey& survey,
                   Instant since) {
    const bool has_id = !MirroredTopic(image, topic.name).source_id.is_zero();
    return std::ranges::all_of(topic.partitions, [&](const auto& one) {
        const PartitionKey key{topic.id, one.first};
        return is_confirmed(survey, key, since) && (has_id || survey.at(key).missed == 0);
    });
}

/// The controller's advice to end the protection could cost the only copy.
std::string explain_error(const MirrorChange::Item& change, const std::string& error) {
    if (!error.contains("ottla.deletion.protection")) return error;
    std::string values;
    for (const auto& [name, value] : change.values) {
        if (name != MirrorChange::kTopicId)
            values += fmt::format(" {}={}", name, printable(value, 50));
    }
    return "a protected copy follows no shorter retention or earlier compaction, and may have "
           "records that the "
           "source has deleted. To keep it so, use topic.properties.exclude. The source has" +
           values;
}

}  // namespace

Task<Result<std::map<std::string, Result<TopicSettings>>>> TopicSync::settings_of(
    std::vector<std::string> topics) {
    constexpr size_t kTopicsPerRequest = 100;
    constexpr size_t kMaxSkipped = 100;
    std::map<std::string, Result<TopicSettings>> plans;
    for (size_t at = 0; at < topics.size(); at += kTopicsPerRequest) {
        CO_TRY(const auto configs, co_await source_.configs(std::span(topics).subspan(
                                       at, std::min(kTopicsPerRequest, topics.size() - at))));
        for (const auto& [name, config] : configs) {
            if (!config) {
                plans.emplace(name, std::unexpected(config.error()));
                continue;
            }
            TopicSettings plan =
                plan_settings(mirror_, destination_.services().metadata.settings(), *config);
            std::erase_if(skipped_, [&name](const auto& one) { return one.second == name; });
            for (const std::string& setting : std::exchange(plan.skipped, {})) {
                if (skipped_.size() < kMaxSkipped) skipped_.emplace(setting, name);
            }
            plans.emplace(name, std::move(plan));
        }
    }
    co_return plans;
}

Task<bool> TopicSync::has_no_schemas() {
    if (!registry_.is_enabled() ||
        !MirroredTopic(destination_.image(), metadata::kSchemasTopic).mirror.empty())
        co_return false;
    const broker::RegistryCall call{.target = "/subjects?deleted=true&limit=1&subjectPrefix=:*:"};
    const broker::RegistryResponse response = co_await registry_.call_as_mirror(call);
    co_return response.status == 200 && response.body == "[]";
}

Task<Result<std::vector<NewTopic>>> TopicSync::find_new(const SourceMetadata& cluster,
                                                        bool reopens,
                                                        bool adopts) {
    std::vector<NewTopic> found;
    std::set<std::string> promoted;
    if (!reopens)
        promoted = metadata::deleted_promoted_names(
            destination_.image(), MirrorEntry(destination_.image(), mirror_.name));
    std::vector<std::string> names;
    TimeSlice slice(destination_.runtime());
    for (const auto& [name, topic] : cluster.topics) {
        if (slice.is_over()) co_await slice.yield();
        const bool is_placeholder =
            controller::is_placeholder(destination_.image(), mirror_.name, name);
        if ((MirroredTopic(destination_.image(), name).mirror == mirror_.name && !is_placeholder &&
             !(adopts && was_failed_over(destination_.image(), name))) ||
            promoted.contains(name) ||
            !is_selected(mirror_, destination_.services().metadata.settings(), name, topic))
            continue;
        NewTopic fresh{{name,
                        {{MirrorChange::kPartitions, std::to_string(topic.partitions.size())},
                         {key::kSourceTopicId, topic.id.is_zero() ? "" : to_string(topic.id)}}},
                       controller::check_topic_characters(name)};
        const Settings& settings = destination_.services().metadata.settings();
        fresh.item.values[MirrorChange::kReplicas] =
            std::to_string(replicas_of_copy(destination_.image(), settings, name, topic));
        if (mirror_.values.contains(key::kFinished)) {
            fresh.status = fail(ErrorCode::policy_violation,
                                "the source has it, but it was not copied before the switch");
        } else if (const metadata::TopicPtr local = destination_.image().topic(name)) {
            fresh.item.values[MirrorChange::kTopicId] = to_string(local->id);
            bool is_replaced = false;
            if (name == metadata::kSchemasTopic) is_replaced = co_await has_no_schemas();
            if (!is_replaced)
                fresh.status = fail(
                    ErrorCode::topic_already_exists,
                    is_placeholder
                        ? "a client has created it here. It is replaced if it is empty; otherwise "
                          "save its records and delete it"
                        : "a local topic has this name: delete it, exclude it, or use --adopt");
        }
        if (fresh.status) names.push_back(name);
        found.push_back(std::move(fresh));
    }
    CO_TRY(auto plans, co_await settings_of(std::move(names)));
    for (NewTopic& fresh : found) {
        if (!fresh.status) continue;
        Result<TopicSettings>& plan = plans.at(fresh.item.name);
        if (plan) {
            fresh.item.values.merge(plan->copied);
            fresh.item.values.merge(plan->initial);
            fresh.retention = std::move(plan->retention);
        } else {
            fresh.status = std::unexpected(plan.error());
        }
    }
    co_return found;
}

Task<Status> TopicSync::create(std::vector<NewTopic>& topics) {
    constexpr int64_t kRecordsPerChange = 2000;
    for (size_t next = 0; next < topics.size();) {
        const size_t first = next;
        Items items;
        for (int64_t records = 0; next < topics.size(); ++next) {
            if (!topics[next].status) continue;
            const ConfigValues& values = topics[next].item.values;
            // One that replaces a topic goes alone.
            records +=
                values.contains(MirrorChange::kTopicId)
                    ? kRecordsPerChange
                    : std::ssize(values) + number_in(values, MirrorChange::kPartitions).value_or(0);
            if (records > kRecordsPerChange && !items.empty()) break;
            items.push_back(topics[next].item);
        }
        if (items.empty()) break;
        CO_TRY(const auto errors,
               co_await destination_.change(mirror_, Operation::add_topics, items));
        for (NewTopic& one : std::span(topics).subspan(first, next - first)) {
            // Another broker may have been faster.
            if (errors.contains(one.item.name) &&
                (MirroredTopic(destination_.image(), one.item.name).mirror != mirror_.name ||
                 controller::is_placeholder(destination_.image(), mirror_.name, one.item.name)))
                one.status = std::unexpected(errors.at(one.item.name));
        }
        std::erase_if(items, [&errors](const auto& item) { return errors.contains(item.name); });
        if (!items.empty())
            destination_.services().log.write(
                LogLevel::info, fmt::format("mirror {}: created {} topic(s); first: {}",
                                            mirror_.name, items.size(), items.front().name));
    }
    co_return Status();
}

Task<std::vector<std::string>> TopicSync::find_unused(const std::vector<NewTopic>& topics) {
    const std::string reported = mirror_.text(kConflicts);
    const int64_t default_partitions =
        destination_.services().metadata.settings().number(setting::kNumPartitions);
    const auto looks_created = [&](const metadata::Topic& local) {
        return reported != "*" && !reported.contains(to_string(local.id)) &&
               std::cmp_equal(local.partitions.size(), default_partitions) &&
               destination_.image().config(metadata::ResourceType::topic, local.name).empty();
    };
    std::vector<metadata::TopicPtr> candidates;
    for (const NewTopic& one : topics) {
        const metadata::TopicPtr local = destination_.image().topic(one.item.name);
        if (local && !one.status && one.status.error().code == ErrorCode::topic_already_exists &&
            !used_.contains(local->id) && candidates.size() < kTopicsPerRound &&
            (looks_created(*local) ||
             controller::is_placeholder(destination_.image(), mirror_.name, local->name)))
            candidates.push_back(local);
    }
    std::vector<std::string> names;
    if (candidates.empty()) co_return names;
    const Survey survey = co_await destination_.survey(kAllPartitions);
    for (const metadata::TopicPtr& local : candidates) {
        size_t empty = 0;
        for (const auto& [index, partition] : local->partitions) {
            const auto status = survey.find({local->id, index});
            if (status == survey.end() || status->second.epoch != partition->leader_epoch) continue;
            if (std::max(status->second.high_watermark, status->second.epoch_start) > Offset{0})
                used_.insert(local->id);
            ++empty;
        }
        // It may have become a placeholder only after its leaders had responded.
        if (empty == local->partitions.size() && !used_.contains(local->id) &&
            destination_.image().topic(local->name) == local)
            names.push_back(local->name);
    }
    co_return names;
}

Task<Status> TopicSync::take_unused(std::vector<NewTopic>& topics) {
    std::vector<std::string> names = co_await find_unused(topics);
    std::set<std::string> placeholders;
    for (const std::string& name : names) {
        if (controller::is_placeholder(destination_.image(), mirror_.name, name))
            placeholders.insert(name);
    }
    CO_TRY(auto plans, co_await settings_of(std::move(names)));
    Items items;
    for (NewTopic& one : topics) {
        const auto plan = plans.find(one.item.name);
        const metadata::TopicPtr local = destination_.image().topic(one.item.name);
        if (plan == plans.end() || !plan->second || !local) continue;
        if (placeholders.contains(one.item.name)) {
            one.item.values.merge(plan->second->copied);
            one.item.values.merge(plan->second->initial);
            one.status = {};
            continue;
        }
        // A record may arrive meanwhile. It stops the partition, and no setting may delete it then.
        ConfigValues& values = items.emplace_back(one.item).values;
        values.merge(longer_retention(destination_.services().metadata.settings(), {},
                                      plan->second->copied));
        if (number_in(values, MirrorChange::kPartitions) <
                static_cast<int64_t>(local->partitions.size()) ||
            number_in(values, MirrorChange::kReplicas) > static_cast<int64_t>(replicas_of(*local)))
            values[MirrorChange::kAsPlaceholder] = "true";
    }
    if (items.empty()) co_return Status();
    CO_TRY_STATUS(co_await destination_.change(mirror_, Operation::adopt_topics, items));
    destination_.services().log.write(
        LogLevel::info,
        fmt::format("mirror {}: adopted {} empty topic(s) that a client had created; first: {}",
                    mirror_.name, items.size(), items.front().name));
    std::erase_if(topics, [this](const NewTopic& one) {
        return MirroredTopic(destination_.image(), one.item.name).state == MirrorState::mirroring &&
               MirroredTopic(destination_.image(), one.item.name).mirror == mirror_.name;
    });
    co_return Status();
}

Task<Status> TopicSync::add_partitions(const SourceMetadata& cluster, const Survey& survey) {
    const MetadataImage& image = destination_.image();
    Items items;
    for (const metadata::TopicPtr& topic : MirrorEntry(image, mirror_.name).topics()) {
        const SourceTopic* const theirs = running_source(image, cluster, topic->name);
        if (theirs == nullptr || theirs->partitions.size() <= topic->partitions.size() ||
            items.size() == kTopicsPerRound)
            continue;
        const MirroredTopic mirrored(image, topic->name);
        // An adopted topic, or one without an id, may be another one than the source's.
        const bool is_certain =
            !mirrored.source_id.is_zero() &&
            !MirrorEntry(image, mirror_.name).of(topic->id).contains(key::kAdoptedAt);
        if (is_certain ||
            is_confirmed(survey, {topic->id, PartitionIndex{0}}, destination_.now() + -5s))
            items.push_back(
                {topic->name,
                 {{MirrorChange::kTopicId, to_string(topic->id)},
                  {MirrorChange::kPartitions, std::to_string(theirs->partitions.size())}}});
    }
    if (items.empty()) co_return Status();
    CO_TRY(const auto errors,
           co_await destination_.change(mirror_, Operation::update_topics, std::move(items)));
    if (errors.empty()) co_return Status();
    co_return fail(errors.begin()->second.code, fmt::format("topic {}: {}", errors.begin()->first,
                                                            errors.begin()->second.detail));
}

void TopicSync::forget_changes(const SourceMetadata& cluster) {
    const MetadataImage& image = destination_.image();
    const auto has_ended = [&](const auto& one) {
        return running_source(image, cluster, one.first) == nullptr;
    };
    std::erase_if(pending_, has_ended);
    std::erase_if(refused_, has_ended);
    std::erase_if(source_retention_, has_ended);
    std::erase_if(used_, [&image](const Uuid& id) { return !image.topic(id); });
}

std::vector<std::string> TopicSync::next_topics(const SourceMetadata& cluster) {
    const MetadataImage& image = destination_.image();
    std::vector<std::string> names;
    for (auto at = cluster.topics.upper_bound(last_read_);
         at != cluster.topics.end() && names.size() < kTopicsPerRound; ++at) {
        if (MirroredTopic(image, at->first).mirror == mirror_.name &&
            running_source(image, cluster, at->first) != nullptr)
            names.push_back(at->first);
    }
    last_read_ = names.size() == kTopicsPerRound ? names.back() : "";
    return names;
}

Task<Status> TopicSync::read_settings(std::vector<std::string> topics) {
    CO_TRY(const auto plans, co_await settings_of(std::move(topics)));
    Status status;
    for (const auto& [name, plan] : plans) {
        if (!plan)
            status =
                fail(plan.error().code, fmt::format("topic {}: {}", name, plan.error().detail));
        const metadata::TopicPtr topic = destination_.image().topic(name);
        if (!plan || !topic) continue;
        const Settings& local = destination_.services().metadata.settings();
        const ConfigValues& current =
            destination_.image().config(metadata::ResourceType::topic, name);
        const Retention theirs = Retention::of(local, overridden(current, plan->retention));
        source_retention_.erase(name);
        if (!theirs.shorter_in(Retention::of(local, overridden(current, plan->copied))).empty())
            source_retention_.emplace(name, theirs);
        MirrorChange::Item item = settings_change(mirror_, current, plan->copied);
        const bool is_empty = item.values.empty() && item.removed.empty();
        item.name = name;
        item.values[MirrorChange::kTopicId] = to_string(topic->id);
        for (auto* const changes : {&pending_, &refused_}) {
            const auto known = changes->find(name);
            if (known != changes->end() && (known->second.item.values != item.values ||
                                            known->second.item.removed != item.removed))
                changes->erase(known);
        }
        // A refused change is tried again, because the protection may be gone.
        if (!is_empty)
            pending_.try_emplace(
                name, Change{std::move(item), refused_.contains(name) ? refused_.at(name).read_at
                                                                      : destination_.now()});
    }
    co_return status;
}

Task<Status> TopicSync::apply_settings(const Survey& survey) {
    Items items;
    for (const auto& [name, change] : pending_) {
        const metadata::TopicPtr topic = destination_.image().topic(name);
        if (topic && items.size() < kTopicsPerRound &&
            is_same_topic(destination_.image(), *topic, survey, change.read_at))
            items.push_back(change.item);
    }
    if (items.empty()) co_return Status();
    CO_TRY(const auto errors,
           co_await destination_.change(mirror_, Operation::update_topics, items));
    for (const MirrorChange::Item& item : items) {
        Change change = std::move(pending_.extract(item.name).mapped());
        refused_.erase(item.name);
        if (errors.contains(item.name)) {
            change.error = explain_error(item, errors.at(item.name).detail);
            refused_.emplace(item.name, std::move(change));
        } else {
            destination_.services().log.write(
                LogLevel::info, fmt::format("mirror {}: copied changed settings of topic {}",
                                            mirror_.name, item.name));
        }
    }
    co_return Status();
}

Task<Status> TopicSync::store_progress(const Survey& survey) {
    const MetadataImage& image = destination_.image();
    const Settings& settings = destination_.services().metadata.settings();
    const MirrorEntry entry(image, mirror_.name);
    Items items;
    for (const metadata::TopicPtr& topic : entry.topics()) {
        const ConfigValues& config = image.config(metadata::ResourceType::topic, topic->name);
        if (items.size() == kTopicsPerRound ||
            !topic_text(settings, config, topic_setting::kCleanupPolicy).contains("compact"))
            continue;
        Instant complete_at = destination_.now();
        for (const auto& [index, partition] : topic->partitions) {
            const auto status = survey.find({topic->id, index});
            complete_at = std::min(complete_at,
                                   status == survey.end() ? kLongAgo : status->second.complete_at);
        }
        const int64_t time =
            destination_.runtime().wall_time().value() - ((destination_.now() - complete_at) / 1ms);
        const int64_t step = std::max<int64_t>(
            topic_number(settings, config, topic_setting::kDeleteRetentionMs) / 16, 10'000);
        // In both directions, or a clock that was once ahead would hide every later lag.
        if (destination_.now() - complete_at < kLongestInterval / 2 &&
            std::abs(time - number_in(entry.of(topic->id), key::kCompleteAt).value_or(0)) > step)
            items.push_back({to_string(topic->id), {{key::kCompleteAt, std::to_string(time)}}});
    }
    const auto is_deleted = [&image](const auto& one) {
        return !image.topic(one.second) && !image.config(metadata::ResourceType::topic, one.first)
                                                .contains(metadata::kPromotedName);
    };
    if (!items.empty() || std::ranges::any_of(entry.topic_resources(), is_deleted))
        CO_TRY_STATUS(co_await destination_.change(mirror_, Operation::note, std::move(items)));
    co_return Status();
}

std::vector<Difference> TopicSync::differences() const {
    std::vector<Difference> all;
    all.reserve(skipped_.size() + refused_.size());
    for (const auto& [setting, topic] : skipped_)
        all.push_back(
            {fmt::format("the setting {} of topic {} and perhaps others is not copied: this "
                         "cluster does not support it, or not that value",
                         in_quotes(setting), topic)});
    for (const auto& [topic, change] : refused_)
        all.push_back(
            {fmt::format("a setting of topic {} is not copied: {}", topic, change.error)});
    return all;
}

}  // namespace ottla::mirroring
