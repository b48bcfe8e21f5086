// SPDX-License-Identifier: Apache-2.0
// What an administrator may not do to a topic that has ottla.deletion.protection, or that holds the brokers' own state.
// Every error is policy_violation, and says how to go on.
//
// Invariant: no request that passes lets a broker discard a record of a protected topic sooner than before, unless an
// earlier request has removed the protection.
// pure
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "metadata/image.h"
#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla::metadata {

/// `action` completes "cannot", as in "be deleted".
Status check_unprotected(const MetadataImage& image,
                         std::string_view topic,
                         std::string_view action);
/// One protected topic; empty if there is none.
std::string find_protected_topic(const MetadataImage& image);

Status check_topic_creation(const Settings& settings,
                            std::string_view topic,
                            const ConfigValues& values);
Status check_topic_deletion(const MetadataImage& image,
                            const Settings& settings,
                            std::string_view topic);
Status check_record_deletion(const MetadataImage& image, std::string_view topic);
Status check_more_partitions(const MetadataImage& image, std::string_view topic);

/// Judges the changes of settings in one request, each together with those that it has accepted.
class RetentionGuard {
public:
    /// `file`: the controller's settings without the dynamic ones.
    RetentionGuard(const MetadataImage& image, const Settings& file) : image_(image), file_(file) {}

    /// `values` are all that the resource would have.
    Status accept(const ConfigResource& resource, const ConfigValues& values);

private:
    using Changes = std::map<ConfigResource, ConfigValues>;

    /// What the metadata says on the retention of `topic` on `broker`, by the names of topic settings.
    [[nodiscard]] ConfigValues retention_of(const std::string& topic,
                                            const std::string& broker,
                                            const Changes& changes) const;
    [[nodiscard]] Status check_resource(const ConfigResource& resource) const;
    [[nodiscard]] Status check_topic(const std::string& topic) const;

    const MetadataImage& image_;
    const Settings& file_;
    Changes changes_;
};

}  // namespace ottla::metadata
