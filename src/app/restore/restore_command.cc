// SPDX-License-Identifier: Apache-2.0
// ottla restore: writes one node's empty log directories from the backup in the remote store (docs/RESTORE.md).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "app/cli/cli.h"
#include "app/common/core_dumps.h"
#include "app/daemon/node_configuration.h"
#include "app/daemon/object_stores.h"
#include "app/restore/read_backup.h"
#include "app/restore/restore_directories.h"
#include "app/restore/restore_report.h"
#include "base/settings/object_store.h"
#include "base/settings/sasl.h"
#include "config/storage_settings.h"
#include "node/directories/log_directories.h"
#include "node/quorum/quorum_setup.h"
#include "ottla/fan_out.h"
#include "remote/store/store_config.h"

namespace ottla::app {

namespace restore {
namespace {

constexpr int kStoreAttempts = 8;
constexpr Duration kOldBrokerTimeout = std::chrono::seconds(3);

struct RestoreOptions {
    std::set<int32_t> brokers;
    OutputFormat format = OutputFormat::table;
    bool is_dry_run = false;
    bool is_forced = false;
    bool accepts_loss = false;
    bool ignores_formatted = false;
    raft::Beginning beginning = raft::Beginning::alone;
};

class NoticeLog final : public Logger {
public:
    void write(LogLevel level, std::string_view line) override {
        notice(fmt::format("{}{}", level == LogLevel::warning ? "warning: " : "", line));
    }
};

class Restore {
public:
    Restore(Ports ports,
            ObjectStore& objects,
            const broker::NodeFacts& node,
            RestoreOptions options)
        : ports_(ports),
          node_(node),
          options_(std::move(options)),
          store_(ports.runtime, objects, kStoreAttempts),
          context_(store_, log_, options_.accepts_loss) {}

    Task<int> run() {
        Task<Status> work = options_.is_dry_run ? verify() : write();
        const Status done = co_await std::move(work);
        co_return done ? 0 : complain(done.error());
    }

private:
    Task<Status> verify() {
        CO_TRY_STATUS(co_await make_plan(""));
        LogRestorer logs(context_, plan_);
        context_.begin_phase("verifying", plan_.partitions.size());
        auto verify_one = [&](size_t i) { return logs.verify(plan_.partitions[i]); };
        CO_TRY_STATUS(co_await fan_out(ports_.runtime, plan_.partitions.size(), 4, verify_one));
        print_report();
        notice("this was a dry run: nothing was written");
        co_return Status();
    }

    Task<Status> write() {
        CO_TRY(const auto locked,
               co_await node::LogDirectories::open(
                   ports_, node_, broker::storage_settings(node_.settings, node_)));
        if (!locked->are_new()) {
            const std::string why = fmt::format(
                "the log directories of node {} are already formatted", node_.id.value());
            if (!options_.ignores_formatted)
                co_return fail(ErrorCode::already_exists, why + "; a restore needs empty ones");
            notice(why + ": nothing was restored");
            co_return Status();
        }
        if (const auto failure = locked->served().back().failure)
            co_return std::unexpected(*failure);
        DirectoryRestorer directories(ports_.files, node_, options_.beginning, locked->paths());
        CO_TRY_STATUS(co_await directories.check_unused());
        CO_TRY(const auto cluster_id, locked->wanted_cluster_id());
        CO_TRY_STATUS(co_await make_plan(cluster_id.value_or("")));
        if (plan_.brokers.contains(node_.id.value()) != node_.is_broker) {
            co_return fail(ErrorCode::invalid_config,
                           fmt::format("node {} {} a broker, but the brokers to restore are {}; "
                                       "list those of the new cluster with --brokers",
                                       node_.id.value(), node_.is_broker ? "is" : "is not",
                                       fmt::join(plan_.brokers, ",")));
        }
        CO_TRY_STATUS(co_await take_ownership());
        CO_TRY_STATUS(co_await directories.write(context_, plan_));
        CO_TRY(const auto owner, co_await store_.read_owner());
        if (!owner || owner->id != plan_.id)
            co_return fail(ErrorCode::policy_violation,
                           "a restore with other options has taken over the store");
        CO_TRY_STATUS(co_await directories.commit());
        print_report();
        const bool is_alone = node_.is_broker && plan_.brokers.size() == 1 &&
                              options_.beginning == raft::Beginning::alone;
        notice(fmt::format("node {} of cluster {} is restored and can be started{}",
                           node_.id.value(), plan_.cluster_id,
                           is_alone ? ""
                                    : fmt::format(". Restore every controller and the brokers {} "
                                                  "with the same options before their first start",
                                                  fmt::join(plan_.brokers, ","))));
        co_return Status();
    }

