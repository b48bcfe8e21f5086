// SPDX-License-Identifier: Apache-2.0
#include "io/write_back.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "tests/unit/io/with_backend.h"

namespace ottla::io::test {
namespace {

/// By cachestat(2). Zero before Linux 6.5, and on file systems that do not write pages themselves.
uint64_t count_dirty_pages(int descriptor) {
    constexpr long kCachestatCall = 451;
    std::array<uint64_t, 2> whole_file{};
    std::array<uint64_t, 5> counts{};
    (void)::syscall(kCachestatCall, descriptor, whole_file.data(), counts.data(), 0U);
    return counts[1];
}

TEST(WriteBack, SmallAppendsDoNotPileUpUntilTheSync) {
    const TemporaryDirectory directory;
    const int file = ::open(directory.file("log").c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    const std::string bytes(10'000, 'x');
    uint64_t max_dirty_pages = 0;
    for (uint64_t position = 0; position < 16 * kWriteBackBytes; position += bytes.size()) {
        EXPECT_EQ(::write(file, bytes.data(), bytes.size()), std::ssize(bytes));
        start_write_back(file, position, bytes.size());
        max_dirty_pages = std::max(max_dirty_pages, count_dirty_pages(file));
    }
    EXPECT_EQ(::fdatasync(file), 0);
    const bool is_observable = max_dirty_pages > 0 && count_dirty_pages(file) == 0;
    ::close(file);
    if (!is_observable) GTEST_SKIP() << "this file system does not report dirty pages";
    EXPECT_LE(max_dirty_pages * static_cast<uint64_t>(::getpagesize()), 2 * kWriteBackBytes);
}

}  // namespace
}  // namespace ottla::io::test
