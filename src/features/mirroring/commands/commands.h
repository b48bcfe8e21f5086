// SPDX-License-Identifier: Apache-2.0
// Commands: the verbs of `ottla mirror`, on the first shard. The caller has been authorized. Those
// that need what the syncing broker knows are passed on to it. A failover needs neither that broker
// nor the source.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "features/mirroring/commands/report.h"
#include "server/frontend.h"

namespace ottla::mirroring {

class Commands {
public:
    Commands(server::Frontend& frontend,
             Destination& destination,
             broker::SchemaRegistry& registry,
             const Syncers& syncers,
             Background& background);

    Task<Result<Buffer>> serve(broker::ConsoleCall call);

    void abort_fenced();
    Task<> close();

private:
    using Command = client::MirrorCommand;

    Task<Result<Buffer>> route(const Command& command, broker::ConsoleCall call);
    Task<Status> run(const Command& command, const broker::ConsoleCall& call, Report& report);
    Task<Status> list(Report& report);
    Task<Status> describe(const Definition& mirror, Report& report);
    Task<Status> pause_or_resume(const Definition& mirror, const Command& command, Report& report);
    Task<Status> promote(const Definition& mirror, const Command& command, Report& report);
    Task<Status> fail_over(const Definition& mirror,
                           const Command& command,
                           const broker::ConsoleCall& call,
                           Report& report);
    Task<Status> remove(const Definition& mirror, Report& report);

    /// Of all topics, unless some are `named`.
    Task<Assessment> assess_now(Definition mirror,
                                Purpose purpose,
                                std::optional<std::set<std::string>> named = {});
    /// Those of a preview on the syncing broker, if that is another one and responds at once.
    Task<std::optional<Findings>> request_findings(Command command, broker::ConsoleCall call);
    /// Empty unless this is the syncing broker. Valid until the next suspension.
    [[nodiscard]] const SyncState& sync_state(const std::string& mirror) const;
    void record(const broker::ConsoleCall& call,
                const Command& command,
                const Status& result) const;

    server::Frontend& frontend_;
    Destination& destination_;
    broker::SchemaRegistry& registry_;
    const Syncers& syncers_;
    Background& background_;
    const SyncState no_state_{};
    /// Responses come in order, and a promotion may wait for the source.
    broker::BrokerLinks reads_;
    broker::BrokerLinks promotions_;
    broker::BrokerLinks failovers_;
    size_t running_reads_ = 0;
};

}  // namespace ottla::mirroring
