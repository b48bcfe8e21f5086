// SPDX-License-Identifier: Apache-2.0
// What the metadata says about mirrors. A mirrored topic has three read-only settings. Everything
// else is in topic resources whose names start with "#mirror". Like those of the trash, no client can
// read or change them. docs/FORMATS.md lists the keys.
//
// Invariant: only controller/mirrors.h writes any of this.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "ottla/result.h"

namespace ottla::metadata {

/// The level of ottla.version from which a node knows mirrors.
inline constexpr int16_t kMirrorLevel = 3;
inline constexpr std::string_view kMirrorLoginPrefix = "#mirror-login/";

namespace mirror_key {
// Of a topic.
inline constexpr const char* kPrefix = "ottla.mirror.";
inline constexpr const char* kName = "ottla.mirror.name";
inline constexpr const char* kState = "ottla.mirror.state";
inline constexpr const char* kSourceTopicId = "ottla.mirror.source.topic.id";
// Of a definition, beside the operator's settings.
inline constexpr const char* kId = "id";
inline constexpr const char* kSource = "source";
inline constexpr const char* kSourceClusterId = "source.cluster.id";
inline constexpr const char* kRegistryUrl = "schema.registry.url";
/// All topics were promoted together, so new topics and ACLs are not copied any more.
inline constexpr const char* kFinished = "finished";
/// The last topic was promoted, so schemas are not imported any more.
inline constexpr const char* kSchemasFinal = "schemas.final";
/// After a failover, until the registry has skipped the ids that may not have arrived.
inline constexpr const char* kSkipsSchemaIds = "schemas.skip.ids";
// Of a topic's entry.
inline constexpr const char* kAdoptedAt = "adopted.at";
/// The copy lacks no tombstone that the source's cleaner had seen by then.
inline constexpr const char* kCompleteAt = "complete.at";
// Of a partition's entry.
inline constexpr const char* kStopped = "stopped";
/// Only a matching record lets the copy continue. The value, if any, is why it is stopped until then.
inline constexpr const char* kUnconfirmed = "unconfirmed";
inline constexpr const char* kMissed = "missed";
inline constexpr const char* kMissedEnd = "missed.end";
/// The local end and the source's end at `resume --accept-loss`.
inline constexpr const char* kAcceptedEnd = "accepted.end";
inline constexpr const char* kAcceptedSourceEnd = "accepted.source.end";
inline constexpr const char* kPromotedEnd = "promoted.end";
}  // namespace mirror_key

enum class MirrorState : uint8_t { none, mirroring, paused, promoted };
std::string_view mirror_state_name(MirrorState state);

/// Empty if the key is not set.
std::string_view text_in(const ConfigValues& values, std::string_view key);
std::optional<int64_t> number_in(const ConfigValues& values, std::string_view key);

/// A view of a topic's settings.
struct MirroredTopic {
    explicit MirroredTopic(const ConfigValues& config);
    MirroredTopic(const MetadataImage& image, std::string_view topic);

    [[nodiscard]] bool is_read_only() const {
        return state == MirrorState::mirroring || state == MirrorState::paused;
    }
    /// Whether the source's topic of this name, which has `id`, is known to be another one.
    [[nodiscard]] bool is_replaced_by(const Uuid& id) const {
        return !id.is_zero() && !source_id.is_zero() && id != source_id;
    }

    std::string_view mirror;
    MirrorState state = MirrorState::none;
    /// Zero if the source has no topic ids.
    Uuid source_id;
};

/// A view of one mirror, valid as long as its image. Absent entries are empty.
class MirrorEntry {
public:
    MirrorEntry(const MetadataImage& image, std::string_view name) : image_(image), name_(name) {}
    static std::vector<std::string> all_names(const MetadataImage& image);

    [[nodiscard]] std::string resource() const;
    [[nodiscard]] std::string login_resource() const;
    [[nodiscard]] std::string resource(const Uuid& topic) const;
    [[nodiscard]] std::string resource(const Uuid& topic, PartitionIndex index) const;
    /// Those of its topics and partitions, each with the topic id.
    [[nodiscard]] std::vector<std::pair<std::string, Uuid>> topic_resources() const;

    [[nodiscard]] const ConfigValues& definition() const { return values(resource()); }
    [[nodiscard]] const ConfigValues& login() const { return values(login_resource()); }
    [[nodiscard]] const ConfigValues& of(const Uuid& topic) const {
        return values(resource(topic));
    }
    [[nodiscard]] const ConfigValues& of(const Uuid& topic, PartitionIndex index) const {
        return values(resource(topic, index));
    }

    /// Also the promoted ones, by name.
    [[nodiscard]] std::vector<TopicPtr> topics() const;
    [[nodiscard]] bool copies_acls() const;
    [[nodiscard]] bool imports_schemas() const;
    /// The ids of the ACLs that a mirror creates start like its own id. This gives `id` that start.
    [[nodiscard]] Uuid own_acl_id(Uuid id) const;

private:
    [[nodiscard]] const ConfigValues& values(const std::string& name) const {
        return image_.config(ResourceType::topic, name);
    }

    const MetadataImage& image_;
    std::string name_;
};

/// Whether a topic setting follows the source, in a mirror with this definition.
bool is_copied_setting(const ConfigValues& definition, std::string_view name);

/// policy_violation for a topic that is not promoted yet. `action` completes "cannot".
Status check_not_mirrored(const MetadataImage& image,
                          std::string_view topic,
                          std::string_view action);
/// For a client's change of a topic setting.
Status check_not_mirror_setting(const MetadataImage& image,
                                std::string_view topic,
                                std::string_view name);

/// The mirror that makes the schema registry read-only; empty if there is none.
std::string mirror_of_schemas(const MetadataImage& image);

}  // namespace ottla::metadata
