// SPDX-License-Identifier: Apache-2.0
// The function that pch_templates.h declares `extern`. The shared library of fmt 9
// does not export it under the name that clang gives it.
#include <fmt/format.h>

#if FMT_VERSION / 10000 == 9
template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&,
                                            fmt::string_view,
                                            fmt::format_args,
                                            fmt::detail::locale_ref);
#endif
