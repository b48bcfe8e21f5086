// SPDX-License-Identifier: Apache-2.0
#include "app/common/output.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/json_writer.h"
#include "base/printable.h"

namespace ottla::app {

Result<OutputFormat> parse_output_format(std::string_view text) {
    if (text == "table") return OutputFormat::table;
    if (text == "json") return OutputFormat::json;
    return fail(ErrorCode::invalid_argument,
                fmt::format("--output {}: must be table or json", text));
}

namespace {

std::string render_json(const Rows& rows) {
    JsonWriter out = JsonWriter::spaced();
    out.open('[');
    for (const std::vector<Cell>& row : rows.rows) {
        out.new_line().open('{');
        for (size_t i = 0; i < rows.columns.size(); ++i)
            out.key(rows.columns[i]).raw(json_text(row[i]));
        out.close('}');
    }
    return out.close(']').take() + "\n";
}

std::string render_table(const Rows& rows) {
    std::vector<std::vector<std::string>> lines(1);
    for (const std::string& name : rows.columns) lines[0].push_back(table_heading(name));
    for (const auto& row : rows.rows) {
        auto& line = lines.emplace_back();
        for (const Cell& cell : row) line.push_back(printable(plain_text(cell), SIZE_MAX));
    }
    std::vector<size_t> widths(rows.columns.size());
    for (const auto& line : lines) {
        for (size_t i = 0; i < line.size(); ++i) widths[i] = std::max(widths[i], line[i].size());
    }
    std::string out;
    for (const auto& line : lines) {
        for (size_t i = 0; i + 1 < line.size(); ++i)
            out += fmt::format("{:<{}}  ", line[i], widths[i]);
        out += line.back() + "\n";
    }
    return out;
}

}  // namespace

Shown number_list(const std::vector<int32_t>& numbers) {
    return {fmt::format("{}", fmt::join(numbers, ",")), JsonWriter::spaced().list(numbers).take()};
}

std::string escaped(std::string_view name) { return printable(name, SIZE_MAX); }

std::string byte_size(int64_t bytes) {
    if (bytes < 1024) return fmt::format("{} B", bytes);
    auto size = static_cast<double>(bytes) / 1024;
    std::string_view units = "KMGTPE";
    for (; size >= 1024; units.remove_prefix(1)) size /= 1024;
    return fmt::format("{:.1f} {}iB", size, units.front());
}

std::string plain_text(const Cell& cell) {
    if (const auto* text = std::get_if<std::string>(&cell)) return *text;
    if (const auto* number = std::get_if<int64_t>(&cell)) return std::to_string(*number);
    if (const auto* yes = std::get_if<bool>(&cell)) return *yes ? "yes" : "no";
    if (const auto* shown = std::get_if<Shown>(&cell)) return shown->plain;
    return "-";
}

std::string json_text(const Cell& cell) {
    if (const auto* text = std::get_if<std::string>(&cell)) return json_string(*text);
    if (const auto* number = std::get_if<int64_t>(&cell)) return std::to_string(*number);
    if (const auto* yes = std::get_if<bool>(&cell)) return *yes ? "true" : "false";
    if (const auto* shown = std::get_if<Shown>(&cell)) return shown->json;
    return "null";
}

std::string table_heading(std::string_view column) {
    std::string name(column);
    std::ranges::transform(name, name.begin(), [](char c) {
        return c == '_' ? ' ' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
    });
    return name;
}

bool is_readable(std::string_view text) {
    while (!text.empty()) {
        const auto first = static_cast<uint8_t>(text.front());
        const bool blank = first == '\n' || first == '\r' || first == '\t';
        const size_t length = utf8_length(text);
        if (length == 0 || (first < 0x20 && !blank) || first == 0x7F) return false;
        text.remove_prefix(length);
    }
    return true;
}

std::string render(const Rows& rows, OutputFormat format) {
    return format == OutputFormat::json ? render_json(rows) : render_table(rows);
}

}  // namespace ottla::app
