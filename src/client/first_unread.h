// SPDX-License-Identifier: Apache-2.0
// Finds the record whose age is a group's lag in seconds: the first one from its position on that is neither a
// transaction marker nor aborted. The metrics, the console and `ottla group describe` all ask here.
#pragma once

#include <optional>

#include "client/topic_requests.h"
#include "ottla/task.h"

namespace ottla::client {

/// One read of a partition. It returns at least one batch if there is any, and does not wait for records.
struct PartitionRead {
    Offset from;
    Isolation isolation = Isolation::read_committed;
    /// The first read is small, because it usually finds the record.
    int32_t max_bytes = 4096;

    [[nodiscard]] protocol::FetchRequest request(TopicRef topic, PartitionIndex partition) const;
};
using PartitionRecords = protocol::FetchResponse::PartitionData;

/// Returns the only partition of a response, unless it has an error.
Result<PartitionRecords> only_partition_of(protocol::FetchResponse response);

struct FirstUnread {
    enum class State : uint8_t {
        found,
        /// The record belongs to a transaction that may still be aborted.
        undecided,
        /// The log has no such record yet.
        none,
        /// The search has used up its reads, and can be continued from `offset`.
        unfinished,
    };
    State state = State::unfinished;
    /// All records from the position up to this offset are markers, aborted or removed by compaction.
    Offset offset;
    /// If a record was found, these bytes are its batch.
    Buffer batch{};
};

/// `data` is the result of `read`. If the search has to go on, the result has no value, and `read` is the next one.
Result<std::optional<FirstUnread>> search_for_unread(const PartitionRecords& data,
                                                     PartitionRead& read);

/// `read(PartitionRead)` returns a Task<Result<PartitionRecords>>. Each read takes up to a megabyte.
template <class Reader>
Task<Result<FirstUnread>> find_first_unread(Reader read, Offset position, int max_reads) {
    PartitionRead next{position};
    for (int reads = 0; reads < max_reads; ++reads) {
        CO_TRY(const PartitionRecords data, co_await read(next));
        CO_TRY(std::optional<FirstUnread> result, search_for_unread(data, next));
        if (result) co_return *std::move(result);
    }
    co_return FirstUnread{FirstUnread::State::unfinished, next.from};
}

}  // namespace ottla::client
