// SPDX-License-Identifier: Apache-2.0
// Files that tell a story: each paragraph is a command, a line of dashes and what happened; lines that
// begin with # are for the reader. A story that ends otherwise is written down as it went, in the folder
// for temporary files: read the difference, and copy it if it is what should happen.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace ottla::test {

/// `run` says what a command did, line by line.
template <class Run>
void run_story(const std::string& folder, const std::string& name, Run run) {
    std::ifstream file(folder + "/" + name);
    ASSERT_TRUE(file.is_open());
    std::string text;
    size_t commands = 0;
    for (std::string line; std::getline(file, line);) {
        text += line + "\n";
        if (line.empty() || line.starts_with('#')) continue;
        std::string dashes;
        std::getline(file, dashes);
        ASSERT_EQ(dashes, "----") << "behind: " << line;
        std::string expected;
        for (std::string said; std::getline(file, said) && !said.empty();) expected += said + "\n";
        const std::string happened = run(line);
        text += "----\n" + happened + "\n";
        EXPECT_EQ(happened, expected) << "command: " << line;
        ++commands;
    }
    EXPECT_GT(commands, 0U);
    if (!testing::Test::HasFailure()) return;
    text.pop_back();
    std::ofstream(testing::TempDir() + "/" + name) << text;
}

inline std::vector<std::string> stories_in(const std::string& folder) {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
        names.push_back(entry.path().filename().string());
    }
    std::ranges::sort(names);
    return names;
}

inline std::string story_name(const testing::TestParamInfo<std::string>& story) {
    std::string name = story.param.substr(0, story.param.find('.'));
    std::ranges::replace(name, '-', '_');
    return name;
}

}  // namespace ottla::test
