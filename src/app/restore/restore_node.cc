// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_node.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "app/restore/restore_directories.h"
#include "app/restore/store_takeover.h"
#include "base/iso_time.h"
#include "base/printable.h"
#include "base/settings/access.h"
#include "base/settings/quorum.h"
#include "base/settings/sasl.h"
#include "config/storage_settings.h"
#include "node/directories/log_directories.h"
#include "node/quorum/quorum_setup.h"
#include "ottla/fan_out.h"
#include "remote/store/store_config.h"

namespace ottla::app::restore {

namespace {

class Restore {
public:
    Restore(Ports ports,
            RestoreContext& context,
            const broker::NodeFacts& node,
            RestoreOptions options)
        : ports_(ports), node_(node), options_(std::move(options)), context_(context) {}

    Task<Result<std::optional<RestorePlan>>> run() {
        Task<Status> work = options_.is_dry_run ? verify() : write();
        const Status done = co_await std::move(work);
        if (!done) CO_TRY_STATUS(co_await check_point_exists(done.error()));
        CO_TRY_STATUS(done);
        if (plan_.id.is_zero()) co_return std::nullopt;
        co_return std::move(plan_);
    }

private:
    /// In a store that is in use, a missing object need not be damage.
    Task<Status> check_point_exists(Error error) {
        if (error.code != ErrorCode::policy_violation || plan_.point_key.empty() ||
            (!options_.is_dry_run && !options_.point.is_rehearsal))
            co_return Status();
        const Result<Buffer> byte = co_await context_.store().read(plan_.point_key, {0, 1});
        if (byte || byte.error().code != ErrorCode::not_found) co_return Status();
        co_return fail(ErrorCode::not_found,
                       fmt::format("the restore point of {} has expired during the download. Take "
                                   "a later point, or set ottla.remote.retention.paused=true in "
                                   "the live cluster until the download is done",
                                   format_date_time(plan_.point.time)));
    }

    Task<Status> verify() {
        CO_TRY_STATUS(co_await make_plan(""));
        LogRestorer logs(context_, plan_);
        context_.begin_phase("verifying", plan_.partitions.size());
        auto verify_one = [&](size_t i) { return logs.verify(plan_.partitions[i]); };
        co_return co_await fan_out(ports_.runtime, plan_.partitions.size(), 4, verify_one);
    }

