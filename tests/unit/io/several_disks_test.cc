// SPDX-License-Identifier: Apache-2.0
// What waits for one disk must not be in the way of another.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "io/io_threads.h"
#include "io/write_ring.h"
#include "tests/unit/io/with_backend.h"

namespace ottla::io::test {
namespace {

TEST(SeveralDisks, EachHasItsOwnBulkQueue) {
    IoThreads threads;
    threads.add_log_directory("/logs", 1);
    threads.add_log_directory("/logs/inner", 2);
    threads.add_log_directory("/other", 2);
    EXPECT_EQ(&threads.bulk("/logs/t-0"), &threads.bulk());
    IoQueue* const second = &threads.bulk(dev_t{2});
    EXPECT_NE(second, &threads.bulk());
    EXPECT_EQ(&threads.bulk("/logs/inner/t-0"), second);
    EXPECT_EQ(&threads.bulk("/other"), second);
    EXPECT_EQ(&threads.bulk("/otherwise/t-0"), &threads.bulk());
}

TEST(SeveralDisks, TheRingServesOneAtATime) {
    struct Outcome final : WriteRing::Write {
        void completed(int32_t result) override { written = result; }
        std::optional<int32_t> written;
    };
    const auto reactor = Reactor::create();
    const auto ring = WriteRing::create(*reactor);
    if (!ring) GTEST_SKIP() << "io_uring is not available";
    const TemporaryDirectory directory;
    const int descriptor = ::open(directory.file("f").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    char byte = 'x';
    const iovec piece{.iov_base = &byte, .iov_len = 1};
    Outcome outcome;
    ring->add(1, descriptor, 0, {&piece, 1}, outcome);
    EXPECT_TRUE(ring->accepts(1));
    EXPECT_FALSE(ring->accepts(2));
    reactor->run_deferred();
    while (!outcome.written) reactor->sleep_until(Reactor::TimePoint::max());
    EXPECT_EQ(outcome.written, 1);
    EXPECT_TRUE(ring->accepts(2));
    ::close(descriptor);
}

}  // namespace
}  // namespace ottla::io::test
