// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/siblings.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/mirroring/sync/switchover.h"
#include "features/mirroring/sync/syncer.h"

namespace ottla::mirroring {
namespace {

Task<Findings> judge_sibling(Destination& destination,
                             std::shared_ptr<Syncer> sibling,
                             PromotionStage stage) {
    if (sibling->state().groups.empty()) co_return Findings();
    Survey survey = co_await destination.survey(sibling->definition().name);
    Observation seen{Purpose::promote, std::set<std::string>(), std::move(survey),
                     sibling->state()};
    seen.stage = stage;
    Assessment found = co_await assess(destination, sibling->definition(), std::move(seen));
    std::erase_if(found.findings, [](const Finding& one) {
        return one.kind != finding_kind::kGroupBeyondCopy &&
               one.kind != finding_kind::kGroupNotCopied && one.kind != finding_kind::kGroupStale;
    });
    co_return std::move(found.findings);
}

}  // namespace

std::vector<std::shared_ptr<Syncer>> Siblings::with_groups() const {
    std::vector<std::shared_ptr<Syncer>> siblings;
    for (const std::string& name : names()) {
        const auto found = all_.find(name);
        if (found == all_.end()) continue;
        const Definition& mirror = found->second->definition();
        if (mirror.groups.include && !mirror.values.contains(key::kFinished))
            siblings.push_back(found->second);
    }
    return siblings;
}

bool Siblings::all_exist(const std::vector<std::string>& names) const {
    return std::ranges::all_of(names, [this](const auto& name) { return all_.contains(name); });
}

Progress Siblings::progress_since(const std::vector<std::string>& names, Instant since) {
    Progress progress = Progress::reached;
    if (context_.faults().planted("mirror-ignores-siblings")) return progress;
    if (!all_exist(names)) return Progress::behind;
    for (const std::string& name : names)
        progress = std::max(progress, all_.at(name)->progress_since(since));
    return progress;
}

void Siblings::announce_backfill(Instant at) {
    for (const std::shared_ptr<Syncer>& sibling : with_groups()) sibling->on_backfill(at);
}

void Siblings::refresh_groups() {
    constexpr Duration kMaxAge = std::chrono::seconds(1);
    for (const std::shared_ptr<Syncer>& sibling : with_groups()) {
        if (context_.now() - sibling->state().groups_read_at.value_or(kLongAgo) > kMaxAge)
            sibling->request_round();
    }
}

Status Siblings::flush_offsets(Instant since) {
    Status status;
    for (const std::shared_ptr<Syncer>& sibling : with_groups()) {
        if (!sibling->flush_offsets(since))
            status = obstacle(
                fmt::format("mirror {} of the same source has not stored its latest group offsets. "
                            "With --accept-loss it is promoted anyway",
                            sibling->definition().name));
    }
    return status;
}

Task<Findings> Siblings::judge_groups(PromotionStage stage) {
    std::vector<Task<Findings>> calls;
    for (std::shared_ptr<Syncer>& sibling : with_groups())
        calls.push_back(judge_sibling(context_.destination, std::move(sibling), stage));
    std::vector<Findings> results =
        co_await when_all(context_.destination.runtime(), std::move(calls));
    Findings all;
    for (Findings& some : results) std::ranges::move(some, std::back_inserter(all));
    co_return all;
}

}  // namespace ottla::mirroring
