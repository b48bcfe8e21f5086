// SPDX-License-Identifier: Apache-2.0
#include "features/observability/series_writer.h"

#include <fmt/format.h>

namespace ottla::admin {

void SeriesWriter::begin(std::string_view name, std::string_view help) {
    name_ = name;
    pending_help_ = help;
}

void SeriesWriter::line(std::string_view labels, std::string_view value) {
    constexpr size_t kBlockBytes = 64UZ * 1024;
    if (!pending_help_.empty()) {
        block_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name_, pending_help_,
                              name_.ends_with("_total") ? "counter" : "gauge");
        pending_help_ = {};
    }
    const size_t begin = block_.size();
    block_.resize(begin + name_.size() + labels.size() + value.size() + 4);
    char* at = block_.data() + begin;
    at += name_.copy(at, name_.size());
    *at++ = '{';
    at += labels.copy(at, labels.size());
    *at++ = '}';
    *at++ = ' ';
    at += value.copy(at, value.size());
    *at = '\n';
    if (block_.size() < kBlockBytes) return;
    blocks_.append(Buffer::copy_of(std::string_view(block_)));
    block_.clear();
}

void SeriesWriter::line(std::string_view labels, uint64_t value) {
    const fmt::format_int digits(value);
    line(labels, std::string_view(digits.data(), digits.size()));
}

Chain SeriesWriter::finish() {
    blocks_.append(Buffer::copy_of(std::string_view(block_)));
    block_.clear();
    return std::exchange(blocks_, {});
}

}  // namespace ottla::admin
