// SPDX-License-Identifier: Apache-2.0
#include "base/json_writer.h"

#include <fmt/format.h>

#include <cmath>

namespace ottla {

JsonWriter JsonWriter::spaced() {
    JsonWriter writer;
    writer.is_spaced_ = true;
    return writer;
}

JsonWriter& JsonWriter::new_line() {
    if (std::exchange(needs_comma_, false)) out_ += ",\n ";
    return *this;
}

JsonWriter& JsonWriter::raw(std::string_view json) {
    if (std::exchange(needs_comma_, true)) {
        out_ += ',';
        if (is_spaced_) out_ += ' ';
    }
    if (!json.empty()) out_ += json;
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
    text(name);
    out_ += ':';
    if (is_spaced_) out_ += ' ';
    needs_comma_ = false;
    return *this;
}

JsonWriter& JsonWriter::text(std::string_view value) {
    raw({});
    append_json_string(out_, value, escapes_);
    return *this;
}

JsonWriter& JsonWriter::number(double value) {
    const std::string digits = fmt::format("{}", value);
    return std::isfinite(value) ? raw(digits) : text(digits);
}

JsonWriter& JsonWriter::decimal(double value) {
    return value == 0 ? raw("0") : raw(fmt::format("{:.1f}", value));
}

}  // namespace ottla
