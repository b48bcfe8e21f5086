// SPDX-License-Identifier: Apache-2.0
// Activity: a name for what a thread is working on, so that a long step can be reported with its cause.
// It is a diagnostic, and no decision may depend on it.
//
// The name follows the work. An Op remembers the name under which it was created and restores it when it
// finishes, and a call to another shard takes it along. A root starts with the name of the file that
// spawned it. Names are string literals.
// pure
#pragma once

namespace ottla {

struct Activity {
    /// Of the coroutine that is running.
    const char* current = "";
    /// The last name given in this step. It stays when a root that the step spawned suspends.
    const char* of_step = "";
};

inline constinit thread_local Activity thread_activity;

inline void name_activity(const char* name) { thread_activity = {name, name}; }

}  // namespace ottla
