// SPDX-License-Identifier: Apache-2.0
#include "features/console/record_filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <compare>
#include <span>

#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla::console {

namespace {

using Operator = FieldCondition::Operator;

constexpr size_t kMaxConditions = 16;
/// A parsed value takes about 150 bytes.
constexpr int64_t kMaxJsonValues = 50'000;
/// In the order of Operator.
constexpr std::array<std::string_view, 7> kOperators{"=", "!=", "<", "<=", ">", ">=", "~"};

bool is_binary(std::string_view bytes) {
    while (!bytes.empty()) {
        const size_t length = utf8_length(bytes);
        if (length == 0 || static_cast<uint8_t>(bytes.front()) < ' ') return true;
        bytes.remove_prefix(length);
    }
    return false;
}

/// As Kafka's IntegerSerializer and LongSerializer write it.
std::optional<int64_t> big_endian_integer(std::string_view bytes) {
    if (bytes.size() != 4 && bytes.size() != 8) return std::nullopt;
    uint64_t bits = 0;
    for (const char byte : bytes) bits = (bits << 8U) | static_cast<uint8_t>(byte);
    return bytes.size() == 4 ? static_cast<int32_t>(bits) : static_cast<int64_t>(bits);
}

/// Nothing unless `text` begins with so many hexadecimal digits.
std::optional<char32_t> hex_at(std::string_view text, size_t digits) {
    uint32_t value = 0;
    if (text.size() < digits) return std::nullopt;
    text = text.substr(0, digits);
    const auto parsed = std::from_chars(text.data(), text.data() + text.size(), value, 16);
    if (parsed.ptr != text.data() + text.size()) return std::nullopt;
    return value;
}

/// The bytes of a text like `00 ff`, or none.
std::string spaced_hex(std::string_view text) {
    std::string bytes;
    if (text.size() < 5 || text.size() % 3 != 2) return bytes;
    for (size_t at = 0; at < text.size(); at += 3) {
        const std::optional<char32_t> byte = hex_at(text.substr(at), 2);
        if (!byte || (at > 0 && text[at - 1] != ' ')) return "";
        bytes += static_cast<char>(*byte);
    }
    return bytes;
}

/// Appends what the JSON escape at the front of `text` stands for. Returns its length, or 0 if there is none.
size_t append_escape(std::string_view text, std::string& out) {
    constexpr std::string_view kLetters = R"("\/bfnrt)";
    constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
    constexpr size_t kUnitLength = 6;
    if (text.size() < 2 || text.front() != '\\') return 0;
    if (const size_t letter = kLetters.find(text[1]); letter != std::string_view::npos) {
        out += kMeanings[letter];
        return 2;
    }
    const auto unit_at = [text](size_t at) {
        return text.substr(at).starts_with("\\u") ? hex_at(text.substr(at + 2), 4) : std::nullopt;
    };
    const std::optional<char32_t> first = unit_at(0);
    if (!first) return 0;
    const char32_t second = unit_at(kUnitLength).value_or(0);
    const bool is_pair = (*first & 0xFC00U) == 0xD800 && (second & 0xFC00U) == 0xDC00;
    append_utf8(out, is_pair ? 0x10000 + ((*first - 0xD800) << 10U) + (second - 0xDC00) : *first);
    return is_pair ? 2 * kUnitLength : kUnitLength;
}

/// In lower case and without JSON's escapes. It may be any part of a document, or none.
std::string normalized(std::string_view text, bool drops_spacing) {
    constexpr std::string_view kSpaces = " \t\r\n";
    constexpr std::string_view kPunctuation = "{}[],:";
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        if (drops_spacing && kSpaces.contains(text.front())) {
            const size_t end = std::min(text.find_first_not_of(kSpaces), text.size());
            const bool is_layout = (!out.empty() && kPunctuation.contains(out.back())) ||
                                   (end < text.size() && kPunctuation.contains(text[end]));
            if (!is_layout) out += text.substr(0, end);
            text.remove_prefix(end);
            continue;
        }
        const size_t escape = append_escape(text, out);
        if (escape == 0) out += text.front();
        text.remove_prefix(std::max<size_t>(escape, 1));
    }
    return ascii_lower(out);
}

