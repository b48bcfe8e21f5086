// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/object_stores.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "app/common/environment.h"
#include "app/common/java_web_options.h"
#include "app/common/text_file.h"
#include "base/settings/process.h"
#include "config/store_connections.h"
#include "io/curl_client.h"
#include "io/folder_store.h"
#include "remote/store/s3_store.h"

namespace ottla::app {

Result<ObjectStores> open_object_stores(io::Backend& backend, const Settings& settings) {
    const remote::Environment environment = environment_variables();
    TRY(const auto config, remote::read_store_config(settings, environment));
    if (!config) return ObjectStores();
    const std::vector<io::IoHome*> shards = backend.data_shard_homes();
    if (!config->s3) return io::make_folder_stores(shards, config->folder, config->prefix);
    io::WebDefaults web = java_web_options();
    if (const std::string bundle = remote::first_variable(environment, {"AWS_CA_BUNDLE"});
        !bundle.empty())
        web.read_trusted = [bundle] { return read_text_file(bundle); };
    const auto count = static_cast<uint32_t>(shards.size());
    const auto connections = static_cast<size_t>(broker::store_connections(settings, count));
    ObjectStores stores;
    for (uint32_t i = 0; i < count; ++i) {
        auto http = io::make_curl_client(*shards[i], web, connections);
        if (!http)
            return fail(ErrorCode::invalid_config, config->location() + ": " + http.error().detail);
        const Ports ports = backend.ports(ShardIndex{i});
        stores.push_back(
            remote::make_s3_store(ports.runtime, ports.files, *std::move(http), *config));
    }
    return stores;
}

Result<ObjectStores> open_broker_stores(io::Backend& backend, const Settings& settings) {
    if (std::ranges::count(settings.list(setting::kProcessRoles), "broker") == 0)
        return ObjectStores();
    return open_object_stores(backend, settings);
}

}  // namespace ottla::app
