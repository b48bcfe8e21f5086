// SPDX-License-Identifier: Apache-2.0
// ChangeAuthors: is told who has changed the metadata, which the metadata log does not record. Only the broker that
// served the request knows it. Implemented by features/console, for the events of its history.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "metadata/image.h"
#include "ottla/task.h"

namespace ottla::broker {

// A subject names what a change is about. Brokers compare them, so they must not change.
inline std::string settings_subject(const metadata::ConfigResource& resource) {
    return "settings/" + std::to_string(static_cast<int>(resource.type)) + "/" + resource.name;
}
inline std::string deletion_subject(std::string_view topic) {
    return "deletion/" + std::string(topic);
}
/// Such as "client-id=importer, user=<default>".
inline std::string quota_subject(const metadata::QuotaEntity& entity) {
    std::string subject;
    for (const auto& [type, name] : entity)
        subject += (subject.empty() ? "" : ", ") + type + "=" + name.value_or("<default>");
    return subject;
}

struct AuthoredChange {
    std::set<std::string> subjects;
    std::string author;
    /// The end of this node's metadata before the request, and after its response.
    Offset from{0};
    Offset to{0};
};

class ChangeAuthors {
public:
    /// On any shard.
    virtual Task<> note_author(AuthoredChange change) = 0;

protected:
    ~ChangeAuthors() = default;
};

}  // namespace ottla::broker
