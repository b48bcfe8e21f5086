// SPDX-License-Identifier: Apache-2.0
// The records of `_schemas`, in the format of Confluent's registry (docs/FORMATS.md). Compaction compares the bytes of
// keys, so we write exactly Confluent's. Reading also accepts what Karapace and Redpanda write.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "features/registry/state/state.h"

namespace ottla::registry {

struct TopicRecord {
    std::string key;
    std::optional<std::string> value;

    [[nodiscard]] size_t size() const { return key.size() + (value ? value->size() : 0); }
};

struct StoredRecord {
    std::string_view key;
    std::optional<std::string_view> value;
    Offset offset = kNoOffset;
    WallTime timestamp{};
};

/// False if the record was skipped: it is malformed, of an unknown type, or has lost a race between two writers.
bool replay(State& state, const StoredRecord& record);

/// Most records are a version under Confluent's key, and their replay is State::put of this. It needs no state, so several
/// threads can share the work. Nothing for any other record.
std::optional<Version> read_plain_version(const StoredRecord& record);

/// A record that changes nothing.
TopicRecord noop_record();

/// The records of one change to a state. Each prefix of them leaves a valid state.
class Change {
public:
    explicit Change(const State& state) : state_(state) {}

    void put(const Version& version);
    /// Deletes it permanently. Its id is never assigned again, even after compaction.
    void erase(const Version& version);
    /// Soft-deletes all versions up to that one.
    void delete_up_to(const Version& version);
    void put_options(OptionKind kind, const std::string& scope, const Options& options);
    void erase_options(OptionKind kind, const std::string& scope);
    void erase_context(std::string_view context);
    /// No id up to this one is assigned any more.
    void raise_max_id(std::string_view context, int32_t id);

    [[nodiscard]] std::vector<TopicRecord>& records() { return records_; }

private:
    void add_tombstones(std::string key);

    const State& state_;
    std::vector<TopicRecord> records_;
    bool has_max_id_ = false;
};

}  // namespace ottla::registry
