// SPDX-License-Identifier: Apache-2.0
// Brokers with records that die, hang, stop, lose disks and lose power together, under controllers that change: from
// many seeds, nothing that was acknowledged is missing on who leads, and everybody finds together in the end.
//
// Replicas are lists of records, a fetch copies the leader's, and a record is acknowledged once everybody in sync
// has it. A disk is lost only where another one has all that was acknowledged: more nobody can ask for.
#include <gtest/gtest.h>

#include "metadata/changes.h"
#include "tests/sim/random.h"
#include "tests/unit/controller/cluster_model.h"

namespace ottla::controller::test {
namespace {

using Records = std::vector<uint64_t>;
using metadata::MetadataImage;

constexpr int32_t kNodes = 4;
constexpr int kSteps = 400;

struct Topic {
    std::map<BrokerId, Records> replicas;
    Records acknowledged;
};

class World {
public:
    World(uint64_t seed, bool eligible_replicas)
        : random_(seed), strict_(eligible_replicas), cluster_(settings(), eligible_replicas) {
        for (int32_t id = 1; id <= kNodes; ++id) cluster_.start(id);
        cluster_.changed = &World::check_elections;
        add("a", {1, 2, 3});
        add("b", {2, 3, 4});
        add("c", {4, 1});
    }

    void run() {
        for (int step = 0; step < kSteps && !testing::Test::HasFailure(); ++step) {
            act();
            cluster_.pass(50ms * static_cast<int64_t>(random_.below(30)));
            for (auto& [name, topic] : topics_) acknowledge(name, topic);
        }
        recover();
    }

private:
    static Settings settings() {
        Settings settings;
        EXPECT_TRUE(settings.set("min.insync.replicas", "2", Settings::Source::file));
        return settings;
    }
    void add(const std::string& name, const std::vector<int32_t>& replicas) {
        cluster_.create(name, replicas);
        for (const int32_t id : replicas) topics_[name].replicas[BrokerId{id}];
    }

    void act() {
        const auto id = static_cast<int32_t>(random_.between(1, kNodes));
        const bool runs = cluster_.is_running(BrokerId{id});
        const uint64_t drawn = random_.below(100);
        if (drawn < 5) {
            lose_power();
        } else if (drawn < 10) {
            cluster_.change_controller();
        } else if (drawn < 20 && runs) {
            cluster_.kill(id, random_.below(2) == 0);
        } else if (drawn < 24 && runs) {
            cluster_.stop(id);
        } else if (drawn < 45 && cluster_.nodes.at(id).life == ClusterModel::Node::Life::off) {
            restart(id);
        } else {
            for (auto& [name, topic] : topics_) work(name, topic);
        }
        // Strict about what is acknowledged, a cluster bears the loss of a disk at any time.
        if (strict_ && drawn == 99) lose_disk(id);
    }

    /// A crash leaves no proof that the disks are whole; only eligible replicas need one.
    void restart(int32_t id) {
        const bool is_whole = !std::exchange(lost_[id], false);
        cluster_.start(id, strict_ && is_whole);
    }

    void lose_power() {
        for (auto& [id, node] : cluster_.nodes) {
            if (node.life != ClusterModel::Node::Life::off) cluster_.kill(id, true);
        }
        lose_disk(static_cast<int32_t>(random_.between(1, kNodes)));
        cluster_.change_controller();
    }

    void lose_disk(int32_t id) {
        if (!std::ranges::all_of(topics_,
                                 [&](const auto& one) { return can_spare(one.first, id); }))
            return;
        if (cluster_.nodes.at(id).life != ClusterModel::Node::Life::off) cluster_.kill(id);
        for (auto& [name, topic] : topics_) {
            const auto replica = topic.replicas.find(BrokerId{id});
            if (replica != topic.replicas.end()) replica->second.clear();
        }
        ++cluster_.nodes.at(id).disks;
        lost_[id] = true;
    }
    static bool begins_with(const Records& log, const Records& first) {
        return log.size() >= first.size() && std::equal(first.begin(), first.end(), log.begin());
    }
    /// Somebody else who may lead has everything.
    bool can_spare(const std::string& name, int32_t id) {
        const metadata::Partition& partition = cluster_.partition(name);
        std::vector<BrokerId> others = partition.isr;
        std::ranges::copy(partition.eligible, std::back_inserter(others));
        const Topic& topic = topics_.at(name);
        return std::ranges::any_of(others, [&](BrokerId other) {
            // A disk that was lost counts until its broker has registered without it.
            const bool is_whole =
                !lost_[other.value()] && !cluster_.nodes.at(other.value()).unclean;
            return other != BrokerId{id} && is_whole &&
                   begins_with(topic.replicas.at(other), topic.acknowledged);
        });
    }

