// SPDX-License-Identifier: Apache-2.0
// Takes a batch out of its producer's history, for copies of a log in which that producer id means
// nothing, or another producer. The records are not decoded.
// pure
#pragma once

#include <span>

#include "base/crc32c.h"
#include "base/endian.h"
#include "records/batch.h"

namespace ottla {

/// No producer ever gets this id. Kafka's cleaner fails on a marker without one.
inline constexpr ProducerId kCopiedMarkerProducer{INT64_MAX};

/// In place, with a new CRC. `cleared` are further attribute bits to remove.
inline void remove_producer(std::span<std::byte> batch, uint16_t cleared = 0) {
    using namespace batch_layout;
    const BatchView view(batch);
    const bool is_marker = view.is_control();
    if (!is_marker) cleared |= kTransactional;
    store_be(&batch[kAttributes], static_cast<uint16_t>(view.attributes() & ~cleared));
    store_be(&batch[kProducerId], (is_marker ? kCopiedMarkerProducer : kNoProducer).value());
    store_be(&batch[kProducerEpoch], (is_marker ? ProducerEpoch{0} : kNoProducerEpoch).value());
    store_be(&batch[kBaseSequence], kNoSequence);
    store_be(&batch[kCrc], crc32c(0, batch.subspan(kAttributes)));
}

}  // namespace ottla
