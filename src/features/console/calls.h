// SPDX-License-Identifier: Apache-2.0
// Calls: the console's API on one node. A call has a name and JSON parameters, and returns JSON. Most are Kafka requests
// of the same name; the others are declared below. The browser decides which node runs a call.
//
// Invariant: only the calls in the table of calls.cc exist, and only those whose Reach is `write` change anything. Each
// of those that runs gets an audit entry. No call runs if a topic in its parameter `previewed` has another id by now, or if
// a read in its parameter `unchanged` has another fingerprint.
// Calls run on shard 0. The instances on other shards only pass forwarded calls there.
#pragma once

#include <optional>

#include "contracts/change_authors.h"
#include "contracts/health_report.h"
#include "contracts/schema_registry.h"
#include "contracts/schema_validation.h"
#include "features/console/access.h"
#include "features/console/caller.h"
#include "features/console/history/recorder.h"

namespace ottla::console {

/// Nothing for an unknown call.
std::optional<Reach> reach_of(std::string_view call);

struct Registry {
    broker::SchemaRegistry& schemas;
    broker::SchemaValidator& validator;
};

class Calls final : public broker::Feature,
                    public broker::ConsoleCallServer,
                    public broker::ChangeAuthors {
public:
    Calls(const broker::Services& services,
          server::Frontend& frontend,
          broker::HealthReporter& reporter,
          broker::LagReporter& lags,
          const broker::NodeView& node_view,
          Registry registry)
        : Feature(services),
          frontend_(frontend),
          reporter_(reporter),
          lags_(lags),
          node_view_(node_view),
          registry_(registry),
          history_(frontend),
          recorder_(frontend, history_, lags, node_view) {}

    void on_metadata(const metadata::MetadataImage& /*image*/) override { recorder_.on_metadata(); }

    Task<> note_author(broker::AuthoredChange change) override;
    Task<broker::ConsoleResult> serve_forwarded(broker::ConsoleCall call) override;
    Task<Result<std::string>> run(broker::ConsoleCall call);

    [[nodiscard]] server::Frontend& frontend() const { return frontend_; }
    [[nodiscard]] broker::HealthReporter& reporter() const { return reporter_; }
    [[nodiscard]] broker::SchemaRegistry& registry() const { return registry_.schemas; }
    [[nodiscard]] broker::SchemaValidator& validator() const { return registry_.validator; }
    [[nodiscard]] TrafficHistory& history() { return history_; }
    [[nodiscard]] history::Recorder& recorder() { return recorder_; }
    [[nodiscard]] broker::LagReporter& lags() const { return lags_; }
    [[nodiscard]] const broker::NodeView& node_view() const { return node_view_; }

private:
    server::Frontend& frontend_;
    broker::HealthReporter& reporter_;
    broker::LagReporter& lags_;
    const broker::NodeView& node_view_;
    const Registry registry_;
    TrafficHistory history_;
    history::Recorder recorder_;
};

/// The result of a call.
using JsonTask = Task<Result<std::string>>;

/// A parameter that is a text, is not empty, and fits into a Kafka request.
Result<std::string> name_in(const Json& params, std::string_view key);

// history_calls.cc
/// The last `spanMs` of this broker, or of its part of `topic` or `group`, with the cluster's events.
JsonTask call_history(Calls& calls, Caller& caller, const Json& params);
/// The same events, also with the values and the authors that the user may see.
JsonTask call_events(Calls& calls, Caller& caller, const Json& params);
/// The topics with the most bytes on this broker in the last `spanMs`.
JsonTask call_busiest_topics(Calls& calls, Caller& caller, const Json& params);

// command_calls.cc; these speak for the whole cluster
/// The busiest clients, or those of `topic`.
JsonTask call_clients(Calls& calls, Caller& caller, const Json& params);
JsonTask call_trash(Calls& calls, Caller& caller, const Json& params);
/// Brings the topic `id` back as `name`, if that loses nothing.
JsonTask call_undelete(Calls& calls, Caller& caller, const Json& params);
JsonTask call_check_undelete(Calls& calls, Caller& caller, const Json& params);
/// Gives the `credentials` of the SCRAM user `name` this `password`. Each has a mechanism and iterations, and gets a result.
JsonTask call_set_user(Calls& calls, Caller& caller, const Json& params);
/// Removes those `credentials`.
JsonTask call_delete_user(Calls& calls, Caller& caller, const Json& params);

// queue_calls.cc
/// What is due in the queues of the `groups` that this broker coordinates.
JsonTask call_queue_backlogs(Calls& calls, Caller& caller, const Json& params);
/// The dead letters of `group` that a redrive would send, optionally for one `cause`.
JsonTask call_dead_letters(Calls& calls, Caller& caller, const Json& params);
/// The same, with the first refusal that the redrive would get from a leader.
JsonTask call_check_redrive(Calls& calls, Caller& caller, const Json& params);
/// Carries it out, with the `topic` and the `ends` of the preview. It is repeated with the same `run` until it is complete.
JsonTask call_redrive(Calls& calls, Caller& caller, const Json& params);

// cluster_calls.cc
/// This node's health, and the nodes that it knows.
JsonTask call_node(Calls& calls, Caller& caller, const Json& params);
/// The checks of `ottla cluster health`.
JsonTask call_health(Calls& calls, Caller& caller, const Json& params);
/// How many partitions of __consumer_offsets have no leader. No broker lists their groups.
JsonTask call_offline_coordinators(Calls& calls, Caller& caller, const Json& params);
/// The topics that the user may describe, with the state of their partitions.
JsonTask call_topics(Calls& calls, Caller& caller, const Json& params);
/// Their sizes and rates on this node, and the history of their total rates.
JsonTask call_topic_stats(Calls& calls, Caller& caller, const Json& params);
/// The history of the rates of `topics`.
JsonTask call_topic_history(Calls& calls, Caller& caller, const Json& params);
/// The partitions of `topic` that are being reassigned.
JsonTask call_reassignments(Calls& calls, Caller& caller, const Json& params);
/// The size and offsets of this node's replicas of `topic`.
JsonTask call_replicas(Calls& calls, Caller& caller, const Json& params);

// record_calls.cc
/// Reads ranges of the partitions of `topic`, and returns the records that match (record_filter.h).
JsonTask call_records(Calls& calls, Caller& caller, const Json& params);
/// The timestamps at some offsets. It needs only DESCRIBE, with which ListOffsets reveals them too.
JsonTask call_timestamps(Calls& calls, Caller& caller, const Json& params);

// schema_calls.cc
/// The subjects that the user may see, or null if the cluster has no schema registry.
JsonTask call_subjects(Calls& calls, Caller& caller, const Json& params);
/// One `version` of `subject`, and the numbers of the others.
JsonTask call_subject(Calls& calls, Caller& caller, const Json& params);
/// Compares the version `old` of `subject` with the version `new`, or with the text `draft`.
JsonTask call_schema_difference(Calls& calls, Caller& caller, const Json& params);
/// Registers `draft` with the type and the references of the version `old`.
JsonTask call_register_schema(Calls& calls, Caller& caller, const Json& params);
/// The subject's version that has this schema already. Otherwise 0, unless the registry would refuse it.
JsonTask call_check_register_schema(Calls& calls, Caller& caller, const Json& params);

// filtered_calls.cc
JsonTask call_describe_groups(Calls& calls, Caller& caller, const Json& params);
/// The report of `ottla mirror describe` for `name`, or without one that of `ottla mirror list`.
JsonTask call_mirrors(Calls& calls, Caller& caller, const Json& params);

// preview_calls.cc
/// Whether the user has each of the `rights`: an `operation` on the resource with a `type` and a `name`, or on any one.
JsonTask call_rights(Calls& calls, Caller& caller, const Json& params);
/// Counts the records in ranges of `partitions` for half a second, without transaction markers.
JsonTask call_count_records(Calls& calls, Caller& caller, const Json& params);
JsonTask call_check_delete_records(Calls& calls, Caller& caller, const Json& params);
/// It also says how long `topic` would stay in the trash.
JsonTask call_check_delete_topic(Calls& calls, Caller& caller, const Json& params);
JsonTask call_check_create_acls(Calls& calls, Caller& caller, const Json& params);

// produce_calls.cc; bytes are in base64
/// The partition of `topic` that Java's producer chooses for `key`.
JsonTask call_partition_of_key(Calls& calls, Caller& caller, const Json& params);
/// Writes `key`, `value` and `headers` to `partition` of `topic`, with acks=all.
JsonTask call_produce(Calls& calls, Caller& caller, const Json& params);
/// It belongs on the partition's leader, like the change.
JsonTask call_check_produce(Calls& calls, Caller& caller, const Json& params);

}  // namespace ottla::console
