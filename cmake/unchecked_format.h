// SPDX-License-Identifier: Apache-2.0
// For builds that do not check format strings: forms of fmt::format and fmt::join that give the same
// text as those of fmt 9, and compile faster.
#pragma once

#include <fmt/format.h>

#include <string>

#if defined(OTTLA_UNCHECKED_FORMAT) && FMT_VERSION / 10000 == 9
namespace fmt {

/// The library's own instantiates several classes for each combination of argument types.
template <class... Types>
    requires(sizeof...(Types) > 0)
[[nodiscard]] std::string format(const char* text, Types&&... values) {
    const format_context::format_arg arguments[] = {detail::make_arg<format_context>(values)...};
    return vformat(text, format_args(arguments, sizeof...(Types)));
}

/// Formats the elements of a fmt::join with the compiled library, so that no unit instantiates the
/// formatters of strings and numbers.
template <class Iterator, class Sentinel>
struct formatter<join_view<Iterator, Sentinel, char>, char> {
    std::string element = "{}";

    const char* parse(format_parse_context& context) {
        const char* end = context.begin();
        while (end != context.end() && *end != '}') ++end;
        if (end != context.begin()) element = "{:" + std::string(context.begin(), end) + "}";
        return end;
    }
    appender format(const join_view<Iterator, Sentinel, char>& list,
                    format_context& context) const {
        auto& out = detail::get_container(context.out());
        string_view separator = "";
        for (Iterator at = list.begin; at != list.end; ++at) {
            out.append(separator.begin(), separator.end());
            separator = list.sep;
            const auto& value = *at;
            const auto argument = detail::make_arg<format_context>(value);
            detail::vformat_to<char>(out, element, format_args(&argument, 1), {});
        }
        return context.out();
    }
};

template <class Iterator, class Sentinel>
std::string to_string(const join_view<Iterator, Sentinel, char>& list) {
    return fmt::format("{}", list);
}

}  // namespace fmt
#endif