    /// The leader takes a record, a follower fetches, and the ISR follows what came of it.
    void work(const std::string& name, Topic& topic) {
        const BrokerId leader = cluster_.partition(name).leader;
        if (!cluster_.is_running(leader)) return;
        const Records& lead = topic.replicas.at(leader);
        topic.replicas.at(leader).push_back(++written_);
        std::vector<int32_t> in_sync{leader.value()};
        for (auto& [id, log] : topic.replicas) {
            if (id == leader || !cluster_.is_running(id)) continue;
            if (random_.below(3) > 0) log = lead;
            if (log == lead) in_sync.push_back(id.value());
        }
        if (random_.below(2) == 0) cluster_.propose_isr(name, in_sync);
    }

    void acknowledge(const std::string& name, Topic& topic) {
        const metadata::Partition& partition = cluster_.partition(name);
        if (!cluster_.is_running(partition.leader)) return;
        const Records& lead = topic.replicas.at(partition.leader);
        ASSERT_TRUE(begins_with(lead, topic.acknowledged)) << name << " lost acknowledged records";
        if (strict_ && partition.isr.size() < 2) return;
        size_t common = lead.size();
        for (const BrokerId id : partition.isr) {
            const Records& log = topic.replicas.at(id);
            const auto differs = std::ranges::mismatch(log, lead).in1;
            common = std::min(common, static_cast<size_t>(differs - log.begin()));
        }
        if (common > topic.acknowledged.size()) {
            topic.acknowledged.assign(lead.begin(), lead.begin() + static_cast<int64_t>(common));
        }
    }

    static void check_elections(const MetadataImage& before, const MetadataImage& after) {
        for (const auto& change : metadata::changes_between(before, after).topics) {
            if (!change.before) continue;
            for (const PartitionIndex index : change.partitions) {
                const metadata::Partition& old = *change.before->partition(index);
                const metadata::Partition& now = *change.after->partition(index);
                EXPECT_GE(now.leader_epoch, old.leader_epoch);
                EXPECT_EQ(now.partition_epoch, old.partition_epoch + 1);
                EXPECT_EQ(now.leader_recovery_state, 0) << "an election that nobody allowed";
                if (now.leader == kNoBroker) continue;
                EXPECT_TRUE(now.in_isr(now.leader));
                const bool was_eligible =
                    std::ranges::find(old.eligible, now.leader) != old.eligible.end();
                EXPECT_TRUE(old.in_isr(now.leader) || was_eligible) << "it may lack records";
            }
        }
    }

    static std::string names(const std::vector<BrokerId>& brokers) {
        std::string text;
        for (BrokerId broker : brokers) text += std::to_string(broker.value()) + " ";
        return text;
    }

    void recover() {
        for (int32_t id = 1; id <= kNodes; ++id) {
            if (cluster_.nodes.at(id).life == ClusterModel::Node::Life::stopping)
                cluster_.pass(10s);
            if (!cluster_.is_running(BrokerId{id})) restart(id);
        }
        cluster_.pass(20s);
        for (auto& [name, topic] : topics_) {
            const metadata::Partition& partition = cluster_.partition(name);
            ASSERT_TRUE(cluster_.is_running(partition.leader))
                << name << " is led by " << partition.leader.value() << ", in sync "
                << names(partition.isr) << ", eligible " << names(partition.eligible);
            for (int round = 0; round < 20; ++round) work(name, topic);
            acknowledge(name, topic);
        }
    }

    sim::Random random_;
    const bool strict_;
    ClusterModel cluster_;
    std::map<std::string, Topic> topics_;
    std::map<int32_t, bool> lost_;
    uint64_t written_ = 0;
};

class UnreliableBrokers : public testing::TestWithParam<bool> {};

TEST_P(UnreliableBrokers, LoseNothingThatWasAcknowledged) {
    for (uint64_t seed = 1; seed <= 25; ++seed) {
        SCOPED_TRACE(seed);
        World world(seed, GetParam());
        world.run();
        if (testing::Test::HasFailure()) break;
    }
}

INSTANTIATE_TEST_SUITE_P(Elections, UnreliableBrokers, testing::Bool(), [](const auto& run) {
    return run.param ? "WithEligibleReplicas" : "ByIsrAlone";
});

}  // namespace
}  // namespace ottla::controller::test
