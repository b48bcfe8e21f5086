// SPDX-License-Identifier: Apache-2.0
// QuorumContact: for how long this node may assume that it knows all committed metadata. A contact is a fetch response
// from the quorum's leader or, on that leader, fetches from a majority.
//
// The assumption holds for a short time after a contact, and only while contacts follow each other without a gap. The
// first messages after a gap do not count: after a pause of this process they come from socket buffers and are as old as
// the pause. The time is shorter than the silence after which a controller replaces a broker.
//
// This is not a lease, because the controller does not wait for it. It narrows what acks=1 can lose
// (features/produce/acknowledgements.h); acks=all does not depend on it. pure
#pragma once

#include <chrono>

#include "ottla/types.h"

namespace ottla::raft {

class QuorumContact {
public:
    /// At `when` the metadata log was committed up to `end`. Fetches are held for at most `max_wait`.
    void heard(Instant when, Offset end, Duration max_wait) {
        const Duration validity = max_wait + kMaxRoundTrip;
        if (when - last_ > validity) resumed_ = when;
        last_ = std::max(last_, when);
        if (valid_until_ == kNever) valid_until_ = when;
        if (last_ - resumed_ < kBufferedMessages) return;
        valid_until_ = last_ + validity;
        committed_end_ = end;
    }
    /// A sole voter misses nothing.
    void alone(Offset end) {
        valid_until_ = kNever;
        committed_end_ = end;
    }

    /// Holds only for a node that has applied the log up to committed_end(). Callers may keep the result until then,
    /// so it is near for a sole voter too, which may get peers.
    [[nodiscard]] Instant valid_until(Instant now) const {
        return valid_until_ == kNever ? now + kMaxRoundTrip : valid_until_;
    }
    [[nodiscard]] Offset committed_end() const { return committed_end_; }

private:
    static constexpr Duration kMaxRoundTrip = std::chrono::milliseconds(300);
    /// Messages that arrived during a pause are read within this time.
    static constexpr Duration kBufferedMessages = std::chrono::milliseconds(50);

    Instant last_;
    Instant resumed_;
    Instant valid_until_;
    Offset committed_end_{0};
};

}  // namespace ottla::raft
