// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/metadata_changes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <variant>

#include "base/base64.h"
#include "base/endian.h"
#include "base/uuid.h"
#include "metadata/image.h"
#include "protocol/metadata_frame.h"
#include "protocol/wire.h"
#include "security/crypto.h"
#include "security/sealed_box.h"

namespace ottla::remote {

namespace {

constexpr size_t kMaxNamedChanges = 20;
constexpr size_t kMaxChangeLength = 400;
constexpr std::string_view kSecretChanges = "changes of users, passwords or delegation tokens";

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
        // What follows the zero byte is compared, but not shown.
        if (const auto* user = std::get_if<protocol::UserScramCredentialRecord>(record))
            found["user " + user->name] +=
                std::string("new password") + '\0' + std::string(user->stored_key.text());
        if (const auto* token = std::get_if<protocol::DelegationTokenRecord>(record))
            found[fmt::format("token {} of {}", token->token_id, token->owner)] =
                fmt::format("expires at {}", token->expiration_timestamp);
    }
    for (const auto& [id, topic] : topics)
        found["topic " + topic.first] =
            fmt::format("{} partition(s), id {}", topic.second, to_string(id));
    return found;
}

std::vector<std::string> changes_between(const Buffer& before, const Buffer& after) {
    std::vector<std::string> changes;
    size_t count = 0;
    const auto note = [&](std::string_view subject, std::string_view value) {
        value = value.substr(0, value.find('\0'));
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

}  // namespace

std::vector<std::string> describe_metadata_changes(const Buffer& before, const Buffer& after) {
    if (before.empty()) return {kUnknownChanges};
    return changes_between(before, after);
}

std::string describe_secret_changes(const Buffer& before,
                                    const Buffer& after,
                                    std::string_view password,
                                    std::string_view unique) {
    // Encrypted and in base64, this stays below the 1,024 bytes of a text in a point.
    constexpr size_t kMaxPlainBytes = 600;
    const std::vector<std::string> changes = changes_between(before, after);
    if (changes.empty()) return {};
    const std::string plain = fmt::format("{}", fmt::join(changes, "; ")).substr(0, kMaxPlainBytes);
    const std::string sum = security::digest(security::Hash::sha256, unique);
    const Uuid salt = make_uuid(load_be<uint64_t>(as_bytes(sum).data()),
                                load_be<uint64_t>(as_bytes(sum).data() + 8));
    return fmt::format("{}: {}", kSecretChanges, to_base64(security::seal(password, salt, plain)));
}

std::string readable_change(const std::string& change, std::string_view password) {
    if (!change.starts_with(kSecretChanges)) return change;
    const auto box = from_base64(std::string_view(change).substr(change.rfind(' ') + 1));
    const auto plain = box ? security::unseal(password, *box) : std::nullopt;
    return std::string(kSecretChanges) + (plain ? ": " + *plain : "");
}

bool is_change_of_rights(std::string_view change) {
    return change.starts_with(kSecretChanges) || change.starts_with("ACL ");
}

}  // namespace ottla::remote
