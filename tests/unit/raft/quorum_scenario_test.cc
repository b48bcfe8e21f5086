// SPDX-License-Identifier: Apache-2.0
// Quorums of several nodes: the stories of tests/unit/scenarios/raft/quorum, and thousands of histories by chance. Each
// paragraph of a story is a command, a line of dashes and what the nodes heard about who leads. Commands:
//
//   quorum [voters=1,2,3] [standby=4,...] [join] [observers=5,...] [kraft=0] [seed=N]     all of them start; on standby are
//                                   controllers without a vote, which `join` by themselves
//   start N | kill N | power-cut N | resign N | compact N           (compact: a snapshot takes the place of its log)
//   lose-disk N                     of a node that is down
//   cut N from M,...  | heal                                        the network between them
//   wait N                                                          milliseconds
//   add N | remove N                                                a voter; the leader may refuse
//   raise                                                           from static voters to dynamic ones
//   propose N                                                       records, one by one, by the leader
//   state                                                           who leads, and what each has applied
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tests/unit/raft/quorum_world.h"
#include "tests/unit/raft/story.h"

namespace ottla::raft::test {
namespace {

using namespace std::chrono_literals;

class QuorumStory {
public:
    std::string run(const Command& command) {
        if (command.name == "quorum") {
            found(command);
        } else if (!world_) {
            return "there is no quorum\n";
        } else if (command.name == "wait") {
            world_->run_for(std::chrono::milliseconds(command.id()));
        } else if (command.name == "start") {
            world_->start(command.id());
        } else if (command.name == "kill") {
            world_->kill(command.id());
        } else if (command.name == "power-cut") {
            world_->power_cut(command.id());
        } else if (command.name == "lose-disk") {
            world_->lose_disk(command.id());
        } else if (command.name == "resign") {
            world_->resign(command.id());
        } else if (command.name == "compact") {
            world_->compact(command.id());
        } else if (command.name == "cut") {
            for (const int32_t other : numbers_of(command.words.at(2))) {
                world_->cut(command.id(), other);
            }
        } else if (command.name == "add" || command.name == "remove") {
            const auto kind =
                command.name == "add" ? VoterRequest::Kind::add : VoterRequest::Kind::remove;
            const ErrorCode error = world_->change(kind, command.id());
            if (error != ErrorCode::none) return fmt::format("{}\n", name_of(error));
        } else if (command.name == "raise") {
            const ErrorCode error = world_->raise_kraft_version();
            if (error != ErrorCode::none) return fmt::format("{}\n", name_of(error));
        } else if (command.name == "heal") {
            world_->heal();
        } else if (command.name == "propose") {
            for (int32_t i = 0; i < command.id(); ++i) {
                if (!world_->propose()) return "nobody leads\n";
            }
        } else if (command.name == "state") {
            return state();
        } else {
            return "no such command\n";
        }
        return news();
    }
    [[nodiscard]] const std::vector<std::string>& violations() const { return world_->violations; }

private:
    void found(const Command& command) {
        WorldOptions options;
        if (command.options.contains("voters")) {
            options.voters = numbers_of(command.options.at("voters"));
        }
        if (command.options.contains("standby")) {
            options.standby = numbers_of(command.options.at("standby"));
        }
        options.join = command.has("join");
        if (command.options.contains("observers")) {
            options.observers = numbers_of(command.options.at("observers"));
        }
        options.kraft_version = static_cast<int16_t>(command.number("kraft", 0));
        options.seed = static_cast<uint64_t>(command.number("seed", 1));
        world_.emplace(options);
        for (const int32_t id : world_->ids()) world_->start(id);
    }

    std::string news() {
        std::string said;
        for (const std::string& one : std::exchange(world_->news, {})) said += one + "\n";
        return said.empty() ? "nothing\n" : said;
    }

    std::string state() const {
        std::string said = fmt::format("leader {}\n", world_->leader());
        for (const int32_t id : world_->ids()) {
            said += world_->is_up(id)
                        ? fmt::format("node {} has applied {}\n", id, world_->applied(id).value())
                        : fmt::format("node {} is down\n", id);
        }
        return said;
    }

    std::optional<QuorumWorld> world_;
};

const std::string kStories = std::string(OTTLA_SCENARIOS) + "/quorum";

class QuorumScenario : public testing::TestWithParam<std::string> {};

TEST_P(QuorumScenario, TellsTheSameStory) {
    QuorumStory story;
    tell(kStories + "/" + GetParam(), story);
    EXPECT_EQ(story.violations(), std::vector<std::string>{});
}

INSTANTIATE_TEST_SUITE_P(Stories,
                         QuorumScenario,
                         testing::ValuesIn(stories_in(kStories)),
                         story_name);

/// Only nodes 1 and 2 have the last records. Node 2 loses its disk, and node 1 dies when it has sent its snapshot.
TEST(RaftQuorum, AVoterThatHasOnlyAPartOfItsLostLogElectsNobody) {
    QuorumWorld world({});
    const auto commit = [&world] {
        for (int i = 0; i < 5; ++i) ASSERT_TRUE(world.propose());
        world.run_for(100ms);
    };
    for (const int32_t id : world.ids()) world.start(id);
    world.run_for(300ms);
    ASSERT_EQ(world.leader(), 1);
    commit();
    world.compact(1);
    world.kill(3);
    commit();
    const Offset committed = world.applied(1);
    world.kill(2);
    world.lose_disk(2);
    world.start(2);
    ASSERT_TRUE(world.run_until([&] { return world.raft(2).log_end() > Offset{0}; }, 1s));
    world.kill(1);
    world.start(3);
    world.run_for(5s);
    EXPECT_EQ(world.leader(), 0);
    world.kill(2);
    world.start(2);
    world.run_for(5s);
    EXPECT_EQ(world.leader(), 0) << "a restart does not forget it";
    world.start(1);
    world.run_for(5s);
    world.kill(1);
    world.run_for(5s);
    EXPECT_NE(world.leader(), 0);
    EXPECT_GT(world.applied(2), committed);
}

TEST(RaftQuorum, CatchingUpIsWrittenOnlyWhileItLasts) {
    QuorumState state;
    EXPECT_FALSE(to_json(state, 0, {}).contains("ottla"));
    state.is_catching_up = true;
    EXPECT_EQ(parse_quorum_state(to_json(state, 0, {})).value(), state);
}

/// Whatever happens to nodes, disks and network, in any order.
class History {
public:
    explicit History(uint64_t seed) : random_(seed), world_(options_of(random_, seed)) {
        for (const int32_t id : world_.ids()) world_.start(id);
    }

