// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/findings/view.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/coordinator_topics.h"
#include "base/settings/access.h"
#include "base/settings/topic.h"
#include "controller/access_rules.h"
#include "features/mirroring/sync/plan.h"
#include "metadata/extensions.h"

namespace ottla::mirroring {
namespace {

constexpr std::string_view kVendorTopics[] = {"__CruiseControlMetrics",
                                              "__KafkaCruiseControl",
                                              "__amazon_msk_",
                                              "__redpanda.",
                                              "__strimzi_canary",
                                              "_confluent-command",
                                              "_confluent-controlcenter",
                                              "_confluent-durability-audit",
                                              "_confluent-link-metadata",
                                              "_confluent-metrics",
                                              "_confluent-monitoring",
                                              "_confluent-quotas",
                                              "_confluent-telemetry",
                                              "_confluent-tier-state",
                                              "_confluent_balancer_",
                                              "_redpanda.",
                                              "_redpanda_e2e_probe",
                                              "confluent-audit-log-events",
                                              "strimzi.cruisecontrol."};

std::string_view stop_reason(const ConfigValues& entry) {
    return text_in(entry, entry.contains(key::kStopped) ? key::kStopped : key::kUnconfirmed);
}

void describe_stall(PartitionView& view, const PartitionStatus& status, Instant now) {
    constexpr Duration kWithProblem = std::chrono::seconds(2);
    constexpr Duration kWithoutProblem = std::chrono::seconds(10);
    if (view.state != "mirroring" || view.problem == kNotAtSource) return;
    // A new leader counts from its start.
    const Duration silence = now - std::max(status.confirmed_at, status.current_at);
    view.is_stalled = view.problem.empty() ? silence >= kWithoutProblem
                                           : now - status.confirmed_at >= kWithProblem;
    if (view.is_stalled && view.problem.empty())
        view.problem = fmt::format("the source has sent no response for {} s",
                                   silence / std::chrono::seconds(1));
}

void describe_copy(PartitionView& view,
                   const ConfigValues& entry,
                   const PartitionStatus* status,
                   Instant now) {
    view.problem = stop_reason(entry);
    if (!view.problem.empty() || (status != nullptr && status->is_stopped)) view.state = "stopped";
    if (view.problem.empty())
        view.problem = status != nullptr ? status->reason : "its leader here does not respond";
    view.missed = number_in(entry, key::kMissed).value_or(0);
    view.missed_end = number_in(entry, key::kMissedEnd).value_or(0);
    view.kept_below = number_in(entry, kKeptBelow);
    view.is_stalled = status == nullptr && view.state == "mirroring";
    if (status == nullptr) return;
    describe_stall(view, *status, now);
    view.log_start = status->log_start.value();
    // The leader knows it before the metadata does.
    view.missed = std::max(view.missed, status->missed);
    view.confirmed_at = status->confirmed_at;
    view.only_at_source = status->only_at_source;
    if (view.state != "stopped" || view.source_end < 0)
        view.source_end = std::max(view.source_end, status->source_end.value());
    if (view.source_end >= 0) view.lag = std::max<int64_t>(view.source_end - view.log_end, 0);
    if (status->source_end != kNoOffset) view.lag_seconds = status->lag_seconds(now);
}

void describe_promoted(PartitionView& view, const ConfigValues& entry) {
    const auto end = number_in(entry, key::kPromotedEnd);
    if (end && view.source_end >= 0) view.lag = std::max<int64_t>(view.source_end - *end, 0);
    if (end && view.lag > 0)
        view.problem = fmt::format("the source's records from offset {} on are not here", *end);
    view.may_differ = entry.contains(key::kStopped) || entry.contains(key::kUnconfirmed);
    if (!view.may_differ && (view.lag <= 0 || !entry.contains(key::kAcceptedEnd))) return;
    view.problem = "the source may have other records at any offset, so save all of them";
    if (const std::string_view stop = stop_reason(entry); !stop.empty())
        view.problem += fmt::format("; the copy had stopped because {}", stop);
}

TopicView topic_view(const MetadataImage& image,
                     const Settings& brokers,
                     const metadata::Topic& topic,
                     const Observation& seen) {
    const MirroredTopic mirrored(image, topic.name);
    const MirrorEntry entry(image, mirrored.mirror);
    TopicView view{.name = topic.name,
                   .id = topic.id,
                   .state = mirrored.state,
                   .is_named = !seen.named || seen.named->contains(topic.name),
                   .is_adopted = entry.of(topic.id).contains(key::kAdoptedAt),
                   .has_source_id = !mirrored.source_id.is_zero(),
                   .replicas = replicas_of(topic),
                   .retention = Retention::of(
                       brokers, image.config(metadata::ResourceType::topic, topic.name))};
    for (const auto& [index, partition] : topic.partitions) {
        PartitionView one{{topic.id, index}, mirror_state_name(mirrored.state)};
        const auto found = seen.survey.find(one.key);
        const PartitionStatus* const status = found == seen.survey.end() ? nullptr : &found->second;
        if (const auto end = seen.sync.source_ends.find(one.key);
            end != seen.sync.source_ends.end())
            one.source_end = end->second.value();
        if (status != nullptr) one.log_end = status->high_watermark.value();
        if (mirrored.is_read_only()) {
            describe_copy(one, entry.of(topic.id, index), status, seen.now);
        } else {
            describe_promoted(one, entry.of(topic.id, index));
        }
        view.partitions.push_back(std::move(one));
    }
    return view;
}

bool covers_any(const security::Acl& acl, const std::set<std::string>& topics) {
    if (acl.resource != security::ResourceType::topic || topics.empty()) return false;
    if (acl.pattern != security::PatternType::prefixed)
        return acl.name == "*" || topics.contains(acl.name);
    const auto first = topics.lower_bound(acl.name);
    return first != topics.end() && first->starts_with(acl.name);
}

bool grants_administration(const security::Acl& acl) {
    using enum security::Operation;
    return acl.resource == security::ResourceType::cluster &&
           acl.effect == security::Effect::allow &&
           (acl.operation == all || acl.operation == alter || acl.operation == cluster_action);
}

/// Whether an ACL of `principal` applies to one of them.
bool overlaps(const std::set<std::string>& principals, const std::string& principal) {
    return principal == security::kEverybody
               ? !principals.empty()
               : principals.contains(principal) ||
                     principals.contains(std::string(security::kEverybody));
}

std::vector<LocalAcl> local_acls(const MetadataImage& image,
                                 const Settings& brokers,
                                 const Definition& mirror,
                                 const MirrorView& view,
                                 std::set<std::string> mirrored) {
    if (image.acls.size() == 0) return {};
    std::set<std::string> named;
    std::set<std::string> others;
    for (const TopicView& topic : view.topics) {
        if (topic.state != MirrorState::promoted) mirrored.insert(topic.name);
        if (topic.is_named) named.insert(topic.name);
    }
    for (const auto& [name, topic] : image.topics) {
        if (!mirrored.contains(topic->name) && find_system_topic(topic->name) == nullptr &&
            !metadata::is_registry_topic(image, topic->name))
            others.insert(topic->name);
    }
    const MirrorEntry entry(image, view.name);
    std::vector<LocalAcl> acls;
    std::set<std::string> administrators;
    std::set<std::string> local_users;
    if (!others.empty() && brokers.flag(setting::kAllowEveryoneIfNoAclFound))
        local_users.emplace(security::kEverybody);
    for (const auto& [id, record] : image.acls) {
        const security::Acl acl = controller::acl_of(*record);
        if (grants_administration(acl)) administrators.insert(acl.principal);
        if (!is_copied_acl(acl)) continue;
        LocalAcl local{.id = id,
                       .acl = acl,
                       .is_copy = entry.own_acl_id(id) == id,
                       .covers_named = covers_any(acl, named)};
        if (acl.resource == security::ResourceType::topic) {
            const bool covers_other = covers_any(acl, others);
            local.covers_mirrored =
                covers_any(acl, mirrored) || (!covers_other && mirror.topics.matches(acl.name));
            local.may_serve_local = covers_other || !local.covers_mirrored;
            if (local.may_serve_local && acl.effect == security::Effect::allow)
                local_users.insert(acl.principal);
        }
        acls.push_back(std::move(local));
    }
    for (LocalAcl& local : acls) {
        const bool is_of_topic = local.acl.resource == security::ResourceType::topic;
        if (administrators.contains(local.acl.principal) ||
            (!is_of_topic && overlaps(local_users, local.acl.principal)))
            local.may_serve_local = true;
    }
    return acls;
}

/// For the groups whose offsets this broker has not stored itself.
void add_marked_groups(const MirrorEntry& entry, SyncState& sync) {
    for (const auto& [id, name] : stored_group_names(entry)) {
        if (name.mark.empty()) continue;
        const GroupMark mark = GroupMark::parse(name.mark);
        GroupStatus& group = sync.groups[id];
        if (group.state != GroupStatus::State::waiting) continue;
        group.state = mark.state;
        group.is_share = mark.is_share;
    }
}

/// A finished mirror counts too, because its groups have moved here while their output is still copied.
void add_siblings(const MetadataImage& image, MirrorView& view) {
    view.has_siblings = !siblings_of(image, view.name).empty();
    const std::vector<std::string> others = mirrors_of_same_source(image, view.name);
    if (others.empty()) return;
    // One pass serves all of them, since there may be a hundred.
    for (const auto& [name, topic] : image.topics) {
        const std::string_view mirror = MirroredTopic(image, topic->name).mirror;
        if (std::ranges::find(others, mirror) == others.end()) continue;
        const MirrorEntry other(image, mirror);
        for (const auto& [entry, value] : other.of(topic->id)) {
            if (entry.starts_with(kGroupKeyPrefix) &&
                GroupMark::parse(value).state == GroupStatus::State::ahead)
                view.ahead_in_siblings.emplace(entry.substr(kGroupKeyPrefix.size()), mirror);
        }
    }
}

}  // namespace

bool is_vendor_topic(std::string_view name) {
    return std::ranges::any_of(
        kVendorTopics, [name](std::string_view prefix) { return name.starts_with(prefix); });
}

bool is_purged_topic(std::string_view name) { return name.ends_with("-repartition"); }

Retention Retention::of(const Settings& brokers, const ConfigValues& config) {
    const std::string policy = topic_text(brokers, config, topic_setting::kCleanupPolicy);
    Retention made{.deletes = policy.contains("delete"), .compacts = policy.contains("compact")};
    const auto limit = [&](TopicNumberKey name) {
        const int64_t value = topic_number(brokers, config, name);
        return made.deletes && value >= 0 ? value : kUnlimited;
    };
    made.ms = limit(topic_setting::kRetentionMs);
    made.bytes = limit(topic_setting::kRetentionBytes);
    made.compaction_lag_ms = topic_number(brokers, config, topic_setting::kMinCompactionLagMs);
    return made;
}

std::vector<std::string> Retention::shorter_in(const Retention& other) const {
    std::vector<std::string> names;
    const bool is_limited = other.ms < ms || other.bytes < bytes;
    if ((other.compacts && !compacts) || (is_limited && !deletes))
        names.emplace_back("cleanup.policy");
    if (compacts && other.compacts && other.compaction_lag_ms < compaction_lag_ms)
        names.emplace_back("min.compaction.lag.ms");
    if (deletes && other.bytes < bytes) names.emplace_back("retention.bytes");
    if (deletes && other.ms < ms) names.emplace_back("retention.ms");
    return names;
}

Offset position_in(const GroupPositions& positions, const PartitionKey& key) {
    const auto found =
        std::ranges::lower_bound(positions, key, {}, &GroupPositions::value_type::first);
    return found != positions.end() && found->first == key ? found->second : kNoOffset;
}

void GroupStatus::set_local(const std::vector<broker::LocalOffset>& offsets) {
    GroupPositions positions;
    committed_here.clear();
    for (const broker::LocalOffset& one : offsets) {
        positions.emplace_back(one.partition, one.offset);
        if (!one.is_mirrored) committed_here.push_back(one.partition);
    }
    std::ranges::sort(positions);
    std::ranges::sort(committed_here);
    stored = std::make_shared<const GroupPositions>(std::move(positions));
    is_stored_exact = true;
}

GroupMark GroupMark::parse(std::string_view text) {
    GroupMark mark{.is_share = text.ends_with(",share")};
    if (text.starts_with("ahead")) mark.state = GroupStatus::State::ahead;
    if (text.starts_with("moved")) mark.state = GroupStatus::State::moved;
    return mark;
}

std::string GroupMark::text() const {
    if (state != GroupStatus::State::ahead && state != GroupStatus::State::moved) return {};
    return fmt::format("{}{}", state == GroupStatus::State::ahead ? "ahead" : "moved",
                       is_share ? ",share" : "");
}

std::string PartitionView::reason() const {
    if (missed == 0) return problem;
    return fmt::format("missed {} offset(s) below {}, which the source had deleted{}{}", missed,
                       missed_end, problem.empty() ? "" : "; ", problem);
}

bool MirrorView::is_deleted_at_source(const TopicView& topic) const {
    return sync.topics_read_at && !sync.source_topics.contains(topic.id) &&
           std::ranges::all_of(topic.partitions, [](const PartitionView& one) {
               return one.problem == kNotAtSource && one.state != "stopped";
           });
}

MirrorView view_of(const MetadataImage& image,
                   const Settings& brokers,
                   const Definition& mirror,
                   Observation seen) {
    const bool is_finished = mirror.values.contains(key::kFinished);
    MirrorView view{.purpose = seen.purpose,
                    .name = mirror.name,
                    .is_about_all = !seen.named,
                    .adopts = seen.adopts,
                    .copies_groups = mirror.groups.include.has_value(),
                    .copies_acls = mirror.text("acls.enable") == "true" && !is_finished,
                    .follows_log_start = mirror.follows_log_start,
                    .excluded_settings = mirror.text("topic.properties.exclude"),
                    .imports_schemas = !mirror.text(key::kRegistryUrl).empty(),
                    .has_registry = metadata::has_schema_registry(image),
                    .now = seen.now,
                    .wall_time = seen.wall_time,
                    .stage = seen.stage};
    for (const metadata::TopicPtr& topic : MirrorEntry(image, mirror.name).topics())
        view.topics.push_back(topic_view(image, brokers, *topic, seen));
    view.acls = local_acls(image, brokers, mirror, view, std::move(seen.planned));
    view.knows_own_acls =
        std::ranges::any_of(view.acls, &LocalAcl::is_copy) ||
        std::ranges::count(view.topics, MirrorState::promoted, &TopicView::state) > 0;
    view.sync = std::move(seen.sync);
    if (!is_finished) add_marked_groups(MirrorEntry(image, mirror.name), view.sync);
    add_siblings(image, view);
    return view;
}

}  // namespace ottla::mirroring
