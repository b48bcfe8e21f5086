// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/roll_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/numbers.h"

namespace ottla::remote {

namespace {

constexpr uint64_t kSilentRounds = 3;
constexpr uint64_t kMaxRollCallIntervalMs = 60'000;
/// Versions up to 0.5 list in every round, and have no longer interval than this.
constexpr uint64_t kMaxRoundMs = 5000;
/// The last write of a dead process may arrive late.
constexpr uint64_t kChangesOfLiveProcess = 2;

}  // namespace

uint64_t ProcessMark::round_ms() const {
    return interval_ms > kMaxRoundMs ? interval_ms / kRoundsPerListing : interval_ms;
}

std::string ProcessMark::name() const {
    return fmt::format("{}-{}-{}-{}-{}", order, process, place, interval_ms, beat);
}

std::optional<ProcessMark> ProcessMark::parse(std::string_view name) {
    ProcessMark mark;
    std::string_view rest = name;
    for (uint64_t* field :
         {&mark.order, &mark.process, &mark.place, &mark.interval_ms, &mark.beat}) {
        const std::string_view digits = rest.substr(0, rest.find('-'));
        *field = whole_number<uint64_t>(digits).value_or(0);
        rest.remove_prefix(std::min(rest.size(), digits.size() + 1));
    }
    if (mark.name() != name || mark.interval_ms > kMaxRollCallIntervalMs) return std::nullopt;
    return mark;
}

bool RollCall::is_dead(const Other& other) const {
    return other.silent_ms >= kSilentRounds * std::max(own_.round_ms(), other.mark.round_ms());
}

void RollCall::follow_others(const std::vector<ProcessMark>& marks, bool is_visible) {
    std::map<uint64_t, ProcessMark> latest;
    for (const ProcessMark& mark : marks) {
        if (mark.process != own_.process && mark.beat >= latest[mark.process].beat)
            latest[mark.process] = mark;
    }
    // A listing may miss a mark while it is renamed.
    std::erase_if(others_, [&](const auto& one) {
        return is_dead(one.second) && !latest.contains(one.first);
    });
    for (auto& [process, other] : others_) other.silent_ms += is_visible ? own_.round_ms() : 0;
    for (const auto& [process, mark] : latest) {
        Other& other = others_.try_emplace(process, mark).first->second;
        if (mark.beat > other.mark.beat) other = {mark, other.changes + 1, 0};
    }
}

RollCall::Standing RollCall::judge() const {
    if (own_.order == ProcessMark::kGaveWay) return Standing::second_of_two;
    Standing standing = Standing::alone;
    bool must_wait = false;
    for (const auto& [process, other] : others_) {
        if (is_dead(other)) continue;
        const bool is_earlier =
            std::pair(other.mark.order, process) < std::pair(own_.order, own_.process);
        const bool is_live = other.changes >= kChangesOfLiveProcess;
        if (is_earlier && is_live) return Standing::second_of_two;
        if (is_earlier && (other.mark.place != own_.place || other.changes > 0)) must_wait = true;
        if (standing != Standing::first_of_two)
            standing = is_live ? Standing::first_of_two : Standing::unconfirmed;
    }
    return must_wait ? Standing::waiting : standing;
}

RollCall::Actions RollCall::on_listing(const std::vector<ProcessMark>& marks, uint64_t round_ms) {
    const uint64_t interval_ms = ProcessMark::kRoundsPerListing * round_ms;
    if (own_.order == 0) {
        own_.order = 1;
        for (const ProcessMark& mark : marks) {
            if (mark.order != ProcessMark::kGaveWay)
                own_.order = std::max(own_.order, mark.order + 1);
        }
    }
    const bool is_visible = std::ranges::count(marks, own_) > 0;
    follow_others(marks, is_visible);
    standing_ = judge();
    // Two that start together both find the folder empty at first.
    if (standing_ == Standing::alone && !is_visible) standing_ = Standing::unconfirmed;
    Actions actions;
    if (standing_ != Standing::alone || interval_ms != own_.interval_ms) {
        if (standing_ == Standing::second_of_two) own_.order = ProcessMark::kGaveWay;
        // A failed write is repeated under its name, so late arrivals add up to one change.
        if (is_visible) ++own_.beat;
        own_.interval_ms = interval_ms;
        actions.write = own_;
    }
    for (const ProcessMark& mark : marks) {
        if (mark.process == own_.process ? mark != own_ : is_dead(others_.at(mark.process)))
            actions.remove.push_back(mark);
    }
    return actions;
}

}  // namespace ottla::remote
