// SPDX-License-Identifier: Apache-2.0
// OrphanFinder: which objects of a store no cluster state refers to. It judges only keys that have exactly the shape of ours.
//
// "Copy started" is committed before an object is written. So an object that was listed before `__remote_log_metadata` was read to its
// end, and that no event names, is an orphan at any age.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "remote/format/metadata_events.h"

namespace ottla::remote {

class OrphanFinder {
public:
    enum class Verdict : uint8_t {
        keep,
        orphan,
        /// Of a topic that the cluster does not know: it may be another cluster's, or lost metadata had it.
        unknown_topic,
    };

    void add_topic(const Uuid& id) { topics_.insert(id); }
    void apply(const MetadataEvent& event);
    [[nodiscard]] Verdict judge(std::string_view key) const;

private:
    std::set<Uuid> topics_;
    std::set<Uuid> topics_with_events_;
    std::map<Uuid, SegmentState> segments_;
};

}  // namespace ottla::remote