    std::vector<std::string> run() {
        for (int i = 0; i < 40 && world_.violations.empty(); ++i) {
            happen();
            const uint64_t pause = random_.below(random_.chance(200'000) ? 3000 : 200);
            world_.run_for(std::chrono::milliseconds(pause));
        }
        if (world_.violations.empty()) recover();
        return world_.violations;
    }

private:
    /// It has no controller, and can be no voter.
    static constexpr int32_t kReader = 9;

    static WorldOptions options_of(sim::Random& random, uint64_t seed) {
        WorldOptions options;
        options.seed = seed;
        if (random.chance(400'000)) options.voters = {1, 2, 3, 4, 5};
        if (random.chance(300'000)) options.observers = {kReader};
        options.kraft_version = random.chance(500'000) ? 1 : 0;
        if (random.chance(300'000)) options.standby = {6, 7};
        options.join = random.chance(300'000);
        if (random.chance(500'000)) options.lost = 50'000;
        if (random.chance(500'000)) options.doubled = 50'000;
        options.latency = std::chrono::microseconds(random.between(100, 20'000));
        options.sync = std::chrono::microseconds(random.between(100, 20'000));
        return options;
    }

    int32_t anybody() { return world_.ids()[random_.below(world_.ids().size())]; }

    void happen() {
        const int32_t one = anybody();
        const int32_t other = anybody();
        const uint64_t what = random_.below(15);
        if (what < 3) {
            for (uint64_t left = random_.below(6); left > 0; --left) world_.propose();
        } else if (what < 6 && !world_.is_up(one)) {
            world_.start(one);
        } else if (what == 6 && world_.is_up(one)) {
            world_.kill(one);
        } else if (what == 7 && world_.leader() != 0) {
            world_.power_cut(world_.leader());
        } else if (what == 8 && one != other) {
            world_.cut(one, other);
        } else if (what == 9) {
            world_.heal();
        } else if (what == 10) {
            world_.compact(one);
        } else if (what == 11 && world_.leader() != 0) {
            world_.resign(world_.leader());
        } else if (what == 12 && one != kReader) {
            (void)world_.change(VoterRequest::Kind::add, one);
        } else if (what == 13) {
            (void)world_.change(VoterRequest::Kind::remove, one);
        } else if (what == 14) {
            (void)world_.raise_kraft_version();
        }
    }

    /// When the faults stop, everybody agrees on something new.
    void recover() {
        world_.heal();
        world_.stop_losing();
        for (const int32_t id : world_.ids()) {
            if (!world_.is_up(id)) world_.start(id);
        }
        const bool led = world_.run_until([&] { return world_.leader() != 0; }, 20s);
        if (!led)
            world_.violations.emplace_back("nobody leads after 20 s of peace: " + positions());
        const auto all_have_applied_more = [&] {
            const auto end = world_.propose();
            const auto has = [&](int32_t id) { return end && world_.applied(id) >= *end; };
            return world_.run_until([&] { return std::ranges::all_of(world_.ids(), has); }, 3s);
        };
        int attempts = 0;
        while (led && attempts < 5 && !all_have_applied_more()) ++attempts;
        if (attempts == 5) world_.violations.emplace_back("no agreement after peace");
    }

    [[nodiscard]] std::string positions() const {
        std::string said;
        for (const int32_t id : world_.ids()) {
            const Raft& raft = world_.raft(id);
            std::vector<int32_t> voters;
            for (const Voter& voter : raft.voters().voters) voters.push_back(voter.key.id.value());
            said += fmt::format("\nnode {}: epoch {}, log end {} of epoch {}, voters {}", id,
                                raft.epoch().value(), raft.log_end().value(),
                                raft.last_epoch().value(), fmt::join(voters, ", "));
        }
        return said;
    }

    sim::Random random_;
    QuorumWorld world_;
};

/// OTTLA_HISTORIES=FIRST:COUNT for other seeds.
TEST(RaftQuorum, HistoriesByChanceKeepEveryPromise) {
    const char* const more = std::getenv("OTTLA_HISTORIES");
    std::istringstream range(more == nullptr ? "1:300" : more);
    uint64_t first = 0;
    uint64_t count = 0;
    char colon = 0;
    range >> first >> colon >> count;
    ASSERT_GT(count, 0U);
    for (uint64_t seed = first; seed < first + count; ++seed) {
        History history(seed);
        const std::vector<std::string> violations = history.run();
        ASSERT_EQ(violations, std::vector<std::string>{}) << "seed " << seed;
    }
}

}  // namespace
}  // namespace ottla::raft::test
