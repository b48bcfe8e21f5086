// SPDX-License-Identifier: Apache-2.0
#include "replication/empty_batches.h"

#include "records/batch.h"

namespace ottla::replication {

bool has_empty_batch(const Chain& batches) {
    for (const Buffer& piece : batches.pieces()) {
        const BlockHome* const owner = piece.block()->home();
        if (owner != nullptr && owner->file_origin() != nullptr) continue;
        BatchCursor cursor(piece.span());
        while (cursor.next() == BatchStep::batch) {
            if (cursor.batch().record_count() == 0) return true;
        }
    }
    return false;
}

Chain without_empty_batches(const Chain& batches, bool keeps_last) {
    Chain kept;
    size_t left = batches.size();
    for (const Buffer& piece : batches.pieces()) {
        size_t begin = 0;
        BatchCursor cursor(piece.span());
        while (cursor.next() == BatchStep::batch) {
            left -= cursor.batch().size();
            if (cursor.batch().record_count() != 0 || (keeps_last && left == 0)) continue;
            kept.append(piece.slice(begin, cursor.position() - begin));
            begin = cursor.position() + cursor.batch().size();
        }
        kept.append(piece.slice(begin, piece.size() - begin));
    }
    // A response is charged for its own size, so it must not keep a larger buffer alive.
    return kept.pieces().size() == 1 ? Buffer::copy_of(kept.pieces().front().span())
                                     : kept.flatten();
}

}  // namespace ottla::replication
