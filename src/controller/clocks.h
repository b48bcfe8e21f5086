// SPDX-License-Identifier: Apache-2.0
// Clocks: this node's wall clock, compared with those of the controllers. What Ottla itself expires,
// such as the trash and restore points, goes by the result.
//
// A node requests a controller's clock with tagged fields of DescribeQuorum. Kafka and
// older versions respond without them, and so agree with every clock. A node that is no voter puts its
// own clock into the request, since nobody asks it.
//
// Invariant: nothing expires before a majority of the voters was heard, or while one of the clocks
// says that it is not due.
// pure
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "controller/ask.h"
#include "ottla/types.h"
#include "protocol/describe_quorum.h"

namespace ottla::controller {

struct ClusterTime {
    WallTime own;
    /// To stamp what expires later: the median of the clocks, or the later of two.
    WallTime agreed;
    /// To decide what has expired. Nothing while too few voters were heard.
    std::optional<WallTime> earliest;
};

struct ClockReading {
    BrokerId node = kNoBroker;
    WallTime time;
};

struct ClockSkew {
    BrokerId node = kNoBroker;
    /// Positive if its clock is ahead of the others.
    int64_t ms = 0;
};

class Clocks {
public:
    /// Clocks that differ by less count as equal.
    static constexpr int64_t kToleranceMs = 10'000;
    static constexpr Duration kMaxSampleAge = std::chrono::seconds(30);

    /// Another voter has responded, with the time at `when` unless it is too old to tell.
    void heard(BrokerId voter, std::optional<WallTime> time, Instant when);
    /// A node that is no voter has sent its clock. It counts for no majority.
    void told(ClockReading reading, Instant when);
    [[nodiscard]] bool empty() const { return samples_.empty(); }
    /// `needed`: how many other voters make a majority with this node.
    [[nodiscard]] ClusterTime judge(WallTime own, Instant now, size_t needed) const;
    /// The clock that is furthest from the others, if that is beyond the tolerance.
    [[nodiscard]] ClockSkew worst_skew(BrokerId self, WallTime own, Instant now) const;

private:
    struct Sample {
        std::optional<WallTime> time;
        Instant when;
        bool is_voter = true;
    };

    /// What each clock shows now.
    [[nodiscard]] std::multimap<WallTime, BrokerId> readings(BrokerId self,
                                                             WallTime own,
                                                             Instant now) const;

    std::map<BrokerId, Sample> samples_;
};

protocol::DescribeQuorumRequest clock_request(std::optional<ClockReading> own = std::nullopt);
bool is_clock_request(const ControllerAsk& request);
/// The sender's clock in such a request.
std::optional<ClockReading> reading_in(const ControllerAsk& request);
protocol::DescribeQuorumResponse clock_response(const ClusterTime& time);
/// Nothing from a node that does not know the request.
std::optional<ClusterTime> read_clock_response(const protocol::DescribeQuorumResponse& response);

}  // namespace ottla::controller
