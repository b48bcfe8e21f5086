// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/offset_csv.h"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <algorithm>
#include <vector>

#include "app/common/arguments.h"
#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla::app {

namespace {

constexpr char kQuote = '"';

constexpr size_t kMaxOffsetRows = 500'000;

/// Also after apostrophes, so that adding and removing one is lossless.
bool is_formula(std::string_view text) {
    const size_t first = text.find_first_not_of("' ");
    return first != std::string_view::npos && std::string_view("=+-@\t\r").contains(text[first]);
}

std::string as_field(std::string text) {
    if (is_formula(text)) text.insert(0, "'");
    if (text.find_first_of(",;\"\t\r\n") == std::string::npos && without_blanks(text) == text)
        return text;
    std::string field(1, kQuote);
    for (const char c : text) field.append(c == kQuote ? 2 : 1, c);
    return field + kQuote;
}

class CsvReader {
public:
    explicit CsvReader(std::string_view text) : rest_(text) {
        // The last field is a number, so the last separator in the text is not part of a name.
        const size_t last = text.find_last_of(",;\t", text.find_last_of("0123456789"));
        if (last == std::string_view::npos) return;
        const size_t before = text.find_last_not_of(" \t", last);
        const bool is_padding =
            before != std::string_view::npos && (text[before] == ',' || text[before] == ';');
        separator_ = text[is_padding ? before : last];
    }

    [[nodiscard]] bool is_done() const { return rest_.empty(); }
    [[nodiscard]] size_t line() const { return line_; }
    [[nodiscard]] std::unexpected<Error> error(std::string_view why) const {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("--from-file: line {} {}", line_, why));
    }

    /// Without the empty fields at its end.
    Result<std::vector<std::string>> next_row() {
        constexpr size_t kMaxFields = 100;
        line_ = next_line_++;
        std::vector<std::string> fields;
        for (bool has_more = true; has_more; has_more = take(separator_)) {
            if (fields.size() == kMaxFields) return error("has too many fields");
            TRY(std::string field, next_field());
            if (field.starts_with('\'') && is_formula(field)) field.erase(0, 1);
            fields.push_back(std::move(field));
        }
        take('\r');
        take('\n');
        while (!fields.empty() && fields.back().empty()) fields.pop_back();
        return fields;
    }

private:
    bool take(char c) {
        if (!rest_.starts_with(c)) return false;
        rest_.remove_prefix(1);
        return true;
    }

    std::string_view take_until(std::string_view ends) {
        const std::string_view front = rest_.substr(0, rest_.find_first_of(ends));
        rest_.remove_prefix(front.size());
        return front;
    }

    Result<std::string> next_field() {
        const std::string ends{separator_, '\r', '\n'};
        rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size()));
        if (!take(kQuote)) return std::string(without_blanks(take_until(ends)));
        std::string field;
        while (true) {
            field += take_until("\"");
            if (!take(kQuote)) return error("has a quote that is never closed");
            if (!take(kQuote)) break;
            field += kQuote;
        }
        next_line_ += static_cast<size_t>(std::ranges::count(field, '\n'));
        if (!without_blanks(take_until(ends)).empty())
            return error("has text after a closing quote");
        return field;
    }

    std::string_view rest_;
    char separator_ = ',';
    size_t line_ = 0;
    size_t next_line_ = 1;
};

bool is_offset_heading(const std::vector<std::string>& fields) {
    const std::string names = ascii_lower(fmt::to_string(fmt::join(fields, ",")));
    return (names.starts_with("topic,partition,") || names.starts_with("group,topic,partition,")) &&
           names.ends_with("offset");
}

}  // namespace

std::string offset_csv(const OffsetsByGroup& offsets, bool with_groups) {
    std::string text;
    for (const auto& [group, own] : offsets) {
        for (const auto& [where, offset] : own) {
            if (with_groups) text += as_field(group) + ",";
            text += fmt::format("{},{},{}\n", as_field(where.topic), where.partition.value(),
                                offset.value());
        }
    }
    return text;
}

Result<std::vector<OffsetRow>> parse_offset_csv(std::string_view text,
                                                const std::optional<std::string>& only_group) {
    std::vector<OffsetRow> rows;
    OffsetsByGroup seen;
    size_t width = 0;
    for (CsvReader reader(text); !reader.is_done();) {
        TRY(auto fields, reader.next_row());
        if (fields.empty()) continue;
        if (width == 0) width = fields.size();
        if (fields.size() != width)
            return reader.error(fmt::format(
                "has {} fields, but the first row has {}; write numbers without separators",
                fields.size(), width));
        if (is_offset_heading(fields)) continue;
        if (fields.size() == 3 && only_group) fields.insert(fields.begin(), *only_group);
        if (fields.size() != 4)
            return reader.error(
                "must be GROUP,TOPIC,PARTITION,OFFSET; with one --group, GROUP may be left out");
        const auto index = parse_node_id(fields[2]);
        const auto offset = whole_number<int64_t>(fields[3]);
        if (!index || !offset)
            return reader.error(fmt::format("has the {} {}, which must be plain digits",
                                            index ? "offset" : "partition",
                                            ottla::in_quotes(fields[index ? 3 : 2])));
        if (rows.size() == kMaxOffsetRows)
            return reader.error(fmt::format("is beyond the limit of {} rows", kMaxOffsetRows));
        OffsetRow row{
            reader.line(), fields[0], {fields[1], PartitionIndex{*index}}, Offset{*offset}};
        if (seen[row.group].emplace(row.partition, row.offset).first->second != row.offset)
            return reader.error(fmt::format("gives {}-{} a second offset", fields[1], *index));
        rows.push_back(std::move(row));
    }
    return rows;
}

}  // namespace ottla::app
