// SPDX-License-Identifier: Apache-2.0
// What the nodes of a quorum took for committed, and whether another node, or the same one later, ever said otherwise
// (DESIGN 5, invariant 1): an epoch has one leader, and what is committed in the metadata log never changes.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace ottla::sim {

class MetadataHistory {
public:
    /// Each gives what is wrong with it; empty when nothing is.
    std::string led(int32_t node, int32_t epoch);
    /// A committed batch with the offsets [base, end).
    std::string committed(int32_t node, int64_t base, int64_t end, uint64_t content);

    [[nodiscard]] size_t epochs() const { return leaders_.size(); }
    [[nodiscard]] int64_t end() const {
        return batches_.empty() ? 0 : batches_.rbegin()->second.end;
    }

private:
    struct Batch {
        int64_t end = 0;
        uint64_t content = 0;
        int32_t teller = 0;
    };
    std::map<int32_t, int32_t> leaders_;  ///< by epoch
    std::map<int64_t, Batch> batches_;    ///< by first offset
};

}  // namespace ottla::sim
