// SPDX-License-Identifier: Apache-2.0
// Uses the templates that most units need, so that the precompiled header holds their instantiations
// (-fpch-instantiate-templates) and no unit repeats that work. Nothing here is ever called or emitted.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "ottla/buffer.h"
#include "ottla/ports.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"

// Compiled once, in fmt_format_to.cc. With fmt 9, each caller of format_to would compile it.
#if FMT_VERSION / 10000 == 9 && !defined(FMT_HEADER_ONLY)
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&,
                                                   fmt::string_view,
                                                   fmt::format_args,
                                                   fmt::detail::locale_ref);
#endif

#include "unchecked_format.h"

namespace ottla::precompiled {

template <class T>
void use_value(T& value) {
    T copy = value;
    T moved = std::move(copy);
    value = moved;
    value = std::move(moved);
}

template <class T>
Task<Result<T>> use_wrappers(T value) {
    std::optional<T> maybe = value;
    maybe = value;
    maybe = std::nullopt;
    use_value(maybe);
    if (!maybe) co_return fail(ErrorCode::none);
    Result<T> result = *maybe;
    use_value(result);
    CO_TRY(T inner, co_await use_wrappers(*result));
    co_return inner;
}

template <class T>
void use_vector(const T& value) {
    std::vector<T> list{value};
    list.reserve(1);
    list.resize(1);
    list.push_back(value);
    list.push_back(T(value));
    list.insert(list.end(), list.begin(), list.end());
    std::erase(list, value);
    use_value(list);
    const std::vector<T>& fixed = list;
    if (std::ranges::find(fixed, value) == fixed.end() || fixed == std::vector<T>()) list.clear();
    for (const T& item : std::span<const T>(fixed)) list.back() = item;
    (void)use_wrappers(value);
}

template <class T>
void use_key(const T& value) {
    use_vector(value);
    std::set<T> keys{value};
    if (keys.contains(value)) keys.erase(value);
    keys.insert(value);
    keys.insert(T(value));
    use_value(keys);
    std::vector<T> list(keys.begin(), keys.end());
    std::ranges::sort(list);
    std::optional<std::vector<T>> maybe = list;
    use_value(maybe);
}

template <class Map>
void use_map(Map map, const std::string& text) {
    map[text] = text;
    map.emplace(text, text);
    if (map.find(text) != map.end()) map.erase(text);
    use_value(map);
}

template <class... Types>
void use_scalars() {
    ((void)use_wrappers(Types()), ...);
}

inline Task<Status> use_all(std::string text, std::string_view view) {
    use_key(text);
    use_key(int32_t{});
    use_key(uint64_t{});
    use_key(BrokerId{});
    use_key(Uuid{});
    use_vector(view);
    use_vector(Offset{});
    use_vector(Buffer{});
    use_vector(ErrorCode{});
    use_vector(int64_t{});
    use_map(std::map<std::string, std::string>(), text);
    use_map(std::map<std::string, std::string, std::less<>>(), text);
    use_scalars<bool, int16_t, uint32_t, double, Duration, Instant, WallTime, LeaderEpoch, Error>();
    text = fmt::format("{} {} {} {} {} {} {} {}", text, view, "", int16_t{}, int32_t{}, int64_t{},
                       uint32_t{}, uint64_t{});
    text = "" + fmt::format("{}", fmt::join(std::vector{text}, "")) + text + std::string(view) + "";
    if (text.empty()) co_return fail(ErrorCode::none);
    Status status = co_await use_all(text, view);
    use_value(status);
    CO_TRY_STATUS(status);
    co_return Status();
}

}  // namespace ottla::precompiled
