// SPDX-License-Identifier: Apache-2.0
// Promoter: the attempts of `ottla mirror promote`. They wait in a queue, and the Syncer runs them between its rounds.
// An attempt that meets an obstacle ends, and the client repeats the command.
//
// Invariant: a promotion has every record and offset of its topics that the source had acknowledged when its attempt
// began. Of other topics it has the offsets from before the cutoff (Standstill), unless their group has committed since.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/mirrors.h"
#include "features/mirroring/sync/config_sync.h"
#include "features/mirroring/sync/offset_sync.h"
#include "features/mirroring/sync/standstill.h"

namespace ottla::mirroring {

class Promoter {
public:
    /// `queued` is notified of each request.
    Promoter(const SyncContext& context,
             SourceReader& reader,
             ConfigSync& configs,
             OffsetSync& offsets,
             Siblings& siblings,
             Event& queued)
        : context_(context),
          reader_(reader),
          configs_(configs),
          offsets_(offsets),
          siblings_(siblings),
          queued_(queued) {}

    /// One attempt. would_block: nothing was promoted, and the text names the obstacle.
    /// `findings` gets those that the attempt was decided by, if it came that far.
    Task<Status> promote(client::MirrorCommand command, std::optional<Findings>& findings);

    [[nodiscard]] bool has_requests() const { return !requests_.empty(); }
    /// Runs the oldest request, and brings `survey` up to date.
    Task<> run_next(Survey& survey);

private:
    struct Request;

    Task<Status> attempt(Request& request, Survey& survey);
    Task<Status> prepare(Request& request, Topics& topics, Survey& survey);
    Standstill& standstill_of(const client::MirrorCommand& command);
    Status flush_siblings(Instant cutoff, bool accepts_loss);
    /// Sets the request's findings, and fails with the first that blocks it.
    Task<Status> judge(Request& request, const Survey& survey, PromotionStage stage);

    const SyncContext& context_;
    SourceReader& reader_;
    ConfigSync& configs_;
    OffsetSync& offsets_;
    Siblings& siblings_;
    Event& queued_;
    std::deque<std::shared_ptr<Request>> requests_;
    /// By the topics that a command names.
    std::map<std::vector<std::string>, Standstill> standstills_;
    /// When an attempt last failed with all offsets stored. The next one needs newer offsets of the siblings too.
    Instant rejected_at_ = kLongAgo;
    std::string last_obstacle_;
};

}  // namespace ottla::mirroring
