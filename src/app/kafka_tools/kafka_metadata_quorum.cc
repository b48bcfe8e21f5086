// SPDX-License-Identifier: Apache-2.0
// kafka-metadata-quorum describe|add-controller|remove-controller
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/client_file.h"
#include "app/cli/requests.h"
#include "app/kafka_tools/kafka_tools.h"
#include "base/java_text.h"
#include "base/json_writer.h"
#include "base/uuid.h"
#include "client/administration.h"
#include "ottla/settings.h"

namespace ottla::app {
namespace quorum_tool {
namespace {

using ReplicaState = protocol::DescribeQuorumResponse::ReplicaState;

std::string replicas_json(const client::Quorum& quorum, const std::vector<ReplicaState>& replicas) {
    JsonWriter out = JsonWriter::spaced();
    out.open('[');
    for (const ReplicaState& replica : replicas) {
        out.open('{').key("id").number(replica.replica_id);
        if (!replica.replica_directory_id.is_zero())
            out.key("directoryId").text(to_string(replica.replica_directory_id));
        std::vector<std::string> endpoints;
        for (const auto& node : quorum.nodes) {
            if (node.node_id != replica.replica_id) continue;
            for (const auto& one : node.listeners)
                endpoints.push_back(one.name + "://" + to_string(Endpoint{one.host, one.port}));
        }
        if (!endpoints.empty()) out.key("endpoints").list(endpoints);
        out.close('}');
    }
    return out.close(']').take();
}

class Describe final : public Command {
public:
    bool shows_status = false;
    bool is_human_readable = false;

    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        CO_TRY(const client::Quorum quorum, co_await administration.quorum(session.deadline()));
        const auto leader = std::ranges::find(quorum.state.current_voters, quorum.state.leader_id,
                                              &ReplicaState::replica_id);
        if (leader == quorum.state.current_voters.end())
            co_return fail(ErrorCode::leader_not_available,
                           "the metadata quorum has no leader among its voters");
        if (!shows_status) {
            print_replication(quorum, *leader);
            co_return Status();
        }
        protocol::DescribeClusterRequest request;
        if (session.options->is_of_controllers) request.endpoint_type = 2;
        CO_TRY(const auto cluster, co_await call_any(session, request));
        CO_TRY_STATUS(check_response("cannot describe the cluster", cluster.error_code,
                                     cluster.error_message));
        const ReplicaState* last = &*leader;
        for (const ReplicaState& voter : quorum.state.current_voters) {
            if (voter.log_end_offset < last->log_end_offset) last = &voter;
        }
        const int64_t lag_ms =
            last->last_caught_up_timestamp < 0
                ? -1
                : leader->last_caught_up_timestamp - last->last_caught_up_timestamp;
        print(fmt::format(
            "ClusterId:              {}\nLeaderId:               {}\nLeaderEpoch:            "
            "{}\nHighWatermark:          {}\nMaxFollowerLag:         {}\nMaxFollowerLagTimeMs:   "
            "{}\nCurrentVoters:          {}\nCurrentObservers:       {}\n",
            cluster.cluster_id, quorum.state.leader_id, quorum.state.leader_epoch,
            quorum.state.high_watermark, leader->log_end_offset - last->log_end_offset, lag_ms,
            replicas_json(quorum, quorum.state.current_voters),
            replicas_json(quorum, quorum.state.observers)));
        co_return Status();
    }

private:
    void print_replication(const client::Quorum& quorum, const ReplicaState& leader) const {
        std::vector<std::vector<std::string>> rows{{"NodeId", "DirectoryId", "LogEndOffset", "Lag",
                                                    "LastFetchTimestamp", "LastCaughtUpTimestamp",
                                                    "Status"}};
        const auto time = [&](int64_t timestamp) {
            return is_human_readable && timestamp >= 0
                       ? fmt::format("{} ms ago", leader.last_fetch_timestamp - timestamp)
                       : std::to_string(timestamp);
        };
        const auto add = [&](const ReplicaState& one, const char* status) {
            rows.push_back({std::to_string(one.replica_id), to_string(one.replica_directory_id),
                            std::to_string(one.log_end_offset),
                            std::to_string(leader.log_end_offset - one.log_end_offset),
                            time(one.last_fetch_timestamp), time(one.last_caught_up_timestamp),
                            status});
        };
        add(leader, "Leader");
        for (const ReplicaState& voter : quorum.state.current_voters) {
            if (&voter != &leader) add(voter, "Follower");
        }
        for (const ReplicaState& observer : quorum.state.observers) add(observer, "Observer");
        print(tabbed_table(rows));
    }
};

class ChangeVoter final : public Command {
public:
    client::Voter voter;
    bool adds = false;
    bool is_dry_run = false;

