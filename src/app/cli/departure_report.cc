// SPDX-License-Identifier: Apache-2.0
#include "app/cli/departure_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "app/cli/feature_levels.h"
#include "app/cli/take_survey.h"
#include "client/departure.h"

namespace ottla::app {

Task<Result<departure::Verdict>> DepartureReport::look() { return judge(/*waits=*/false); }

Task<Result<departure::Verdict>> DepartureReport::settle() { return judge(/*waits=*/true); }

Task<Result<departure::Verdict>> DepartureReport::judge(bool waits) {
    constexpr Duration kSurveyPause = std::chrono::milliseconds(200);
    Runtime& runtime = session_.client.runtime();
    client::DepartureSurvey survey;
    Instant deadline = kNever;
    for (int64_t fewest = INT64_MAX;;) {
        const Instant began = runtime.now();
        CO_TRY(survey,
               co_await client::survey_departure(session_.client, leaving_, session_.timeout));
        if (survey.moving_logs > 0)
            say_once(
                "the broker is moving the trash and the set-aside logs to its other "
                "directories");
        if (!waits || survey.unsettled + survey.moving_logs == 0) break;
        if (survey.unsettled < fewest || survey.moving_logs > 0) deadline = session_.deadline();
        fewest = std::min(fewest, survey.unsettled > 0 ? survey.unsettled : INT64_MAX);
        if (runtime.now() >= deadline)
            co_return fail(ErrorCode::replica_not_available,
                           fmt::format("{} is not known to be empty: {}",
                                       departure::to_string(leaving_), survey.first_unsettled));
        // A large trash is asked for less often.
        CO_TRY_STATUS(co_await runtime.sleep_for(
            kSurveyPause + std::min<Duration>(runtime.now() - began, session_.timeout / 4)));
    }
    const auto quorum = co_await request_quorum(session_, std::nullopt);
    voters_.clear();
    is_quorum_dynamic_.reset();
    if (quorum) {
        for (const auto& voter : quorum->state.current_voters) voters_.push_back(voter.replica_id);
        auto levels = co_await describe_features(session_);
        if (levels) is_quorum_dynamic_ = levels->features["kraft.version"].finalized > 0;
    }
    survey.holdings.voters = voters_;
    survey.holdings.retiring.insert(retiring_.begin(), retiring_.end());
    co_return departure::judge(leaving_, survey.holdings);
}

void DepartureReport::say_once(const std::string& line) {
    if (shown_.insert(line).second) notice(line);
}

std::string DepartureReport::metadata_advice(const departure::Place& place) const {
    std::string advice = fmt::format(
        "{0} has the metadata log of node {1}, which does not start without it: while the node is "
        "stopped, copy {0}/__cluster_metadata-0 into the directory that will be first in log.dirs",
        place.log_dir, place.broker);
    if (is_quorum_dynamic_ == true && std::ranges::count(voters_, place.broker) != 0) {
        advice += voters_.size() == 1
                      ? ". Then run `ottla quorum recover FILE --execute`, because it is the only "
                        "voter"
                      : fmt::format(
                            ". It is then a new voter, so run `ottla quorum remove-voter {0} "
                            "--force` before the stop, and `ottla quorum add-voter {0} HOST:PORT` "
                            "after the start",
                            place.broker);
        if (voters_.size() >= 3)
            advice += ", unless the node has controller.quorum.auto.join.enable=true";
    }
    return advice + " (\"Take a disk out of use\" in docs/OPERATIONS.md)";
}

void DepartureReport::show(const departure::Verdict& verdict) {
    for (const std::string& line : departure::describe(verdict)) say_once(line);
    for (const departure::Place& place : verdict.metadata_logs) say_once(metadata_advice(place));
}

void DepartureReport::warn(const departure::Verdict& verdict) {
    show(verdict);
    if (!verdict.lost.empty()) say_once("warning: " + departure::describe_loss(verdict));
}

Status DepartureReport::conclude(const departure::Verdict& verdict, bool accepts_loss) {
    show(verdict);
    if (verdict.lost.empty() || accepts_loss) return {};
    return fail(ErrorCode::policy_violation,
                fmt::format("do not remove {} yet: {}. Then repeat this command, or add "
                            "--accept-loss to give up all of it",
                            departure::to_string(leaving_), departure::describe_loss(verdict)));
}

}  // namespace ottla::app
