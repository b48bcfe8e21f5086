// SPDX-License-Identifier: Apache-2.0
// Connecting by name in the simulator, whose transport uses the Dialer as the real one does. It covers base/dialer.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/name_cache.h"
#include "tests/sim/machine.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;

constexpr uint16_t kPort = 9092;

/// The hosts "a" and "b" listen, "closed" does not, and "dark" answers nothing. The name "peer" resolves to "a".
class DialerTest : public testing::Test {
protected:
    DialerTest() {
        network().faults.stall = 0;
        for (const char* host : {"a", "b", "closed", "dark"}) {
            sim::Process& process = bench_.world.add_machine(host).add_process("server", 1);
            process.start();
            if (std::string_view(host).size() > 1) continue;
            listeners_.push_back(process.ports(0).transport.listen({"", kPort}, 100).value());
        }
        network().block_both("machine", "dark");
        network().set_name("peer", {"a"});
    }

    sim::Network& network() { return bench_.world.network(); }

    /// The host that was reached, or the name of the error.
    std::string connect(const std::string& name = "peer",
                        Duration timeout = 10s,
                        uint32_t shard = 0) {
        const Duration began = bench_.world.now();
        const Ports ports = bench_.process.ports(shard);
        auto connecting = ports.transport.connect({name, kPort}, ports.runtime.now() + timeout);
        auto stream = sim::run(bench_.world, ports.runtime, std::move(connecting));
        took_ = bench_.world.now() - began;
        error_ = stream ? ErrorCode::none : stream.error().code;
        if (!stream) return "failed";
        stream_ = *std::move(stream);
        return stream_->peer().host;
    }
    Task<Status> write() {
        Chain bytes;
        bytes.append(Buffer::copy_of("x"));
        co_return co_await stream_->write(std::move(bytes));
    }
    void expire() { bench_.world.run_for(NameCache::kTimeToLive + 1s); }

    sim::Bench bench_{1, 2};
    std::vector<std::unique_ptr<Listener>> listeners_;
    std::unique_ptr<Stream> stream_;
    Duration took_{};
    ErrorCode error_ = ErrorCode::none;
};

TEST_F(DialerTest, OneLookupServesAllShardsUntilItExpires) {
    EXPECT_EQ(connect(), "a");
    EXPECT_EQ(connect("peer", 10s, 1), "a");
    EXPECT_EQ(network().lookups(), 1U);
    expire();
    network().set_name("peer", {"b"});
    EXPECT_EQ(connect(), "b");
}

TEST_F(DialerTest, OldAddressesAreUsedWhileLookupsAreSlowOrFail) {
    ASSERT_EQ(connect(), "a");
    network().add_name_fault({.delay = 10s, .fails = true});
    for (int i = 0; i < 10; ++i) {
        expire();
        EXPECT_EQ(connect(), "a");
        EXPECT_LT(took_, 60ms);
    }
}

TEST_F(DialerTest, AHungNameDelaysNoOther) {
    network().add_name_fault({.name = "a", .delay = 1h});
    EXPECT_EQ(connect("a", 1s), "failed");
    EXPECT_EQ(error_, ErrorCode::request_timed_out);
    EXPECT_EQ(connect("b"), "b");
    EXPECT_LT(took_, 2ms);
}

TEST_F(DialerTest, ALookupThatOutlastsItsCallerServesTheNextOne) {
    network().add_name_fault({.delay = 5s});
    EXPECT_EQ(connect("peer", 3s), "failed");
    EXPECT_EQ(connect("peer", 3s), "a");
    EXPECT_EQ(network().lookups(), 1U);
}

TEST_F(DialerTest, EveryAddressIsTriedWithinTheDeadline) {
    network().set_name("peer", {"dark", "closed", "b"});
    EXPECT_EQ(connect("peer", 300ms), "b");
    EXPECT_EQ(connect(), "b");
    EXPECT_LT(took_, 2ms) << "the address that worked is tried first";
}

TEST_F(DialerTest, APeerThatMovesIsFoundWhileItsOldAddressIsSilent) {
    ASSERT_EQ(connect(), "a");
    network().block_both("machine", "a");
    bench_.world.schedule_in(2s, sim::EventKind::fault,
                             [this] { network().set_name("peer", {"b"}); });
    EXPECT_EQ(connect(), "b");
    EXPECT_LT(took_, 3s);
}

TEST_F(DialerTest, ASilentOldAddressIsNotAwaitedIfThePeerDoesNotListenAtItsNewOneYet) {
    network().set_name("peer", {"dark"});
    bench_.world.schedule_in(2s, sim::EventKind::fault,
                             [this] { network().set_name("peer", {"closed"}); });
    EXPECT_EQ(connect("peer", 30s), "failed");
    EXPECT_EQ(error_, ErrorCode::connection_refused);
    EXPECT_LT(took_, 3s);
}

TEST_F(DialerTest, APeerThatMovesIsFoundSoonAfterARefusal) {
    network().set_name("peer", {"closed"});
    ASSERT_EQ(connect(), "failed");
    network().set_name("peer", {"b"});
    bench_.world.run_for(NameCache::kRefreshInterval);
    EXPECT_EQ(connect(), "b");
}

TEST_F(DialerTest, OnlyARefusalAtEveryCurrentAddressIsReportedAsOne) {
    connect("closed");
    EXPECT_EQ(error_, ErrorCode::connection_refused);
    network().set_name("peer", {"closed", "dark"});
    connect("peer", 1s);
    EXPECT_EQ(error_, ErrorCode::request_timed_out);
    expire();
    network().add_name_fault({.fails = true});
    connect("closed");
    EXPECT_EQ(error_, ErrorCode::connection_reset) << "the address may be another host's by now";
}

TEST_F(DialerTest, AConnectionToAnOldAddressEndsOnlyIfTheNameHasMoved) {
    for (const char* current : {"a", "b"}) {
        ASSERT_EQ(connect(), "a");
        expire();
        network().set_name("peer", {current});
        network().add_name_fault({.fails = true});
        ASSERT_EQ(connect(), "a");
        EXPECT_TRUE(bench_.run(write()));
        network().heal_all();
        bench_.world.run_for(1s);
        EXPECT_EQ(bench_.run(write()).has_value(), std::string_view(current) == "a");
    }
}

TEST(NameCache, TheLeastRecentlyUsedNameIsEvicted) {
    NameCache cache;
    Instant now;
    for (size_t i = 0; i <= NameCache::kMaxNames; ++i) {
        now = now + 1ms;
        cache.resolved(fmt::format("host-{}", i), Addresses{"10.0.0.1"}, now);
        (void)cache.get("host-0", now);
    }
    EXPECT_EQ(cache.size(), NameCache::kMaxNames);
    EXPECT_FALSE(cache.get("host-0", now).addresses.empty());
    EXPECT_TRUE(cache.get("host-1", now).addresses.empty());
}

}  // namespace
}  // namespace ottla
