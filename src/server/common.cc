// SPDX-License-Identifier: Apache-2.0
#include "server/common.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "base/settings/startup.h"
#include "base/uuid.h"
#include "metadata/new_addresses.h"

namespace ottla::server {

bool is_valid_topic_name(std::string_view name) {
    if (name.empty() || name.size() > 249 || name == "." || name == "..") return false;
    return std::ranges::all_of(name, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '.' || c == '_' || c == '-';
    });
}

std::string client_of(const Context& context) {
    const Session& session = context.session;
    const std::string user =
        session.principal == "ANONYMOUS" ? "" : " as " + in_quotes(session.identity);
    return fmt::format("{} ({}){}", to_string(session.peer), in_quotes(context.client_id()), user);
}

std::string topic_text(const Context& context, std::string_view name, const Uuid& id) {
    if (id.is_zero()) return in_quotes(name);
    const metadata::TopicPtr known = context.image().topic(id);
    if (name.empty() && !known) return fmt::format("with the unknown id {}", to_string(id));
    return fmt::format("{} (id {})", in_quotes(name.empty() ? known->name : name), to_string(id));
}

metadata::TopicPtr find_topic(const Context& context, const std::string& name, const Uuid& id) {
    return id.is_zero() ? context.image().topic(name) : context.image().topic(id);
}

std::optional<Endpoint> endpoint_for(const Context& context, const metadata::Broker& broker) {
    const auto& facts = context.node();
    // Among several every node has to name the same address for each, or clients take it for a move and reconnect.
    const bool is_alone = context.image().brokers.size() == 1;
    const metadata::ListenerEndpoint* registered = broker.endpoint(context.session.listener);
    // Certificates are made for names, and the connection tells only the address that was dialled.
    const bool has_certificate =
        registered != nullptr && (registered->protocol == metadata::SecurityProtocol::ssl ||
                                  registered->protocol == metadata::SecurityProtocol::sasl_ssl);
    const auto is_this_listener = [&context](const std::string& name) {
        return broker::listener_name(name) == context.session.listener;
    };
    if (broker.id == facts.id && is_alone && !has_certificate &&
        (facts.auto_advertise ||
         std::ranges::any_of(facts.settings.list(setting::kOttlaDialledListeners),
                             is_this_listener))) {
        return context.session.local;
    }
    if (registered == nullptr) return std::nullopt;
    return Endpoint{registered->host, registered->port};
}

int32_t cluster_operations(const Context& context) {
    return context.may_cluster(security::Operation::describe, Audited::never)
               ? context.operations(security::ResourceType::cluster, security::kCluster)
               : 0;
}

int32_t some_live_broker(const Context& context) {
    auto brokers = context.image().live_brokers();
    if (brokers.empty()) return kNoBroker.value();
    const auto is_new = [&context](const metadata::Broker* one) {
        return metadata::has_new_address(context.image(), one->id);
    };
    if (!std::ranges::all_of(brokers, is_new)) std::erase_if(brokers, is_new);
    const uint64_t draw = context.runtime().random();
    return brokers[draw % brokers.size()]->id.value();
}

}  // namespace ottla::server
