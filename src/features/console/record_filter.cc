// SPDX-License-Identifier: Apache-2.0
#include "features/console/record_filter.h"

#include <algorithm>
#include <array>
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
    constexpr size_t kMaxNumberBytes = 64;
    const Json& operand = condition.operand;
    if (condition.op == Operator::contains)
        return ascii_lower(text).contains(ascii_lower(operand.value()));
    if (operand.kind() == Json::Kind::text)
        return satisfies(text <=> operand.value(), condition.op);
    if (operand.kind() != Json::Kind::number || text.size() > kMaxNumberBytes)
        return condition.op == Operator::unequal;
    return satisfies(compare_values(Json::parse(text).value_or(Json()), operand), condition.op);
}

bool field_meets(const Json& json,
                 std::span<const std::string> path,
                 const FieldCondition& condition) {
    if (json.kind() == Json::Kind::list) {
        if (const auto index = path.empty() ? std::nullopt : whole_number<size_t>(path.front()))
            return *index < json.items().size() &&
                   field_meets(json.items()[*index], path.subspan(1), condition);
        return std::ranges::any_of(
            json.items(), [&](const Json& item) { return field_meets(item, path, condition); });
    }
    if (!path.empty()) {
        const Json* const field = json.find(path.front());
        return field != nullptr && field_meets(*field, path.subspan(1), condition);
    }
    if (json.kind() == Json::Kind::text) return text_meets(json.value(), condition);
    return satisfies(compare_values(json, condition.operand), condition.op);
}

bool whole_meets(OptionalBytes bytes, const FieldCondition& condition) {
    if (!bytes) return field_meets(Json(), {}, condition);
    const std::string_view text = as_text(*bytes);
    const std::optional<int64_t> integer = big_endian_integer(text);
    // The bytes of a large integer can look like text.
    if (integer && (is_binary(text) || integer == condition.operand.as_integer()))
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
    FieldCondition condition{root == "key", {}, static_cast<Operator>(op), *std::move(operand)};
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
    if (searched_integer_ && big_endian_integer(as_text(*bytes)) == searched_integer_) return true;
    return bytes->size() >= search_.size() && ascii_lower(as_text(*bytes)).contains(search_);
}

RecordFilter::Match RecordFilter::match_conditions(bool is_key, OptionalBytes bytes) const {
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
        if (!field_meets(**document, condition.path, condition)) return Match::no;
    }
    return Match::yes;
}

RecordFilter::Match RecordFilter::match(const Record& record) const {
    bool is_found = search_.empty() || contains_search(record.key) || contains_search(record.value);
    for (const RecordHeader& header : record.headers) {
        if (is_found) break;
        is_found = contains_search(as_bytes(header.key)) || contains_search(header.value);
    }
    if (!is_found) return Match::no;
    const Match key = match_conditions(/*is_key=*/true, record.key);
    return key == Match::yes ? match_conditions(/*is_key=*/false, record.value) : key;
}

}  // namespace ottla::console
