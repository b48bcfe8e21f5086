// SPDX-License-Identifier: Apache-2.0
// Isolation: is this broker cut off from its cluster while clients still reach it? Others lead its partitions by then,
// but it cannot learn that, and producers would wait here until their requests time out (docs/adr/0094).
//
// It is isolated once a produce has stalled while neither the metadata quorum nor any follower is heard, and until one
// of them is heard again. That decides only when producers are told to look elsewhere, never what is committed. pure
#pragma once

#include "ottla/types.h"

namespace ottla::replication {

class Isolation {
public:
    /// Longer than a follower's long poll, and than the others need to replace this broker.
    static constexpr Duration kSilence = std::chrono::milliseconds(600);
    /// After so long without its commit a produce has stalled.
    static constexpr Duration kStall = std::chrono::milliseconds(100);

    void follower_heard(Instant now) {
        follower_heard_ = now;
        is_isolated_ = false;
    }
    /// `silence` is kSilence with what the settings and the network add to it.
    void set_quorum_heard(bool is_heard, Duration silence = kSilence) {
        silence_ = silence;
        is_quorum_heard_ = is_heard;
        if (is_heard) is_isolated_ = false;
    }
    void produce_stalled(Instant now) {
        is_isolated_ = !is_quorum_heard_ && now - follower_heard_ >= silence_;
    }
    [[nodiscard]] bool is_isolated() const { return is_isolated_; }

private:
    Instant follower_heard_;
    Duration silence_ = kSilence;
    bool is_quorum_heard_ = true;
    bool is_isolated_ = false;
};

}  // namespace ottla::replication
