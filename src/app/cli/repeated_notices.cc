// SPDX-License-Identifier: Apache-2.0
#include "app/cli/repeated_notices.h"

#include <fmt/format.h>

#include <utility>

#include "app/cli/cli.h"

namespace ottla::app {
namespace {

constexpr int64_t kNoticesPerCause = 10;
/// Further causes are counted together.
constexpr size_t kMaxCauses = 10;

}  // namespace

void RepeatedNotices::add(std::string_view where, std::string_view why) {
    std::string key(why);
    std::erase_if(key, [](char c) { return c >= '0' && c <= '9'; });
    if (causes_.size() >= kMaxCauses && !causes_.contains(key)) key.clear();
    Cause& cause = causes_[key];
    cause.last = fmt::format("{}: {}", where, why);
    if (++cause.count <= kNoticesPerCause) notice(cause.last);
}

void RepeatedNotices::flush() {
    for (const auto& [key, cause] : std::exchange(causes_, {})) {
        if (cause.count <= kNoticesPerCause) continue;
        notice(fmt::format("{} more with {}, up to {}", cause.count - kNoticesPerCause,
                           key.empty() ? "other causes" : "the same cause", cause.last));
    }
}

}  // namespace ottla::app