    Task<Status> make_plan(std::string cluster_id) {
        const std::string password = node_.settings.find(setting::kOttlaBackupKey).value_or("");
        auto plan = co_await read_backup(context_, password);
        if (!plan) {
            const std::string location =
                remote::read_store_config(node_.settings, {}).value()->location();
            co_return fail(plan.error().code, fmt::format("cannot restore from {}: {}", location,
                                                          plan.error().detail));
        }
        plan_ = *std::move(plan);
        if (!cluster_id.empty()) plan_.cluster_id = std::move(cluster_id);
        plan_.brokers = options_.brokers.empty() ? brokers_of(plan_.image) : options_.brokers;
        if (plan_.image.scram_credentials.size() == 0) {
            CO_TRY(plan_.first_users,
                   controller::parse_first_users(
                       node_.settings.find(setting::kOttlaFirstUsers).value_or("")));
        }
        finish_plan(plan_);
        co_return Status();
    }

    /// From here on the old cluster, should it come back, writes and deletes nothing in the store.
    Task<Status> take_ownership() {
        CO_TRY(const auto found, co_await store_.read_owner());
        const remote::StoreOwner owner = found.value_or(
            remote::StoreOwner{remote::version_of(plan_.metadata_key)->generation, plan_.old_id()});
        if (owner.id == plan_.id) co_return Status();
        if (!options_.is_forced) {
            if (owner.id != plan_.old_id()) {
                co_return fail(
                    ErrorCode::policy_violation,
                    "another node was restored with other --brokers, cluster.id, ottla.first.users "
                    "or ottla.backup.key, or the store has changed since. "
                    "Use the same ones, or start over with --force and restore every node again");
            }
            const auto brokers = plan_.image.live_brokers();
            auto check = [&](size_t i) { return check_is_down(*brokers[i]); };
            CO_TRY_STATUS(co_await fan_out(ports_.runtime, brokers.size(), 32, check));
        }
        const remote::StoreOwner next{owner.generation + 1, plan_.id};
        co_return co_await store_.write(remote::owner_key(next),
                                        Buffer::copy_of(plan_.cluster_id + '\n'));
    }

    Task<Status> check_is_down(const metadata::Broker& broker) {
        for (const metadata::ListenerEndpoint& listener : broker.endpoints) {
            const Endpoint endpoint{listener.host, listener.port};
            const auto stream = co_await ports_.transport.connect(
                endpoint, ports_.runtime.now() + kOldBrokerTimeout);
            if (!stream) continue;
            co_return fail(
                ErrorCode::policy_violation,
                fmt::format("the cluster that owns the store seems to be running: {}, an address "
                            "of its broker {}, accepts connections. A node that has lost its "
                            "disk needs no restore, since it copies from the others. --force takes "
                            "the store away from that cluster",
                            to_string(endpoint), broker.id.value()));
        }
        co_return Status();
    }

    void print_report() const {
        print(render(report_of(plan_), options_.format));
        if (plan_.lost_secrets > 0)
            notice(
                fmt::format("warning: {} SCRAM credential(s) and delegation token(s) are not "
                            "restored, for lack of ottla.backup.key",
                            plan_.lost_secrets));
    }

    const Ports ports_;
    const broker::NodeFacts& node_;
    const RestoreOptions options_;
    NoticeLog log_;
    remote::BackupStore store_;
    RestoreContext context_;
    RestorePlan plan_;
};

Result<RestoreOptions> take_restore_options(Arguments& arguments) {
    RestoreOptions options;
    TRY(const std::string output, arguments.option_or("--output", "table"));
    TRY(options.format, parse_output_format(output));
    TRY(const auto brokers, arguments.option("--brokers"));
    for (const std::string& word : split_list(brokers.value_or("")))
        options.brokers.insert(parse_node_id(word).value_or(-1));
    if (brokers && (options.brokers.empty() || options.brokers.contains(-1)))
        return usage_error("--brokers must be a list of node ids, such as 1,2,3");
    options.is_dry_run = arguments.flag("--dry-run");
    options.is_forced = arguments.flag("--force");
    options.accepts_loss = arguments.flag("--accept-loss");
    options.ignores_formatted = arguments.flag("--ignore-formatted");
    return options;
}

Result<int> run_restore(Arguments& arguments) {
    TRY(RestoreOptions options, take_restore_options(arguments));
    const bool is_standalone = arguments.flag("--standalone");
    TRY(Settings settings, take_store_settings(arguments));
    TRY(const broker::NodeFacts node, read_node_roles(std::move(settings)));
    TRY(const node::QuorumSetup quorum, node::read_quorum_setup(node));
    if (is_standalone && (!node.is_controller || !quorum.static_voters.voters.empty()))
        return usage_error("--standalone is for one controller of a dynamic quorum");
    options.beginning = is_standalone ? raft::Beginning::alone : quorum.beginning;
    // No other node can join a controller that has no listener.
    if (options.brokers.empty() && !options.is_dry_run && node.is_controller &&
        node.controller_listeners.empty())
        options.brokers = {node.id.value()};
    disable_core_dumps();
    io::Backend backend({.shards = 1});
    TRY(const ObjectStores stores, open_object_stores(backend, node.settings));
    Restore restore(backend.ports(ShardIndex{0}), *stores.front(), node, std::move(options));
    return backend.run(restore.run());
}

}  // namespace

}  // namespace restore

int restore_command(Arguments arguments) {
    const Result<int> code = restore::run_restore(arguments);
    return code ? *code : complain(code.error());
}

}  // namespace ottla::app
