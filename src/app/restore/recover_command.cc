// SPDX-License-Identifier: Apache-2.0
// ottla quorum recover: prepares one stopped node for a new metadata quorum (docs/RECOVERY.md).
#include "app/restore/recover_command.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/cli.h"
#include "app/common/core_dumps.h"
#include "app/container/this_container.h"
#include "app/daemon/node_configuration.h"
#include "base/json_writer.h"
#include "io/backend.h"
#include "node/directories/quorum_recovery.h"
#include "node/quorum/lost_metadata.h"

namespace ottla::app {
namespace {

using node::QuorumRecovery;
using node::SurvivingCopy;

constexpr size_t kMaxLossLines = 50;

Shown shown_time(int64_t ms) {
    const int64_t seconds = std::clamp<int64_t>(ms, 0, raft::kMaxHistory) / 1000;
    return {fmt::format("{:%FT%TZ}", fmt::gmtime(seconds)), std::to_string(ms)};
}

std::string state_of(const SurvivingCopy& one, const SurvivingCopy& chosen) {
    if (&one == &chosen && !one.is_empty()) return "chosen";
    if (!one.damage.empty()) return "corrupt";
    if (one.is_empty()) return "empty";
    return one.diverges ? "diverges" : "contained";
}

void print_copies(const QuorumRecovery& recovery, OutputFormat format) {
    Rows rows{.columns = {"copy", "node", "state", "epoch", "log_end", "last_change", "topics",
                          "recovered_at", "lost"}};
    std::set<std::string> all_lost;
    for (const SurvivingCopy& one : recovery.copies()) {
        const Cell none = std::monostate{};
        const raft::Term term = one.copy.quorum.lineage.latest_recovery();
        std::vector<std::string> lost;
        if (one.diverges) lost = node::describe_loss(*one.image, *recovery.chosen().image);
        all_lost.insert(lost.begin(), lost.end());
        rows.rows.push_back({one.path, one.owner ? Cell(int64_t{one.owner->node_id.value()}) : none,
                             state_of(one, recovery.chosen()), int64_t{one.copy.log.epoch.value()},
                             one.copy.log.end.value(),
                             one.is_empty() ? none : shown_time(one.image->timestamp.value()),
                             static_cast<int64_t>(one.image->topics.size()),
                             term.is_recovery ? shown_time(term.timestamp) : none,
                             Shown{std::to_string(lost.size()), JsonWriter().list(lost).take()}});
    }
    print(render(rows, format));
    size_t lines = 0;
    for (const std::string& what : all_lost) {
        if (++lines > kMaxLossLines) return notice("--output json lists all that is lost");
        notice("lost: " + what);
    }
}

/// A broker whose copy was not compared may have acted on later changes.
void print_limits(const QuorumRecovery& recovery) {
    const SurvivingCopy& chosen = recovery.chosen();
    if (recovery.starts_empty())
        return notice(
            "no metadata has survived, so settings, ACLs and users are lost. The node will set its "
            "logs aside: adopt each topic with `ottla topic undelete`");
    if (chosen.is_empty())
        return notice("this node has no metadata, and will copy it from the other voters");
    for (const SurvivingCopy& one : recovery.copies()) {
        if (!recovery.is_identified(one))
            notice(
                fmt::format("warning: {} has no meta.properties, so it may belong to another "
                            "cluster than {}: copy that file with it",
                            one.path, recovery.cluster_id()));
    }
    std::set<int32_t> unseen;
    for (const auto& [id, broker] : chosen.image->brokers) unseen.insert(id.value());
    for (const SurvivingCopy& one : recovery.copies()) {
        if (one.owner && !one.is_empty()) unseen.erase(one.owner->node_id.value());
    }
    notice(fmt::format("changes after offset {} ({}) are lost, unless another new voter has them",
                       chosen.copy.log.end.value(),
                       shown_time(chosen.image->timestamp.value()).plain));
    if (unseen.empty()) return;
    notice(
        fmt::format("the copies of the brokers {} were not compared: add those that have "
                    "survived with --from",
                    fmt::join(unseen, ", ")));
}

Task<Status> recover(QuorumRecovery& recovery, OutputFormat format, bool executes) {
    if (executes) CO_TRY_STATUS(co_await recovery.lock());
    CO_TRY_STATUS(co_await recovery.compare());
    Status checked = recovery.check();
    if (!checked && checked.error().code == ErrorCode::inconsistent_cluster_id) co_return checked;
    print_copies(recovery, format);
    print_limits(recovery);
    if (!checked) co_return checked;
    std::vector<std::string> voters;
    for (const raft::Voter& voter : recovery.voters().voters) {
        const raft::VoterEndpoint& at = voter.endpoints.front();
        voters.push_back(
            fmt::format("{}@{}", voter.key.id.value(), to_string(Endpoint{at.host, at.port})));
    }
    notice(fmt::format("the voters of cluster {} will be {}", recovery.cluster_id(),
                       fmt::join(voters, ",")));
    if (!executes) {
        notice("nothing was changed: stop this node, and add --execute");
        co_return Status();
    }
    CO_TRY_STATUS(co_await recovery.execute());
    const SurvivingCopy& own = recovery.copies().front();
    if (recovery.replaces_own() && !(own.is_empty() && own.damage.empty()))
        notice(fmt::format("the replaced log is kept in {}/.ottla-replaced-*", recovery.folder()));
    notice("this node is prepared. Run this command on every new voter, and then start them all");
    co_return Status();
}

Task<int> exit_code_of(Task<Status> work) {
    const Status done = co_await std::move(work);
    co_return done ? 0 : complain(done.error());
}

Result<int> run_recover(Arguments& arguments) {
    node::RecoveryOptions options;
    TRY(options.sources, arguments.options("--from"));
    TRY(options.choice, arguments.option("--use"));
    TRY(options.voters, arguments.option("--voters"));
    options.accepts_loss = arguments.flag("--accept-loss");
    const bool executes = arguments.flag("--execute");
    TRY(const std::string output, arguments.option_or("--output", "table"));
    TRY(const OutputFormat format, parse_output_format(output));
    TRY(auto overrides, arguments.options("--override"));
    std::string file = arguments.word().value_or("");
    TRY_STATUS(arguments.finish());
    TRY(Configured configured,
        read_node_configuration(std::move(file), std::move(overrides), container::is_in_image()));
    TRY(const broker::NodeFacts node, read_node_roles(std::move(configured.settings)));
    disable_core_dumps();
    io::Backend backend({.shards = 1});
    QuorumRecovery recovery(backend.ports(ShardIndex{0}), node, std::move(options));
    return backend.run(exit_code_of(recover(recovery, format, executes)));
}

}  // namespace

int recover_command(Arguments arguments) {
    const Result<int> code = run_recover(arguments);
    return code ? *code : complain(code.error());
}

}  // namespace ottla::app
