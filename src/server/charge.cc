// SPDX-License-Identifier: Apache-2.0
#include "server/charge.h"

#include "server/client_quotas.h"

namespace ottla::server {

using metadata::QuotaShare;
using metadata::QuotaType;

namespace {

Task<Duration> record(Frontend& there, QuotaType type, QuotaShare share, double amount) {
    co_return there.client_quotas().record(type, share, amount, there.runtime().now());
}

}  // namespace

std::optional<QuotaShare> quota_of(const Context& context, QuotaType type) {
    return context.frontend().client_quotas().rules().find(type, context.session.principal,
                                                           context.client_id());
}

Task<Duration> charge(Context context, QuotaType type, QuotaShare share, double amount) {
    const ShardIndex meter = broker::ClientQuotas::meter_of(share, context.router().count());
    auto work = [type, held = std::move(share), amount](Frontend& there) {
        return record(there, type, held, amount);
    };
    auto charging = context.on(meter, context.frontend(), std::move(work));
    co_return co_await std::move(charging);
}

}  // namespace ottla::server
