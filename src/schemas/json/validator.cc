// SPDX-License-Identifier: Apache-2.0
// Checks a value against a JSON schema. `format`, `unevaluatedItems` and `unevaluatedProperties` are
// not enforced.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/numbers.h"
#include "base/printable.h"
#include "schemas/conversion.h"
#include "schemas/json/nodes.h"
#include "schemas/json_text.h"

namespace ottla::schemas::json {

namespace {

constexpr size_t kMaxValidationDepth = 600;

bool has_type(const Node& node, const Json& value) {
    switch (value.kind()) {
        case Json::Kind::null: return node.kind == Kind::null;
        case Json::Kind::boolean: return node.kind == Kind::boolean;
        case Json::Kind::text: return node.kind == Kind::string;
        case Json::Kind::list: return node.kind == Kind::array;
        case Json::Kind::object: return node.kind == Kind::object;
        default:
            return node.kind == Kind::number && (!node.is_integer || value.as_integer() ||
                                                 DecimalNumber(value.value()).is_integer());
    }
}

class Validator {
public:
    explicit Validator(Conversion& conversion) : conversion_(conversion) {}

    Status check(const Node* node, const Json& value) {
        if (node == nullptr) return {};
        TRY_STATUS(conversion_.charge(value.value().size() + value.items().size()));
        if (depth_ == kMaxValidationDepth)
            return fail(ErrorCode::message_too_large,
                        "the schema refers to itself too often for this record");
        ++depth_;
        Status status = check_kind(*node, value);
        --depth_;
        return status;
    }

private:
    Status check_kind(const Node& node, const Json& value) {
        switch (node.kind) {
            case Kind::anything: return {};
            case Kind::nothing: return conversion_.error("the schema allows no value here");
            case Kind::reference:
            case Kind::all_of:
                for (const Node* child : node.children) TRY_STATUS(check(child, value));
                return {};
            case Kind::any_of:
            case Kind::one_of: return check_branches(node, value);
            case Kind::negation:
            case Kind::conditional: return check_condition(node, value);
            case Kind::enumeration:
            case Kind::constant: return check_values(node, value);
            default: break;
        }
        if (!has_type(node, value))
            return node.is_typed ? conversion_.mismatch(node.name(), value) : Status();
        if (node.kind == Kind::number) return check_number(node, value);
        if (node.kind == Kind::string) return check_string(node, value);
        TRY_STATUS(check_range(node, std::to_string(value.items().size()), "the size"));
        return node.kind == Kind::array ? check_array(node, value) : check_object(node, value);
    }

    Result<bool> matches(const Node* node, const Json& value) {
        const Status status = check(node, value);
        if (is_past_limit(status)) return std::unexpected(status.error());
        return status.has_value();
    }

    Status check_condition(const Node& node, const Json& value) {
        if (node.children[0] == nullptr) return {};
        TRY(const bool holds, matches(node.children[0], value));
        if (node.kind == Kind::conditional) return check(node.children[holds ? 1 : 2], value);
        return holds ? conversion_.error("the value matches the schema under \"not\"") : Status();
    }

    Status check_values(const Node& node, const Json& value) {
        const std::string key = value_key(value);
        TRY_STATUS(conversion_.charge(8 * key.size()));
        if (node.values.contains(key)) return {};
        return conversion_.mismatch(
            node.values.size() == 1 ? printable(*node.values.begin(), 40) : "a value of the enum",
            value);
    }

    Status check_branches(const Node& node, const Json& value) {
        size_t matched = 0;
        Status closest;
        for (const Node* branch : node.children) {
            Status status = check(branch, value);
            if (is_past_limit(status) || (status && node.kind == Kind::any_of)) return status;
            if (status) ++matched;
            if (closest && (!branch->is_typed || has_type(*branch, value)))
                closest = std::move(status);
        }
        if (matched == 1) return {};
        if (matched == 0 && !closest) return closest;
        return conversion_.error(fmt::format("{} matches {} of the alternatives, not one",
                                             describe_json(value), matched));
    }

    /// Exact for numbers of any length.
    bool is_less(std::string_view left, std::string_view right) {
        (void)conversion_.charge(left.size() +
                                 right.size());  // The next value fails past the limit.
        return DecimalNumber(left) < DecimalNumber(right);
    }

    Status check_range(const Node& node, std::string_view amount, std::string_view what) {
        if (node.minimum != nullptr && is_less(amount, node.minimum->value())) {
            return conversion_.error(
                fmt::format("{} must be at least {}", what, node.minimum->value()));
        }
        if (node.maximum != nullptr && is_less(node.maximum->value(), amount)) {
            return conversion_.error(
                fmt::format("{} must be at most {}", what, node.maximum->value()));
        }
        return {};
    }

