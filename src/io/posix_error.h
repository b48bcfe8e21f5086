// SPDX-License-Identifier: Apache-2.0
// errno in our vocabulary. The detail names what was attempted, on what, and the system's own words.
#pragma once

#include <string_view>

#include "ottla/result.h"

namespace ottla::io {

/// The process or the kernel lacks descriptors or memory for now.
bool is_shortage(int error);
/// The kernel, the file system or a sandbox does not offer the call.
bool is_unsupported(int error);
/// would_block for a shortage.
ErrorCode code_of_file_error(int error);
/// "open /data/t-0/x.log: No space left on device".
Error file_error(std::string_view doing, std::string_view path, int error);
/// Sockets: connection_refused, request_timed_out, else connection_reset.
Error socket_error(std::string_view doing, int error);

/// The kernel refuses something that the process needs before it can serve. Prints why and exits with code 1.
[[noreturn]] void exit_at_startup(std::string_view why);
/// The same for a call that failed with `error` where it should have opened a descriptor.
[[noreturn]] void exit_without_descriptor(std::string_view call, int error);

}  // namespace ottla::io
