// SPDX-License-Identifier: Apache-2.0
// Names of subjects and contexts. `:.c:name` is a subject of the context `.c`; a subject of the default context has no
// prefix. Without the name, it stands for the whole context, so the empty subject is the default context.
// pure
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace ottla::registry {

inline constexpr std::string_view kDefaultContext = ".";
/// Its config and mode apply to all contexts.
inline constexpr std::string_view kGlobalScope = ":.__GLOBAL:";

inline std::string_view context_of(std::string_view subject) {
    return subject.starts_with(":.") ? subject.substr(1, subject.find(':', 1) - 1)
                                     : kDefaultContext;
}

inline std::string_view unqualified(std::string_view subject) {
    if (!subject.starts_with(":.")) return subject;
    return subject.substr(std::min(context_of(subject).size() + 2, subject.size()));
}

/// The stored form of `subject`, which is in `context` unless it names its own.
inline std::string qualified(std::string_view context, std::string_view subject) {
    if (subject.starts_with(":.")) context = context_of(subject);
    if (context == kDefaultContext) return std::string(unqualified(subject));
    return std::string(":").append(context).append(":").append(unqualified(subject));
}

}  // namespace ottla::registry
