// SPDX-License-Identifier: Apache-2.0
// Three RaftDrivers with disks of their own in one process: what the pure quorum promises (quorum_scenario_test.cc)
// through files, waits and Kafka's messages.
#include <gtest/gtest.h>

#include <array>
#include <set>

#include "protocol/codec.h"
#include "raft/description.h"
#include "raft/driver.h"
#include "raft/wire.h"
#include "tests/sim/machine.h"

namespace ottla::raft {
namespace {

using namespace std::chrono_literals;

constexpr size_t kMembers = 3;

struct Member final : RaftListener {
    Status load_snapshot(const SnapshotId& id, const Snapshot&) override {
        applied = id.end;
        ++snapshots;
        return {};
    }
    Task<Status> committed(std::span<const Buffer> batches) override {
        if (resumed) CO_TRY_STATUS(co_await resumed->wait());
        for (const Buffer& batch : batches) {
            EXPECT_EQ(BatchView{batch.span()}.base_offset(), applied);
            applied = BatchView{batch.span()}.offset_end();
        }
        co_return Status();
    }
    Task<> caught_up() override { co_return; }
    void leadership_changed(const Leadership& now) override { leadership = now; }
    void failed(const Error& why) override { ADD_FAILURE() << why.detail; }

    std::unique_ptr<RaftDriver> driver;
    Offset applied{0};
    int snapshots = 0;
    /// If set, a replay waits for it.
    Event* resumed = nullptr;
    Leadership leadership;
};

using Members = std::array<Member, kMembers>;

/// Straight to the other driver, a millisecond each way. Ports are places among the members.
class ShortWay final : public QuorumLink {
public:
    ShortWay(Runtime& runtime, Members& members) : runtime_(runtime), members_(members) {}

    Task<Result<Buffer>> ask(Endpoint to,
                             protocol::ApiKey key,
                             int16_t version,
                             Buffer body,
                             Instant deadline) override {
        (void)co_await runtime_.sleep_for(1ms);
        if (is_cut || cut_members.contains(to.port)) {
            (void)co_await runtime_.sleep_for(deadline - runtime_.now());
            co_return fail(ErrorCode::request_timed_out, "cut off");
        }
        RaftDriver* const there = members_.at(to.port).driver.get();
        if (there == nullptr) co_return fail(ErrorCode::connection_refused, "nobody listens");
        if (key == protocol::ApiKey::describe_quorum) {
            // The controller does, with what the core knows.
            const protocol::DescribeQuorumRequest about{
                .topics = {{std::string(kQuorumTopic), {{0}}}}};
            const auto told = describe_quorum(there->raft(), about, runtime_.wall_time());
            co_return protocol::encode(version, told).flatten();
        }
        auto answering = there->answer(key, version, std::move(body));
        Result<Buffer> answer = co_await std::move(answering);
        if (!answer) co_return fail(ErrorCode::connection_reset, answer.error().detail);
        (void)co_await runtime_.sleep_for(1ms);
        co_return answer;
    }

    bool is_cut = false;
    std::set<uint16_t> cut_members;

private:
    Runtime& runtime_;
    Members& members_;
};

class DriverQuorum : public testing::Test {
protected:
    void SetUp() override {
        for (size_t i = 0; i < kMembers; ++i) {
            bench_.disk().prepare_directory(directory(i));
            links_.push_back(std::make_unique<ShortWay>(bench_.runtime(), members_));
        }
        for (size_t i = 0; i < kMembers; ++i) start(i);
    }
    void TearDown() override {
        for (size_t i = 0; i < kMembers; ++i) {
            if (members_[i].driver) stop(i);
        }
    }

    static std::string directory(size_t member) {
        return fmt::format("/data/{}/__cluster_metadata-0", member);
    }
    static VoterEndpoint place_of(size_t member) {
        return {"CONTROLLER", "here", static_cast<uint16_t>(member)};
    }
    static VoterKey key_of(size_t member) {
        return {BrokerId{static_cast<int32_t>(member)}, Uuid{{static_cast<uint8_t>(member + 1)}}};
    }

    void start(size_t member) {
        RaftOptions options;
        options.directory = directory(member);
        options.self = key_of(member);
        options.cluster_id = "the-cluster";
        for (size_t i = 0; i < kMembers; ++i) {
            Voter voter;
            voter.key.id = key_of(i).id;
            voter.endpoints = {place_of(i)};
            options.static_voters.voters.push_back(voter);
        }
        options.own_endpoints = {place_of(member)};
        options.retention.bytes = 0;
        options.link = links_[member].get();
        Member& one = members_[member];
        one.applied = Offset{0};
        auto opening = RaftDriver::open(bench_.process.ports(0), options, one);
        auto opened = bench_.run(std::move(opening));
        ASSERT_TRUE(opened) << opened.error().detail;
        one.driver = *std::move(opened);
        one.driver->start();
    }
    void stop(size_t member) {
        const Status closed = bench_.run(members_[member].driver->close());
        EXPECT_TRUE(closed) << closed.error().detail;
        members_[member].driver.reset();
    }

