// SPDX-License-Identifier: Apache-2.0
// ottla migrate check: examines a running cluster, and says whether its nodes can be replaced by
// Ottla one at a time. It changes nothing. Feature levels and settings are judged by the code that a
// starting node uses.
#include <fmt/format.h>

#include <algorithm>

#include "app/cli/feature_levels.h"
#include "app/cli/findings.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "app/common/configuration.h"
#include "base/listener_settings.h"
#include "base/numbers.h"
#include "client/administration.h"
#include "client/configs.h"
#include "client/groups.h"
#include "metadata/features.h"
#include "node/listeners/protection.h"
#include "remote/store/store_config.h"

namespace ottla::app {
namespace migrate_verbs {
namespace {

using State = Finding::State;
using Names = std::vector<std::string>;

std::string value_of(const std::vector<client::ConfigEntry>& configs, std::string_view name) {
    const auto found = std::ranges::find(configs, name, &client::ConfigEntry::name);
    return found == configs.end() ? "" : found->value.value_or("");
}

class Check final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const auto brokers, co_await session.client.brokers(session.deadline()));
        conclude("version", co_await check_features(session));
        if (is_kraft_) conclude("quorum", co_await check_quorum(session));
        for (const BrokerId broker : brokers)
            conclude("settings", co_await check_settings(session, broker.value()));
        conclude("topics", co_await check_topics(session));
        conclude("groups", co_await check_groups(session));
        print(render_findings(findings_, session.format));
        if (const size_t problems = count_findings(findings_, State::problem); problems > 0) {
            co_return fail(
                ErrorCode::policy_violation,
                fmt::format("the cluster cannot be replaced node by node yet: fix the {} first",
                            problems == 1 ? "problem" : fmt::format("{} problems", problems)));
        }
        if (count_findings(findings_, State::unknown) > 0) {
            co_return fail(ErrorCode::policy_violation,
                           "cannot tell whether the cluster can be replaced, because some checks "
                           "could not run");
        }
        notice(fmt::format(
            "the cluster can be replaced node by node{}. Before you stop a node, run `ottla config "
            "check` on its file: brokers do not report secrets, or the settings of separate "
            "controllers",
            count_findings(findings_, State::warning) > 0 ? ", but see the warnings" : ""));
        co_return Status();
    }

private:
    void add(State state, std::string check, std::string detail, std::string fix = "") {
        findings_.push_back({state, std::move(check), std::move(detail), std::move(fix)});
    }

    void add_if_any(State state,
                    std::string check,
                    const Names& names,
                    std::string_view what,
                    std::string fix) {
        if (!names.empty())
            add(state, std::move(check), fmt::format("{}: {}", what, some_of(names)),
                std::move(fix));
    }

    void conclude(std::string check, const Status& ran) {
        if (ran) return;
        add(State::unknown, std::move(check), error_text(ran.error()),
            "run it as a user who may describe the cluster, its topics, groups and settings; "
            "`ottla doctor` checks the connections");
    }

