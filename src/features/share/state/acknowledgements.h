// SPDX-License-Identifier: Apache-2.0
// What a share consumer says about the records that it holds in one partition.
// pure
#pragma once

#include <span>
#include <vector>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::share {

/// With Kafka's numbers. A gap is an offset at which the consumer found no record.
enum class AckType : int8_t { gap, accept, release, reject, renew };

struct AckRange {
    Offset first;
    Offset end;
    AckType type = AckType::accept;
};

/// Appends an acknowledgement batch of a request, which has one type for all offsets or one for each.
/// Fails with invalid_request unless `ranges` stay ascending and disjoint.
Status append_acknowledgements(std::vector<AckRange>& ranges,
                               Offset first,
                               Offset last,
                               std::span<const int8_t> types,
                               bool may_renew);

}  // namespace ottla::share
