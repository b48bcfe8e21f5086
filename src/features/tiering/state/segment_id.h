// SPDX-License-Identifier: Apache-2.0
// The ids of the segments that Ottla uploads. Neither Kafka's metadata nor the manifest has a place for a checksum of the
// indexes, although a wrong transaction index would show aborted records. So the id carries it: a UUID of version 8, with 90
// random bits and a CRC-32C. Kafka's ids are of version 4.
// pure
#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "base/crc32c.h"
#include "base/endian.h"
#include "remote/format/segment_objects.h"

namespace ottla::tiering {

inline Uuid with_index_checksum(Uuid id, const remote::IndexFiles& files) {
    uint32_t crc = 0;
    for (const Buffer* part : {&files.offsets, &files.times, &files.producer_snapshot,
                               &files.leader_epochs, &files.transactions}) {
        std::array<std::byte, 4> size{};
        store_be(size.data(), static_cast<uint32_t>(part->size()));
        crc = crc32c(crc32c(crc, size), part->span());
    }
    id.bytes[6] = static_cast<uint8_t>(0x80U | (id.bytes[6] & 0x0FU));
    store_be(std::as_writable_bytes(std::span(id.bytes)).data() + 12, crc);
    return id;
}

/// Such a segment is also known to be stored uncompressed.
inline bool has_index_checksum(const Uuid& id) { return id.bytes[6] >> 4U == 8; }

}  // namespace ottla::tiering
