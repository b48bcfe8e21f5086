// SPDX-License-Identifier: Apache-2.0
// EffectiveSettings: what acts on a node, and what DescribeConfigs says. Kafka's layers, the weakest
// first: default, configured (file, environment, command line), changed for all brokers, changed for
// this broker; a topic's own settings stand above them (`topic_text` of ottla/settings.h). The two
// dynamic layers are what the metadata image keeps for a broker: its entities "" and "<node id>".
//
//   image 1:  ""  log.retention.ms=-1     all logs keep everything, whatever log.retention.hours says
//   image 2:  ""  log.retention.ms=soon   no number: -1 stays in force, and `ignored` names it
//
// One rule decides what may act, `check_dynamic`, for values that are found in the metadata and for
// requests that want to put them there. A value that may not act, but is there because a Kafka
// controller let it in, never stops a node. Immutable once it is published beside its image. pure
#pragma once

#include <array>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "ottla/settings.h"

namespace ottla::metadata {

/// Where a dynamic value stands.
enum class Scope : uint8_t { all_brokers, this_broker };

/// Kafka's number of a source, as DescribeConfigs and CreateTopics tell it; a topic's own is 1.
constexpr int8_t wire_source(Settings::Source source) {
    switch (source) {
        case Settings::Source::this_broker: return 2;
        case Settings::Source::all_brokers: return 3;
        case Settings::Source::default_value: return 5;
        default: return 4;
    }
}

/// May this value be changed while brokers run? invalid_config says why not.
Status check_dynamic(Scope scope, std::string_view name, std::string_view value);

/// `settings` with those dynamic values of one broker that may act.
Settings with_dynamic(Settings settings, const ConfigValues& values);

class EffectiveSettings {
public:
    EffectiveSettings(Settings configured, BrokerId self);

    /// What acts at `image`. Where a value of it may not act, the one that was in force here stays.
    [[nodiscard]] EffectiveSettings at(const MetadataImage& image) const;
    /// Does an image with these changes need another look?
    [[nodiscard]] bool are_touched_by(const std::set<ConfigResource>& changed) const;

    /// All layers in one: whoever obeys a setting reads it here.
    [[nodiscard]] const Settings& settings() const { return merged_; }
    [[nodiscard]] const Settings& configured() const { return configured_; }
    [[nodiscard]] const ConfigValues& dynamic(Scope scope) const {
        return dynamic_[static_cast<size_t>(scope)];
    }
    /// A sentence for each dynamic value that may not act.
    [[nodiscard]] const std::vector<std::string>& ignored() const { return ignored_; }
    /// Names of dynamic settings that are kept and shown, but change nothing here.
    [[nodiscard]] const std::vector<std::string>& without_effect() const { return without_effect_; }

private:
    void take(Scope scope, const ConfigValues& found, const ConfigValues& before);

    Settings configured_;
    BrokerId self_;
    std::array<ConfigValues, 2> dynamic_;
    Settings merged_;
    std::vector<std::string> ignored_;
    std::vector<std::string> without_effect_;
};

using EffectiveSettingsPtr = std::shared_ptr<const EffectiveSettings>;

}  // namespace ottla::metadata
