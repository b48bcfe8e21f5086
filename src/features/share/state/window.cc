// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/window.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::share {

int64_t suspect_limit(const DeliveryOptions& options, int16_t deliveries, int64_t batch_records) {
    const int threshold = std::max(2, (options.delivery_limit + 1) / 2);
    if (deliveries < threshold) return 0;
    if (deliveries >= options.delivery_limit - 1) return 1;
    return std::max<int64_t>(1, batch_records >> (deliveries - threshold + 1));
}

bool is_finished(RecordState state) {
    return state == RecordState::acknowledged || state == RecordState::archived;
}

Status check_renewal(const DeliveryOptions& options, const AckRange& range) {
    if (range.type != AckType::renew || options.may_renew) return {};
    return fail(ErrorCode::invalid_record_state,
                "share.renew.acknowledge.enable is false for this group");
}

Status not_held(Offset offset) {
    return fail(ErrorCode::invalid_record_state,
                fmt::format("this member does not hold offset {}; its lock may have expired",
                            offset.value()));
}

}  // namespace ottla::share
