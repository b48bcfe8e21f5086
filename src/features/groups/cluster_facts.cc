// SPDX-License-Identifier: Apache-2.0
#include "features/groups/cluster_facts.h"

#include <xxhash.h>

#include <algorithm>
#include <charconv>

#include "coordinator/java_string.h"
#include "coordinator/machine.h"
#include "coordinator/topic_pattern.h"

namespace ottla::coordinator {

namespace {

/// Clients choose expressions: when more names than these are kept for them, all are matched anew.
constexpr size_t kMaxMatched = 2'000;

/// Outdated hashes are recognised when they are used. Pruning only frees their memory.
constexpr uint64_t kVersionsPerPruning = 256;

/// Kafka hashes topics with XXH3 over little-endian numbers; a string is its UTF-16 units and their count.
class HashInput {
public:
    void byte(uint8_t value) { bytes_ += static_cast<char>(value); }
    void int32(int32_t value) { number(static_cast<uint32_t>(value)); }
    void int64(uint64_t value) { number(value); }
    void string(std::string_view text) {
        const std::u16string units = to_utf16(text);
        for (const char16_t unit : units) number(static_cast<uint16_t>(unit));
        int32(static_cast<int32_t>(units.size()));
    }
    [[nodiscard]] int64_t hash() const {
        return static_cast<int64_t>(XXH3_64bits(bytes_.data(), bytes_.size()));
    }

private:
    template <class Unsigned>
    void number(Unsigned value) {
        for (size_t i = 0; i < sizeof(Unsigned); ++i) {
            bytes_ += static_cast<char>(static_cast<uint64_t>(value) >> (8 * i) & 0xFF);
        }
    }
    std::string bytes_;
};

uint64_t half_of(const Uuid& id, size_t from) {
    uint64_t half = 0;
    for (size_t i = from; i < from + 8; ++i) half = half << 8 | id.bytes[i];
    return half;
}

}  // namespace

void ClusterFacts::see(const metadata::MetadataImage& image) {
    const bool is_same = image.topics.is_same(image_.topics) && image.acls.is_same(image_.acls);
    image_ = image;
    if (is_same) return;
    ++topics_version_;
    last_change_ = last_offset();
    if (topics_version_ % kVersionsPerPruning != 0) return;
    std::erase_if(hashes_, [this](const auto& entry) {
        return image_.topic(entry.first) != entry.second.topic;
    });
}

void ClusterFacts::remove_hidden(const Asker& who, std::set<std::string>& topics) const {
    if (access_ == nullptr) return;
    std::erase_if(topics,
                  [&](const std::string& topic) { return !access_->may_describe(who, topic); });
}

int64_t ClusterFacts::hash_of_topic(const metadata::Topic& topic) const {
    HashInput input;
    input.byte(0);
    input.int64(half_of(topic.id, 0));
    input.int64(half_of(topic.id, 8));
    input.string(topic.name);
    input.int32(static_cast<int32_t>(topic.partitions.size()));
    for (const auto& [index, partition] : topic.partitions) {
        input.int32(index.value());
        std::vector<std::string> racks;
        for (const BrokerId replica : partition->replicas) {
            const metadata::Broker* broker = image_.broker(replica);
            if (broker != nullptr && broker->rack) racks.push_back(*broker->rack);
        }
        std::ranges::sort(racks);
        for (const std::string& rack : racks) {
            input.int32(static_cast<int32_t>(utf16_length(rack)));
            input.string(rack);
        }
    }
    return input.hash();
}

int64_t ClusterFacts::hash_of(const std::set<std::string>& topics) {
    HashInput input;
    bool is_empty = true;
    for (const std::string& name : topics) {
        const metadata::TopicPtr topic = image_.topic(name);
        if (!topic) continue;
        TopicHash& known = hashes_[name];
        if (known.topic != topic) known = {topic, hash_of_topic(*topic)};
        input.int64(static_cast<uint64_t>(known.hash));
        is_empty = false;
    }
    return is_empty ? 0 : input.hash();
}

Result<std::set<std::string>> ClusterFacts::matching(const std::string& expression) {
    const auto known = matches_.find(expression);
    if (known != matches_.end() && known->second.version == topics_version_) {
        return known->second.topics;
    }
    TRY(const TopicPattern pattern, TopicPattern::parse(expression));
    Matches matches{topics_version_, {}};
    for (const auto& [name, topic] : image_.topics) {
        if (pattern.matches(name)) matches.topics.insert(name);
    }
    if (matched_ + matches.topics.size() > kMaxMatched) {
        matches_.clear();
        matched_ = 0;
    }
    matched_ += matches.topics.size() + 1;
    return matches_.insert_or_assign(expression, std::move(matches)).first->second.topics;
}

int64_t ClusterFacts::group_time(std::string_view group,
                                 GroupNumberKey setting,
                                 const GroupTime& time) const {
    const std::string* text = group_setting(group, setting);
    if (text == nullptr) return time.ms;
    int64_t value = 0;
    const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
    if (error != std::errc() || end != text->data() + text->size()) return time.ms;
    return std::clamp(value, time.least, std::max(time.least, time.most));
}

}  // namespace ottla::coordinator
