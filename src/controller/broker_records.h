// SPDX-License-Identifier: Apache-2.0
// Small words that the decisions about brokers share: change records of a registration, and refusals.
// pure
#pragma once

#include "controller/decision.h"
#include "metadata/image.h"
#include "ottla/result.h"

namespace ottla::controller {

// Values of the three-way fields of BrokerRegistrationChangeRecord; 0 leaves them as they are.
inline constexpr int8_t kSet = 1;
inline constexpr int8_t kCleared = -1;

inline protocol::BrokerRegistrationChangeRecord change_of(const metadata::Broker& broker) {
    protocol::BrokerRegistrationChangeRecord record;
    record.broker_id = broker.id.value();
    record.broker_epoch = broker.epoch.value();
    return record;
}

inline protocol::MetadataRecord fenced_record(const metadata::Broker& broker, int8_t fenced) {
    auto record = change_of(broker);
    record.fenced = fenced;
    return record;
}

template <class Response>
Decision<Response> refused(const Error& error) {
    Decision<Response> decision;
    decision.response.error_code = wire_code(error.code);
    if (error.code == ErrorCode::unsupported_version) decision.warning = error.detail;
    return decision;
}

}  // namespace ottla::controller
