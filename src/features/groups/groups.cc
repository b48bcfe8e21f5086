// SPDX-License-Identifier: Apache-2.0
#include "features/groups/groups.h"

#include "features/groups/classic/classic_groups.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/share/share_groups.h"
#include "features/groups/streams/streams_groups.h"

namespace ottla::coordinator {

struct Groups::Protocols {
    Protocols(const GroupSettings& settings, ClusterFacts& cluster, Groups& owner)
        : classic(settings),
          consumers(settings, cluster, owner),
          share(settings, cluster, owner),
          streams(settings, cluster, owner) {}

    ClassicGroups classic;
    ConsumerGroups consumers;
    ShareGroups share;
    StreamsGroups streams;
};

Groups::Groups(GroupSettings settings, ClusterFacts& cluster)
    : settings_(std::move(settings)),
      cluster_(cluster),
      protocols_(std::make_unique<Protocols>(settings_, cluster, *this)),
      classic_(protocols_->classic),
      consumers_(protocols_->consumers),
      types_{{{&classic_}, {&consumers_}, {&protocols_->share}, {&protocols_->streams}}} {}

Groups::~Groups() = default;

void Groups::written(uint64_t id, const Status& outcome, Turn step) {
    classic_.written(id, outcome, step);
}

const ClassicGroup* Groups::find(const std::string& group) const { return classic_.find(group); }

const ConsumerGroup* Groups::find_consumer(std::string_view group) const {
    return consumers_.find(group);
}

ShareGroups& Groups::share() const { return protocols_->share; }

StreamsGroups& Groups::streams() const { return protocols_->streams; }

void Groups::forget_deleted_share_topics(Turn step) const { share().forget_deleted_topics(step); }

bool Groups::is_empty_classic(const std::string& group) const {
    const ClassicGroup* found = find(group);
    return found != nullptr && found->is(ClassicGroup::State::empty);
}

size_t Groups::size() const { return classic_.all().size() + consumers_.all().size(); }

std::vector<Groups::RebalanceCount> Groups::rebalance_counts() const {
    std::vector<RebalanceCount> all;
    const auto collect = [&all](const std::string& group, const RebalanceCauses& causes) {
        for (const auto& [kind, count] : causes.counts())
            all.push_back({group, name_of(kind), count});
    };
    for (const auto& [id, group] : classic_.all()) collect(id, group.causes);
    for (const auto& [id, group] : consumers_.all()) collect(id, group.causes);
    for (const auto& [id, group] : share().all()) collect(id, group.causes);
    for (const auto& [id, group] : streams().all()) collect(id, group.causes);
    return all;
}

}  // namespace ottla::coordinator
