// SPDX-License-Identifier: Apache-2.0
// Repeats: how often one request has named the same thing. Apache Kafka answers each mention, and for
// a few so do we. The others are left out of the answer: a mention takes a few bytes and its answer
// may take megabytes, so a small request could ask for more memory than there is.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace ottla::server {

inline constexpr size_t kMostMentions = 4;

template <class Key>
class Repeats {
public:
    /// Counts one more mention.
    [[nodiscard]] bool is_too_often(const Key& key) { return ++mentions_[key] > kMostMentions; }
    /// Counts all of them, and takes out those that are too many.
    void thin_out(std::vector<Key>& keys) {
        std::vector<Key> kept;
        for (Key& key : keys) {
            if (!is_too_often(key)) kept.push_back(std::move(key));
        }
        keys = std::move(kept);
    }

private:
    std::map<Key, size_t> mentions_;
};

/// Of topics with `name` and `partition_indexes`; a topic may stand there several times, too.
template <class Topic>
void thin_out_partitions(std::vector<Topic>& topics) {
    std::map<std::string, Repeats<int32_t>> by_name;
    for (Topic& topic : topics) by_name[topic.name].thin_out(topic.partition_indexes);
}

}  // namespace ottla::server
