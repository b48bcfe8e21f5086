// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/log_piece.h"

#include <gtest/gtest.h>

#include "records/records.h"

namespace ottla::share {
namespace {

TEST(ShareLogPiece, FindsBatchesAndAbortedRecordsWhereverTheBuffersAreCut) {
    Codecs codecs;
    Chain batches;
    for (const int64_t offset : {10, 11, 20}) {
        BatchBuilder builder(codecs, {.transactional = true,
                                      .base_offset = Offset{offset},
                                      .producer_id = ProducerId{offset % 2}});
        builder.append(WallTime{1}, std::nullopt, as_bytes("value"));
        batches.append(*builder.finish());
    }
    const Buffer whole = batches.flatten();
    const storage::AbortedTransaction aborted{ProducerId{0}, Offset{3}, Offset{15}, Offset{16}};
    for (size_t cut = 0; cut < whole.size(); ++cut) {
        Chain parts(whole.slice(0, cut));
        parts.append(whole.slice(cut, whole.size() - cut));
        const LogPiece piece(Offset{8}, parts, {&aborted, 1});
        EXPECT_TRUE(piece.covers(Offset{8}) && !piece.covers(Offset{7}) &&
                    !piece.covers(Offset{21}));
        const auto found = piece.batches_from(Offset{8});
        ASSERT_EQ(found.size(), 3U);
        EXPECT_TRUE(!found[0].is_deliverable && found[1].is_deliverable && found[2].is_deliverable);
        Chain second;
        piece.append_to(second, found.subspan(1, 1));
        EXPECT_EQ(second.flatten().text(), batches.pieces()[1].text());
    }
}

}  // namespace
}  // namespace ottla::share
