// SPDX-License-Identifier: Apache-2.0
// UnservedGroups: share and streams groups that Apache Kafka left in the log. Their protocols are not served
// here. They are remembered by id, type and members, so that their ids stay taken and their records and
// offsets stay as they are.
// pure
#pragma once

#include <map>
#include <set>

#include "features/groups/group_type.h"

namespace ottla::coordinator {

class UnservedGroups final : public GroupType {
public:
    // GroupType
    [[nodiscard]] bool owns_record(int16_t type) const override;
    Status replay(const RecordPlace& place,
                  int16_t type,
                  const std::string& group,
                  const StateRecord& record) override;
    [[nodiscard]] bool contains(const std::string& group) const override;
    void list(std::vector<GroupSummary>& into) const override;
    [[nodiscard]] ErrorCode check_delete(const std::string& group) const override;
    void add_tombstones(const std::string& group, std::vector<StateRecord>& into) const override;
    [[nodiscard]] CommitRule check_commit(const Committer& who, int16_t version) const override;
    [[nodiscard]] CommitRule check_transactional_commit(const Committer& who) const override;
    [[nodiscard]] bool reads_topic(const std::string& group,
                                   const std::string& topic) const override;
    void visit_slice(PeriodicWalk& walk,
                     Instant now,
                     Duration interval,
                     GroupVisitor& visitor) const override;

private:
    struct Group {
        std::string_view type;  // as in ListGroups
        std::set<std::string> members;
    };

    std::map<std::string, Group, std::less<>> groups_;
};

}  // namespace ottla::coordinator
