// SPDX-License-Identifier: Apache-2.0
#include "features/console/json_writer.h"

#include <fmt/format.h>

#include "base/json_string.h"

namespace ottla::console {

JsonWriter& JsonWriter::raw(std::string_view json) {
    if (std::exchange(needs_comma_, true)) out_ += ',';
    out_ += json;
    return *this;
}

JsonWriter& JsonWriter::open(char bracket) {
    raw({&bracket, 1});
    needs_comma_ = false;
    return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
    out_ += bracket;
    needs_comma_ = true;
    return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
    raw("\"");
    out_.append(name).append("\":");
    needs_comma_ = false;
    return *this;
}

JsonWriter& JsonWriter::text(std::string_view value) { return raw(json_string(value)); }

JsonWriter& JsonWriter::integer(int64_t value) { return raw(fmt::format_int(value).c_str()); }

JsonWriter& JsonWriter::decimal(double value) {
    return value == 0 ? raw("0") : raw(fmt::format("{:.1f}", value));
}

}  // namespace ottla::console
