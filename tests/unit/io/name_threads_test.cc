// SPDX-License-Identifier: Apache-2.0
#include "io/name_threads.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <atomic>
#include <latch>

namespace ottla::io {
namespace {

using namespace std::chrono_literals;

/// Lookups of names that begin with "hung" return only when the test lets them.
class NameThreadsTest : public testing::Test {
protected:
    struct Server {
        std::latch may_respond{1};
        std::atomic<size_t> lookups{0};
    };

    NameThreadsTest() {
        shards_.push_back(&loop_);
        names_.emplace([server = server_](const std::string& name) -> Result<Addresses> {
            ++server->lookups;
            if (name.starts_with("hung")) server->may_respond.wait();
            return Addresses{"10.0.0.1"};
        });
        names_->subscribe(completions_, [this](const std::string& name, const Result<Addresses>&) {
            resolved_.push_back(name);
        });
    }
    void wait_for(size_t results) {
        while (resolved_.size() < results) loop_.step(1s);
    }

    Shards shards_;
    RuntimeLoop loop_{ShardIndex{0}, shards_, 1, RuntimeLoop::Clock::now(), 1};
    IoHome completions_{loop_};
    std::shared_ptr<Server> server_ = std::make_shared<Server>();
    std::optional<NameThreads> names_;
    std::vector<std::string> resolved_;
};

TEST_F(NameThreadsTest, AHungLookupDelaysNeitherAnotherNameNorTheEnd) {
    names_->start("hung");
    names_->start("quick");
    wait_for(1);
    EXPECT_EQ(resolved_, std::vector<std::string>{"quick"});
    names_.reset();
    server_->may_respond.count_down();
}

TEST_F(NameThreadsTest, NamesBeyondTheThreadsWaitAndEachIsLookedUpOnce) {
    constexpr size_t kNames = NameThreads::kMaxThreads + 10;
    for (size_t i = 0; i < 2 * kNames; ++i) names_->start(fmt::format("hung-{}", i % kNames));
    EXPECT_LE(server_->lookups, NameThreads::kMaxThreads);
    server_->may_respond.count_down();
    wait_for(kNames);
    EXPECT_EQ(server_->lookups, kNames);
}

}  // namespace
}  // namespace ottla::io
