// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/offset_csv.h"

#include <fmt/format.h>

#include <vector>

#include "base/numbers.h"

namespace ottla::app {

namespace {

constexpr char kQuote = '"';

std::string as_field(const std::string& text) {
    if (text.find_first_of(",\"\r\n") == std::string::npos) return text;
    std::string field(1, kQuote);
    for (const char c : text) field.append(c == kQuote ? 2 : 1, c);
    return field + kQuote;
}

/// The fields of the next line; at least one.
std::vector<std::string> take_fields(std::string_view& text) {
    std::vector<std::string> fields(1);
    bool in_quotes = false;
    while (!text.empty()) {
        const char c = text.front();
        text.remove_prefix(1);
        if (c == '\n' && !in_quotes) break;
        if (c == kQuote && in_quotes && text.starts_with(kQuote)) {
            fields.back() += c;
            text.remove_prefix(1);
        } else if (c == kQuote) {
            in_quotes = !in_quotes;
        } else if (c == ',' && !in_quotes) {
            fields.emplace_back();
        } else if (c != '\r' || in_quotes) {
            fields.back() += c;
        }
    }
    return fields;
}

std::unexpected<Error> bad_line(size_t number) {
    return fail(ErrorCode::invalid_argument,
                fmt::format("--from-file: line {} must be GROUP,TOPIC,PARTITION,OFFSET; with one "
                            "--group, GROUP may be left out",
                            number));
}

}  // namespace

std::string offset_csv(const OffsetsByGroup& offsets, bool with_groups) {
    std::string text;
    for (const auto& [group, own] : offsets) {
        for (const auto& [where, offset] : own) {
            if (with_groups) text += as_field(group) + ",";
            text += fmt::format("{},{},{}\n", where.topic, where.partition.value(), offset.value());
        }
    }
    return text;
}

Result<OffsetsByGroup> parse_offset_csv(std::string_view text,
                                        const std::optional<std::string>& only_group) {
    OffsetsByGroup offsets;
    for (size_t line = 1; !text.empty(); ++line) {
        std::vector<std::string> fields = take_fields(text);
        if (fields.size() == 1 && fields.front().empty()) continue;
        if (fields.size() == 3 && only_group) fields.insert(fields.begin(), *only_group);
        if (fields.size() != 4) return bad_line(line);
        const auto index = whole_number<int32_t>(fields[2]);
        const auto offset = whole_number<int64_t>(fields[3]);
        if (!index || *index < 0 || !offset) return bad_line(line);
        offsets[fields[0]][{fields[1], PartitionIndex{*index}}] = Offset{*offset};
    }
    return offsets;
}

}  // namespace ottla::app
