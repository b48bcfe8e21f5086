// SPDX-License-Identifier: Apache-2.0
// LogJournal: one log's part in the journal of its shard and directory.
//
// Invariants: a log declares itself (its name, topic id and folder) in each section of the journal
// before any other entry of it there, so that older sections can be dropped; every group that
// moves the log's end has one mark of the log, which says how far it had come.
#pragma once

#include <cstdint>
#include <string>

#include "storage/journal/journal.h"
#include "storage/segment/segment.h"

namespace ottla::storage {

/// Who a log is: for the journal (`instance`, which no other log ever has) and on the disk.
struct LogIdentity {
    TopicPartition name;
    Uuid topic_id;
    std::string log_dir;
    std::string directory_name;
    std::string path;
    uint64_t instance = 0;
};

class LogJournal {
public:
    /// Both outlive it.
    LogJournal(LogIdentity& identity, Journal& journal) : identity_(identity), journal_(journal) {}

    /// Room for a batch, which goes to the end of `active`. The caller fills it before
    /// anybody else runs, then marks the group.
    Journal::Place add_append(const Segment& active, const JournalAppend& append);
    /// Any other entry without a name.
    JournalGroup& add(JournalEntry entry);
    /// Of a copy: from here on it is the log, and its folder has this name.
    JournalGroup& add_rename(const std::string& directory_name);
    /// Declares the log where it must. The next `bytes` of entries are in one group then: durable
    /// together, or not at all.
    void declare(size_t bytes);
    /// Once the group is durable the log is, up to `end`.
    void mark(JournalGroup& group, Offset end, size_t appended_bytes = 0);

    /// The newest group that has a mark of this log.
    [[nodiscard]] uint64_t marked_group() const { return marked_group_; }

private:
    LogIdentity& identity_;
    Journal& journal_;
    uint64_t declared_in_ = 0;  ///< a section of the journal
    uint64_t marked_group_ = 0;
    size_t mark_index_ = 0;
};

}  // namespace ottla::storage
