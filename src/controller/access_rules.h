// SPDX-License-Identifier: Apache-2.0
// AccessRules: who may do what, by the access rules of a metadata image and the authorizer that the node is
// configured with. Without `authorizer.class.name` everybody may do everything, as in Kafka. Every shard has one, and
// so has the controller, which judges whoever asked in the end (controller/permits.h).
//
// `follow` costs nothing while the rules stay the same, and else as much as there are rules. pure
#pragma once

#include <optional>

#include "metadata/image.h"
#include "ottla/settings.h"
#include "security/authorizer.h"

namespace ottla::controller {

/// The only one that there is in a cluster of KRaft.
inline constexpr std::string_view kStandardAuthorizer =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// Whether a decision goes into the audit log.
enum class Audited : uint8_t {
    always,
    if_allowed,  ///< a denial refuses nothing: another permission is tried next
    if_denied,   ///< another decision records the request if it is allowed
    never,       ///< it only filters what a listing shows
};
constexpr bool is_recorded(Audited audited, bool allowed) {
    return audited == Audited::always ||
           audited == (allowed ? Audited::if_allowed : Audited::if_denied);
}

class AccessRules {
public:
    explicit AccessRules(const Settings& configured);

    void follow(const metadata::MetadataImage& image);
    /// Null: nobody is asked for anything.
    [[nodiscard]] const security::Authorizer* authorizer() const {
        return authorizer_ ? &*authorizer_ : nullptr;
    }
    [[nodiscard]] bool allow(const security::Actor& actor,
                             security::Operation operation,
                             security::ResourceType type,
                             std::string_view name) const {
        return !authorizer_ || authorizer_->allows(actor, operation, type, name);
    }

private:
    std::optional<security::Authorizer> authorizer_;
    decltype(metadata::MetadataImage::acls) followed_;
};

/// What a caller without permission is told.
Error not_authorized(security::ResourceType type);
security::Acl acl_of(const protocol::AccessControlEntryRecord& record);

}  // namespace ottla::controller
