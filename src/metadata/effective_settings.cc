// SPDX-License-Identifier: Apache-2.0
#include "metadata/effective_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/listener_settings.h"
#include "base/sensitive_settings.h"
#include "base/settings/backup.h"
#include "base/settings/logs.h"
#include "metadata/backup.h"
#include "metadata/balancer_state.h"
#include "metadata/trash.h"

namespace ottla::metadata {
namespace {

/// Of the settings that are dynamic per broker and have no listener's prefix, those that a running broker follows.
constexpr std::string_view kFollowed[] = {"cordoned.log.dirs", "listener.security.protocol.map",
                                          "listeners"};

Status only_in_file(std::string_view name) {
    return fail(ErrorCode::invalid_config,
                fmt::format("{} can be set only in the broker's configuration file", name));
}

/// The listeners of the configuration file are open before a node knows the metadata.
Status check_here(const Settings& configured,
                  Scope scope,
                  std::string_view name,
                  std::string_view value) {
    TRY_STATUS(check_dynamic(scope, name, value));
    return is_fixed_listener_setting(configured, name) ? only_in_file(name) : Status();
}

Settings::Source source_of(Scope scope) {
    return scope == Scope::all_brokers ? Settings::Source::all_brokers
                                       : Settings::Source::this_broker;
}

const Setting* row_of(std::string_view name) {
    const Setting* const of_listener = find_listener_setting(name);
    return of_listener != nullptr ? of_listener : find_broker_setting(name);
}

}  // namespace

Status check_dynamic(Scope scope, std::string_view name, std::string_view value) {
    const Setting* setting = row_of(name);
    if (setting == nullptr) {
        return fail(ErrorCode::invalid_config, fmt::format("{}: unknown setting", name));
    }
    if (setting->update == Update::read_only) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{} cannot be updated dynamically: set it in the broker's "
                                "configuration file and restart",
                                name));
    }
    if (setting->update == Update::per_broker && scope == Scope::all_brokers) {
        return fail(
            ErrorCode::invalid_config,
            fmt::format("{} can be updated only per broker, not as a cluster-wide default", name));
    }
    if (name.starts_with("ottla.balancer.") && scope == Scope::this_broker) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{} can be updated only as a cluster-wide default", name));
    }
    const bool is_of_listener = name != setting->name;
    if (is_of_listener || std::ranges::count(kFollowed, name) > 0) {
        return check_value(*setting, value);
    }
    if (const std::string own = fmt::format("listener.name.NAME.{}", name);
        setting->honoured() && is_listener_store_setting(own)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{} can be updated only per listener: use {}", name, own));
    }
    if (setting->update == Update::per_broker && setting->honoured()) return only_in_file(name);
    return check_value(*setting, value);
}

Settings with_dynamic(Settings settings, const ConfigValues& values) {
    const Settings configured = settings;
    for (const auto& [name, value] : values) {
        if (!check_here(configured, Scope::this_broker, name, value)) continue;
        const Status set = settings.set(name, value, Settings::Source::this_broker);
        CHECK(set.has_value(), "what may act was checked");
    }
    return settings;
}

EffectiveSettings::EffectiveSettings(Settings configured, BrokerId self)
    : configured_(std::move(configured)), self_(self), merged_(configured_) {}

EffectiveSettings EffectiveSettings::at(const MetadataImage& image) const {
    EffectiveSettings next(configured_, self_);
    if (const std::string* const retention =
            image.config_value(ResourceType::topic, kTrashDefaults, kTrashDefaultRetention)) {
        (void)next.merged_.set(setting::kOttlaTrashRetentionMs.name, *retention,
                               Settings::Source::default_value);
    }
    if (const std::string* const topics =
            image.config_value(ResourceType::topic, kBackupResource, kBackupDefaultContinuous)) {
        (void)next.merged_.set(setting::kOttlaBackupContinuous.name, *topics,
                               Settings::Source::default_value);
    }
    next.take(Scope::all_brokers, image.config(ResourceType::broker, ""),
              dynamic(Scope::all_brokers));
    next.take(Scope::this_broker, image.config(ResourceType::broker, fmt::to_string(self_.value())),
              dynamic(Scope::this_broker));
    std::ranges::sort(next.without_effect_);
    const auto [first, last] = std::ranges::unique(next.without_effect_);
    next.without_effect_.erase(first, last);
    return next;
}

bool EffectiveSettings::are_touched_by(const std::set<ConfigResource>& changed) const {
    return changed.contains({ResourceType::broker, ""}) ||
           changed.contains({ResourceType::topic, std::string(kTrashDefaults)}) ||
           changed.contains({ResourceType::topic, std::string(kBackupResource)}) ||
           changed.contains({ResourceType::broker, fmt::to_string(self_.value())});
}

void EffectiveSettings::take(Scope scope, const ConfigValues& found, const ConfigValues& before) {
    ConfigValues& values = dynamic_[static_cast<size_t>(scope)];
    for (const auto& [name, value] : found) {
        if (name == kBalancerMoves) continue;
        const Setting* setting = row_of(name);
        if (setting == nullptr) {
            without_effect_.push_back(name);  // Of a newer Kafka, or of a plugin.
            continue;
        }
        std::string text = plain_value(*setting, value);
        if (const Status may = check_here(configured_, scope, name, value); !may) {
            const auto old = before.find(name);
            const bool stays = old != before.end();
            const SensitiveSettings sensitive(configured_);
            ignored_.push_back(
                fmt::format("{}; {}", sensitive.scrubbed(may.error().detail),
                            stays ? fmt::format("the previous value {} remains in effect",
                                                sensitive.shown(name, old->second))
                                  : "it has no effect"));
            if (!stays) continue;
            text = old->second;
        }
        if (!setting->honoured()) without_effect_.push_back(name);
        const Status set = merged_.set(name, text, source_of(scope));
        CHECK(set.has_value(), "what may act was checked");
        values.emplace(name, std::move(text));
    }
}

}  // namespace ottla::metadata
