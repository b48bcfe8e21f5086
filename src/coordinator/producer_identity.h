// SPDX-License-Identifier: Apache-2.0
// A producer id with its epoch, which together name one incarnation of a producer.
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
