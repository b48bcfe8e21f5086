// SPDX-License-Identifier: Apache-2.0
// Typed keys of settings. The compiler checks a key's spelling and that it is read as what it is:
// `settings.number(setting::kFetchMaxBytes)`. The keys are in src/base/settings, by subject.
// pure
#pragma once

#include <string_view>

namespace ottla {

/// Any setting can be read as text. Also made from a name that is only known at run time, such as a
/// setting of one listener.
struct TextKey {
    constexpr explicit TextKey(std::string_view key) : name(key) {}
    constexpr operator std::string_view() const { return name; }

    std::string_view name;
};

struct NumberKey : TextKey {
    using TextKey::TextKey;
};
struct FlagKey : TextKey {
    using TextKey::TextKey;
};
struct ListKey : TextKey {
    using TextKey::TextKey;
};

/// A topic setting. It is a separate type, because some have the name of a broker setting.
struct TopicTextKey {
    constexpr explicit TopicTextKey(std::string_view key) : name(key) {}
    constexpr operator std::string_view() const { return name; }

    std::string_view name;
};
struct TopicNumberKey : TopicTextKey {
    using TopicTextKey::TopicTextKey;
};
struct TopicFlagKey : TopicTextKey {
    using TopicTextKey::TopicTextKey;
};

/// A group setting.
struct GroupTextKey {
    constexpr explicit GroupTextKey(std::string_view key) : name(key) {}
    constexpr operator std::string_view() const { return name; }

    std::string_view name;
};
struct GroupNumberKey : GroupTextKey {
    using GroupTextKey::GroupTextKey;
};
struct GroupFlagKey : GroupTextKey {
    using GroupTextKey::GroupTextKey;
};

}  // namespace ottla
