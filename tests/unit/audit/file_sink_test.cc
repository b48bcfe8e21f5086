// SPDX-License-Identifier: Apache-2.0
#include "audit/file_sink.h"

#include <gtest/gtest.h>

#include <sstream>

#include "storage/segment/atomic_file.h"
#include "tests/sim/machine.h"

namespace ottla::audit {
namespace {

constexpr const char* kPath = "/logs/audit";

struct Writer {
    explicit Writer(uint64_t seed) : bench(seed) {
        EXPECT_TRUE(bench.run(bench.files().make_directory("/logs")));
        EXPECT_TRUE(bench.run(bench.files().sync_directory("/")));
    }
    Status open(size_t kept = 1000) {
        sink = std::make_unique<FileSink>(bench.files(), FileOptions{kPath, 3000, kept});
        TRY(const Resumed resumed, bench.run(sink->open()));
        head = resumed.head;
        discarded += resumed.discarded_bytes;
        return {};
    }
    void add_ten() {
        for (int i = 0; i < 10; ++i) sink->add(seal(head, R"("event":"test")", {}));
    }
    std::string read(const std::string& path) {
        return std::string(
            as_text(bench.run(storage::read_file(bench.files(), path, 1U << 20U))->span()));
    }
    Verifier::Progress verify() {
        auto paths = bench.run(rotated_files(bench.files(), kPath)).value();
        paths.emplace_back(kPath);
        Verifier verifier({.partial = true});
        for (const std::string& path : paths) {
            std::istringstream lines(read(path));
            for (std::string line; std::getline(lines, line);)
                EXPECT_TRUE(verifier.check(line)) << line;
        }
        EXPECT_EQ(verifier.nodes().at(0).duplicates, 0U);
        return verifier.nodes().at(0);
    }

    sim::Bench bench;
    std::unique_ptr<FileSink> sink;
    Link head;
    uint64_t discarded = 0;
};

TEST(AuditFile, RotationDeletesTheOldestFilesAndTheChainRunsThroughTheRest) {
    Writer writer(1);
    ASSERT_TRUE(writer.open(2));
    for (int i = 0; i < 10; ++i) {
        writer.add_ten();
        ASSERT_TRUE(writer.bench.run(writer.sink->flush()));
    }
    EXPECT_EQ(writer.verify().first, 41U);
    EXPECT_EQ(writer.verify().last, 100U);
}

TEST(AuditFile, AFileThatSomebodyRemovesIsReportedAndMadeAgain) {
    Writer writer(1);
    ASSERT_TRUE(writer.open());
    writer.add_ten();
    ASSERT_TRUE(writer.bench.run(writer.sink->flush()));
    ASSERT_TRUE(writer.bench.run(storage::remove_file(writer.bench.files(), kPath)));
    writer.add_ten();
    EXPECT_FALSE(writer.bench.run(writer.sink->flush()));
    ASSERT_TRUE(writer.bench.run(writer.sink->flush()));
    EXPECT_EQ(writer.verify().first, 11U);
    EXPECT_EQ(writer.verify().last, 20U);
}

TEST(AuditFile, AFailedWriteIsRepeatedAndLeavesNoGap) {
    Writer writer(1);
    ASSERT_TRUE(writer.open());
    writer.bench.disk().plan({.path = kPath, .error = ErrorCode::no_space});
    writer.add_ten();
    EXPECT_FALSE(writer.bench.run(writer.sink->flush()));
    writer.add_ten();
    EXPECT_TRUE(writer.bench.run(writer.sink->flush()));
    EXPECT_EQ(writer.verify().first, 1U);
    EXPECT_EQ(writer.verify().last, 20U);
}

TEST(AuditFile, PowerCutsAtAnyMomentKeepTheChainAndEveryFlushedLine) {
    uint64_t discarded = 0;
    for (uint64_t seed = 1; seed <= 40; ++seed) {
        SCOPED_TRACE(seed);
        Writer writer(seed);
        ASSERT_TRUE(writer.open());
        uint64_t flushed = 0;
        for (uint64_t round = 0; round < 60; ++round) {
            writer.add_ten();
            const uint64_t events = (seed + round * 7) % 23;
            if (sim::try_run(writer.bench.world, writer.bench.runtime(), writer.sink->flush(),
                             events)) {
                flushed = writer.head.sequence;
            }
            writer.bench.power_cut();
            ASSERT_TRUE(writer.open());
            ASSERT_GE(writer.head.sequence, flushed);
        }
        EXPECT_EQ(writer.verify().first, 1U);
        discarded += writer.discarded;
    }
    EXPECT_GT(discarded, 0U) << "no write was torn";
}

TEST(AuditFile, AnotherFileIsRefusedAndLeftAsItIs) {
    for (const std::string content : {"one\ntwo", "no line break"}) {
        Writer writer(1);
        ASSERT_TRUE(writer.bench.run(writer.bench.files().put(kPath, Buffer::copy_of(content))));
        EXPECT_FALSE(writer.open());
        EXPECT_EQ(writer.read(kPath), content);
    }
}

}  // namespace
}  // namespace ottla::audit