/// The name that Protobuf's JSON gives a field: orderId for order_id.
std::string protobuf_json_name(std::string_view name) {
    std::string out;
    for (size_t i = 0; i < name.size(); ++i) {
        if (name[i] == '_') continue;
        out += i > 0 && name[i - 1] == '_' ? ascii_upper(name.substr(i, 1)).front() : name[i];
    }
    return out;
}

/// The number or boolean that `text` spells.
std::optional<Json> scalar_in(std::string_view text) {
    constexpr size_t kMaxNumberBytes = 64;
    if (text.size() > kMaxNumberBytes) return std::nullopt;
    Result<Json> json = Json::parse(text);
    if (!json || (json->kind() != Json::Kind::number && json->kind() != Json::Kind::boolean))
        return std::nullopt;
    return *std::move(json);
}

bool satisfies(std::partial_ordering order, Operator op) {
    switch (op) {
        case Operator::equal: return std::is_eq(order);
        case Operator::unequal: return std::is_neq(order);
        case Operator::less: return std::is_lt(order);
        case Operator::less_equal: return std::is_lteq(order);
        case Operator::greater: return std::is_gt(order);
        case Operator::greater_equal: return std::is_gteq(order);
        case Operator::contains: break;
    }
    return false;
}

std::partial_ordering compare_values(const Json& value, const Json& operand) {
    if (value.kind() != operand.kind()) return std::partial_ordering::unordered;
    if (value.as_integer() && operand.as_integer())
        return value.as_integer() <=> operand.as_integer();
    if (value.kind() == Json::Kind::number) return value.as_double() <=> operand.as_double();
    return value.is_true() <=> operand.is_true();
}

/// Amounts and ids are often numbers in quotes, so a string is compared with a number as one.
bool text_meets(std::string_view text, const FieldCondition& condition) {
    const Json& operand = condition.operand;
    if (condition.op == Operator::contains)
        return ascii_lower(text).contains(ascii_lower(operand.value()));
    if (operand.kind() == Json::Kind::text)
        return satisfies(text <=> operand.value(), condition.op);
    const std::optional<Json> scalar = scalar_in(text);
    if (!scalar) return condition.op == Operator::unequal;
    return satisfies(compare_values(*scalar, operand), condition.op);
}

bool leaf_meets(const Json& json, const FieldCondition& condition) {
    if (json.kind() == Json::Kind::text) return text_meets(json.value(), condition);
    if (json.kind() == Json::Kind::number && condition.op == Operator::contains) {
        const std::optional<int64_t> integer = json.as_integer();
        return text_meets(integer ? std::to_string(*integer) : fmt::to_string(json.as_double()),
                          condition);
    }
    return satisfies(compare_values(json, condition.unquoted), condition.op);
}

bool field_meets(const Json& json,
                 std::span<const std::string> path,
                 const FieldCondition& condition,
                 bool is_protobuf) {
    if (json.kind() == Json::Kind::list) {
        if (const auto index = path.empty() ? std::nullopt : whole_number<size_t>(path.front()))
            return *index < json.items().size() &&
                   field_meets(json.items()[*index], path.subspan(1), condition, is_protobuf);
        return std::ranges::any_of(json.items(), [&](const Json& item) {
            return field_meets(item, path, condition, is_protobuf);
        });
    }
    if (path.empty()) return leaf_meets(json, condition);
    const Json* field = json.find(path.front());
    if (field == nullptr && is_protobuf) field = json.find(protobuf_json_name(path.front()));
    return field != nullptr && field_meets(*field, path.subspan(1), condition, is_protobuf);
}

bool whole_meets(OptionalBytes bytes, const FieldCondition& condition) {
    if (!bytes) return leaf_meets(Json(), condition);
    const std::string_view text = as_text(*bytes);
    const std::optional<int64_t> integer = big_endian_integer(text);
    // The bytes of a large integer can look like text.
    if (integer && (is_binary(text) || integer == condition.unquoted.as_integer()))
        return text_meets(std::to_string(*integer), condition);
    return text_meets(text, condition);
}

Result<Json> parse_document(std::string_view text) {
    constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
    if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
    const auto starts_value = [](char c) { return c == ',' || c == '[' || c == '{'; };
    if (std::ranges::count_if(text, starts_value) > kMaxJsonValues)
        return fail(ErrorCode::message_too_large);
    return Json::parse(text);
}

