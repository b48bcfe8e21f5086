// SPDX-License-Identifier: Apache-2.0
#include "server/client_quotas.h"

#include "base/crc32c.h"
#include "ottla/buffer.h"

namespace ottla::broker {

using metadata::QuotaShare;
using metadata::QuotaType;

void ClientQuotas::follow(const metadata::MetadataImage& image) { rules_.follow(image); }

double ClientQuotas::burst(const QuotaShare& share) const {
    return share.limit *
           std::chrono::duration<double>(windows_.span * (windows_.count - 1)).count();
}

ShardIndex ClientQuotas::meter_of(const QuotaShare& share, uint32_t shards) {
    const uint32_t user = crc32c(0, as_bytes(share.user));
    return ShardIndex{crc32c(user, as_bytes(share.client_id)) % shards};
}

Duration ClientQuotas::record(QuotaType type, const QuotaShare& share, double amount, Instant now) {
    RateMeter& meter = meters_[{type, share.user, share.client_id}];
    meter.record(amount, now, windows_);
    const Duration pause = meter.time_to_reach(share.limit, now, windows_);
    // One slow request must not cost a client its group session (KIP-124).
    return type == QuotaType::request_time ? std::min(pause, windows_.span) : pause;
}

}  // namespace ottla::broker
