// SPDX-License-Identifier: Apache-2.0
// The compiled part of fmt 9, for static linking (static.cmake): its functions, and the templates
// that its headers declare `extern`.
#include <fmt/format-inl.h>

#include <locale>

namespace detail = fmt::detail;

template detail::dragonbox::decimal_fp<float> detail::dragonbox::to_decimal(float) noexcept;
template detail::dragonbox::decimal_fp<double> detail::dragonbox::to_decimal(double) noexcept;
template detail::locale_ref::locale_ref(const std::locale&);
template std::locale detail::locale_ref::get<std::locale>() const;
template detail::thousands_sep_result<char> detail::thousands_sep_impl<char>(detail::locale_ref);
template char detail::decimal_point_impl<char>(detail::locale_ref);
