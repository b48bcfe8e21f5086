// SPDX-License-Identifier: Apache-2.0
// ClusterFacts: what consumer groups need of the cluster's metadata - which topics there are, which of them an
// expression matches, and what was configured for a group by its name. Each coordinator has its
// own; `see` takes every image that the shard shows, and whatever was computed of topics is kept
// until they change.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "metadata/image.h"
#include "ottla/result.h"
#include "ottla/setting_key.h"

namespace ottla::coordinator {

struct Asker;

/// A time that is the same for all groups unless a group's own setting says otherwise, within bounds.
struct GroupTime {
    int64_t ms = 0;
    int64_t least = 0;
    int64_t most = 0;
};

class TopicAccess {
public:
    [[nodiscard]] virtual bool may_describe(const Asker& who, std::string_view topic) const = 0;

protected:
    ~TopicAccess() = default;
};

class ClusterFacts {
public:
    void see(const metadata::MetadataImage& image);
    [[nodiscard]] const metadata::MetadataImage& image() const { return image_; }

    /// Grows with every change of any topic or access rule: who remembers it knows whether to look again.
    [[nodiscard]] uint64_t topics_version() const { return topics_version_; }
    /// The last record of the metadata log that is known here.
    [[nodiscard]] Offset last_offset() const { return image_.end - 1; }
    /// Null when there is no such topic.
    [[nodiscard]] metadata::TopicPtr topic(std::string_view name) const {
        return image_.topic(name);
    }
    [[nodiscard]] metadata::TopicPtr topic(const Uuid& id) const { return image_.topic(id); }

    /// Ids, partitions and racks of these topics in one number, as Kafka writes it beside a group's epoch: another
    /// number means another assignment. Names without a topic do not count.
    [[nodiscard]] int64_t hash_of(const std::set<std::string>& topics);
    /// The topics whose whole name matches. Errors: invalid_regular_expression.
    Result<std::set<std::string>> matching(const std::string& expression);

    /// With an authorizer, an expression gets only the topics that the member who causes the
    /// matching may describe, as in Kafka.
    void authorize_by(const TopicAccess& access) { access_ = &access; }
    void remove_hidden(const Asker& who, std::set<std::string>& topics) const;
    /// Was this matched, for some member, after the last change of topics and rules? Then it stands:
    /// members with different permissions must not replace each other's result in turns.
    [[nodiscard]] bool is_up_to_date(Offset matched_at) const {
        return access_ != nullptr && matched_at >= last_change_;
    }

    /// The dynamic setting of that name which the group has, within bounds, or what holds for all groups.
    [[nodiscard]] int64_t group_time(std::string_view group,
                                     GroupNumberKey setting,
                                     const GroupTime& time) const;
    /// Null unless the group has that dynamic setting.
    [[nodiscard]] const std::string* group_setting(std::string_view group,
                                                   GroupTextKey setting) const {
        return image_.config_value(metadata::ResourceType::group, group, setting.name);
    }

private:
    struct TopicHash {
        metadata::TopicPtr topic;
        int64_t hash = 0;
    };
    struct Matches {
        uint64_t version = 0;
        std::set<std::string> topics;
    };
    [[nodiscard]] int64_t hash_of_topic(const metadata::Topic& topic) const;

    metadata::MetadataImage image_;
    uint64_t topics_version_ = 1;
    Offset last_change_{0};
    const TopicAccess* access_ = nullptr;
    std::map<std::string, TopicHash, std::less<>> hashes_;
    std::map<std::string, Matches, std::less<>> matches_;
    /// The names and expressions that were put into `matches_` since it was last cleared.
    size_t matched_ = 0;
};

}  // namespace ottla::coordinator
