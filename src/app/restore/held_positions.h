// SPDX-License-Identifier: Apache-2.0
// HeldPositions: which records of one partition of `__consumer_offsets` or `__share_group_state` come back.
// Behind the partition's safe part, the backup may lack the output of what a group has read
// (remote/backup/offset_barrier.h). So a commit there is withheld, unless it is older than the bound,
// resets the group, or moves it back. Commits in transactions have no bound. Deletions always come back.
//
// Invariant: a group comes back beyond its safe position only with evidence of that in `groups`.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "ottla/buffer.h"
#include "remote/backup/findings.h"

namespace ottla::app::restore {

class HeldPositions {
public:
    enum class Verdict : uint8_t {
        take,
        drop,
        /// The group has no earlier position, and without one it might start at the end.
        take_at_log_start,
    };
    /// Of a record's batch.
    struct Place {
        bool is_later = false;
        bool is_transactional = false;
        WallTime time;
        Offset base_offset;
    };
    struct Commit {
        Offset offset{0};
        WallTime time;
    };
    /// By topic and partition.
    using Commits = std::map<std::pair<std::string, int32_t>, Commit>;

    /// `bound`: the commits outside transactions up to this time come back. Without it they all do, since the
    /// barriers of version 0.5 do not wait for their output.
    explicit HeldPositions(std::optional<WallTime> bound) : bound_(bound) {}

    /// All records in their order. A tombstone has no value. Errors: corrupt.
    Result<Verdict> on_group_record(const Place& place,
                                    const Buffer& key,
                                    const std::optional<Buffer>& value);
    Result<Verdict> on_share_record(const Place& place,
                                    const Buffer& key,
                                    const std::optional<Buffer>& value);
    [[nodiscard]] const std::map<std::string, remote::GroupEvidence>& groups() const {
        return groups_;
    }
    /// The highest commits behind the safe part, without resets. Their partitions had records up to there.
    [[nodiscard]] const Commits& highest_commits() const { return highest_commits_; }

private:
    /// A group, the name or id of a topic, and a partition.
    using Key = std::tuple<std::string, std::string, int32_t>;
    struct Position {
        int64_t restored = 0;
        int64_t latest = 0;
        int32_t state_epoch = 0;
        bool has_leader_epoch = false;
    };
    struct Deletion {
        Key key;
        Offset batch;
        std::optional<Position> position;
    };

    template <class RecordKey, class Value>
    Result<Verdict> on_commit(const Place& place,
                              const Buffer& key,
                              const std::optional<Buffer>& value);
    template <class RecordKey, class Value>
    Result<Verdict> on_share_state(const Place& place,
                                   const Buffer& key,
                                   const std::optional<Buffer>& value);
    template <class RecordKey>
    Status on_member(const Buffer& key, bool is_member);
    bool is_marked_as_reset(const Place& place, const Key& key);
    Verdict judge(const Place& place, const Key& key, int64_t offset, bool is_reset);

    const std::optional<WallTime> bound_;
    /// The clocks of two leaders differ, but no record is taken behind one that was withheld for its time.
    bool has_passed_bound_ = false;
    std::map<Key, Position> positions_;
    /// Of the last tombstone of an offset.
    std::optional<Deletion> deletion_;
    /// The group and the batch of the last reset that a coordinator has marked.
    std::optional<std::pair<std::string, Offset>> marked_reset_;
    Commits highest_commits_;
    /// Of each group that has had any. All members of a classic group are one entry.
    std::map<std::string, std::set<std::string>> members_;
    std::map<std::string, remote::GroupEvidence> groups_;
};

}  // namespace ottla::app::restore
