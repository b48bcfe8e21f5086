// SPDX-License-Identifier: Apache-2.0
// The spellings of setting values that Kafka accepts, reduced to the ones that the settings table
// and its readers know. `plain_value` and `check_value` of ottla/settings.h apply these. pure
#pragma once

#include <string>
#include <string_view>

namespace ottla {

/// As Java prints what Long.parseLong reads: "+007" is "7". Other text is returned unchanged.
std::string canonical_integer(std::string_view text);
/// What Double.parseDouble reads, in a form that std::from_chars reads: "+1.5d" is "1.5" and
/// "0x1p-1" is "0.5". Other text is returned unchanged.
std::string canonical_double(std::string_view text);
/// As Kafka reports a list: without blanks around the commas, and with each item once.
std::string canonical_list(std::string_view text);
/// One word of an enumerated setting as its row spells it: in lower case where Kafka ignores case,
/// and by its short name where Kafka also takes the name of a class.
std::string canonical_word(std::string_view setting, std::string_view word);

struct Setting;
/// The value to keep in the metadata. A word of one of Ottla's own settings gets its documented spelling, which
/// older versions require. Everything else is kept as it was given, as in Kafka. `setting` may be null.
std::string stored_value(const Setting* setting, std::string given);

}  // namespace ottla
