// SPDX-License-Identifier: Apache-2.0
// Tells a broker that was stopped from one that has only fallen silent, and may be back in a moment. pure
#pragma once

#include "metadata/image.h"

namespace ottla::metadata {

/// It has completed a controlled shutdown and not registered again, or it is not registered at all.
inline bool has_shut_down(const MetadataImage& image, BrokerId id) {
    const Broker* const broker = image.broker(id);
    return broker == nullptr || (broker->fenced && broker->in_controlled_shutdown);
}

}  // namespace ottla::metadata
