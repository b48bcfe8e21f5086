// SPDX-License-Identifier: Apache-2.0
// What the images' scripts derive for `listeners` and `advertised.listeners`.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/container/draft.h"
#include "config/node_facts.h"

namespace ottla::app::container {
namespace {

using broker::ListenerConfig;
using Listeners = std::vector<ListenerConfig>;

constexpr std::string_view kBound = "listeners";
constexpr std::string_view kAdvertised = "advertised.listeners";
constexpr std::string_view kControllerNames = "controller.listener.names";

Result<Listeners> read_listeners(const Entries& entries, std::string_view key) {
    auto listeners = broker::parse_listeners(entries.text(key));
    if (listeners) return listeners;
    return fail(ErrorCode::invalid_config,
                fmt::format("{}: {}", entries.find(key)->from, listeners.error().detail));
}

void write_listeners(Entries& entries, std::string_view key, const Listeners& listeners) {
    std::vector<std::string> items;
    for (const ListenerConfig& one : listeners) {
        const std::string host = one.host.contains(':') ? "[" + one.host + "]" : one.host;
        items.push_back(fmt::format("{}://{}:{}", one.name, host, one.port));
    }
    entries.set(key, fmt::to_string(fmt::join(items, ",")));
}

bool has_listener(const Listeners& listeners, std::string_view name) {
    return std::ranges::count(listeners, name, &ListenerConfig::name) != 0;
}

bool is_wildcard(std::string_view host) {
    return host.empty() || host == "0.0.0.0" || host == "::";
}

/// Kafka before 3.0, and the wurstmeister image, name one host and port instead of listeners.
void replace_host_and_port(Entries& entries) {
    const std::string port = entries.has("port") ? entries.text("port") : "9092";
    if (!entries.has(kBound) && !entries.has(kAdvertised) &&
        (entries.has("port") || entries.has("advertised.port"))) {
        entries.set(kBound, "PLAINTEXT://:" + port);
    }
    if (entries.has("advertised.host.name") && !entries.has(kAdvertised)) {
        entries.set_default(kBound, "PLAINTEXT://:" + port);
        entries.set_default("advertised.port", port);
        entries.set(kAdvertised,
                    fmt::format("PLAINTEXT://{}:{}", entries.text("advertised.host.name"),
                                entries.text("advertised.port")));
    }
    for (const char* key : {"port", "host.name", "advertised.port", "advertised.host.name"}) {
        entries.erase(key);
    }
}

/// Whether to listen on the advertised ports. Bitnami's image keeps port 9092 instead.
bool derives_listeners(const Entries& entries,
                       const Listeners& bound,
                       const Listeners& advertised) {
    if (advertised.empty()) return false;
    const Entry& source = *entries.find(kAdvertised);
    const auto is_bound = [&bound](const auto& one) { return has_listener(bound, one.name); };
    if (!bound.empty()) {
        return entries.find(kBound)->source < source.source &&
               !std::ranges::all_of(advertised, is_bound);
    }
    const bool is_default = advertised.size() == 1 && advertised.front().name == "PLAINTEXT";
    return !is_default || source.from == "KAFKA_ADVERTISED_LISTENERS";
}

/// The listener at which controller.quorum.voters expects this node, if it has peers.
std::optional<ListenerConfig> voter_listener(const Entries& entries) {
    const auto voters = split_list(entries.text("controller.quorum.voters"));
    const auto names = split_list(entries.text(kControllerNames));
    const std::string own = entries.text(entries.has("node.id") ? "node.id" : "broker.id") + "@";
    for (const std::string& voter : voters) {
        if (voters.size() < 2 || !voter.starts_with(own)) continue;
        const auto parsed = broker::parse_listeners(fmt::format(
            "{}://{}", names.empty() ? "CONTROLLER" : names.front(), voter.substr(own.size())));
        if (parsed) return ListenerConfig{parsed->front().name, "", parsed->front().port};
    }
    return std::nullopt;
}

void advertise_dialled(Entries& entries, const Listeners& bound, Listeners advertised) {
    auto controllers = split_list(entries.text(kControllerNames));
    std::ranges::transform(controllers, controllers.begin(), broker::listener_name);
    const auto serves_clients = [&controllers](const ListenerConfig& one) {
        return std::ranges::count(controllers, one.name) == 0;
    };
    const Listeners configured = advertised;
    // Without any, the broker itself reports the dialled address on every listener.
    if (std::ranges::any_of(configured, serves_clients)) {
        for (const ListenerConfig& one : bound) {
            if (serves_clients(one) && !has_listener(configured, one.name))
                advertised.push_back(one);
        }
    }
    std::vector<std::string> dialled;
    for (ListenerConfig& one : advertised) {
        if (!is_wildcard(one.host)) continue;
        one.host.clear();
        if (serves_clients(one)) dialled.push_back(one.name);
    }
    if (advertised != configured) write_listeners(entries, kAdvertised, advertised);
    if (dialled.empty() || entries.find("ottla.dialled.listeners") != nullptr) return;
    entries.set("ottla.dialled.listeners", fmt::to_string(fmt::join(dialled, ",")));
}

}  // namespace

Status complete_listeners(Draft& draft) {
    Entries& entries = draft.entries;
    replace_host_and_port(entries);
    for (const std::string_view key : {kBound, kAdvertised}) {
        if (!entries.has(key)) entries.erase(key);
    }
    TRY(Listeners bound, read_listeners(entries, kBound));
    TRY(const Listeners advertised, read_listeners(entries, kAdvertised));
    const bool is_derived = derives_listeners(entries, bound, advertised);
    if (is_derived || bound.empty()) {
        bound = is_derived ? advertised : Listeners{{"PLAINTEXT", "", 9092}};
        for (ListenerConfig& one : bound) one.host = "0.0.0.0";
        const auto voter = voter_listener(entries);
        if (voter && !has_listener(bound, voter->name)) bound.push_back(*voter);
        if (is_derived || voter) write_listeners(entries, kBound, bound);
    }
    if (draft.variables.is_bitnami && has_listener(bound, "CONTROLLER")) {
        entries.set_default(kControllerNames, "CONTROLLER");
        entries.set_default("listener.security.protocol.map",
                            "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,"
                            "SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL");
    }
    advertise_dialled(entries, bound, advertised);
    return {};
}

}  // namespace ottla::app::container
