// SPDX-License-Identifier: Apache-2.0
// Text that strangers chose (client ids, names of topics and groups, what another broker answered) in
// lines that people read. It never begins a line of its own, moves no cursor and hides nothing: control
// characters, bytes that are not UTF-8 and invisible or text-turning characters are shown as \n or \x1b,
// and what is too long is cut with its length said.
//
//   in_quotes  one value, where it is put into a line: its quotes say where it ends
//   printable  a whole line, where it is written: whatever was put in without `in_quotes`
// pure
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace ottla {

inline constexpr size_t kMostOfValue = 100;
inline constexpr size_t kMostOfLine = 8192;

/// How many bytes a well-formed UTF-8 sequence takes at the front of `text`, which is not empty; 0 if
/// there is none.
size_t utf8_length(std::string_view text);

std::string in_quotes(std::string_view text, size_t most = kMostOfValue);
/// Text from `in_quotes` stays as it is.
std::string printable(std::string_view line, size_t most = kMostOfLine);

}  // namespace ottla
