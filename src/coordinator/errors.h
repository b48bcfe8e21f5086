// SPDX-License-Identifier: Apache-2.0
// The error codes that clients of any coordinator understand.
// pure
#pragma once

#include "ottla/result.h"

namespace ottla::coordinator {

/// The code for a client when a coordinator's record could not be written or committed.
ErrorCode coordinator_error(ErrorCode why);

template <class Response>
Response error_response(const Error& error) {
    Response response;
    response.error_code = wire_code(error.code);
    response.error_message = error.detail;
    return response;
}

}  // namespace ottla::coordinator
