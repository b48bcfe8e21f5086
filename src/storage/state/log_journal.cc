// SPDX-License-Identifier: Apache-2.0
#include "storage/state/log_journal.h"

#include "ottla/check.h"

namespace ottla::storage {

void LogJournal::declare(size_t bytes) {
    const size_t own =
        kEntryHeaderBytes + 24 + identity_.name.topic.size() + identity_.directory_name.size();
    const uint64_t section = journal_.section_of_next(own + bytes);
    if (section == declared_in_) return;
    declared_in_ = section;
    JournalEntry entry;
    entry.kind = EntryKind::declare;
    entry.instance = identity_.instance;
    entry.topic_id = identity_.topic_id;
    entry.log = identity_.name;
    entry.directory_name = identity_.directory_name;
    journal_.add_entry(entry);
}

Journal::Place LogJournal::add_append(const Segment& active, const JournalAppend& append) {
    declare(kAppendHeaderBytes + append.bytes);
    return journal_.add_append(identity_.instance, active.base(), active.size(), append);
}

JournalGroup& LogJournal::add(JournalEntry entry) {
    declare(kEntryHeaderBytes + 32);
    entry.instance = identity_.instance;
    return journal_.add_entry(entry);
}

JournalGroup& LogJournal::add_rename(const std::string& directory_name) {
    declare(kEntryHeaderBytes + 2 + directory_name.size());
    JournalEntry entry;
    entry.kind = EntryKind::rename;
    entry.instance = identity_.instance;
    entry.directory_name = directory_name;
    // What is declared behind it has the new name.
    declared_in_ = 0;
    identity_.directory_name = directory_name;
    return journal_.add_entry(entry);
}

void LogJournal::mark(JournalGroup& group, Offset end, size_t appended_bytes) {
    if (marked_group_ == group.sequence) {
        GroupMark& own = group.marks[mark_index_];
        CHECK(own.instance == identity_.instance, "a log moves no mark but its own");
        own.end = end;
        own.bytes += appended_bytes;
        return;
    }
    marked_group_ = group.sequence;
    mark_index_ = group.marks.size();
    group.marks.push_back({identity_.instance, end, appended_bytes});
}

}  // namespace ottla::storage
