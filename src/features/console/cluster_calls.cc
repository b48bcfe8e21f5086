// SPDX-License-Identifier: Apache-2.0
// The calls that describe the node and its topics. Rows of long lists are arrays, to keep 10,000 topics small.
#include <algorithm>
#include <array>
#include <set>

#include "base/json_writer.h"
#include "config/internal_topic_names.h"
#include "contracts/partition_state.h"
#include "features/console/calls.h"

#include "config/topic_config.h"
#include "features/console/recent_rates.h"
#include "health/backup.h"
#include "metadata/balancer_state.h"

namespace ottla::console {

namespace {

using security::ResourceType;

constexpr std::string_view kHiddenText =
    "its text may quote settings or ACLs, which you may not see here; see `ottla cluster health`";

void write_broker(const metadata::Broker& node,
                  bool is_leaving,
                  bool with_endpoints,
                  JsonWriter& out) {
    out.open('{').key("id").number(node.id.value()).key("rack").text(node.rack.value_or(""));
    out.key("fenced").flag(node.fenced).key("stopping").flag(node.in_controlled_shutdown);
    out.key("decommissioned").flag(is_leaving).key("endpoints").open('[');
    for (const metadata::ListenerEndpoint& at : node.endpoints) {
        if (with_endpoints) out.text(at.listener + "://" + to_string(Endpoint{at.host, at.port}));
    }
    out.close(']').close('}');
}

/// The text of a condition of any other kind may quote settings and ACLs.
bool may_see_text(const Caller& caller, std::string_view kind) {
    constexpr std::array kPlainKinds{"certificate", "clock", "coordinator", "disk",
                                     "process",     "queue", "redundancy",  "storage"};
    if (std::ranges::count(kPlainKinds, kind) > 0) return true;
    // A mirror's findings also quote the settings of topics.
    return caller.may_see_settings() &&
           (kind != "mirror" || caller.may(security::Operation::describe_configs,
                                           ResourceType::topic, security::kEverything));
}

void write_conditions(const Caller& caller,
                      const std::vector<health::Condition>& conditions,
                      JsonWriter& out) {
    std::set<std::pair<std::string_view, int8_t>> hidden;
    out.key("conditions").open('[');
    for (const health::Condition& condition : conditions) {
        if (!caller.may_describe(ResourceType::cluster, security::kCluster)) break;
        const bool has_text = may_see_text(caller, condition.kind);
        if (!has_text && !hidden.emplace(condition.kind, condition.severity).second) continue;
        out.open('{').key("state").text(health::verdict_name(health::severity_of(condition)));
        out.key("title").text(has_text ? condition.text
                                       : "there is a problem of the kind " + condition.kind);
        out.key("advice").text(has_text ? condition.advice : std::string(kHiddenText)).close('}');
    }
    out.close(']');
}

/// The check `nodes` repeats the faults among the conditions, and `backup` is made of conditions.
bool may_see_reason(const Caller& caller,
                    const health::Check& check,
                    const health::Assessment& assessment) {
    if (check.what == health::kBackupCheck) return may_see_text(caller, check.what);
    return check.what != "nodes" ||
           std::ranges::all_of(assessment.conditions, [&caller](const health::Condition& one) {
               return health::severity_of(one) == health::Verdict::good ||
                      may_see_text(caller, one.kind);
           });
}

}  // namespace

JsonTask call_health(Calls& calls, Caller& caller, const Json& /*params*/) {
    const bool has_details = caller.may_describe(ResourceType::cluster, security::kCluster);
    const auto user = has_details ? std::optional(caller.identity()) : std::nullopt;
    const health::Assessment assessment = co_await calls.reporter().assess_cluster(user);
    JsonWriter out;
    out.open('{')
        .key("state")
        .text(health::verdict_name(assessment.verdict()))
        .key("checks")
        .open('[');
    for (const health::Check& check : assessment.checks) {
        out.open('{')
            .key("check")
            .text(check.what)
            .key("state")
            .text(health::verdict_name(check.verdict));
        const bool has_reason = has_details && may_see_reason(caller, check, assessment);
        out.key("title").text(check.title).key("why").text(has_reason ? check.why : "");
        out.key("advice").text(check.advice).close('}');
    }
    write_conditions(caller, assessment.conditions, out.close(']'));
    co_return out.close('}').take();
}

JsonTask call_node(Calls& calls, Caller& caller, const Json& /*params*/) {
    const broker::HealthReport report = co_await calls.reporter().report();
    const bool has_details = caller.may_describe(ResourceType::cluster, security::kCluster);
    const broker::NodeFacts& node = caller.services().node;
    JsonWriter out;
    out.open('{').key("id").number(node.id.value()).key("clusterId").text(node.cluster_id);
    std::vector<std::string> reasons = report.node.why_not_ready();
    out.key("ready").flag(reasons.empty());
    if (!has_details) reasons.clear();
    write_conditions(caller, report.node.conditions(), out.key("reasons").list(reasons));
    out.key("metrics").text(has_details ? report.metrics : "").key("brokers").open('[');
    const auto leaving = metadata::decommissioned_brokers(caller.services().metadata.image());
    for (const auto& [id, known] : caller.services().metadata.image().brokers) {
        write_broker(*known, leaving.contains(id), has_details, out);
    }
    co_return out.close(']').close('}').take();
}

JsonTask call_offline_coordinators(Calls& /*calls*/, Caller& caller, const Json& /*params*/) {
    size_t offline = 0;
    if (const metadata::TopicPtr topic =
            caller.services().metadata.image().topic(broker::kGroupTopic)) {
        for (const auto& [index, partition] : topic->partitions)
            offline += partition->leader == kNoBroker ? 1U : 0U;
    }
    co_return JsonWriter().number(offline).take();
}

/// Rows: name, internal, partitions, replication factor, under-replicated and offline partitions.
JsonTask call_topics(Calls& /*calls*/, Caller& caller, const Json& /*params*/) {
    const metadata::ImagePtr image = caller.services().metadata.image_pointer();
    server::Slices slices;
    JsonWriter out;
    out.open('[');
    for (const auto& [name, topic] : image->topics) {
        if (slices.is_over()) co_await caller.runtime().yield();
        if (!caller.may_describe(ResourceType::topic, name)) continue;
        size_t factor = 0;
        size_t under_replicated = 0;
        size_t offline = 0;
        for (const auto& [index, partition] : topic->partitions) {
            const health::PartitionState state = broker::partition_state(*partition);
            if (index.value() == 0) factor = state.replication_factor();
            under_replicated += state.is_under_replicated() ? 1U : 0U;
            offline += state.has_leader ? 0U : 1U;
        }
        out.open('[')
            .text(name)
            .flag(broker::is_internal_topic(name))
            .number(topic->partitions.size());
        out.number(factor).number(under_replicated).number(offline).close(']');
    }
    co_return out.close(']').take();
}

/// Rows: name, size of the leaders, size of all replicas, retained offsets, bytes in, records in and bytes out per second.
JsonTask call_topic_stats(Calls& calls, Caller& caller, const Json& /*params*/) {
    const auto rows = co_await server::topic_stats(caller.frontend(), server::StatsScope());
    TrafficHistory::Series total{};
    server::Slices slices;
    JsonWriter out;
    out.open('{').key("topics").open('[');
    for (const server::TopicStats& row : rows) {
        if (slices.is_over()) co_await caller.runtime().yield();
        const metadata::TopicPtr topic = caller.services().metadata.image().topic(row.key.topic_id);
        if (!topic || !caller.may_describe(ResourceType::topic, topic->name)) continue;
        const TrafficHistory::Series* const series = calls.history().series(topic->id);
        if (series == nullptr && row.size_bytes == 0 && row.remote_bytes == 0) continue;
        const Rates now = series == nullptr ? Rates() : series->back();
        out.open('[').text(topic->name).number(row.leader_size_bytes).number(row.size_bytes);
        out.number(row.log_end - row.log_start);
        out.decimal(now.bytes_in).decimal(now.records_in).decimal(now.bytes_out);
        out.number(row.remote_bytes).number(row.pending_upload_bytes).close(']');
        for (size_t i = 0; series != nullptr && i < total.size(); ++i) {
            total[i].bytes_in += (*series)[i].bytes_in;
            total[i].records_in += (*series)[i].records_in;
            total[i].bytes_out += (*series)[i].bytes_out;
        }
    }
    const RecentRates recent(calls.history(), calls.recorder(), caller.runtime().wall_time());
    recent.write_total(total, caller.may_describe(ResourceType::cluster, security::kCluster),
                       out.close(']').key("history"));
    recent.write_brokers(out.key("brokers"));
    co_return out.close('}').take();
}

/// One entry for each of `topics`; null if it is unknown or hidden. A last entry counts the brokers.
JsonTask call_topic_history(Calls& calls, Caller& caller, const Json& params) {
    constexpr size_t kMaxTopics = 200;
    const Json* const names = params.find("topics");
    if (names == nullptr || names->items().size() > kMaxTopics) {
        co_return fail(ErrorCode::invalid_request, "topics must be a list of at most 200 names");
    }
    const RecentRates recent(calls.history(), calls.recorder(), caller.runtime().wall_time());
    JsonWriter out;
    out.open('[');
    for (const Json& name : names->items()) {
        const metadata::TopicPtr topic = caller.services().metadata.image().topic(name.value());
        if (topic && caller.may_describe(ResourceType::topic, topic->name)) {
            recent.write_topic(topic->id, topic->name, out);
            co_await caller.runtime().yield();
        } else {
            out.null();
        }
    }
    recent.write_brokers(out);
    co_return out.close(']').take();
}

/// Rows: partition, the replicas that are being added, and those that are being removed.
JsonTask call_reassignments(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    JsonWriter out;
    out.open('[');
    for (const auto& [index, partition] : topic->partitions) {
        if (partition->adding_replicas.empty() && partition->removing_replicas.empty()) continue;
        out.open('[').number(index.value());
        for (const auto* replicas : {&partition->adding_replicas, &partition->removing_replicas}) {
            out.open('[');
            for (const BrokerId id : *replicas) out.number(id.value());
            out.close(']');
        }
        out.close(']');
    }
    co_return out.close(']').take();
}

/// Rows: partition, size, log start offset, log end offset.
JsonTask call_replicas(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const metadata::TopicPtr topic, caller.topic_in(params));
    server::StatsScope scope;
    scope.by_partition.insert(topic->id);
    const auto rows = co_await server::topic_stats(caller.frontend(), std::move(scope));
    JsonWriter out;
    out.open('[');
    for (const server::TopicStats& row : rows) {
        if (row.key.index == server::kWholeTopic || row.replicas == 0) continue;
        out.open('[').number(row.key.index.value()).number(row.size_bytes);
        out.number(row.log_start).number(row.log_end);
        out.number(row.remote_bytes).number(row.pending_upload_bytes).close(']');
    }
    co_return out.close(']').take();
}

}  // namespace ottla::console
