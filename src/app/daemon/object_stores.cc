// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/object_stores.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>

#include "app/common/environment.h"
#include "app/common/java_web_options.h"
#include "app/common/text_file.h"
#include "base/settings/process.h"
#include "config/log_dirs.h"
#include "config/store_connections.h"
#include "io/curl_client.h"
#include "io/folder_store.h"
#include "remote/store/s3_store.h"

namespace ottla::app {

namespace {

/// By the names alone, since the folder may be a mount that hangs.
Status check_outside_log_dirs(const std::string& folder, const Settings& settings) {
    const auto full_name = [](const std::string& path) {
        std::error_code ignored;
        return std::filesystem::absolute(path + '/', ignored).lexically_normal().string();
    };
    for (const std::string& log_dir : broker::configured_log_dirs(settings)) {
        if (full_name(log_dir).empty() || !full_name(folder).starts_with(full_name(log_dir)))
            continue;
        return fail(ErrorCode::invalid_config,
                    fmt::format("the remote store {} must be outside the log directory {}", folder,
                                log_dir));
    }
    return {};
}

}  // namespace

Result<ObjectStores> open_object_stores(io::Backend& backend, const Settings& settings) {
    const remote::Environment environment = environment_variables();
    TRY(const auto config, remote::read_store_config(settings, environment));
    if (!config) return ObjectStores();
    const std::vector<io::IoHome*> shards = backend.data_shard_homes();
    if (!config->s3) {
        TRY_STATUS(check_outside_log_dirs(config->folder, settings));
        return io::make_folder_stores(shards, config->folder, config->prefix);
    }
    const io::WebDefaults web = java_web_options();
    const std::string bundle = remote::first_variable(environment, {"AWS_CA_BUNDLE"});
    if (const auto text = bundle.empty() ? std::string() : read_text_file(bundle); !text)
        return fail(ErrorCode::invalid_config, config->location() + ": " + text.error().detail);
    const auto count = static_cast<uint32_t>(shards.size());
    const auto connections = static_cast<size_t>(broker::store_connections(settings, count));
    ObjectStores stores;
    for (uint32_t i = 0; i < count; ++i) {
        auto http = io::make_curl_client(*shards[i], web, connections, bundle);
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
