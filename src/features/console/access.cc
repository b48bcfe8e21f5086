// SPDX-License-Identifier: Apache-2.0
#include "features/console/access.h"

#include "base/settings/admin.h"
#include "base/settings/network.h"
#include "base/tls_profile.h"
#include "config/node_facts.h"
#include "shard/metadata_view.h"

namespace ottla::console {

namespace {

bool has_sasl_endpoint(const std::vector<metadata::ListenerEndpoint>& endpoints) {
    for (const metadata::ListenerEndpoint& endpoint : endpoints) {
        if (broker::name_of(endpoint.protocol).starts_with("SASL")) return true;
    }
    return false;
}

}  // namespace

bool requires_login(const broker::Services& services, const broker::NodeView& node_view) {
    for (const auto& [name, listener] : node_view.protections()) {
        if (listener->has_sasl()) return true;
        if (listener->tls && listener->tls->client_certificate != ClientCertificate::none)
            return true;
    }
    for (const auto& [id, node] : services.metadata.image().brokers) {
        if (has_sasl_endpoint(node->endpoints)) return true;
    }
    for (const auto& [id, node] : services.metadata.image().controllers) {
        if (has_sasl_endpoint(node->endpoints)) return true;
    }
    return false;
}

Status check_node_access(const broker::Services& services,
                         const broker::NodeView& node_view,
                         Reach reach,
                         bool is_authenticated) {
    const Settings& settings = services.node.settings;
    if (!settings.flag(setting::kOttlaConsoleEnable)) {
        return fail(ErrorCode::policy_violation, "the console is disabled (ottla.console.enable)");
    }
    if (!is_authenticated && requires_login(services, node_view)) {
        return fail(ErrorCode::policy_violation,
                    "a listener of this node has authentication, so its console requires a login");
    }
    if (reach == Reach::write && !settings.flag(setting::kOttlaConsoleWritable)) {
        return fail(ErrorCode::policy_violation,
                    "the console is read-only (ottla.console.writable)");
    }
    return {};
}

std::vector<std::string> known_hosts(const broker::NodeFacts& node) {
    std::vector<std::string> names = node.settings.list(setting::kOttlaConsoleHosts);
    names.push_back(node.host_name);
    for (const broker::ListenerConfig& listener : node.advertised) names.push_back(listener.host);
    for (const TextKey key : {setting::kAdminListener, setting::kOttlaHttpsListener}) {
        const std::string address = node.settings.text(key);
        names.push_back(address.substr(0, address.rfind(':')));
    }
    std::erase(names, "");
    return names;
}

}  // namespace ottla::console
