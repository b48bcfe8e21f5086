// SPDX-License-Identifier: Apache-2.0
#include "metadata/mirrors.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/numbers.h"
#include "base/uuid.h"
#include "metadata/extensions.h"
#include "ottla/settings.h"

namespace ottla::metadata {
namespace {

constexpr std::string_view kDefinitionPrefix = "#mirror/";
constexpr std::string_view kTopicEntryPrefix = "#mirror-topic/";
constexpr std::array<std::string_view, 4> kStateNames{"", "mirroring", "paused", "promoted"};
/// The settings that start like these depend on this cluster's brokers, disks and store.
constexpr std::string_view kLocalSettings[] = {"flush.",
                                               "follower.replication.",
                                               "leader.replication.",
                                               "local.retention.",
                                               "min.insync.replicas",
                                               "ottla.deletion.protection",
                                               "ottla.mirror.",
                                               "ottla.trash.",
                                               "remote.",
                                               "unclean.leader.election.enable"};

std::vector<std::string> names_behind(const MetadataImage& image, std::string_view prefix) {
    std::vector<std::string> names;
    const ConfigResource first{ResourceType::topic, std::string(prefix)};
    for (auto at = image.configs.lower_bound(first); at != image.configs.end(); ++at) {
        if (at->first.type != first.type || !at->first.name.starts_with(prefix)) break;
        names.push_back(at->first.name.substr(prefix.size()));
    }
    return names;
}

}  // namespace

std::string_view mirror_state_name(MirrorState state) {
    return kStateNames.at(static_cast<size_t>(state));
}

std::string_view text_in(const ConfigValues& values, std::string_view key) {
    const auto found = values.find(key);
    return found == values.end() ? std::string_view() : found->second;
}

std::optional<int64_t> number_in(const ConfigValues& values, std::string_view key) {
    return whole_number<int64_t>(text_in(values, key));
}

MirroredTopic::MirroredTopic(const ConfigValues& config)
    : mirror(text_in(config, mirror_key::kName)) {
    if (mirror.empty()) return;
    state = MirrorState::paused;  // Also for a state of a later version.
    for (const MirrorState known : {MirrorState::mirroring, MirrorState::promoted}) {
        if (text_in(config, mirror_key::kState) == mirror_state_name(known)) state = known;
    }
    source_id = parse_uuid(text_in(config, mirror_key::kSourceTopicId)).value_or(Uuid());
}

MirroredTopic::MirroredTopic(const MetadataImage& image, std::string_view topic)
    : MirroredTopic(image.config(ResourceType::topic, topic)) {}

std::vector<std::string> MirrorEntry::all_names(const MetadataImage& image) {
    return names_behind(image, kDefinitionPrefix);
}

std::string MirrorEntry::resource() const { return std::string(kDefinitionPrefix) + name_; }

std::string MirrorEntry::login_resource() const { return std::string(kMirrorLoginPrefix) + name_; }

std::string MirrorEntry::resource(const Uuid& topic) const {
    return fmt::format("{}{}/{}", kTopicEntryPrefix, name_, to_string(topic));
}

std::string MirrorEntry::resource(const Uuid& topic, PartitionIndex index) const {
    return fmt::format("{}/{}", resource(topic), index.value());
}

std::vector<std::pair<std::string, Uuid>> MirrorEntry::topic_resources() const {
    const std::string prefix = fmt::format("{}{}/", kTopicEntryPrefix, name_);
    std::vector<std::pair<std::string, Uuid>> found;
    for (const std::string& rest : names_behind(image_, prefix))
        found.emplace_back(prefix + rest,
                           parse_uuid(rest.substr(0, rest.find('/'))).value_or(Uuid()));
    return found;
}

std::vector<TopicPtr> MirrorEntry::topics() const {
    std::vector<TopicPtr> found;
    for (const auto& [owner, config] : image_.configs) {
        if (owner.type != ResourceType::topic || text_in(*config, mirror_key::kName) != name_)
            continue;
        if (TopicPtr topic = image_.topic(owner.name)) found.push_back(std::move(topic));
    }
    return found;
}

bool MirrorEntry::copies_acls() const {
    return text_in(definition(), "acls.enable") == "true" &&
           !definition().contains(mirror_key::kFinished);
}

bool MirrorEntry::imports_schemas() const {
    return !text_in(definition(), mirror_key::kRegistryUrl).empty() &&
           !definition().contains(mirror_key::kSchemasFinal);
}

Uuid MirrorEntry::own_acl_id(Uuid id) const {
    const Uuid own = parse_uuid(text_in(definition(), mirror_key::kId)).value_or(Uuid());
    std::copy_n(own.bytes.begin(), own.bytes.size() / 2, id.bytes.begin());
    return id;
}

bool is_copied_setting(const ConfigValues& definition, std::string_view name) {
    const auto is_prefix = [name](std::string_view prefix) { return name.starts_with(prefix); };
    return std::ranges::none_of(kLocalSettings, is_prefix) &&
           std::ranges::count(split_list(text_in(definition, "topic.properties.exclude")), name) ==
               0;
}

Status check_not_mirrored(const MetadataImage& image,
                          std::string_view topic,
                          std::string_view action) {
    const MirroredTopic mirrored(image, topic);
    if (!mirrored.is_read_only()) return {};
    return fail(ErrorCode::policy_violation,
                fmt::format("topic {} belongs to mirror {}, so it cannot {} until it is promoted",
                            topic, mirrored.mirror, action));
}

Status check_not_mirror_setting(const MetadataImage& image,
                                std::string_view topic,
                                std::string_view name) {
    if (name.starts_with(mirror_key::kPrefix))
        return fail(ErrorCode::policy_violation,
                    fmt::format("{} is read-only: use `ottla mirror`", name));
    const MirroredTopic mirrored(image, topic);
    if (!mirrored.is_read_only() ||
        !is_copied_setting(MirrorEntry(image, mirrored.mirror).definition(), name))
        return {};
    return fail(ErrorCode::policy_violation,
                fmt::format("mirror {} copies {} of topic {}: change it at the source, or add it "
                            "to the mirror's topic.properties.exclude",
                            mirrored.mirror, name, topic));
}

std::string mirror_of_schemas(const MetadataImage& image) {
    if (const MirroredTopic topic(image, kSchemasTopic); topic.is_read_only())
        return std::string(topic.mirror);
    for (const std::string& name : MirrorEntry::all_names(image)) {
        const MirrorEntry entry(image, name);
        if (entry.imports_schemas() || entry.definition().contains(mirror_key::kSkipsSchemaIds))
            return name;
    }
    return {};
}

}  // namespace ottla::metadata