    Status check_number(const Node& node, const Json& value) {
        // In draft 4, the exclusive keywords are flags on the other bounds.
        const auto limit = [](const Json* exclusive, const Json* inclusive) {
            if (exclusive == nullptr || exclusive->kind() == Json::Kind::number) return exclusive;
            return exclusive->is_true() ? inclusive : nullptr;
        };
        const Json* const low = limit(node.exclusive_minimum, node.minimum);
        const Json* const high = limit(node.exclusive_maximum, node.maximum);
        if (low != nullptr && !is_less(low->value(), value.value()))
            return conversion_.mismatch("more than " + low->value(), value);
        if (high != nullptr && !is_less(value.value(), high->value()))
            return conversion_.mismatch("less than " + high->value(), value);
        if (node.multiple_of != nullptr && !is_multiple(value, *node.multiple_of)) {
            return conversion_.mismatch("a multiple of " + node.multiple_of->value(), value);
        }
        return check_range(node, value.value(), "the value");
    }

    Status check_string(const Node& node, const Json& value) {
        const auto length =
            std::ranges::count_if(value.value(), [](char c) { return (c & 0xc0) != 0x80; });
        TRY_STATUS(check_range(node, std::to_string(length), "the length"));
        if (node.pattern == nullptr) return {};
        TRY_STATUS(conversion_.charge(node.pattern->search_cost(value.value())));
        if (node.pattern->search(value.value()).value_or(true)) return {};
        return conversion_.mismatch("a match of " + in_quotes(node.pattern->text()), value);
    }

    Status check_array(const Node& node, const Json& value) {
        std::set<std::string> seen;
        double contained = 0;
        for (size_t i = 0; i < value.items().size(); ++i) {
            const Path::Scope scope(conversion_.field(), {i});
            const Json& item = value.items()[i];
            // `additionalItems` only applies beside a tuple.
            const bool is_additional =
                i >= node.children.size() && (node.is_modern || !node.children.empty());
            TRY_STATUS(check(i < node.children.size() ? node.children[i] : node.each, item));
            if (is_additional) TRY_STATUS(check_additional(node, item));
            TRY(const bool is_contained, matches(node.contains, item));
            if (is_contained) ++contained;
            if (!node.has_unique_items) continue;
            const auto [key, is_first] = seen.insert(value_key(item));
            TRY_STATUS(conversion_.charge(8 * key->size()));
            if (!is_first) return conversion_.error("it repeats an earlier item");
        }
        if (node.contains == nullptr ||
            (contained >= node.min_contains && contained <= node.max_contains))
            return {};
        return conversion_.error(
            fmt::format("{} items match the schema under \"contains\"", contained));
    }

    Status check_object(const Node& node, const Json& value) {
        const NameSet present(value.keys().begin(), value.keys().end());
        TRY_STATUS(conversion_.charge(64 * present.size()));
        TRY_STATUS(check_present(node.required, present));
        for (size_t i = 0; i < value.keys().size(); ++i) {
            const std::string& name = value.keys()[i];
            TRY_STATUS(conversion_.charge(name.size()));
            if (node.dependent_names.contains(name))
                TRY_STATUS(check_present(node.dependent_names.at(name), present));
            if (node.dependent_schemas.contains(name))
                TRY_STATUS(check(node.dependent_schemas.at(name), value));
            TRY_STATUS(check_property(node, name, value.items()[i]));
        }
        return {};
    }

    Status check_present(const NameSet& names, const NameSet& present) {
        for (const std::string_view name : names) {
            const Path::Scope scope(conversion_.field(), {name});
            TRY_STATUS(conversion_.charge(name.size()));
            if (!present.contains(name)) return conversion_.error("it is required but missing");
        }
        return {};
    }

    Status check_property(const Node& node, const std::string& name, const Json& value) {
        const Path::Scope scope(conversion_.field(), {name});
        if (node.each != nullptr) {
            TRY(const Json text, Json::parse(jackson_string(name)));
            TRY_STATUS(check(node.each, text));
        }
        bool is_listed = node.properties.contains(name);
        if (is_listed) TRY_STATUS(check(node.properties.at(name), value));
        for (const auto& [pattern, schema] : node.pattern_properties) {
            TRY_STATUS(conversion_.charge(pattern->search_cost(name)));
            const std::optional<bool> found = pattern->search(name);
            if (found == true) TRY_STATUS(check(schema, value));
            is_listed = is_listed || found != false;
        }
        return is_listed ? Status() : check_additional(node, value);
    }

    Status check_additional(const Node& node, const Json& value) {
        return node.is_closed ? conversion_.error("the schema does not allow it")
                              : check(node.additional, value);
    }

    Conversion& conversion_;
    size_t depth_ = 0;
};

}  // namespace

Status validate(const Node& node, const Json& value, Conversion& conversion) {
    return Validator(conversion).check(&node, value);
}

std::string value_key(const Json& value) {
    return print_json(value, {JsonStyle::Numbers::by_value, true});
}

bool is_multiple(const Json& number, const Json& divisor) {
    const DecimalNumber unit(divisor.value());
    const uint64_t modulus =
        unit.digits.size() <= 18 ? whole_number<uint64_t>(unit.digits).value_or(0) : 0;
    if (modulus == 0) return std::fmod(number.as_double(), divisor.as_double()) == 0;
    const std::optional<std::string> digits =
        DecimalNumber(number.value()).scaled(-unit.exponent, 1000);
    if (!digits) return false;
    uint64_t remainder = 0;
    for (const char digit : *digits)
        remainder = (remainder * 10 + static_cast<uint64_t>(digit - '0')) % modulus;
    return remainder == 0;
}

}  // namespace ottla::schemas::json
