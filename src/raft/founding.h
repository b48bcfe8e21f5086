// SPDX-License-Identifier: Apache-2.0
// Founding: tells apart two clusters that have the same cluster id (docs/adr/0099). They arise when a majority of the
// controllers starts with empty disks. Their logs have the same epochs and offsets with other records, so Raft would
// truncate one of them, or mix the two.
//
// A cluster is known by the timestamp of the first batch of its metadata log. Quorum requests carry it in a tagged field
// that Apache Kafka and earlier versions ignore, and quorum-state keeps it after that batch is deleted.
//
// Invariant: founded_at() is known only once that batch is committed, and never changes afterwards. So two nodes that
// know different times are never members of one cluster. `ottla restore` gives its nodes their time before they have a
// log, and they deal only with nodes that know it, since the cluster that they were restored from may know none. pure
#pragma once

#include <optional>
#include <string>

#include "raft/messages.h"

namespace ottla::raft {

class Founding {
public:
    /// kFoundingUnknown until the first batch is known to be committed.
    [[nodiscard]] WallTime founded_at() const { return founded_at_; }

    /// The log begins with a batch of this time. Another leader's may replace it until it is committed.
    void first_batch(WallTime timestamp) { first_batch_ = timestamp; }
    /// The first batch is committed.
    void committed() { learn(first_batch_); }
    /// From quorum-state, or from a leader whose log matches this one.
    void learn(WallTime founded_at);

    /// Puts founded_at() into the requests that have the field.
    void stamp(Request& request) const;
    /// The operator's log line if the request comes from another cluster. `led_epoch`: the epoch that this node leads. A
    /// leader has everything that is committed, so it judges its followers' fetches before its own first commit.
    [[nodiscard]] std::optional<std::string> conflict(const Request& request,
                                                      std::optional<LeaderEpoch> led_epoch) const;

    /// Whether a candidate with a log, or a leader, fails to show that it is of this founding.
    [[nodiscard]] bool is_unproven(const Request& request) const;
    /// The same for a fetch response that has records or names an epoch.
    [[nodiscard]] bool is_unproven(const FetchAnswer& response) const;

private:
    WallTime first_batch_ = kFoundingUnknown;
    WallTime founded_at_ = kFoundingUnknown;
};

}  // namespace ottla::raft
