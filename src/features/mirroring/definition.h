// SPDX-License-Identifier: Apache-2.0
// Definition: a mirror's settings, parsed and checked, with the way to its source. The metadata has
// them as text (metadata/mirrors.h).
// pure
#pragma once

#include <array>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "coordinator/topic_pattern.h"
#include "metadata/mirrors.h"
#include "ottla/settings.h"

namespace ottla::mirroring {

namespace key = metadata::mirror_key;
using metadata::ConfigValues;
using metadata::MetadataImage;
using metadata::MirroredTopic;
using metadata::MirrorEntry;
using metadata::MirrorState;
using metadata::number_in;
using metadata::text_in;

/// In a partition's entry: the source's log start when the logs were joined, if this log started
/// earlier. The copy follows only a later start.
inline constexpr const char* kKeptBelow = "kept.below";
/// In a topic's entry: `failover` has promoted it.
inline constexpr const char* kFailedOver = "failed.over";
/// In a topic's entry, followed by the id of a group that has had offsets in it at the source.
/// The value is a GroupMark.
inline constexpr std::string_view kGroupKeyPrefix = "group.";
/// In a definition: the ids of the local topics that `create` has reported as conflicts, or "*" for many.
inline constexpr const char* kConflicts = "conflicts";

struct MirrorSetting {
    const char* name;
    std::string_view default_value;
};
inline constexpr std::array<MirrorSetting, 10> kMirrorSettings{{{"topics.include", ".*"},
                                                                {"topics.exclude", "__.*"},
                                                                {"groups.include", ".*"},
                                                                {"groups.exclude", ""},
                                                                {"topic.properties.exclude", ""},
                                                                {"acls.enable", "false"},
                                                                {"follow.log.start", "true"},
                                                                {"sync.interval.ms", "5000"},
                                                                {"max.bytes.per.second", ""},
                                                                {key::kRegistryUrl, ""}}};

/// Null for an unknown name.
const MirrorSetting* find_mirror_setting(std::string_view name);

struct NameFilter {
    [[nodiscard]] bool matches(std::string_view name) const {
        return include && include->matches(name) && !(exclude && exclude->matches(name));
    }

    std::optional<coordinator::TopicPattern> include;
    std::optional<coordinator::TopicPattern> exclude;
};

struct SourceAccess {
    std::string address;
    /// For client::MirrorLogin.
    std::string login;
};

struct Definition {
    /// invalid_config names the setting.
    static Result<Definition> parse(std::string name, ConfigValues values, std::string login);
    /// resource_not_found if there is no such mirror.
    static Result<Definition> of(const MetadataImage& image, const std::string& name);

    /// A key's value, or the default of that setting.
    [[nodiscard]] std::string text(std::string_view setting) const;
    /// The stored one or, for a mirror without an address, that of this broker's configuration.
    /// A configured login serves only the configured addresses.
    [[nodiscard]] Result<SourceAccess> access(const Settings& configured) const;
    /// For reports: the stored address, or the name of the brokers' setting.
    [[nodiscard]] std::string source_text() const;
    /// Whether connections that were made for `other` serve this one too.
    [[nodiscard]] bool connects_like(const Definition& other) const;
    /// The patterns of a setting that are plain names, and which `filter` matches.
    [[nodiscard]] std::set<std::string> plain_names(std::string_view setting,
                                                    const NameFilter& filter) const;
    /// The login as it is stored, in pieces that fit a metadata record.
    [[nodiscard]] ConfigValues login_values() const;

    std::string name;
    ConfigValues values;
    /// For client::MirrorLogin. Empty in a cluster that was restored from a backup.
    std::string login;
    NameFilter topics{};
    NameFilter groups{};
    bool follows_log_start = true;
    Duration sync_interval{};
    /// 0: unlimited.
    int64_t max_bytes_per_second = 0;
};

}  // namespace ottla::mirroring