    Task<Status> run(Session session) override {
        client::Administration administration(session.client);
        if (adds) CO_TRY_STATUS(read_controller(session.options->command_config));
        const std::string who =
            fmt::format("controller {} with directory id {}", voter.id, to_string(voter.directory));
        if (!adds) {
            if (!is_dry_run)
                CO_TRY_STATUS(co_await administration.remove_voter(voter, session.deadline()));
            print(
                fmt::format("{} KRaft {}\n", is_dry_run ? "DRY RUN of removing" : "Removed", who));
        } else {
            if (!is_dry_run)
                CO_TRY_STATUS(co_await administration.add_voter(voter, listener_, endpoint_,
                                                                session.deadline()));
            print(fmt::format("{} {} and endpoints: {}://{}\n",
                              is_dry_run ? "DRY RUN of adding" : "Added", who, listener_,
                              to_string(endpoint_)));
        }
        co_return Status();
    }

private:
    /// The id, the directory and the first controller listener of the node that `file` configures.
    Status read_controller(const std::string& file) {
        if (file.empty())
            return usage_error(
                "add-controller requires the controller's configuration as --command-config");
        TRY(const KeyValues config, read_properties_file(file));
        const auto missing = [&file](std::string_view what) {
            return fail(ErrorCode::invalid_config, fmt::format("{}: {} is missing", file, what));
        };
        const auto id = parse_node_id(trimmed_property(config, "node.id"));
        if (!id) return missing("node.id");
        const auto directories = split_list(
            fmt::format("{},{},{}", trimmed_property(config, "metadata.log.dir"),
                        trimmed_property(config, "log.dirs"), trimmed_property(config, "log.dir")));
        if (directories.empty()) return missing("metadata.log.dir or log.dirs");
        TRY(const KeyValues meta, read_properties_file(directories.front() + "/meta.properties"));
        const auto directory = parse_uuid(trimmed_property(meta, "directory.id"));
        if (!directory) return missing("the directory.id of its metadata directory");
        voter = {*id, *directory};
        const auto names =
            split_list(ascii_upper(trimmed_property(config, "controller.listener.names")));
        if (names.empty()) return missing("controller.listener.names");
        listener_ = names.front();
        for (const std::string& item : split_list(trimmed_property(config, "advertised.listeners") +
                                                  "," + trimmed_property(config, "listeners"))) {
            if (!ascii_upper(item).starts_with(listener_ + "://")) continue;
            const std::string address = item.substr(listener_.size() + 3);
            TRY(const auto endpoints,
                client::parse_bootstrap(address.starts_with(':') ? "localhost" + address
                                                                 : address));
            endpoint_ = endpoints.front();
            return {};
        }
        return missing("the listener " + listener_);
    }

    std::string listener_;
    Endpoint endpoint_;
};

Result<std::unique_ptr<Command>> read_quorum(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "describe") {
        auto describe = std::make_unique<Describe>();
        constexpr std::string_view kViews[] = {"--status", "--replication"};
        TRY(const std::string_view view, take_action(arguments, kViews));
        describe->shows_status = view == "--status";
        describe->is_human_readable = !describe->shows_status && arguments.flag("--human-readable");
        return describe;
    }
    auto change = std::make_unique<ChangeVoter>();
    change->is_dry_run = arguments.flag("--dry-run");
    if (verb == "add-controller") {
        change->adds = true;
        return change;
    }
    if (verb != "remove-controller")
        return usage_error("the command must be describe, add-controller or remove-controller");
    arguments.alias("-i", "--controller-id");
    arguments.alias("-d", "--controller-directory-id");
    TRY(const int64_t id, required_number(arguments, "--controller-id", 0, INT32_MAX));
    TRY(const std::string text, required_option(arguments, "--controller-directory-id"));
    const auto directory = parse_uuid(text);
    if (!directory)
        return usage_error(fmt::format("--controller-directory-id {}: not a UUID", text));
    change->voter = {static_cast<int32_t>(id), *directory};
    return change;
}

}  // namespace
}  // namespace quorum_tool

int kafka_metadata_quorum(Arguments arguments) {
    return run_kafka_tool_at_any_node(std::move(arguments), quorum_tool::read_quorum);
}

}  // namespace ottla::app
