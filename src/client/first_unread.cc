// SPDX-License-Identifier: Apache-2.0
#include "client/first_unread.h"

#include <algorithm>

#include "client/abort_filter.h"

namespace ottla::client {
namespace {

constexpr int32_t kMaxReadBytes = 1024 * 1024;

/// The state is `none` if `data` has no batch from `from` on.
Result<FirstUnread> scan_for_unread(const PartitionRecords& data, const PartitionRead& read) {
    using enum FirstUnread::State;
    const Buffer bytes = data.records ? data.records->flatten() : Buffer();
    AbortFilter aborted(data);
    BatchCursor cursor(bytes.span());
    FirstUnread result{none, read.from};
    while (true) {
        const BatchStep step = cursor.next();
        if (step == BatchStep::corrupt) return std::unexpected(cursor.error());
        if (step != BatchStep::batch) return result;
        const BatchView& batch = cursor.batch();
        const bool is_aborted = aborted.is_aborted(batch);
        if (batch.offset_end() <= result.offset) continue;
        if (is_aborted || batch.is_control() || batch.record_count() == 0) {
            result = {unfinished, batch.offset_end()};
            continue;
        }
        const bool is_decided =
            !batch.is_transactional() || read.isolation == Isolation::read_committed;
        return FirstUnread{is_decided ? found : undecided,
                           std::max(result.offset, batch.base_offset()),
                           Buffer::copy_of(batch.bytes())};
    }
}

}  // namespace

protocol::FetchRequest PartitionRead::request(TopicRef topic, PartitionIndex partition) const {
    FetchPartitions partitions{{.partition = partition.value(),
                                .fetch_offset = from.value(),
                                .partition_max_bytes = max_bytes}};
    return fetch_request(std::move(topic), std::move(partitions),
                         {.isolation = isolation, .min_bytes = 1, .max_bytes = max_bytes});
}

Result<PartitionRecords> only_partition_of(protocol::FetchResponse response) {
    if (response.error_code != 0) return fail(ErrorCode{response.error_code});
    if (response.responses.size() != 1 || response.responses[0].partitions.size() != 1)
        return fail(ErrorCode::malformed, "the Fetch response does not match the request");
    PartitionRecords& data = response.responses[0].partitions[0];
    if (data.error_code != 0) return fail(ErrorCode{data.error_code});
    return std::move(data);
}

Result<std::optional<FirstUnread>> search_for_unread(const PartitionRecords& data,
                                                     PartitionRead& read) {
    using enum FirstUnread::State;
    TRY(FirstUnread result, scan_for_unread(data, read));
    if (result.state == found || result.state == undecided) return std::optional(std::move(result));
    if (result.offset.value() >= data.high_watermark)
        return std::optional(FirstUnread{none, result.offset});
    // Behind the last stable offset, only a read that is not isolated returns records.
    const bool is_stable = result.offset.value() < data.last_stable_offset;
    const Isolation isolation = is_stable ? Isolation::read_committed : Isolation::read_uncommitted;
    if (result.state == none && isolation == read.isolation)
        return fail(ErrorCode::offset_not_available, "the read has returned no records");
    read = {result.offset, isolation, result.state == none ? read.max_bytes : kMaxReadBytes};
    return std::nullopt;
}

}  // namespace ottla::client
