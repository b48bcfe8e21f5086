// SPDX-License-Identifier: Apache-2.0
// The settings of all sources as text, before they are validated: for each key the value that wins
// and where it came from. pure
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/properties.h"
#include "config/key_sources.h"
#include "ottla/settings.h"

namespace ottla::app {

struct Entry {
    std::string key;
    std::string value;
    Settings::Source source;
    /// For messages: a file's name, "environment", a variable's name or "--override".
    std::string from;
    /// Null unless the value was taken from files.
    broker::ProvidedValuePtr provided{};
};

using ComputeValue = std::function<Result<std::string>(const broker::KeyFiles& contents)>;
broker::ProvidedValuePtr provided_value(std::vector<std::string> files, ComputeValue compute);

class Entries {
public:
    /// Replaces the entries with these keys, in place.
    void add(const KeyValues& values, Settings::Source source, std::string_view from);
    /// Changes the value of an entry, or adds one as if the environment had it.
    void set(std::string_view key, std::string value);
    /// The same, unless the key has a value that is not blank.
    void set_default(std::string_view key, std::string value);
    /// Records that the value of an existing entry is the text of a file, without its last line ends.
    void follow_file(std::string_view key, const std::string& path);
    void erase(std::string_view key);

    [[nodiscard]] const Entry* find(std::string_view key) const;
    /// Trimmed; empty without an entry.
    [[nodiscard]] std::string text(std::string_view key) const;
    [[nodiscard]] bool has(std::string_view key) const { return !text(key).empty(); }
    /// "KAFKA_NUM_PARTITIONS=3" or "num.partitions=3 (server.properties)". The key must exist.
    [[nodiscard]] std::string describe(std::string_view key) const;

    std::vector<Entry> all;
};

}  // namespace ottla::app
