// SPDX-License-Identifier: Apache-2.0
// Records of `__consumer_offsets` that we write. Versions are those that every Kafka 4 reads: an
// offset is version 4, which has the id of its topic, or 1 if its commit brought an expiry of its own;
// a group is version 3.
// pure
#pragma once

#include <string>

#include "features/groups/classic/classic_group.h"

namespace ottla::coordinator {

struct CommittedOffset;

/// A group that somebody is about to join.
StateRecord new_group_record(const ClassicGroup& group);
/// With the assignments given, or those that members have.
StateRecord group_record(const ClassicGroup& group,
                         const ClassicGroup::Assignments* assignments = nullptr);
StateRecord group_record(const std::string& group, const protocol::GroupMetadataValue& value);
StateRecord group_tombstone(const std::string& group);

StateRecord offset_record(const std::string& group,
                          const std::string& topic,
                          int32_t partition,
                          const CommittedOffset& offset);
StateRecord offset_tombstone(const std::string& group, const std::string& topic, int32_t partition);

}  // namespace ottla::coordinator
