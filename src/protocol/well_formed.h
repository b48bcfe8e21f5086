// SPDX-License-Identifier: Apache-2.0
// Strings of the protocol are UTF-8. Kafka does not reject other bytes, but reads them as U+FFFD, so
// it never passes them on to other clients, some of which could not decode the response. pure
#pragma once

#include <string>
#include <string_view>

namespace ottla::protocol {

/// `text` with U+FFFD where Java's decoder puts one, and cut to the max length of a string.
std::string well_formed(std::string_view text);

}  // namespace ottla::protocol
