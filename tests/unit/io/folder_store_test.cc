// SPDX-License-Identifier: Apache-2.0
#include "io/folder_store.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>

#include "tests/unit/io/with_backend.h"

namespace ottla::io {
namespace {

class FolderStoreTest : public testing::Test {
public:
    Task<int> keeps_the_contract() {
        for (const char* const key : {"a/1/x", "a/2/y", "ab/z"}) {
            const Status put = co_await store->put_bytes(key, Buffer::copy_of("hello"), kNever);
            EXPECT_TRUE(put);
        }
        auto got = co_await store->get("/p/q-a/1/x", {3, 100}, kNever);
        EXPECT_EQ(got.value().text(), "lo");
        got = co_await store->get("a/1/x", {9, 1}, kNever);
        EXPECT_TRUE(got.value().empty());
        auto page = co_await store->list("a/", "a/1/x", kNever);
        EXPECT_EQ(page.value().objects.size(), 1U);
        EXPECT_EQ(page.value().objects.at(0).key, "a/2/y");
        const std::vector<std::string> keys{"a/1/x", "a/2/y", "missing"};
        const Status removed = co_await store->remove(keys, kNever);
        EXPECT_TRUE(removed);
        EXPECT_FALSE(std::filesystem::exists(root.file("p/q-a")));
        got = co_await store->get("a/1/x", {0, 1}, kNever);
        EXPECT_EQ(got.error().code, ErrorCode::not_found);
        got = co_await store->get("ab/../q-ab/z", {0, 1}, kNever);
        EXPECT_EQ(got.error().code, ErrorCode::io_error);
        co_return 0;
    }

    Task<int> notices_a_lost_mount() {
        Status put = co_await store->put_bytes(".ottla/x", Buffer(), kNever);
        EXPECT_TRUE(put);
        std::filesystem::remove_all(root.file("p"));
        put = co_await store->put_bytes("x", Buffer(), kNever);
        EXPECT_EQ(put.error().code, ErrorCode::invalid_config);
        const auto got = co_await store->get(".ottla/x", {0, 1}, kNever);
        EXPECT_EQ(got.error().code, ErrorCode::invalid_config);
        EXPECT_TRUE(std::filesystem::is_empty(root.path()));
        co_return 0;
    }

    Task<int> gives_up_on_a_hung_file() {
        const Instant soon = process.on(0).runtime.now() + std::chrono::milliseconds(20);
        auto got = co_await store->get("/hung", {0, 1}, soon);
        EXPECT_EQ(got.error().code, ErrorCode::request_timed_out);
        store->close();
        got = co_await store->get("/hung", {0, 1}, kNever);
        EXPECT_EQ(got.error().code, ErrorCode::cancelled);
        co_return 0;
    }

    test::TemporaryDirectory root;
    test::Process process;
    std::unique_ptr<ObjectStore> store = std::move(
        make_folder_stores(process.backend.data_shard_homes(), root.path(), "p/q-").front());
};

TEST_F(FolderStoreTest, PutsGetsListsAndRemoves) { process.run(keeps_the_contract()); }

TEST_F(FolderStoreTest, AnEmptiedMountPointIsAnOutage) { process.run(notices_a_lost_mount()); }

TEST_F(FolderStoreTest, AHungCallDelaysNeitherItsCallerNorTheDestructor) {
    ASSERT_EQ(::mkfifo(root.file("hung").c_str(), 0600), 0);
    process.run(gives_up_on_a_hung_file());
    store.reset();
    const std::fstream release(root.file("hung"));
}

}  // namespace
}  // namespace ottla::io
