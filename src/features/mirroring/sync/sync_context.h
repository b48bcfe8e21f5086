// SPDX-License-Identifier: Apache-2.0
// SyncContext: what the parts of a Syncer have in common. The Syncer owns it, and outlives them.
#pragma once

#include <string>
#include <string_view>

#include "base/background.h"
#include "features/mirroring/destination.h"
#include "features/mirroring/findings/sync_state.h"
#include "ottla/test_faults.h"

namespace ottla::mirroring {

struct SyncContext {
    [[nodiscard]] Instant now() const { return destination.now(); }
    /// Valid until the next suspension.
    [[nodiscard]] const MetadataImage& image() const { return destination.image(); }
    [[nodiscard]] const TestFaults& faults() const;
    [[nodiscard]] bool is_finished() const { return mirror.values.contains(key::kFinished); }
    /// A new problem is logged. A `status` without an error ends it.
    void set_problem(const std::string& subject,
                     const Status& status,
                     Problem::Blocks blocks = Problem::Blocks::nothing) const;

    Destination& destination;
    const Definition& mirror;
    SyncState& state;
    Background& background;
};

/// An error for which a promotion waits.
std::unexpected<Error> obstacle(std::string why);
/// Makes an error an obstacle that names its subject.
Status about(std::string_view subject, const Status& status);

}  // namespace ottla::mirroring
