// SPDX-License-Identifier: Apache-2.0
// SeriesWriter: writes large metric families in Prometheus' text format, one line at a time and in blocks of 64 KiB.
// Unlike Exposition it neither sorts nor adds up, so no step takes longer as the response grows. pure
#pragma once

#include <string>
#include <string_view>

#include "ottla/buffer.h"

namespace ottla::admin {

class SeriesWriter {
public:
    /// The following lines belong to this family, whose arguments outlive them. It is a counter if its name ends in
    /// `_total`. A family without lines is left out.
    void begin(std::string_view name, std::string_view help);
    /// `labels`: without braces.
    void line(std::string_view labels, std::string_view value);
    void line(std::string_view labels, uint64_t value);
    Chain finish();

private:
    std::string_view name_;
    std::string_view pending_help_;
    std::string block_;
    Chain blocks_;
};

}  // namespace ottla::admin
