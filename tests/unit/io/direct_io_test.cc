// SPDX-License-Identifier: Apache-2.0
// Direct writes, through io_uring and through threads; and sending from the page cache.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <thread>

#include "base/sendfile_stats.h"
#include "io/file_system_traits.h"
#include "io/write_back.h"
#include "tests/sim/random.h"
#include "tests/unit/io/tcp_pair.h"

namespace ottla::io::test {

namespace {

/// A few aligned pieces of whole blocks.
Chain scattered_blocks(uint32_t seed) {
    sim::Random random(seed);
    Chain bytes;
    for (uint64_t pieces = random.between(1, 4); pieces > 0; --pieces) {
        const size_t size = kDirectAlignment * random.between(1, 15);
        const BlockRef block = make_block(size, kDirectAlignment);
        std::ranges::copy(pattern(size, static_cast<uint32_t>(random.next())).span(),
                          block->data());
        bytes.append(Buffer{block, 0, size});
    }
    return bytes;
}

Task<Status> write_synced(File& file, uint64_t position, Chain bytes) {
    const size_t size = bytes.size();
    const FileOp::WriteMode mode{.then_sync = true, .syncs_only_itself = true};
    CO_TRY(const size_t written, co_await file.write(position, std::move(bytes), mode));
    EXPECT_EQ(written, size);
    co_return Status();
}

/// More at once than the ring has entries.
Task<int> writes_at_once(Ports ports, std::string path) {
    const OpenOptions options{
        .write = true, .create = true, .direct = true, .lane = IoLane::journal};
    const auto file = (co_await ports.files.open(path, options)).value();
    // The ring takes only writes within the file.
    const auto allocated = co_await file->allocate(0, 150UZ * 60 * kDirectAlignment);
    EXPECT_TRUE(allocated);
    Chain all;
    std::vector<Task<Status>> writes;
    for (uint32_t seed = 1; seed <= 150; ++seed) {
        const Chain bytes = scattered_blocks(seed);
        writes.push_back(write_synced(*file, all.size(), bytes));
        all.append(bytes);
    }
    auto writing = when_all(ports.runtime, std::move(writes));
    const std::vector<Status> results = co_await std::move(writing);
    for (const Status& written : results) EXPECT_TRUE(written);
    const BlockRef into = make_block(all.size(), kDirectAlignment);
    const size_t got = (co_await file->read(0, all.size(), into)).value();
    EXPECT_TRUE(Chain(Buffer{into, 0, got}) == all);
    co_return 0;
}

TEST(DirectIo, SyncedWritesArriveWithAndWithoutIoUring) {
    for (const bool uses_io_uring : {true, false}) {
        const TemporaryDirectory directory;
        Backend backend({.files = {.uses_io_uring = uses_io_uring}});
        EXPECT_EQ(backend.run(writes_at_once(backend.ports(ShardIndex{0}), directory.file("log"))),
                  0);
    }
}

Task<int> sends_from_file(Ports ports, std::string path) {
    const Buffer content = pattern(3'000'000, 7);
    auto file = (co_await ports.files.open(path, {.write = true, .create = true})).value();
    const auto written = co_await file->write(0, content);
    EXPECT_TRUE(written);
    Pair pair = co_await connected(ports);
    for (const size_t size : {size_t{70'000}, size_t{2'900'000}}) {
        Chain sent(pattern(100, 1));
        Chain expected = sent;
        sent.append(file->map_cached(5001, size + 7).value().slice(7, size));
        expected.append(content.slice(5008, size));
        sent.append(pattern(50, 2));
        expected.append(pattern(50, 2));
        Status wrote = fail(ErrorCode::none);
        ports.runtime.spawn(write_all(*pair.server, std::move(sent), wrote));
        const auto received = co_await read_exactly(*pair.client, expected.size());
        EXPECT_TRUE(received.value() == expected.flatten());
        while (!wrote) co_await ports.runtime.yield();
    }
    const Buffer truncated = file->map_cached(0, 70'000).value();
    const auto cut = co_await file->truncate(1000);
    EXPECT_TRUE(cut);
    file.reset();
    const Status failed = co_await pair.server->write(truncated);
    EXPECT_FALSE(failed);
    co_return 0;
}

TEST(DirectIo, AMappedRangeIsSentFromThePageCacheAndATruncatedOneFailsTheWrite) {
    const TemporaryDirectory directory("/var/tmp");
    Process process;
    process.run(sends_from_file(process.on(0), directory.file("log")));
}

/// The truncation goes through another descriptor, as after the file was closed and opened again.
Task<int> overwrites_mapped(Ports ports, std::string path) {
    const Buffer content = pattern(20'000, 7);
    auto file = (co_await ports.files.open(path, {.write = true, .create = true})).value();
    (void)co_await file->write(0, content);
    Pair pair = co_await connected(ports);
    const Buffer unsent = file->map_cached(0, content.size()).value();
    const Status in_socket =
        co_await pair.server->write(file->map_cached(0, content.size()).value());
    EXPECT_TRUE(in_socket);
    file = (co_await ports.files.open(path, {.write = true})).value();
    const auto cut = co_await file->truncate_mapped(5000);
    EXPECT_TRUE(cut);
    (void)co_await file->write(5000, pattern(30'000, 8));
    const auto received = co_await read_exactly(*pair.client, content.size());
    EXPECT_TRUE(received.value() == content);
    const Status copied = co_await pair.server->write(unsent);
    EXPECT_TRUE(copied);
    const auto from_copy = co_await read_exactly(*pair.client, content.size());
    EXPECT_TRUE(from_copy.value() == content);
    const BlockRef kept = make_block(5000);
    (void)co_await file->read(0, 5000, kept);
    EXPECT_TRUE(Buffer(kept, 0, 5000) == content.slice(0, 5000));
    co_return 0;
}

TEST(DirectIo, APeerNeverGetsWhatWasWrittenOverAMappedRange) {
    const TemporaryDirectory directory("/var/tmp");
    Process process;
    process.run(overwrites_mapped(process.on(0), directory.file("log")));
}

Task<int> keeps_what_a_socket_has_taken(Ports ports, std::string path) {
    const Buffer content = pattern(20'000, 7);
    const auto file = (co_await ports.files.open(path, {.write = true, .create = true})).value();
    (void)co_await file->write(0, content);
    const auto mapped = file->map_cached(0, content.size());
    Pair pair = co_await connected(ports);
    const Status in_socket = co_await pair.server->write(mapped.value_or(content));
    EXPECT_TRUE(in_socket);
    const auto cut = co_await file->truncate_mapped(5000);
    EXPECT_TRUE(cut);
    const auto received = co_await read_exactly(*pair.client, content.size());
    EXPECT_TRUE(received.value() == content);
    co_return 0;
}

TEST(PosixFile, MapsARangeOnlyWhereATruncationCannotChangeIt) {
    const TemporaryDirectory directory("/var/tmp");
    Process process;
    process.run(keeps_what_a_socket_has_taken(process.on(0), directory.file("log")));
}

Task<int> removes_mapped(Ports ports, std::string path) {
    const auto& stats = dynamic_cast<const SendfileStats&>(ports.files);
    const Buffer content = pattern(300'000, 7);
    Pair pair = co_await connected(ports);
    for (const bool is_replaced : {false, true}) {
        const uint64_t copied_before = stats.sendfile_usage().copied_bytes;
        (void)co_await ports.files.put(path, content);
        (void)co_await ports.files.put(path + ".swap", pattern(100, 8));
        const auto file = (co_await ports.files.open(path, {.write = true})).value();
        const Buffer begun = file->map_cached(0, content.size()).value();
        const Buffer overlapping = file->map_cached(65'536, 200'000).value();
        const Status in_socket = co_await pair.server->write(begun.slice(0, 10'000));
        EXPECT_TRUE(in_socket);
        auto removing =
            is_replaced ? ports.files.rename(path + ".swap", path) : ports.files.unlink(path);
        const Status removed = co_await std::move(removing);
        EXPECT_TRUE(removed);
        EXPECT_EQ(stats.sendfile_usage().open_files, 0U);
        // Of the second range, only the end is no piece of the first.
        EXPECT_EQ(stats.sendfile_usage().copied_bytes - copied_before,
                  290'000U + (265'536 - 262'144));
        EXPECT_FALSE(file->map_cached(0, content.size())) << "nothing would copy it";
        Chain rest(begun.slice(10'000, 290'000));
        rest.append(overlapping);
        Chain expected(content);
        expected.append(content.slice(65'536, 200'000));
        Status wrote = fail(ErrorCode::none);
        ports.runtime.spawn(write_all(*pair.server, std::move(rest), wrote));
        const auto received = co_await read_exactly(*pair.client, expected.size());
        EXPECT_TRUE(received.value() == expected.flatten());
        while (!wrote) co_await ports.runtime.yield();
    }
    co_return 0;
}

TEST(DirectIo, AFileThatLosesItsNameIsClosedAndWhatIsUnsentIsCopied) {
    const TemporaryDirectory directory("/var/tmp");
    Process process;
    process.run(removes_mapped(process.on(0), directory.file("log")));
}

struct ClosesOnShortage final : ShortageObserver {
    void on_shortage() override { file.reset(); }
    std::unique_ptr<File> file;
};

Task<int> exhausts_budgets(Ports ports, std::string path) {
    const OpenOptions options{.write = true, .create = true};
    ClosesOnShortage first;
    ports.files.observe(first);
    first.file = (co_await ports.files.open(path + "1", options)).value();
    (void)co_await first.file->write(0, pattern(100, 1));
    Buffer mapped = first.file->map_cached(0, 100).value();
    const auto second = (co_await ports.files.open(path + "2", options)).value();
    EXPECT_EQ(first.file, nullptr);
    (void)co_await second->write(0, pattern(100, 1));
    EXPECT_FALSE(second->map_cached(0, 100));
    mapped = Buffer();
    // An I/O thread closes the descriptor.
    while (!second->map_cached(0, 100)) co_await ports.runtime.yield();
    co_return 0;
}

TEST(DirectIo, FilesAndMappedFilesStayWithinTheirBudgetsOfDescriptors) {
    const TemporaryDirectory directory("/var/tmp");
    Backend backend({.files = {.max_open_files = 1, .max_mapped_files = 1}});
    EXPECT_EQ(backend.run(exhausts_budgets(backend.ports(ShardIndex{0}), directory.file("f"))), 0);
}

Task<int> extends_without_fdatasync(Ports ports, std::string path) {
    const OpenOptions options{
        .write = true, .create = true, .direct = true, .lane = IoLane::journal};
    const auto file = (co_await ports.files.open(path, options)).value();
    const Status written = co_await write_synced(*file, 0, scattered_blocks(1));
    EXPECT_EQ(written ? ErrorCode::none : written.error().code, ErrorCode::io_error);
    co_return 0;
}

/// Runs `test` on a thread where the system call `number` fails with EIO, as it does on the threads that it starts.
void with_failing_call(uint32_t number, Task<int> (*test)(Ports, std::string)) {
    const TemporaryDirectory directory("/var/tmp");
    std::thread([&] {
        std::array<sock_filter, 4> code = {{
            BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
            BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 1),
            BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EIO),
            BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        }};
        const sock_fprog program{code.size(), code.data()};
        ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        if (::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) GTEST_SKIP();
        Process process;
        process.run(test(process.on(0), directory.file("log")));
    }).join();
}

TEST(DirectIo, ASyncedWriteThatExtendsItsFileDependsOnFdatasync) {
    with_failing_call(SYS_fdatasync, extends_without_fdatasync);
}

Task<int> loses_a_write_back(Ports ports, std::string path) {
    const auto file = (co_await ports.files.open(path, {.write = true, .create = true})).value();
    const auto unpaced = co_await file->write(0, pattern(kPacedWriteBytes, 1));
    EXPECT_TRUE(unpaced) << "the device has no commits";
    const auto committed =
        co_await file->write(0, pattern(1, 1), {.then_sync = true, .syncs_only_itself = true});
    EXPECT_TRUE(committed);
    const auto paced = co_await file->write(0, pattern(kPacedWriteBytes, 1));
    EXPECT_EQ(paced ? ErrorCode::none : paced.error().code, ErrorCode::io_error);
    const auto synced = co_await file->sync();
    EXPECT_FALSE(synced) << "the kernel tells a descriptor only once";
    co_return 0;
}

TEST(WriteBack, AFailureThatAWriteHasSeenAlsoFailsTheNextSync) {
    const int folder = ::open("/var/tmp", O_PATH | O_CLOEXEC);
    const bool is_overlay = file_system_traits(folder).is_overlay;
    ::close(folder);
    if (is_overlay) GTEST_SKIP() << "overlayfs is paced with fdatasync";
    with_failing_call(SYS_sync_file_range, loses_a_write_back);
}

/// The bytes and the end of the stream arrive with one edge.
Task<int> reads_to_the_end(Ports ports) {
    Pair pair = co_await connected(ports);
    const Status written = co_await pair.client->write(pattern(10, 1));
    EXPECT_TRUE(written);
    pair.client->close();
    const auto bytes = co_await pair.server->read();
    EXPECT_EQ(bytes.value().size(), 10U);
    const auto end = co_await pair.server->read();
    EXPECT_EQ(end.error().code, ErrorCode::end_of_stream);
    co_return 0;
}

TEST(Reactor, TheEndOfAStreamIsSeenAfterAShortRead) {
    Process process;
    process.run(reads_to_the_end(process.on(0)));
}

}  // namespace

}  // namespace ottla::io::test
