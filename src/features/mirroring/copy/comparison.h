// SPDX-License-Identifier: Apache-2.0
// Comparison: whether the source's log continues the local one. It compares the last local records
// and the offsets behind them, up to the local end, with what the source has there. It works on
// records, because a source may cut its batches anew. What either side has deleted or compacted
// proves nothing.
// pure
#pragma once

#include <optional>
#include <vector>

#include "features/mirroring/copy/batch_rules.h"

namespace ottla::mirroring {

struct LocalLog {
    Offset start;
    Offset local_start;
    Offset end;
    Offset high_watermark;
    /// Compaction may have removed records below it.
    Offset cleaned_end = kNoOffset;
    bool compacts = false;
    Duration delete_retention{};
};

class Comparison {
public:
    /// `last`: the last local batch with committed records, if any. Nothing below `floor` is compared.
    Comparison(const Buffer& last, const LocalLog& log, Offset floor, Decoder decoder);

    /// Takes what was fetched from `next()`. Returns the first offset at which the logs differ.
    Result<std::optional<Offset>> take(const Selection& fetched,
                                       const LocalLog& log,
                                       Decoder decoder);

    [[nodiscard]] Offset next() const { return next_; }
    /// A record was the same on both sides, or the local log has none.
    [[nodiscard]] bool has_proof() const { return has_proof_; }

private:
    struct Fingerprint {
        Offset offset;
        uint32_t checksum = 0;
    };
    static Result<std::vector<Fingerprint>> fingerprints(const Buffer& batch, Decoder decoder);
    /// The source has no further record below `offset`.
    std::optional<Offset> pass(Offset offset, const LocalLog& log);

    /// By falling offset.
    std::vector<Fingerprint> expected_;
    Offset next_;
    bool has_proof_ = false;
};

}  // namespace ottla::mirroring