    Task<Status> check_features(Session session) {
        CO_TRY(ClusterFeatures cluster, co_await describe_features(session));
        const int16_t version = cluster.features[std::string(metadata::kMetadataVersion)].finalized;
        const std::string name = level_name(metadata::kMetadataVersion, version);
        is_kraft_ = version > 0;
        if (!is_kraft_) {
            add(State::problem, "version",
                "the cluster has no metadata.version: it uses ZooKeeper, or is not Apache Kafka",
                "migrate it to KRaft with Apache Kafka 3.9, or copy it with `ottla mirror`");
        } else if (version < metadata::kMinMetadataVersion) {
            add(State::problem, "version",
                fmt::format("metadata.version is {}, and Ottla requires 3.9-IV0", name),
                "upgrade all nodes to Kafka 3.9 or newer, then run `ottla feature upgrade "
                "metadata.version=3.9`");
        } else if (version > metadata::kNewestMetadataVersion) {
            add(State::problem, "version",
                fmt::format("metadata.version is level {}, which is newer than this Ottla", name),
                "use a newer version of Ottla");
        } else {
            add(State::ok, "version", fmt::format("KRaft with metadata.version {}", name));
        }
        for (const auto& [feature, state] : cluster.features) {
            const metadata::Feature* const ours = metadata::find_feature(feature);
            const int16_t max = ours == nullptr ? int16_t{0} : ours->serves;
            if (feature == metadata::kMetadataVersion || state.finalized <= max) continue;
            add(State::problem, "features",
                fmt::format("{} is {}, and Ottla supports at most {}", feature, state.finalized,
                            max),
                fmt::format("ottla feature downgrade {}={}{}", feature, max,
                            feature == "mirror.version"
                                ? ", after removing Kafka's mirrors; `ottla mirror` replaces them"
                                : ""));
        }
        co_return Status();
    }

    Task<Status> check_quorum(Session session) {
        constexpr int64_t kMaxSilenceMs = 10'000;
        client::Administration administration(session.client);
        CO_TRY(const client::Quorum quorum, co_await administration.quorum(session.deadline()));
        const auto& voters = quorum.state.current_voters;
        int64_t now = 0;
        for (const auto& voter : voters) now = std::max(now, voter.last_fetch_timestamp);
        Names behind;
        for (const auto& voter : voters) {
            if (now - voter.last_caught_up_timestamp > kMaxSilenceMs)
                behind.push_back(std::to_string(voter.replica_id));
        }
        add_if_any(State::problem, "quorum", behind, "controllers are down or behind",
                   "bring them back first: stopping another one could cost the quorum");
        if (voters.size() < 3) {
            add(State::warning, "quorum",
                fmt::format("the quorum has {} of the 3 voters that it needs to survive a restart",
                            voters.size()),
                "plan for an interruption while a controller is replaced, or add controllers");
        } else if (behind.empty()) {
            add(State::ok, "quorum", fmt::format("all {} voters are caught up", voters.size()));
        }
        CO_TRY(const auto cluster, co_await administration.cluster(session.deadline()));
        Names fenced;
        for (const auto& broker : cluster.brokers) {
            if (broker.is_fenced) fenced.push_back(std::to_string(broker.broker_id));
        }
        add_if_any(State::warning, "brokers", fenced, "brokers are down, and were not examined",
                   "start them, or remove them with `ottla broker unregister`");
        // No request tells how the cluster is monitored, so this step is always shown.
        add(State::warning, "monitoring",
            "Ottla has no JMX, so alerts on Kafka's metrics go silent for a replaced node",
            "scrape /metrics on admin.listener, and load docs/monitoring/kafka-names.yaml into "
            "Prometheus");
        co_return Status();
    }

    Task<Status> check_settings(Session session, int32_t broker) {
        CO_TRY(const auto configs,
               co_await client::describe_configs(session.client, client::ConfigOf::broker,
                                                 std::to_string(broker), session.deadline()));
        const std::string subject = fmt::format("broker {}", broker);
        Collected collected;
        for (const client::ConfigEntry& entry : configs) {
            const bool is_known = find_broker_setting(entry.name) != nullptr ||
                                  find_listener_setting(entry.name) != nullptr;
            if (!is_known || !entry.value ||
                client::source_of(entry) == client::ConfigSource::default_value)
                continue;
            collected.entries.all.push_back(
                {entry.name, *entry.value, Settings::Source::file, "its configuration"});
        }
        const auto configured = validate(std::move(collected));
        Names errors;
        if (!configured) {
            errors.push_back(configured.error().detail);
        } else {
            for (const Status& status : {node::check_protection(configured->settings, {}),
                                         node::check_own_protection(configured->settings),
                                         remote::check_tiering_plugins(configured->settings)}) {
                if (!status) errors.push_back(status.error().detail);
            }
            add_if_any(
                State::warning, "settings", configured->not_yet,
                subject + " has settings that Ottla ignores",
                "make sure that nothing depends on them; `ottla config check FILE` lists them all");
        }
        for (const std::string& error : errors) {
            add(State::problem, "settings", fmt::format("{}: {}", subject, error),
                "Ottla does not start with this setting: change or remove it");
        }
        if (errors.empty())
            add(State::ok, "settings", fmt::format("Ottla accepts the settings of {}", subject));
        co_return Status();
    }

