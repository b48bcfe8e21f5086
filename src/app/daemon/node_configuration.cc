// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/node_configuration.h"

#include "app/common/environment.h"
#include "app/common/text_file.h"
#include "app/container/this_container.h"
#include "app/daemon/machine_name.h"
#include "base/settings/process.h"
#include "base/settings/quorum.h"
#include "base/settings/remote_storage.h"
#include "node/quorum/quorum_setup.h"

namespace ottla::app {

Result<Configured> read_node_configuration(std::string file,
                                           std::vector<std::string> overrides,
                                           bool as_image) {
    Sources sources;
    sources.read_file = &read_text_file;
    sources.file_name = std::move(file);
    sources.overrides = std::move(overrides);
    sources.environment = environment_variables();
    if (as_image) return container::enter_image(std::move(sources));
    if (!sources.file_name.empty()) {
        TRY(sources.file_text, read_file_up_to(sources.file_name, kMaxSettingsFile));
    }
    return configure(sources);
}

Result<Settings> take_store_settings(Arguments& arguments) {
    TRY(auto overrides, arguments.options("--override"));
    std::string file = arguments.word().value_or("");
    TRY_STATUS(arguments.finish());
    TRY(Configured configured,
        read_node_configuration(std::move(file), std::move(overrides), container::is_in_image()));
    if (configured.settings.flag(setting::kRemoteLogStorageSystemEnable))
        return std::move(configured.settings);
    return fail(ErrorCode::invalid_config,
                "no remote store is configured; give the node's configuration file, or --override "
                "ottla.remote.storage=s3://BUCKET/PREFIX");
}

Result<broker::NodeFacts> read_node_roles(Settings given) {
    broker::NodeFacts node;
    node.settings = std::move(given);
    const Settings& settings = node.settings;
    const bool has_old_id =
        settings.is_set(setting::kBrokerId) && !settings.is_set(setting::kNodeId);
    node.id = BrokerId{
        static_cast<int32_t>(settings.number(has_old_id ? setting::kBrokerId : setting::kNodeId))};
    node.host_name = machine_name(settings.list(setting::kControllerQuorumBootstrapServers));
    TRY_STATUS(node::read_roles(node));
    if (node.is_controller) {
        TRY(node.controller_listeners, broker::controller_listeners(settings));
        TRY(node.controller_endpoints, broker::controller_endpoints(settings, node.host_name));
    }
    return node;
}

}  // namespace ottla::app
