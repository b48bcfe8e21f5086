// SPDX-License-Identifier: Apache-2.0
// Errors as sentences for the user of a command. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::app {

/// The error's detail. If that ends in the bare name of its code, the meaning of the code follows.
std::string error_text(const Error& error);

/// For the error fields of a response. The error is "subject: message", or names the code.
Status check_response(std::string_view subject,
                      int16_t code,
                      const std::optional<std::string>& message = std::nullopt);

}  // namespace ottla::app
