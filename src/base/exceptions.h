// SPDX-License-Identifier: Apache-2.0
// Turns an exception of a library into the error of the request whose input caused it. Only for modules that are
// marked EXCEPTIONS, and for work that leaves no shared state half changed.
// pure
#pragma once

#include <exception>
#include <type_traits>

#include "base/printable.h"
#include "ottla/result.h"

namespace ottla {

/// `work` returns a Result.
template <class Work>
std::invoke_result_t<const Work&> catch_exceptions(ErrorCode code, const Work& work) {
    try {
        return work();
    } catch (const std::exception& error) {
        return fail(code, "cannot process the input: " + printable(error.what()));
    }
}

}  // namespace ottla
