// SPDX-License-Identifier: Apache-2.0
#include "features/observability/protections.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/coordinator_topics.h"
#include "base/settings/access.h"
#include "base/settings/backup.h"
#include "base/settings/balancer.h"
#include "base/settings/logs.h"
#include "base/settings/object_store.h"
#include "metadata/backup.h"
#include "metadata/extensions.h"
#include "metadata/slow_disks.h"
#include "metadata/trash.h"

namespace ottla::admin {

namespace {

/// Why a protection is not in force, and what to do about it.
struct Obstacle {
    std::string reason;
    std::string advice;
};

std::optional<Obstacle> old_broker(const metadata::MetadataImage& image, int16_t level) {
    const BrokerId id = metadata::first_broker_below(image, level);
    if (id == kNoBroker) return std::nullopt;
    return Obstacle{
        fmt::format("broker {} is registered as Kafka or an older Ottla", id.value()),
        fmt::format("upgrade that broker, or run `ottla broker unregister {}` if it is gone",
                    id.value())};
}

std::optional<Obstacle> old_node(const metadata::MetadataImage& image, int16_t level) {
    if (auto broker = old_broker(image, level)) return broker;
    const BrokerId id = metadata::first_controller_below(image, level);
    if (id == kNoBroker) return std::nullopt;
    return Obstacle{
        fmt::format("controller {} is registered as Kafka or an older Ottla", id.value()),
        fmt::format("upgrade that controller, or run `ottla quorum remove-voter {}` if it is gone",
                    id.value())};
}

class ProtectionWarnings {
public:
    void add(std::string_view effect, std::optional<Obstacle> obstacle) {
        if (!obstacle) return;
        found_.push_back({.kind = std::string(health::kProtectionWarning),
                          .text = fmt::format("{}, because {}", effect, obstacle->reason),
                          .advice = std::move(obstacle->advice)});
    }
    std::vector<health::Condition> take() { return std::move(found_); }

private:
    std::vector<health::Condition> found_;
};

/// Ottla's controller refuses these while an older node is registered, but an older controller can come later.
void add_resource_settings(const metadata::MetadataImage& image, ProtectionWarnings& warnings) {
    if (!old_node(image, metadata::kContinuousBackupLevel)) return;
    std::map<std::string_view, health::Tally> users;
    for (const auto& [resource, values] : image.configs) {
        const bool is_topic =
            resource.type == metadata::ResourceType::topic && image.topic(resource.name);
        if (!is_topic && resource.type != metadata::ResourceType::group) continue;
        for (const auto& [name, value] : *values) {
            const bool is_off = value == "false" && name != "ottla.backup.enable";
            if (!is_off && metadata::level_of_setting(name)) users[name].add(resource.name);
        }
    }
    for (const auto& [name, resources] : users) {
        warnings.add(fmt::format("{} of {} may be ignored or dropped", name, resources.text()),
                     old_node(image, metadata::level_of_setting(name)->level));
    }
}

void add_backup(const metadata::MetadataImage& image,
                const Settings& settings,
                bool has_store,
                ProtectionWarnings& warnings) {
    const std::string_view name = setting::kOttlaBackupContinuous.name;
    const bool is_off = settings.find(name) == "off";
    if (has_store) {
        warnings.add("the backup lacks the new records of some partitions",
                     old_broker(image, is_off ? 0 : metadata::kContinuousBackupLevel));
    } else if (!is_off && settings.source(name) != Settings::Source::default_value &&
               !image.topic(kRemoteMetadataTopic.name)) {
        warnings.add(fmt::format("there is no backup although {} is set", name),
                     Obstacle{"the cluster has no remote store",
                              "set ottla.remote.storage on every node, and restart them"});
    }
}

}  // namespace

std::vector<health::Condition> inactive_protections(const metadata::MetadataImage& image,
                                                    const Settings& settings,
                                                    BrokerId self,
                                                    bool has_store) {
    ProtectionWarnings warnings;
    if (metadata::trash_retention_ms(settings, {}) > 0) {
        warnings.add("the trash is off, and a deleted topic is gone at once",
                     old_node(image, metadata::kTrashLevel));
    }
    add_resource_settings(image, warnings);
    add_backup(image, settings, has_store, warnings);
    if (settings.flag(setting::kOttlaSlowDiskHandoverEnable)) {
        warnings.add("a slow disk keeps its leaderships",
                     old_node(image, metadata::kSlowDisksLevel));
    }
    if (settings.text(setting::kOttlaBalancerMode) != "off")
        warnings.add("the balancer may not replace lost replicas", old_node(image, 0));
    if (!image.acls.empty() && settings.text(setting::kAuthorizerClassName).empty()) {
        warnings.add(fmt::format("node {} does not enforce the cluster's ACLs", self.value()),
                     Obstacle{"it has no authorizer.class.name", "set that, and restart the node"});
    }
    return warnings.take();
}

}  // namespace ottla::admin
