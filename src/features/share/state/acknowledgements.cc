// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/acknowledgements.h"

#include "features/share/state/delivery_window.h"

namespace ottla::share {

Status append_acknowledgements(std::vector<AckRange>& ranges,
                               Offset first,
                               Offset last,
                               std::span<const int8_t> types,
                               bool may_renew) {
    const Offset min_first = ranges.empty() ? kNoOffset : ranges.back().end;
    if (first < min_first || last < first || last.value() == INT64_MAX) {
        return fail(ErrorCode::invalid_request,
                    "acknowledgement batches must ascend without overlap");
    }
    if (types.size() != 1 && std::ssize(types) - 1 != last - first) {
        return fail(ErrorCode::invalid_request,
                    "an acknowledgement batch needs one type, or one for each offset");
    }
    const AckType max_type = may_renew ? AckType::renew : AckType::reject;
    for (const int8_t number : types) {
        const AckType type{number};
        if (type < AckType::gap || type > max_type) {
            return fail(ErrorCode::invalid_request,
                        "the acknowledgement type is not valid in this request");
        }
        if (ranges.empty() || ranges.back().type != type || ranges.back().end != first) {
            if (std::ssize(ranges) == DeliveryWindow::kMaxWidth) {
                return fail(ErrorCode::invalid_request,
                            "more records are acknowledged than a member can hold");
            }
            ranges.push_back({first, first, type});
        }
        first = first + 1;
        ranges.back().end = first;
    }
    ranges.back().end = last + 1;
    return {};
}

}  // namespace ottla::share
