// SPDX-License-Identifier: Apache-2.0
#include "security/plain.h"

#include <gtest/gtest.h>

namespace ottla::security {
namespace {

using namespace std::string_literals;

TEST(Plain, TheRightPasswordIsTheWayIn) {
    const PlainUsers users = {{"alice", "secret"}, {"nobody", ""}};
    const auto enter = [&users](const std::string& token) {
        PlainServer server(users);
        const auto answer = server.step(token);
        return answer && server.is_done() ? server.user() : "";
    };
    PlainClient client("alice", "secret");
    EXPECT_EQ(enter(*client.step("")), "alice");
    EXPECT_TRUE(client.step(""));
    EXPECT_TRUE(client.is_done());
    EXPECT_EQ(enter("alice\0alice\0secret"s), "alice");
    for (const std::string& wrong :
         {"\0alice\0Secret"s, "\0alice\0"s, "\0bob\0secret"s, "\0nobody\0"s, "root\0alice\0secret"s,
          "alice secret"s, ""s, "\0alice"s}) {
        EXPECT_EQ(enter(wrong), "");
    }
}

TEST(Plain, ADirectoryIsAskedOnlyAboutOneSpellingOfOtherUsers) {
    const auto asked = [](const std::string& user, const std::string& password) {
        const auto given =
            directory_credentials('\0' + user + '\0' + password, {{"admin", "local"}});
        return given ? given->user : "(nobody)";
    };
    EXPECT_EQ(asked("Dora@Example.com", "p"), "dora@example.com");
    for (const char* const user : {"admin", "ADMIN", " dora", "dora\t", "\xef\xbd\x84ora", ""}) {
        EXPECT_EQ(asked(user, "p"), "(nobody)") << user;
    }
    EXPECT_EQ(asked("dora", ""), "(nobody)");
    EXPECT_EQ(asked("dora", std::string("\0p", 2)), "(nobody)");
    EXPECT_EQ(asked("dora", std::string(256, 'p')), "(nobody)");
}

}  // namespace
}  // namespace ottla::security
