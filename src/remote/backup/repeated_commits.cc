// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/repeated_commits.h"

#include <optional>
#include <utility>

#include "base/growing_buffer.h"
#include "protocol/coordinator_record.h"
#include "protocol/group_records.h"
#include "records/records.h"

namespace ottla::remote {

namespace {

/// Of one partition. Further keys are copied each time.
constexpr size_t kMaxRememberedBytes = 256U << 10U;
constexpr size_t kMapEntryBytes = 128;
constexpr size_t kMaxCommitBatchBytes = 16U << 20U;

std::optional<std::string> without_commit_time(const Record& record) {
    if (!record.value) return std::nullopt;
    auto commit =
        protocol::decode_record_value<protocol::OffsetCommitValue>(Buffer::copy_of(*record.value));
    if (!commit) return std::nullopt;
    commit->value.commit_timestamp = 0;
    return std::string(protocol::encode_record_value(commit->version, commit->value).text());
}

}  // namespace

bool RepeatedCommits::changes_something(const BatchView& batch, Codecs& codecs) {
    const auto plain = codecs.records_of(batch, kMaxCommitBatchBytes);
    if (!plain) {
        *this = {};
        return true;
    }
    bool changes = false;
    RecordIterator records(batch, *plain);
    for (Record record; records.next(record);) {
        std::string key(record.key ? as_text(*record.key) : "");
        const auto type = protocol::record_type(Buffer::copy_of(key));
        // Such a key is another name for one that is remembered.
        if (type == protocol::LegacyOffsetCommitKey::kRecordType) *this = {};
        const auto value = type == protocol::OffsetCommitKey::kRecordType
                               ? without_commit_time(record)
                               : std::nullopt;
        const auto known = values_.extract(key);
        if (known) bytes_ -= kMapEntryBytes + key.size() + known.mapped().size();
        changes = changes || !known || known.mapped() != value;
        if (!value || bytes_ > kMaxRememberedBytes) continue;
        bytes_ += kMapEntryBytes + key.size() + value->size();
        values_.emplace(std::move(key), *value);
    }
    return changes || !records.finish();
}

Buffer RepeatedCommits::filter(const Buffer& batches) {
    Codecs codecs;
    GrowingBuffer out;
    for (BatchCursor cursor(batches.span()); cursor.next() == BatchStep::batch;) {
        if (changes_something(cursor.batch(), codecs)) out.append(cursor.batch().bytes());
    }
    return out.take();
}

}  // namespace ottla::remote
