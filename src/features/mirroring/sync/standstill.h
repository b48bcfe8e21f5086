// SPDX-License-Identifier: Apache-2.0
// Standstill: tells from the attempts of promotions when the applications of their topics have stopped at the source.
//
// Invariant: the cutoff is never earlier than the start of the running command, however long the source has stood still
// by a preview or an earlier command. So no commit from before the command is taken for that of a running application.
// pure
#pragma once

#include <algorithm>
#include <string>

#include "features/mirroring/findings/findings.h"
#include "features/mirroring/sync/plan.h"

namespace ottla::mirroring {

class Standstill {
public:
    /// `reading` has only the topics of the promotion.
    void observe(const MetadataImage& image, const OffsetReading& reading, Instant now);
    /// A client repeats a command with the rest of its timeout, which tells its attempts from a new command.
    void note_request(Instant arrived_at, Duration timeout);

    /// What moved last.
    [[nodiscard]] const std::string& moved() const { return moved_; }
    /// The promotion has every commit that the source has acknowledged before this time.
    [[nodiscard]] Instant cutoff() const { return std::max(since_ + kStandstill, began_at_); }

private:
    OffsetReading reading_;
    /// Empty before the first reading.
    std::string moved_;
    Instant since_;
    /// When the running command began, and the timeout and deadline of its last attempt.
    Instant began_at_ = kLongAgo;
    Duration timeout_{};
    Instant deadline_ = kLongAgo;
};

}  // namespace ottla::mirroring
