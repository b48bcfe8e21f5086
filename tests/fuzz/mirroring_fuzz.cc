// SPDX-License-Identifier: Apache-2.0
// What a mirror parses: the records of a source, commands, logins, patterns, and the messages of other brokers.
#include "client/mirrors.h"
#include "features/mirroring/copy/partition_copy.h"
#include "ottla/check.h"
#include "records/producer_fields.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

void fuzz_mirroring(std::span<const std::byte> input) {
    (void)client::MirrorCommand::decode(as_text(input));
    (void)client::MirrorLogin::decode(as_text(input));
    (void)mirroring::Definition::parse(
        "m", {{"topics.include", std::string(as_text(input).substr(0, 40))}}, "");
    (void)mirroring::decode_message<mirroring::CommitRequest>(Buffer::copy_of(input), {});
    (void)mirroring::decode_message<std::vector<mirroring::PartitionStatus>>(Buffer::copy_of(input),
                                                                             {});

    // A right CRC lets the mutations through.
    std::vector<std::byte> bytes(input.begin(), input.end());
    for (BatchCursor cursor(bytes); cursor.next() == BatchStep::batch;)
        store_be(&bytes[cursor.position() + batch_layout::kCrc],
                 crc32c(0, cursor.batch().bytes().subspan(batch_layout::kAttributes)));
    const mirroring::Fetched fetched{.high_watermark = INT64_MAX / 8,
                                     .records = Buffer::copy_of(bytes)};
    Codecs codecs;
    const mirroring::Decoder decoder{codecs, 1U << 20U};
    for (const Offset start : {Offset{0}, Offset{1}}) {
        const mirroring::LocalLog log{start, start, Offset{1}, Offset{1}};
        mirroring::PartitionCopy copy({}, {}, {});
        copy.begin({}, log, decoder);
        Offset end = log.end;
        for (const Buffer& batch :
             copy.take(fetched, log, {}, {}, decoder).value_or(std::vector<Buffer>())) {
            const BatchView view = parse_batch(batch.span()).value();
            CHECK(crc_matches(view) && view.base_offset() >= end,
                  "a copy has valid batches in order");
            CHECK(view.producer_id() == (view.is_control() ? kCopiedMarkerProducer : kNoProducer),
                  "and no producer");
            end = view.offset_end();
        }
    }
}

}  // namespace ottla
