// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/metadata_changes.h"

#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <variant>

#include "base/uuid.h"
#include "metadata/image.h"
#include "protocol/metadata_frame.h"
#include "protocol/wire.h"

namespace ottla::remote {

namespace {

constexpr size_t kMaxNamedChanges = 20;
constexpr size_t kMaxChangeLength = 400;

/// The value of each thing that an operator decides, by its description.
using Decisions = std::map<std::string, std::string>;

std::string subject_of(const protocol::ConfigRecord& config) {
    if (config.resource_type == static_cast<int8_t>(metadata::ResourceType::topic))
        return fmt::format("{} of topic {}", config.name, config.resource_name);
    return fmt::format("setting {} of {}", config.name,
                       config.resource_name.empty() ? "all brokers" : config.resource_name);
}

std::string subject_of(const protocol::ClientQuotaRecord& quota) {
    std::string text = fmt::format("quota {} of", quota.key);
    for (const auto& part : quota.entity)
        text += fmt::format(" {} {}", part.entity_type, part.entity_name.value_or("(default)"));
    return text;
}

Decisions decisions_in(const Buffer& records) {
    Decisions found;
    std::map<Uuid, std::pair<std::string, int32_t>> topics;
    for (protocol::Reader in{records}; in.remaining() > 0;) {
        const auto framed = protocol::decode_metadata_record(in.bytes(protocol::Lengths::classic));
        if (!framed) break;
        const protocol::MetadataRecord* const record = &framed->record;
        if (const auto* topic = std::get_if<protocol::TopicRecord>(record))
            topics[topic->topic_id].first = topic->name;
        if (const auto* partition = std::get_if<protocol::PartitionRecord>(record))
            ++topics[partition->topic_id].second;
        if (const auto* config = std::get_if<protocol::ConfigRecord>(record))
            found[subject_of(*config)] = config->value.value_or("");
        if (const auto* quota = std::get_if<protocol::ClientQuotaRecord>(record))
            found[subject_of(*quota)] = fmt::to_string(quota->value);
        if (const auto* feature = std::get_if<protocol::FeatureLevelRecord>(record))
            found["feature " + feature->name] = fmt::to_string(feature->feature_level);
        if (const auto* acl = std::get_if<protocol::AccessControlEntryRecord>(record))
            found[fmt::format("ACL {} of {} on {}", to_string(acl->id), acl->principal,
                              acl->resource_name)] = "added";
    }
    for (const auto& [id, topic] : topics)
        found["topic " + topic.first] =
            fmt::format("{} partition(s), id {}", topic.second, to_string(id));
    return found;
}

}  // namespace

std::vector<std::string> describe_metadata_changes(const Buffer& before, const Buffer& after) {
    if (before.empty()) return {kUnknownChanges};
    std::vector<std::string> changes;
    size_t count = 0;
    const auto note = [&](std::string_view subject, std::string_view value) {
        if (++count <= kMaxNamedChanges)
            changes.push_back(fmt::format("{}: {}", subject, value).substr(0, kMaxChangeLength));
    };
    Decisions earlier = decisions_in(before);
    for (const auto& [subject, value] : decisions_in(after)) {
        const auto known = earlier.extract(subject);
        if (!known || known.mapped() != value) note(subject, value);
    }
    for (const auto& [subject, value] : earlier) note(subject, "deleted");
    if (count > changes.size()) changes.push_back(fmt::format("{} more", count - changes.size()));
    return changes;
}

}  // namespace ottla::remote
