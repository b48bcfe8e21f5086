// SPDX-License-Identifier: Apache-2.0
#include "controller/handover_table.h"

#include <algorithm>

namespace ottla::controller {

HandoverTable::OfBroker HandoverTable::of(BrokerId broker) const {
    const OfBroker* const found = by_broker_.find(broker);
    return found == nullptr ? OfBroker() : *found;
}

bool HandoverTable::is_running(const HandoverUpdate& update) const {
    const OfBroker own = of(update.broker);
    const Handover* const found = own.find(update.partition);
    return found != nullptr && found->phase != Handover::Phase::postponed;
}

void HandoverTable::apply(std::span<const HandoverUpdate> updates) {
    for (const HandoverUpdate& update : updates) {
        OfBroker own = of(update.broker);
        Handover next = update.handover;
        const Handover* const known = own.find(update.partition);
        if (update.kind == HandoverUpdate::Kind::request && known != nullptr) {
            if (known->cause >= next.cause) continue;
            if (known->phase != Handover::Phase::postponed) next = *known;
            next.cause = update.handover.cause;
        }
        own = update.kind == HandoverUpdate::Kind::end ? own.without(update.partition)
                                                       : own.with(update.partition, next);
        by_broker_ =
            own.empty() ? by_broker_.without(update.broker) : by_broker_.with(update.broker, own);
        last_id_ = std::max(last_id_, next.id);
    }
}

void HandoverTable::forget_fenced(const metadata::MetadataImage& image) {
    const auto before = by_broker_;
    for (const auto& [broker, own] : before) {
        if (!image.is_alive(broker)) by_broker_ = by_broker_.without(broker);
    }
}

}  // namespace ottla::controller
