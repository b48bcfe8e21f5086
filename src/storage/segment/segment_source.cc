// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/segment_source.h"

namespace ottla::storage {

Task<Status> SegmentSource::load_indexes(std::optional<SegmentSums> checksums) {
    while (!indexes_.is_loaded()) {
        const uint64_t version = indexes_.version();
        CO_TRY(const IndexBytes bytes, co_await read_indexes());
        // Another task may have loaded them meanwhile, and a truncation may have followed.
        if (indexes_.is_loaded() || version != indexes_.version()) continue;
        CO_TRY_STATUS(indexes_.load(bytes, checksums));
        on_indexes_loaded();
    }
    co_return Status();
}

void SegmentSource::drop_indexes() {
    if (!has_stored_indexes() || indexes_.lacks_transactions() || is_pinned()) return;
    leave();
    indexes_.drop();
}

}  // namespace ottla::storage
