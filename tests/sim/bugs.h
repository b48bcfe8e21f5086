// SPDX-License-Identifier: Apache-2.0
// Switches on one of the bugs of planted_bugs.h.
// pure
#pragma once

#include <array>
#include <string_view>

#include "ottla/check.h"
#include "ottla/test_faults.h"

namespace ottla::sim {

#ifdef OTTLA_PLANTED_BUGS
inline constexpr bool kHasPlantedBugs = true;
#else
inline constexpr bool kHasPlantedBugs = false;
#endif
inline constexpr std::string_view kNoPlantedBugs =
    "this build has no planted bugs: use the dev preset, or -DOTTLA_PLANTED_BUGS=ON";

/// A bug of a cluster that needs no code: a setting that promises less than what is checked.
struct WrongSetting {
    std::string_view bug;
    std::string_view name;
    std::string_view value;
};
inline constexpr std::array kWrongSettings = {
    WrongSetting{"unclean-elections", "unclean.leader.election.enable", "true"},
};

/// `name` must outlive the run.
inline void set_bug([[maybe_unused]] TestFaults& faults, std::string_view name) {
    CHECK(kHasPlantedBugs || name.empty(), "only a build with planted bugs is asked for one");
#ifdef OTTLA_PLANTED_BUGS
    faults.bug = name;
#endif
}

}  // namespace ottla::sim
