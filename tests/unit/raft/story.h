// SPDX-License-Identifier: Apache-2.0
// Stories: files of paragraphs, each a command, a line of dashes and what is said to it. Lines that begin with # are
// for the reader.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

namespace ottla::raft::test {

struct Command {
    std::string name;
    std::vector<std::string> words;
    std::map<std::string, std::string> options;

    explicit Command(const std::string& line) {
        std::istringstream in(line);
        in >> name;
        for (std::string word; in >> word;) {
            const size_t equals = word.find('=');
            if (equals == std::string::npos) {
                words.push_back(word);
            } else {
                options[word.substr(0, equals)] = word.substr(equals + 1);
            }
        }
    }
    [[nodiscard]] int number(const std::string& option, int otherwise) const {
        const auto found = options.find(option);
        return found == options.end() ? otherwise : std::stoi(found->second);
    }
    [[nodiscard]] bool has(const std::string& word) const {
        return std::ranges::find(words, word) != words.end();
    }
    /// The first word as a number.
    [[nodiscard]] int32_t id() const { return std::stoi(words.at(0)); }
};

/// "1,2,3"
inline std::vector<int32_t> numbers_of(const std::string& list) {
    std::vector<int32_t> numbers;
    std::istringstream in(list);
    for (std::string one; std::getline(in, one, ',');) numbers.push_back(std::stoi(one));
    return numbers;
}

/// Compares what `story.run(command)` says with the file. With OTTLA_RETELL in the environment the file is written anew
/// instead: read the difference before you believe it.
template <class Story>
void tell(const std::string& path, Story& story) {
    std::ifstream file(path);
    ASSERT_TRUE(file.is_open()) << path;
    std::string retold;
    size_t commands = 0;
    for (std::string line; std::getline(file, line);) {
        retold += line + "\n";
        if (line.empty() || line.starts_with('#')) continue;
        const Command command(line);
        std::string dashes;
        std::getline(file, dashes);
        ASSERT_EQ(dashes, "----") << "behind: " << line;
        std::string expected;
        for (std::string said; std::getline(file, said) && !said.empty();) expected += said + "\n";
        const std::string said = story.run(command);
        retold += "----\n" + said + "\n";
        if (std::getenv("OTTLA_RETELL") == nullptr) EXPECT_EQ(said, expected) << "command: " << line;
        ++commands;
    }
    EXPECT_GT(commands, 0U);
    if (std::getenv("OTTLA_RETELL") == nullptr) return;
    while (retold.ends_with("\n\n")) retold.pop_back();
    std::ofstream(path) << retold;
}

inline std::vector<std::string> stories_in(const std::string& folder) {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
        if (entry.is_regular_file()) names.push_back(entry.path().filename().string());
    }
    std::ranges::sort(names);
    return names;
}

inline std::string story_name(const testing::TestParamInfo<std::string>& story) {
    std::string name = story.param.substr(0, story.param.find('.'));
    std::ranges::replace(name, '-', '_');
    return name;
}

}  // namespace ottla::raft::test
