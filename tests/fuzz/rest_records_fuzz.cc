// SPDX-License-Identifier: Apache-2.0
// Reads the input as the body of a produce request over HTTP. Its batches must read back as as many records.
#include "features/rest/embedded.h"
#include "ottla/check.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

namespace {

size_t count_read_back(const rest::EncodedBatch& batch, rest::Format format) {
    protocol::FetchResponse::PartitionData data;
    data.records = Chain(batch.bytes);
    int64_t next = 0;
    const auto records = rest::unpack_records(data, next, SIZE_MAX, SIZE_MAX);
    CHECK(records && rest::print_records(*records, format, "t", 0),
          "what was produced can be read in its format");
    (void)rest::print_records(*records, rest::Format::json, "t", 0);
    return records->size();
}

}  // namespace

void fuzz_rest_records(std::span<const std::byte> input) {
    const auto body = web::parse_body(as_text(input));
    if (!body) return;
    const auto records = rest::records_in(*body);
    if (!records) return;
    for (const rest::Format format : {rest::Format::binary, rest::Format::json}) {
        const auto encoded = rest::encode_records(
            *records, {.format = format, .partition_count = 3, .max_batch_bytes = 128});
        if (!encoded) continue;
        size_t count = 0;
        for (const auto& [partition, batches] : *encoded) {
            for (const rest::EncodedBatch& batch : batches) count += count_read_back(batch, format);
        }
        CHECK(count == records->size(), "every record is in one batch");
    }
}

}  // namespace ottla
