// SPDX-License-Identifier: Apache-2.0
// Records of consumer groups as Apache Kafka 4.3 writes them, byte for byte. Kafka keeps topics and partitions
// in hash tables; here they stand in order, which Kafka reads as well.
// pure
#pragma once

#include <string>
#include <vector>

#include "features/groups/consumer/consumer_group.h"

namespace ottla::coordinator {

StateRecord group_epoch_record(const std::string& group, int32_t epoch, int64_t metadata_hash);
/// What the member said about itself.
StateRecord member_record(const std::string& group, const ConsumerMember& member);
/// What it reads and gives up.
StateRecord current_record(const std::string& group, const ConsumerMember& member);
StateRecord target_record(const std::string& group,
                          const std::string& member,
                          const Assignment& target);
StateRecord target_epoch_record(const std::string& group, int32_t epoch, WallTime now);
StateRecord expression_record(const std::string& group,
                              const std::string& expression,
                              const ConsumerGroup::Expression& resolved);

StateRecord expression_tombstone(const std::string& group, const std::string& expression);
StateRecord partition_metadata_tombstone(const std::string& group);
/// In the order in which Kafka wants them.
void add_member_tombstones(const std::string& group,
                           const std::string& member,
                           std::vector<StateRecord>& records);
/// Everything of the group, itself last: a part of them leaves a group that can be deleted again.
void add_group_tombstones(const ConsumerGroup& group, std::vector<StateRecord>& records);

}  // namespace ottla::coordinator
