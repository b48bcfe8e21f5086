// SPDX-License-Identifier: Apache-2.0
// Placement: which brokers have the replicas of which partitions, and how that changes when a broker is drained, when
// topics are put elsewhere and when the load is levelled. It moves as few replicas as it can, never puts two of a
// partition on one broker, and spreads a partition over no fewer racks than before where brokers allow it. The first
// replica is the preferred leader; a change of order moves no data. Each topic is spread first, since topics differ in
// size and traffic, and the totals decide what that leaves open. A partition without a leader is never moved: there is
// nobody to copy from.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ottla/result.h"

namespace ottla::app {

/// A registered broker.
struct Place {
    int32_t broker = -1;
    std::string rack;        ///< empty: nobody said
    bool is_fenced = false;  ///< it may keep its replicas, and gets no others
};

struct PlacedPartition {
    std::string topic;
    int32_t index = 0;
    std::vector<int32_t> replicas;
    /// Beside `replicas`, until a move that is under way has ended.
    std::vector<int32_t> leaving{};
    bool has_leader = true;
    /// Those of `replicas` that such a move is still copying to.
    std::vector<int32_t> joining{};
    [[nodiscard]] bool is_moving() const { return !leaving.empty() || !joining.empty(); }
    [[nodiscard]] bool is_on(int32_t broker) const;
    auto operator<=>(const PlacedPartition&) const = default;
};

struct Move {
    PlacedPartition from;
    std::vector<int32_t> to;
    /// Replicas that have to be copied.
    [[nodiscard]] size_t copies() const;
};

/// One that should move and cannot.
struct Left {
    PlacedPartition partition;
    std::string why;
};

class Placement {
public:
    Placement(const std::vector<Place>& places, std::vector<PlacedPartition> partitions);

    /// Nothing on this broker any more. invalid_replication_factor when the others are too few,
    /// broker_not_available when nothing is known of it.
    Result<std::vector<Move>> drain(int32_t broker);
    /// These topics evenly on these brokers and no others, with as many replicas as they have, or `factor`.
    /// Without brokers any that is not fenced will do, and no replica is copied for evenness alone.
    Result<std::vector<Move>> put(const std::set<std::string>& topics,
                                  const std::set<int32_t>& brokers,
                                  std::optional<size_t> factor);
    /// As many replicas and as many preferred leaders on each broker as on the others, or one more: of each
    /// topic, and of all together. The totals of leaders may stay a little further apart.
    std::vector<Move> level(const std::set<std::string>& topics);
    /// What the moves do not take care of.
    [[nodiscard]] const std::vector<Left>& left() const { return left_; }

private:
    struct Load {
        int64_t replicas = 0;
        int64_t leaders = 0;
    };
    using Loads = std::map<int32_t, Load>;
    using Replicas = std::vector<int32_t>;
    using Brokers = std::set<int32_t>;
    using Partitions = std::vector<PlacedPartition*>;
    /// Of one topic, then of all.
    using Share = std::pair<int64_t, int64_t>;

    [[nodiscard]] Brokers live() const;
    [[nodiscard]] Share share(const std::string& topic, int32_t broker, int64_t Load::* what) const;
    /// The best place for one more replica beside `others`; nothing when all of `among` are taken.
    [[nodiscard]] std::optional<int32_t> best(const std::string& topic,
                                              const Replicas& others,
                                              const Brokers& among) const;
    [[nodiscard]] int64_t in_rack(const Replicas& others, int32_t broker) const;
    void count(const PlacedPartition& partition, int64_t by);
    void change(PlacedPartition& partition, Replicas to);
    void lead(PlacedPartition& partition, int32_t broker);
    /// Notes it as left if not.
    bool can_move(const PlacedPartition& partition);
    /// The replicas on `drained` and on unregistered brokers go elsewhere; false, and no change, without room.
    bool replace_lost(PlacedPartition& partition, std::optional<int32_t> drained);
    void level_replicas(const Partitions& partitions, const Brokers& among);
    bool level_replica(PlacedPartition& partition, const Brokers& among);
    void level_leaders(const Partitions& partitions);
    bool level_leader(PlacedPartition& partition);
    bool pass_lead_on(const Partitions& of_topic, int32_t from);
    /// With the moves under way of `topics` and off `drained`, so that a repeated command waits for them.
    [[nodiscard]] std::vector<Move> moves(const std::set<std::string>& topics,
                                          std::optional<int32_t> drained = std::nullopt) const;

    std::map<int32_t, Place> places_;
    Loads total_;
    std::map<std::string, Loads> by_topic_;
    const std::vector<PlacedPartition> before_;
    std::vector<PlacedPartition> partitions_;
    std::vector<Left> left_;
};

}  // namespace ottla::app