    void wait(Duration span) { bench_.run(sleep(bench_.runtime(), span)); }
    static Task<> sleep(Runtime& runtime, Duration span) { (void)co_await runtime.sleep_for(span); }

    /// Whoever leads and has committed its first record; waits for it.
    size_t leader() {
        for (int i = 0; i < 1000; ++i) {
            for (size_t member = 0; member < kMembers; ++member) {
                const RaftDriver* const driver = members_[member].driver.get();
                if (driver != nullptr && driver->is_leader() &&
                    driver->raft().high_watermark() > driver->raft().epoch_start()) {
                    return member;
                }
            }
            wait(5ms);
        }
        ADD_FAILURE() << "nobody leads";
        return 0;
    }
    Result<Proposed> propose(size_t member) {
        const Raft& raft = members_[member].driver->raft();
        const std::vector<VersionedRecord> nothing{{protocol::NoOpRecord{}, 0}};
        return members_[member].driver->propose(
            encode_batch(raft.log_end(), raft.epoch(), WallTime{1}, nothing));
    }
    Status commit(size_t member) {
        const auto proposed = propose(member);
        if (!proposed) return std::unexpected(proposed.error());
        return bench_.run(members_[member].driver->wait_committed(*proposed));
    }

    sim::Bench bench_{1};
    Members members_;
    std::vector<std::unique_ptr<ShortWay>> links_;
};

TEST_F(DriverQuorum, WhatIsCommittedIsAppliedByAll) {
    const size_t first = leader();
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(commit(first));
    wait(100ms);
    for (const Member& member : members_) {
        EXPECT_EQ(member.applied, members_[first].applied);
        EXPECT_EQ(member.leadership.leader, key_of(first).id);
    }
    EXPECT_GT(members_[first].applied, Offset{10});
}

TEST_F(DriverQuorum, FollowersThatReplayForLongKeepTheirLeader) {
    const size_t first = leader();
    const LeaderEpoch epoch = members_[first].driver->raft().epoch();
    Event resumed(bench_.runtime());
    for (size_t i = 1; i < kMembers; ++i) members_[(first + i) % kMembers].resumed = &resumed;
    for (int second = 0; second < 10; ++second) {
        EXPECT_TRUE(commit(first));
        wait(1s);
    }
    EXPECT_LT(members_[(first + 1) % kMembers].applied, members_[first].applied);
    for (Member& member : members_) member.resumed = nullptr;
    resumed.notify_all();
    wait(100ms);
    for (const Member& member : members_) {
        EXPECT_EQ(member.applied, members_[first].applied);
        EXPECT_EQ(member.driver->raft().epoch(), epoch);
    }
}

class SlowVoter : public DriverQuorum {
protected:
    /// Each write and each sync then takes longer than any timeout of the quorum.
    void slow_down(size_t member, Duration by = 4s) {
        bench_.disk().faults.slow_under = directory(member);
        bench_.disk().faults.slow_by = by;
    }
    const Raft& raft(size_t member) { return members_[member].driver->raft(); }
};

TEST_F(SlowVoter, KeepsTheLeaderThatNeedsIt) {
    const size_t first = leader();
    const LeaderEpoch epoch = raft(first).epoch();
    stop((first + 1) % kMembers);
    slow_down((first + 2) % kMembers);
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(commit(first));
    EXPECT_EQ(raft(first).epoch(), epoch);
}

TEST_F(SlowVoter, KeepsNoLeaderWithADiskThatHangs) {
    const size_t first = leader();
    stop((first + 1) % kMembers);
    slow_down((first + 2) % kMembers, 1min);
    EXPECT_TRUE(propose(first));
    wait(25s);
    EXPECT_FALSE(raft(first).is_leader());
}

TEST_F(SlowVoter, LeadsUntilTheOthersAreAMajority) {
    const size_t first = leader();
    stop((first + 1) % kMembers);
    wait(3s);
    slow_down(first);
    EXPECT_TRUE(commit(first));
    start((first + 1) % kMembers);
    EXPECT_FALSE(commit(first));
}

TEST_F(SlowVoter, AppliesACommitWhileItWritesTheNextBatch) {
    const size_t first = leader();
    wait(1s);
    slow_down(first, 200ms);
    const auto earlier = propose(first);
    wait(10ms);
    const auto later = propose(first);
    ASSERT_TRUE(earlier && later);
    EXPECT_TRUE(bench_.run(members_[first].driver->wait_committed(*earlier)));
    EXPECT_EQ(raft(first).high_watermark(), earlier->end) << "it has waited for the later batch";
}

TEST_F(SlowVoter, ElectsALeaderInOneEpoch) {
    for (const size_t place : {1UZ, 2UZ}) {
        const size_t first = leader();
        wait(1s);
        const LeaderEpoch epoch = raft(first).epoch();
        slow_down((first + place) % kMembers, 2s);
        stop(first);
        wait(30s);
        const size_t second = leader();
        EXPECT_TRUE(commit(second));
        EXPECT_EQ(raft(second).epoch().value(), epoch.value() + 1);
        bench_.disk().faults.slow_under.clear();
        start(first);
        wait(10s);
    }
}

TEST_F(DriverQuorum, AnotherOneLeadsWhenTheLeaderStopsAndItComesBackAsAFollower) {
    const size_t first = leader();
    ASSERT_TRUE(commit(first));
    const Instant stopped = bench_.runtime().now();
    stop(first);
    const size_t second = leader();
    EXPECT_NE(second, first);
    EXPECT_LT(bench_.runtime().now() - stopped, 500ms);
    ASSERT_TRUE(commit(second));
    start(first);
    auto catching_up = members_[first].driver->catch_up(bench_.runtime().now() + 10s);
    const Status caught_up = bench_.run(std::move(catching_up));
    EXPECT_TRUE(caught_up) << caught_up.error().detail;
    EXPECT_EQ(members_[first].applied, members_[second].applied);
    EXPECT_EQ(leader(), second);
}

TEST_F(DriverQuorum, WhoIsFarBehindGetsASnapshot) {
    const size_t first = leader();
    const size_t away = (first + 1) % kMembers;
    stop(away);
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(commit(first));
    for (int i = 0; i < 2; ++i) {
        // Two of them, so that the older one and the log before the newer one may go.
        SnapshotWriting content;
        content.id = {members_[first].applied, members_[first].driver->raft().epoch()};
        auto storing = members_[first].driver->store_snapshot(content.id, encode_snapshot(content));
        ASSERT_TRUE(bench_.run(std::move(storing)));
        ASSERT_TRUE(commit(first));
    }
    members_[away].snapshots = 0;
    start(away);
    wait(1s);
    EXPECT_EQ(members_[away].snapshots, 2) << "the empty one of the start, and the leader's";
    EXPECT_EQ(members_[away].applied, members_[first].applied);
    // What it got is on its disk.
    stop(away);
    start(away);
    EXPECT_GT(members_[away].driver->raft().log_end(), Offset{20});
}

TEST_F(DriverQuorum, ALeaderThatIsCutOffCommitsNothingAndSaysSo) {
    const size_t first = leader();
    for (size_t i = 0; i < kMembers; ++i) {
        links_[i]->is_cut = i == first;
        links_[i]->cut_members = {static_cast<uint16_t>(first)};
    }
    const Status lost = commit(first);
    ASSERT_FALSE(lost);
    EXPECT_EQ(lost.error().code, ErrorCode::not_controller);
    const size_t second = leader();
    EXPECT_NE(second, first);
    EXPECT_TRUE(commit(second));
    for (const auto& link : links_) {
        link->is_cut = false;
        link->cut_members.clear();
    }
    wait(5s);
    EXPECT_TRUE(commit(leader()));
    wait(100ms);
    for (const Member& member : members_) EXPECT_EQ(member.applied, members_[second].applied);
}

TEST_F(DriverQuorum, VotersBecomeDynamicWhileItWorks) {
    const size_t first = leader();
    wait(3s);  // By then everybody has introduced itself.
    RaftDriver& driver = *members_[first].driver;
    EXPECT_EQ(driver.applied_kraft_version(), 0);
    const Status raised = bench_.run(driver.raise_kraft_version(1));
    ASSERT_TRUE(raised) << raised.error().detail;
    EXPECT_EQ(driver.applied_kraft_version(), 1);
    for (size_t i = 0; i < kMembers; ++i) EXPECT_TRUE(driver.raft().voters().has(key_of(i)));
    stop(first);
    EXPECT_TRUE(commit(leader()));
}

}  // namespace
}  // namespace ottla::raft
