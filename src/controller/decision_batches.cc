// SPDX-License-Identifier: Apache-2.0
#include "controller/decision_batches.h"

#include <fmt/format.h>

#include "metadata/delta.h"
#include "protocol/metadata_frame.h"

namespace ottla::controller {
namespace {

/// The decoder limits the memory of arrays (protocol/codec.h). A smaller record cannot reach that limit.
constexpr size_t kAlwaysDecodableBytes = 4096;

Status check_record_size(const Buffer& value) {
    if (value.size() <= kAlwaysDecodableBytes) return {};
    if (value.size() <= kMaxMetadataRecordBytes && protocol::decode_metadata_record(value))
        return {};
    return fail(ErrorCode::policy_violation,
                fmt::format("The request needs a metadata record of {} bytes, which is too large.",
                            value.size()));
}

}  // namespace

Result<std::vector<Buffer>> encode_decision(std::span<const protocol::MetadataRecord> records,
                                            const DecisionOptions& options) {
    std::vector<Buffer> values;
    size_t bytes = 0;
    for (const protocol::MetadataRecord& record : records) {
        const int16_t version = metadata::record_version(record, options.metadata_version);
        const Buffer value = protocol::encode_metadata_record(record, version);
        TRY_STATUS(check_record_size(value));
        bytes += value.size();
        values.push_back(Buffer::copy_of(value.span()));  // Without the rest of the writer's block.
    }
    const bool fits = values.size() <= options.limits.records && bytes <= options.limits.bytes;
    if (options.is_atomic && !fits) {
        values.insert(values.begin(),
                      protocol::encode_metadata_record(protocol::BeginTransactionRecord{}, 0));
        values.push_back(protocol::encode_metadata_record(protocol::EndTransactionRecord{}, 0));
    }
    return raft::encode_batches(options.base, options.epoch, options.timestamp, values,
                                options.limits);
}

}  // namespace ottla::controller
