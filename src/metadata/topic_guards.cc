// SPDX-License-Identifier: Apache-2.0
#include "metadata/topic_guards.h"

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "base/coordinator_topics.h"
#include "base/retention_limit.h"
#include "base/settings/topic.h"
#include "metadata/extensions.h"
#include "metadata/mirrors.h"

namespace ottla::metadata {

namespace {

constexpr std::array<std::string_view, 7> kRetentionSettings{"cleanup.policy",
                                                             "retention.ms",
                                                             "retention.bytes",
                                                             "min.compaction.lag.ms",
                                                             "delete.retention.ms",
                                                             "remote.storage.enable",
                                                             "unclean.leader.election.enable"};

bool is_protected(const ConfigValues& values) {
    return topic_override(values, topic_setting::kOttlaDeletionProtection) == "true";
}

struct RetentionChange {
    const Settings& file;
    const ConfigValues& before;
    const ConfigValues& after;

    [[nodiscard]] bool lowers(std::string_view policy, TopicNumberKey key) const {
        return retention_limit(policy, key, file, after) <
               retention_limit(policy, key, file, before);
    }
    [[nodiscard]] bool switches(TopicFlagKey key, bool to) const {
        return topic_flag(file, before, key) != to && topic_flag(file, after, key) == to;
    }
    [[nodiscard]] bool deletes_sooner() const {
        return lowers("delete", topic_setting::kRetentionMs) ||
               lowers("delete", topic_setting::kRetentionBytes);
    }
    [[nodiscard]] bool compacts_sooner() const {
        return lowers("compact", topic_setting::kMinCompactionLagMs) ||
               lowers("compact", topic_setting::kDeleteRetentionMs);
    }
    /// Completes "cannot"; empty if it discards nothing.
    [[nodiscard]] std::string_view harm() const {
        if (deletes_sooner()) return "get a shorter retention";
        if (compacts_sooner()) return "be compacted sooner";
        if (switches(topic_setting::kRemoteStorageEnable, false)) return "lose its remote segments";
        return switches(topic_setting::kUncleanLeaderElectionEnable, true)
                   ? "allow unclean leader elections"
                   : "";
    }
};

/// A dedicated controller cannot tell what the brokers' files say, so it tries the extremes.
bool may_harm_with_another_file(const RetentionChange& change) {
    for (const char* const policy : {"delete", "compact"}) {
        for (const char* const limit : {"1", "9000000000000000000"}) {
            ConfigValues before = change.before;
            ConfigValues after = change.after;
            for (ConfigValues* const values : {&before, &after}) {
                values->insert({{"cleanup.policy", policy},
                                {"retention.ms", limit},
                                {"retention.bytes", limit},
                                {"min.compaction.lag.ms", limit},
                                {"delete.retention.ms", limit}});
            }
            if (!RetentionChange{change.file, before, after}.harm().empty()) return true;
        }
    }
    return false;
}

Status internal_topic_error(std::string_view topic, std::string_view why) {
    return fail(ErrorCode::policy_violation,
                fmt::format("{} holds the brokers' own state, and {}", topic, why));
}

Status internal_retention_error(const CoordinatorTopic& topic) {
    return internal_topic_error(topic.name, topic.is_compacted
                                                ? "would lose it without cleanup.policy=compact"
                                                : "would lose it without cleanup.policy=delete, "
                                                  "retention.ms=-1 and retention.bytes=-1");
}

}  // namespace

Status check_unprotected(const MetadataImage& image,
                         std::string_view topic,
                         std::string_view action) {
    if (!is_protected(image.config(ResourceType::topic, std::string(topic)))) return {};
    return fail(
        ErrorCode::policy_violation,
        fmt::format(
            "topic {} has ottla.deletion.protection=true, so it cannot {}: set that to false first",
            topic, action));
}

std::string find_protected_topic(const MetadataImage& image) {
    for (const auto& [resource, values] : image.configs) {
        if (is_protected(*values) && image.topic(resource.name) != nullptr) return resource.name;
    }
    return {};
}

Status check_topic_creation(const Settings& settings,
                            std::string_view topic,
                            const ConfigValues& values) {
    const CoordinatorTopic* const internal = find_system_topic(topic);
    // Kafka's brokers create the uncompacted ones with the retention of their own settings.
    if (internal == nullptr || !internal->is_compacted) return {};
    if (retention_limit("delete", topic_setting::kRetentionMs, settings, values) == INT64_MAX)
        return {};
    return internal_retention_error(*internal);
}

Status check_topic_deletion(const MetadataImage& image,
                            const Settings& settings,
                            std::string_view topic) {
    // The mirror copies it again.
    if (!MirroredTopic(image, topic).is_read_only())
        TRY_STATUS(check_not_registry_topic(image, topic, "deleted"));
    if (topic == kRemoteMetadataTopic.name && settings.flag(setting::kRemoteLogStorageSystemEnable))
        return internal_topic_error(topic,
                                    "cannot be deleted while tiered storage is enabled: no remote "
                                    "segment could be found again");
    if (topic == "__transaction_state")
        return internal_topic_error(topic, "cannot be deleted: open transactions would never end");
    if (topic == "__share_group_state")
        return internal_topic_error(topic, "cannot be deleted: delete the share groups instead");
    return check_unprotected(image, topic, "be deleted");
}

Status check_record_deletion(const MetadataImage& image, std::string_view topic) {
    TRY_STATUS(check_not_registry_topic(image, topic, "truncated"));
    TRY_STATUS(check_not_mirrored(image, topic, "be truncated"));
    if (find_system_topic(topic) != nullptr)
        return internal_topic_error(topic, "cannot be truncated");
    return check_unprotected(image, topic, "be truncated");
}

Status check_more_partitions(const MetadataImage& image, std::string_view topic) {
    TRY_STATUS(check_not_registry_topic(image, topic, "given more partitions"));
    TRY_STATUS(check_not_mirrored(image, topic, "get more partitions"));
    if (find_system_topic(topic) == nullptr) return {};
    return internal_topic_error(
        topic, "cannot get more partitions: the state would be looked for in the wrong ones");
}

Status RetentionGuard::accept(const ConfigResource& resource, const ConfigValues& values) {
    const bool is_new = changes_.emplace(resource, values).second;
    CHECK(is_new, "a request changes a resource once");
    Status checked = check_resource(resource);
    if (!checked) changes_.erase(resource);
    return checked;
}

ConfigValues RetentionGuard::retention_of(const std::string& topic,
                                          const std::string& broker,
                                          const Changes& changes) const {
    ConfigValues found;
    for (const ConfigResource& level :
         {ConfigResource{ResourceType::topic, topic}, ConfigResource{ResourceType::broker, broker},
          ConfigResource{ResourceType::broker, ""}}) {
        const ConfigValues& values =
            changes.contains(level) ? changes.at(level) : image_.config(level.type, level.name);
        if (values.empty()) continue;
        for (const std::string_view name : kRetentionSettings) {
            // Only the first synonym can be changed at run time.
            const auto synonyms = broker_synonyms(name);
            const bool is_own = level.type == ResourceType::topic || synonyms.empty();
            const auto value = values.find(is_own ? name : synonyms.front());
            if (value != values.end()) found.emplace(name, value->second);
        }
    }
    return found;
}

Status RetentionGuard::check_resource(const ConfigResource& resource) const {
    if (resource.type == ResourceType::topic) return check_topic(resource.name);
    if (resource.type != ResourceType::broker ||
        retention_of("", resource.name, {}) == retention_of("", resource.name, changes_))
        return {};
    // Many topics have the same settings, and so the same result.
    std::set<std::array<std::optional<std::string_view>, kRetentionSettings.size()>> checked;
    for (const auto& [other, values] : image_.configs) {
        if (other.type != ResourceType::topic) continue;
        if (find_system_topic(other.name) == nullptr && !changes_.contains(other)) {
            decltype(checked)::value_type own;
            for (size_t i = 0; i < own.size(); ++i) {
                const auto value = values->find(kRetentionSettings[i]);
                if (value != values->end()) own[i] = value->second;
            }
            if (checked.contains(own) || !is_protected(*values) || !image_.topic(other.name))
                continue;
            checked.insert(own);
        }
        TRY_STATUS(check_topic(other.name));
    }
    return {};
}

Status RetentionGuard::check_topic(const std::string& topic) const {
    const CoordinatorTopic* const internal = find_system_topic(topic);
    const bool has_protection = is_protected(image_.config(ResourceType::topic, topic));
    if ((internal == nullptr && !has_protection) || image_.topic(topic) == nullptr) return {};
    // Any broker may get a replica later.
    std::set<std::string> brokers{""};
    for (const auto& [id, broker] : image_.brokers) {
        const ConfigResource own{ResourceType::broker, std::to_string(id.value())};
        if (changes_.contains(own) || !image_.config(own.type, own.name).empty())
            brokers.insert(own.name);
    }
    for (const std::string& broker : brokers) {
        const ConfigValues before = retention_of(topic, broker, {});
        const ConfigValues after = retention_of(topic, broker, changes_);
        if (before == after) continue;
        const RetentionChange change{file_, before, after};
        if (internal != nullptr &&
            (change.deletes_sooner() || (!internal->is_compacted && change.compacts_sooner())))
            return internal_retention_error(*internal);
        if (!has_protection) continue;
        if (!change.harm().empty()) return check_unprotected(image_, topic, change.harm());
        if (file_.find("process.roles") == "controller" && may_harm_with_another_file(change)) {
            return check_unprotected(image_, topic,
                                     "change to or from a retention in the brokers' files, which a "
                                     "dedicated controller cannot compare");
        }
    }
    return {};
}

}  // namespace ottla::metadata