    Task<Status> check_topics(Session session) {
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        Names topics;
        for (const auto& topic : metadata.topics) topics.push_back(topic.name.value_or(""));
        CO_TRY(auto configs,
               co_await client::describe_topic_configs(session.client, topics, session.deadline()));
        Names tiered;
        Names degraded;
        Names single;
        Names tight;
        for (const auto& topic : metadata.topics) {
            const std::string name = topic.name.value_or("");
            if (value_of(configs[name], "remote.storage.enable") == "true") tiered.push_back(name);
            size_t replicas = SIZE_MAX;
            for (const auto& partition : topic.partitions) {
                replicas = std::min(replicas, partition.replica_nodes.size());
                if (partition.leader_id >= 0 &&
                    partition.isr_nodes.size() >= partition.replica_nodes.size())
                    continue;
                degraded.push_back(fmt::format("{}-{}", name, partition.partition_index));
            }
            const size_t min_isr =
                whole_number<size_t>(value_of(configs[name], "min.insync.replicas")).value_or(1);
            if (replicas <= std::max<size_t>(min_isr, 1))
                (replicas == 1 ? single : tight).push_back(name);
        }
        add_if_any(
            State::warning, "topics", tiered,
            "topics use tiered storage, and Kafka does not report the settings of its plugin",
            "run `ottla config check` on a broker's file: Ottla serves Aiven's plugin on S3 or a "
            "folder, without its encryption");
        const size_t before = findings_.size();
        add_if_any(State::problem, "replication", degraded,
                   "partitions are offline, under-replicated or moving",
                   "wait until all replicas are in sync");
        add_if_any(State::warning, "replication", single,
                   "topics have one replica, and are offline while their broker is replaced",
                   "ottla topic reassign NAME --replication-factor 3 --execute");
        add_if_any(State::warning, "replication", tight,
                   "topics have no replica beyond min.insync.replicas, and reject acks=all while a "
                   "broker is replaced",
                   "raise their replication factor, or lower min.insync.replicas");
        if (findings_.size() == before)
            add(State::ok, "replication",
                fmt::format("all {} topics stay writable while one broker is down", topics.size()));
        co_return Status();
    }

    Task<Status> check_groups(Session session) {
        client::Groups groups(session.client);
        CO_TRY(const auto listed, co_await groups.list(session.deadline()));
        Names unsupported;
        for (const client::ListedGroup& group : listed) {
            const bool is_served = group.type.empty() || group.type == "classic" ||
                                   group.type == "consumer" || group.type == "share" ||
                                   group.type == "streams";
            if (!is_served) unsupported.push_back(group.id);
        }
        add_if_any(State::problem, "groups", unsupported, "Ottla does not serve their group type",
                   "move their applications to another group type, and delete the groups");
        if (unsupported.empty())
            add(State::ok, "groups",
                fmt::format("all {} groups use a supported protocol", listed.size()));
        co_return Status();
    }

    std::vector<Finding> findings_;
    bool is_kraft_ = false;
};

Result<std::unique_ptr<Command>> read_migrate(Arguments& arguments) {
    if (arguments.word() != "check") return usage_error(kMigrateUsage);
    return std::make_unique<Check>();
}

}  // namespace
}  // namespace migrate_verbs

int migrate_command(Arguments arguments) {
    return run_parsed(std::move(arguments), migrate_verbs::read_migrate);
}

}  // namespace ottla::app
