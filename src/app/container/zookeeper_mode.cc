// SPDX-License-Identifier: Apache-2.0
// Brokers in ZooKeeper mode find each other through ZooKeeper, which Ottla does not speak. One such
// broker can run as a single node. Several would silently become several clusters.
#include <fmt/format.h>

#include <algorithm>

#include "app/container/draft.h"
#include "base/numbers.h"
#include "config/node_facts.h"
#include "controller/access_rules.h"
#include "node/partitions/initial_topics.h"

namespace ottla::app::container {
namespace {

constexpr std::string_view kZooKeeperConnect = "zookeeper.connect";

/// Whether `host` is like kafka2 or kafka-2.example.com for the id 2.
bool is_numbered(std::string_view host, std::string_view id) {
    host = host.substr(0, host.find('.'));
    const size_t last_letter = host.find_last_not_of("0123456789");
    constexpr size_t kGeneratedNameLength = 12;
    const bool is_generated = host.size() == kGeneratedNameLength &&
                              host.find_first_not_of("0123456789abcdef") == std::string_view::npos;
    if (last_letter == std::string_view::npos || is_generated) return false;
    return whole_number<int64_t>(host.substr(last_letter + 1)) == whole_number<int64_t>(id);
}

/// The setting that makes sense only with several brokers; empty if there is none.
std::string sign_of_several_brokers(const Draft& draft) {
    const Entries& entries = draft.entries;
    const auto exceeds_one = [&entries](std::string_view key) {
        return whole_number<int64_t>(entries.text(key)).value_or(0) > 1;
    };
    for (const char* key : {"offsets.topic.replication.factor", "default.replication.factor",
                            "transaction.state.log.replication.factor", "min.insync.replicas",
                            "transaction.state.log.min.isr"}) {
        if (exceeds_one(key)) return entries.describe(key);
    }
    const auto topics = node::parse_initial_topics(entries.text("ottla.create.topics"));
    for (const node::InitialTopic& topic : topics.value_or(std::vector<node::InitialTopic>())) {
        if (topic.replication_factor <= 1) continue;
        return fmt::format("topic {} with {} replicas in {}", topic.name, topic.replication_factor,
                           entries.find("ottla.create.topics")->from);
    }
    if (!exceeds_one("broker.id")) return {};
    auto hosts = broker::parse_listeners(entries.text("advertised.listeners"))
                     .value_or(std::vector<broker::ListenerConfig>());
    hosts.push_back({"", draft.host.name, 0});
    for (const broker::ListenerConfig& one : hosts) {
        if (!is_numbered(one.host, entries.text("broker.id"))) continue;
        return fmt::format("{} on the host {}", entries.describe("broker.id"), one.host);
    }
    return {};
}

Status run_as_one_node(Draft& draft) {
    Entries& entries = draft.entries;
    const std::string sign = sign_of_several_brokers(draft);
    if (!sign.empty()) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{} selects ZooKeeper mode, in which Ottla runs only as a single "
                                "node, but {} implies several brokers. For a cluster, set "
                                "KAFKA_PROCESS_ROLES and KAFKA_CONTROLLER_QUORUM_VOTERS "
                                "(docs/DOCKER.md); for a single node, change that setting",
                                entries.describe(kZooKeeperConnect), sign));
    }
    draft.notes.push_back(
        fmt::format("{} selects ZooKeeper mode: running as a single node with its own metadata "
                    "log instead, without ZooKeeper or any other broker",
                    entries.describe(kZooKeeperConnect)));
    // -1 made ZooKeeper generate an id.
    if (entries.text("broker.id") == "-1") entries.erase("broker.id");
    const std::string authorizer = entries.text("authorizer.class.name");
    if (authorizer == "kafka.security.authorizer.AclAuthorizer" ||
        authorizer == "kafka.security.auth.SimpleAclAuthorizer") {
        entries.set("authorizer.class.name", std::string(controller::kStandardAuthorizer));
    }
    return {};
}

}  // namespace

Status replace_zookeeper(Draft& draft) {
    Entries& entries = draft.entries;
    const bool is_kraft = entries.has("process.roles") || entries.has("controller.quorum.voters") ||
                          entries.has("controller.quorum.bootstrap.servers");
    if (entries.has(kZooKeeperConnect) && !is_kraft) TRY_STATUS(run_as_one_node(draft));
    std::erase_if(entries.all,
                  [](const Entry& entry) { return entry.key.starts_with("zookeeper."); });
    return {};
}

}  // namespace ottla::app::container
