// SPDX-License-Identifier: Apache-2.0
#include "schemas/difference.h"

#include <algorithm>

#include "schemas/json_text.h"

namespace ottla::schemas {

namespace {

using Lines = std::vector<std::string_view>;

constexpr size_t kContextLines = 3;
/// The search takes memory in the square of this. Texts that differ more are shown as replaced.
constexpr size_t kMaxEdits = 1500;

Lines split_lines(std::string_view text) {
    Lines lines;
    for (; !text.empty(); text.remove_prefix(std::min(lines.back().size() + 1, text.size())))
        lines.push_back(text.substr(0, text.find('\n')));
    return lines;
}

/// A line that only gains a comma has not changed.
std::string_view without_comma(std::string_view line) {
    return line.substr(0, line.size() - (line.ends_with(',') ? 1 : 0));
}

/// Myers' algorithm. The result has '-', '+' or ' ' for each line of the diff.
std::string shortest_edit_script(const Lines& before, const Lines& after) {
    // reached[e][r] is the number of old lines that e edits get past, if r of them are removals.
    std::vector<std::vector<size_t>> reached;
    const auto removes = [&](size_t e, size_t r) {
        return r == e || (r > 0 && reached[e - 1][r - 1] >= reached[e - 1][r]);
    };
    const auto start = [&](size_t e, size_t r) {
        return e == 0 ? 0 : removes(e, r) ? reached[e - 1][r - 1] + 1 : reached[e - 1][r];
    };
    const auto trace_back = [&](size_t e, size_t r) {
        std::string script;
        for (; e > 0; --e) {
            script.append(reached[e][r] - start(e, r), ' ') += removes(e, r) ? '-' : '+';
            if (script.back() == '-') --r;
        }
        std::ranges::reverse(script.append(reached[0][0], ' '));
        return script;
    };
    for (size_t e = 0; e <= kMaxEdits; ++e) {
        reached.emplace_back(e + 1);
        for (size_t r = 0; r <= e; ++r) {
            size_t x = start(e, r);
            size_t y = x + e - 2 * r;
            for (; x < before.size() && y < after.size() &&
                   without_comma(before[x]) == without_comma(after[y]);
                 ++x)
                ++y;
            reached[e][r] = x;
            if (x == before.size() && y == after.size()) return trace_back(e, r);
        }
    }
    return std::string(before.size(), '-').append(after.size(), '+');
}

std::vector<std::string> changed_lines(const Lines& before, const Lines& after) {
    const std::string script = shortest_edit_script(before, after);
    std::vector<std::string> lines;
    if (script.find_first_not_of(' ') == std::string::npos) return lines;
    for (size_t i = 0, x = 0, y = 0; i < script.size(); ++i) {
        const size_t first = i - std::min(i, kContextLines);
        if (script.substr(first, i - first + kContextLines + 1).find_first_not_of(' ') !=
            std::string::npos) {
            lines.push_back(script[i] + std::string(script[i] == '-' ? before[x] : after[y]));
        } else if (lines.empty() || lines.back() != "...") {
            lines.emplace_back("...");
        }
        if (script[i] != '+') ++x;
        if (script[i] != '-') ++y;
    }
    return lines;
}

}  // namespace

std::string readable_text(const Schema& schema) {
    return schema.format() == Format::protobuf ? schema.text() : indent_json(schema.text()) + '\n';
}

void Difference::write(JsonWriter& out) const {
    out.key("lines").list(lines);
    for (const auto* reasons : {&backward, &forward}) {
        out.key(reasons == &backward ? "backward" : "forward").open('[');
        for (const Incompatibility& reason : *reasons) {
            out.open('{').key("kind").text(reason.kind).key("field").text(reason.field);
            out.key("path")
                .text(reason.path)
                .key("description")
                .text(reason.description)
                .close('}');
        }
        out.close(']');
    }
}

Result<Difference> describe_difference(const Schema& old_schema, const Schema& new_schema) {
    Difference difference{changed_lines(split_lines(readable_text(old_schema)),
                                        split_lines(readable_text(new_schema)))};
    TRY(difference.backward, check_compatibility(new_schema, old_schema, Direction::backward));
    TRY(difference.forward, check_compatibility(new_schema, old_schema, Direction::forward));
    return difference;
}

std::optional<std::string> reason_in_message(std::string_view message) {
    constexpr std::string_view kVersion = "{oldSchemaVersion:";
    constexpr std::string_view kDescription = ", description:";
    if (!message.starts_with('{') || !message.ends_with('}')) return std::string(message);
    message.remove_suffix(1);
    if (message.starts_with(kVersion))
        return "The old schema is version" + std::string(message.substr(kVersion.size()));
    const size_t start = message.find(kDescription);
    if (!message.starts_with("{errorType") || start == std::string_view::npos) return std::nullopt;
    message.remove_prefix(start + kDescription.size());
    const std::string_view quoted = message.substr(0, message.find(", additionalInfo:"));
    return std::string(quoted.size() < 2 ? quoted : quoted.substr(1, quoted.size() - 2));
}

}  // namespace ottla::schemas
