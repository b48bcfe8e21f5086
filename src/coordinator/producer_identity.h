// SPDX-License-Identifier: Apache-2.0
// A producer id with its epoch.
// pure
#pragma once

#include <compare>

#include "ottla/types.h"

namespace ottla::coordinator {

struct ProducerIdentity {
    ProducerId id = kNoProducer;
    ProducerEpoch epoch = kNoProducerEpoch;
    auto operator<=>(const ProducerIdentity&) const = default;
};

}  // namespace ottla::coordinator
