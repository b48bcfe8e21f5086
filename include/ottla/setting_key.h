// SPDX-License-Identifier: Apache-2.0
// Typed keys of broker settings. The compiler checks a key's spelling and that it is read as what it is:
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

}  // namespace ottla
