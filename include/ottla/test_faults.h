// SPDX-License-Identifier: Apache-2.0
// Planted bugs, which prove that the simulator's checks can fail. Code names a bug where it acts, as in
// `faults.planted("vote-twice")`, and tests/sim/planted_bugs.h lists them, so a new one changes no header.
// Without OTTLA_PLANTED_BUGS, which only the developers' presets define, their code is compiled out.
// pure
#pragma once

#include <string_view>

namespace ottla {

struct TestFaults {
#ifdef OTTLA_PLANTED_BUGS
    /// The name of the active bug, if any. The text must outlive every copy of this struct.
    std::string_view bug;
    constexpr bool planted(std::string_view name) const { return name == bug; }
#else
    [[gnu::always_inline]] constexpr bool planted(const char* /*name*/) const { return false; }
#endif

    /// Not a bug: the cleaner treats a log of a few keys as one that needs the whole dedupe buffer.
    bool cleaner_borrows_all = false;
    /// Not a bug: as Apache Kafka's does, the controller writes nothing for an unchanged ISR.
    bool ignore_unchanged_isr = false;
    /// Not a bug: the controller treats decisions of a few records as it treats those of many thousands.
    bool small_metadata_batches = false;
};

}  // namespace ottla