    Task<Status> write() {
        CO_TRY(const auto locked,
               co_await node::LogDirectories::open(
                   ports_, node_, broker::storage_settings(node_.settings, node_)));
        if (!locked->are_new()) {
            // They may be a copy of the live cluster's, which would write to the store.
            if (options_.ignores_formatted && !options_.point.is_rehearsal) co_return Status();
            co_return fail(ErrorCode::already_exists,
                           fmt::format("the log directories of node {} are already formatted; a "
                                       "restore needs empty ones",
                                       node_.id.value()));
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
        if (options_.point.is_rehearsal) {
            CO_TRY_STATUS(check_rehearsal());
            CO_TRY_STATUS(co_await check_own_addresses());
            CO_TRY_STATUS(co_await directories.write(context_, plan_));
            co_return co_await directories.commit();
        }
        StoreTakeover takeover(ports_, context_, node_, options_, plan_);
        CO_TRY_STATUS(co_await takeover.begin());
        const Status written = co_await directories.write(context_, plan_);
        if (!written)
            context_.warn(
                "this restore has taken the store over; another one with other options needs "
                "--force");
        CO_TRY_STATUS(written);
        CO_TRY_STATUS(co_await takeover.finish());
        co_return co_await directories.commit();
    }

    [[nodiscard]] Status check_rehearsal() const {
        const bool is_alone = node_.is_broker && node_.is_controller && plan_.brokers.size() == 1;
        if (is_alone) return {};
        if (options_.point.at && !options_.point.reattaches) return check_first_voter();
        return fail(ErrorCode::invalid_config,
                    fmt::format("the store changes while it is in use, so the nodes of a rehearsal "
                                "need the same point: "
                                "give each `--at {}`, without --reattach",
                                format_date_time(plan_.point.time)));
    }

    /// Clients of the rehearsal would be sent on to the live broker, with their deletions.
    Task<Status> check_own_addresses() {
        constexpr Duration kTimeout = std::chrono::seconds(3);
        std::set<std::string> live;
        for (const auto& [id, known] : plan_.image.brokers) {
            for (const metadata::ListenerEndpoint& at : known->endpoints)
                live.insert(to_string(Endpoint{at.host, at.port}));
        }
        CO_TRY(const auto advertised, broker::advertised_listeners(node_.settings));
        for (const broker::ListenerConfig& listener : advertised) {
            const Endpoint endpoint{listener.host, listener.port};
            if (!live.contains(to_string(endpoint))) continue;
            const auto stream =
                co_await ports_.transport.connect(endpoint, ports_.runtime.now() + kTimeout);
            if (stream)
                co_return fail(ErrorCode::invalid_config,
                               fmt::format("advertised.listeners has {}, where a broker of the "
                                           "live cluster runs: give the rehearsal its own address",
                                           to_string(endpoint)));
        }
        co_return Status();
    }

    /// The nodes of a rehearsal cannot agree through the store, so a rule picks the one.
    [[nodiscard]] Status check_first_voter() const {
        TRY(const node::QuorumSetup setup, node::read_quorum_setup(node_));
        if (options_.beginning != raft::Beginning::alone || setup.others.empty() ||
            options_.is_forced)
            return {};
        const std::vector<std::string> servers =
            node_.settings.list(setting::kControllerQuorumBootstrapServers);
        const bool is_first = node_.is_broker
                                  ? node_.id.value() == *plan_.brokers.begin()
                                  : !servers.front().ends_with(to_string(setup.others.front()));
        if (is_first) return {};
        return fail(
            ErrorCode::invalid_config,
            fmt::format("each node with --standalone would be a cluster of its own: in a "
                        "rehearsal, give it only to {}. If this node is the only one that "
                        "gets it, add --force",
                        node_.is_broker ? fmt::format("node {}", *plan_.brokers.begin())
                                        : "the first of controller.quorum.bootstrap.servers"));
    }

    /// A dry run stops only for segments. A rehearsal gives nothing up.
    [[nodiscard]] Status check_choice(const RestorePlan& plan) const {
        using Kind = remote::BackupFinding::Kind;
        if (context_.accepts_loss() || options_.point.is_rehearsal) return {};
        std::vector<remote::BackupFinding> open;
        std::ranges::copy_if(plan.findings, std::back_inserter(open),
                             &remote::BackupFinding::needs_choice);
        if (open.empty()) return {};
        const bool may_reattach = !options_.point.reattaches;
        const std::string text = fmt::format(
            "would abandon records that the store has, first of {}-{}. Add {}--accept-loss to give "
            "them up",
            printable(open.front().subject), open.front().partition.value(),
            may_reattach ? "--reattach to keep those that fit, or " : "");
        if (!options_.is_dry_run ||
            std::ranges::count(open, Kind::later_segments, &remote::BackupFinding::kind) > 0)
            return fail(ErrorCode::policy_violation, "it " + text);
        context_.warn("a restore stops here, because it " + text);
        return {};
    }

    Task<Status> make_plan(std::string cluster_id) {
        auto plan = co_await read_backup(context_, options_.point, node_.settings);
        // In a store that is in use, a listing may miss what is changing.
        if (!plan && (options_.is_dry_run || options_.point.is_rehearsal))
            plan = co_await read_backup(context_, options_.point, node_.settings);
        if (plan) {
            context_.report(plan->findings);
            if (const Status chosen = check_choice(*plan); !chosen)
                plan = std::unexpected(chosen.error());
        }
        if (!plan) {
            const std::string location =
                remote::read_store_config(node_.settings, {}).value()->location();
            co_return fail(plan.error().code, fmt::format("cannot restore from {}: {}", location,
                                                          plan.error().detail));
        }
        plan_ = *std::move(plan);
        if (!plan_.image.acls.empty() && node_.settings.text(setting::kAuthorizerClassName).empty())
            context_.warn(
                fmt::format("the backup has {} ACL(s), but this node's configuration has no "
                            "authorizer.class.name, so the node would let everyone in",
                            plan_.image.acls.size()));
        if (!cluster_id.empty()) plan_.cluster_id = std::move(cluster_id);
        plan_.brokers = options_.brokers.empty() ? brokers_of(plan_.image) : options_.brokers;
        if (plan_.image.scram_credentials.size() == 0) {
            CO_TRY(plan_.first_users,
                   controller::parse_first_users(
                       node_.settings.find(setting::kOttlaFirstUsers).value_or("")));
        }
        for (const controller::FirstUser& user : plan_.first_users)
            context_.warn(fmt::format(
                "the backup brings no user, so the restore creates {} from ottla.first.users. The "
                "backup cannot tell whether that user was removed or its password replaced: "
                "change the password, or remove the user",
                printable(user.name)));
        finish_plan(plan_);
        co_return Status();
    }

    const Ports ports_;
    const broker::NodeFacts& node_;
    const RestoreOptions options_;
    RestoreContext& context_;
    RestorePlan plan_;
};

}  // namespace

Task<Result<std::optional<RestorePlan>>> restore_node(Ports ports,
                                                      RestoreContext& context,
                                                      const broker::NodeFacts& node,
                                                      RestoreOptions options) {
    Restore restore(ports, context, node, std::move(options));
    co_return co_await restore.run();
}

}  // namespace ottla::app::restore
