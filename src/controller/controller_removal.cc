// SPDX-License-Identifier: Apache-2.0
#include "controller/controller_removal.h"

#include <fmt/format.h>

#include "ottla/result.h"

namespace ottla::controller {

Decision<protocol::UnregisterControllerResponse> unregister_controller(
    const metadata::MetadataImage& image,
    BrokerId active_controller,
    const protocol::UnregisterControllerRequest& request) {
    constexpr int16_t kFirstMetadataVersion = 33;
    Decision<protocol::UnregisterControllerResponse> decision;
    auto& response = decision.response;
    const BrokerId id{request.controller_id};
    if (id == active_controller) {
        response.error_code = wire_code(ErrorCode::invalid_request);
        response.error_message =
            fmt::format("Controller {} is the active controller: stop it first.", id.value());
    } else if (image.metadata_version() < kFirstMetadataVersion) {
        response.error_code = wire_code(ErrorCode::unsupported_version);
        response.error_message = fmt::format(
            "Unregistering a controller needs metadata.version {} (4.4-IV2); the cluster has {}. "
            "A controller that is not a voter holds back no upgrade, so it may stay registered.",
            kFirstMetadataVersion, image.metadata_version());
    } else if (image.controllers.find(id) == nullptr) {
        response.error_code = wire_code(ErrorCode::controller_id_not_registered);
        response.error_message = fmt::format("Controller {} is not registered.", id.value());
    } else {
        decision.records.emplace_back(protocol::UnregisterControllerRecord{id.value()});
    }
    return decision;
}

}  // namespace ottla::controller
