// SPDX-License-Identifier: Apache-2.0
#include "raft/driver.h"

#include <gtest/gtest.h>

#include "storage/segment/atomic_file.h"
#include "tests/sim/machine.h"

namespace ottla::raft {
namespace {

const std::string kDirectory = "/data/__cluster_metadata-0";

class Quiet final : public RaftListener {
public:
    Status load_snapshot(const SnapshotId&, const Snapshot&) override { return {}; }
    Task<Status> committed(std::span<const Buffer>) override { co_return Status(); }
    Task<> caught_up() override { co_return; }
    void leadership_changed(const Leadership&) override {}
    void failed(const Error&) override {}
};

TEST(RaftDriver, AQuorumOfSeveralVotersIsRefusedByName) {
    sim::Bench bench{1};
    bench.disk().prepare_directory(kDirectory);
    SnapshotWriting content;
    content.kraft_version = 1;
    content.voters.emplace();
    for (const int32_t id : {1, 2, 3}) {
        Voter voter;
        voter.key.id = BrokerId{id};
        content.voters->voters.push_back(voter);
    }
    const std::string path = kDirectory + "/" + snapshot_file_name(content.id);
    const Buffer bytes = encode_snapshot(content);
    ASSERT_TRUE(bench.run(storage::write_file(bench.files(), path, bytes)));
    Quiet listener;
    RaftOptions options;
    options.directory = kDirectory;
    options.self.id = BrokerId{1};
    const auto opened = bench.run(RaftDriver::open(bench.process.ports(0), options, listener));
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().code, ErrorCode::invalid_argument);
    EXPECT_NE(opened.error().detail.find("3 voters"), std::string::npos) << opened.error().detail;
    EXPECT_NE(opened.error().detail.find(kDirectory), std::string::npos) << opened.error().detail;
}

}  // namespace
}  // namespace ottla::raft
