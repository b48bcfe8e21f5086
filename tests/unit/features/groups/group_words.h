// SPDX-License-Identifier: Apache-2.0
// Answers and records of groups as a story tells them.
#pragma once

#include <string>

#include "coordinator/machine.h"

namespace ottla::coordinator {

/// An answer of any type that a group method gives.
std::string in_words(const Answer& answer);
std::string in_words(const StateRecord& record);
/// Topics of stories have ids that are their names.
Uuid topic_id(std::string_view name);
/// Member ids end with a counter instead of a uuid.
std::string shorten_ids(std::string text);
/// The other way round.
std::string full_id(const std::string& text);

}  // namespace ottla::coordinator