Result<FieldCondition> parse_condition(const Json& given) {
    const Json* const path = given.find("path");
    const auto op =
        std::ranges::find(kOperators, given.text("operator").value_or("")) - kOperators.begin();
    Result<Json> operand = Json::parse(given.text("operand").value_or(""));
    const std::string root =
        path == nullptr || path->items().empty() ? "" : path->items().front().value();
    if (path == nullptr || (root != "key" && root != "value") || op == std::ssize(kOperators) ||
        !operand || operand->kind() == Json::Kind::list || operand->kind() == Json::Kind::object) {
        return fail(ErrorCode::invalid_request,
                    "a condition needs a path, an operator, and a string, number, boolean or null");
    }
    FieldCondition condition{root == "key",
                             {},
                             static_cast<Operator>(op),
                             *operand,
                             scalar_in(operand->value()).value_or(*operand)};
    if (condition.op == Operator::contains && condition.operand.kind() != Json::Kind::text)
        return fail(ErrorCode::invalid_request, "the operator ~ needs a string");
    for (const Json& name : std::span(path->items()).subspan(1))
        condition.path.push_back(name.value());
    return condition;
}

}  // namespace

Result<RecordFilter> RecordFilter::parse(const Json& params) {
    RecordFilter filter;
    filter.search_ = ascii_lower(params.text("search").value_or(""));
    filter.ignores_spacing_ = filter.search_.contains('"');
    filter.normal_search_ = normalized(filter.search_, filter.ignores_spacing_);
    filter.searched_bytes_ = spaced_hex(filter.search_);
    filter.searched_integer_ = whole_number<int64_t>(filter.search_);
    const Json* const conditions = params.find("conditions");
    if (conditions == nullptr) return filter;
    if (conditions->kind() != Json::Kind::list || conditions->items().size() > kMaxConditions)
        return fail(ErrorCode::invalid_request, "a filter is a list of at most 16 conditions");
    for (const Json& given : conditions->items()) {
        TRY(FieldCondition condition, parse_condition(given));
        filter.conditions_.push_back(std::move(condition));
    }
    return filter;
}

bool RecordFilter::contains_search(OptionalBytes bytes) const {
    if (!bytes) return false;
    const std::string_view text = as_text(*bytes);
    if (searched_integer_ && big_endian_integer(text) == searched_integer_) return true;
    if (!searched_bytes_.empty() && text.contains(searched_bytes_) && is_binary(text)) return true;
    const std::string lower = ascii_lower(text);
    if (lower.contains(search_)) return true;
    if (ignores_spacing_ || text.contains('\\')) {
        const std::string normal = normalized(text, ignores_spacing_);
        return normal.contains(normal_search_) || normal.contains(search_);
    }
    return normal_search_ != search_ && lower.contains(normal_search_);
}

RecordFilter::Match RecordFilter::match_conditions(bool is_key,
                                                   OptionalBytes bytes,
                                                   bool is_protobuf) const {
    std::optional<Result<Json>> document;
    for (const FieldCondition& condition : conditions_) {
        if (condition.is_of_key != is_key) continue;
        if (condition.path.empty()) {
            if (!whole_meets(bytes, condition)) return Match::no;
            continue;
        }
        if (!bytes) return Match::no;
        if (!document) document = parse_document(as_text(*bytes));
        if (!*document) return Match::unreadable;
        if (!field_meets(**document, condition.path, condition, is_protobuf)) return Match::no;
    }
    return Match::yes;
}

RecordFilter::Match RecordFilter::match(const Record& record, ProtobufParts protobuf) const {
    bool is_found = search_.empty() || contains_search(record.key) || contains_search(record.value);
    for (const RecordHeader& header : record.headers) {
        if (is_found) break;
        is_found = contains_search(as_bytes(header.key)) || contains_search(header.value);
    }
    if (!is_found) return Match::no;
    const Match key = match_conditions(/*is_key=*/true, record.key, protobuf.key);
    return key == Match::yes ? match_conditions(/*is_key=*/false, record.value, protobuf.value)
                             : key;
}

}  // namespace ottla::console
