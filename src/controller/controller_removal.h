// SPDX-License-Identifier: Apache-2.0
// UnregisterController (KIP-1312): forgets a controller that will not come back. Apache Kafka's
// controllers would otherwise keep the cluster at the feature levels that it supported. The set of
// voters does not change.
// pure
#pragma once

#include "controller/decision.h"
#include "metadata/image.h"
#include "protocol/unregister_controller.h"

namespace ottla::controller {

Decision<protocol::UnregisterControllerResponse> unregister_controller(
    const metadata::MetadataImage& image,
    BrokerId active_controller,
    const protocol::UnregisterControllerRequest& request);

}  // namespace ottla::controller
