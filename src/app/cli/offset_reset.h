// SPDX-License-Identifier: Apache-2.0
// Setting the offsets of a group, as `kafka-consumer-groups --reset-offsets` means it: where each partition
// is to be read from next, shown first and committed only with --execute.
//
// The rule, in `new_offset`: an offset that is not in the log becomes the nearest one that is, and says so; a
// time that no record has reached is the log's end; only --shift-by needs an offset that was committed.
// pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/common/arguments.h"
#include "ottla/types.h"

namespace ottla::app {

struct ResetTo {
    enum class Kind : uint8_t { earliest, latest, current, offset, shift, time, back };
    Kind kind = Kind::earliest;
    int64_t value =
        0;  ///< an offset, records, milliseconds since 1970, or milliseconds back from now
};

/// Exactly one of --to-earliest, --to-latest, --to-current, --to-offset N, --shift-by N, --to-datetime T and
/// --by-duration D; invalid_argument otherwise.
Result<ResetTo> take_reset_to(Arguments& arguments);

/// "topic", or "topic:0,2" for some of its partitions.
struct TopicChoice {
    std::string topic;
    std::vector<PartitionIndex> partitions;  ///< empty: all
};
Result<TopicChoice> parse_topic_choice(std::string_view text);
/// Every --topic.
Result<std::vector<TopicChoice>> take_topic_choices(Arguments& arguments);

struct ResetWish {
    std::vector<TopicChoice> topics;  ///< empty: all that the group has committed
    ResetTo to;
    bool execute = false;  ///< otherwise it is only shown
    /// An offset for each partition; unless empty, it stands in for `topics` and `to`.
    std::map<TopicPartition, Offset> listed;
};
/// --execute or --dry-run, which is the default.
Result<bool> take_execute(Arguments& arguments);
/// The whole command: --topic or --all-topics, one of the goals, and --execute or --dry-run.
Result<ResetWish> take_reset_wish(Arguments& arguments);

/// What a partition's new offset depends on.
struct KnownOffsets {
    Offset start;
    Offset end;
    std::optional<Offset> committed;
    std::optional<Offset>
        at_time;  ///< for Kind::time and back: kNoOffset when no record is that young
};
struct NewOffset {
    Offset offset;
    std::string note;  ///< why it is not what was asked for; empty otherwise
};
/// invalid_argument for a shift from nowhere.
Result<NewOffset> new_offset(const ResetTo& to, const KnownOffsets& known);

}  // namespace ottla::app
