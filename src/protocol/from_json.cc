// SPDX-License-Identifier: Apache-2.0
#include "protocol/from_json.h"

#include <fmt/format.h>

#include "protocol/field_access.h"

namespace ottla::protocol {

namespace {

constexpr size_t kMaxTextBytes = 32767;

template <class T>
bool set_value(const Json& value, T& out) {
    if constexpr (std::is_same_v<T, std::string>) {
        out = value.value();
        return value.kind() == Json::Kind::text && out.size() <= kMaxTextBytes;
    } else if constexpr (std::is_same_v<T, bool>) {
        out = value.is_true();
        return value.kind() == Json::Kind::boolean;
    } else {
        out = static_cast<T>(value.as_integer().value_or(0));
        return value.as_integer() == out;
    }
}

template <class T>
bool set_values(const Json& list, std::vector<T>& out) {
    for (const Json& item : list.items()) {
        if (!set_value(item, out.emplace_back())) return false;
    }
    return list.kind() == Json::Kind::list;
}

/// False also for a type that no administrative request has.
bool set_field(const Json& value, const FieldLayout& field, void* at) {
    const bool is_null = value.kind() == Json::Kind::null;
    if (field.kind == Kind::string && field.shape == Shape::optional) {
        auto& text = member<std::optional<std::string>>(at);
        text.reset();
        return is_null || set_value(value, text.emplace());
    }
    if (field.kind == Kind::string && field.shape == Shape::optional_array) {
        auto& texts = member<std::optional<std::vector<std::string>>>(at);
        texts.reset();
        return is_null || set_values(value, texts.emplace());
    }
    if (field.shape == Shape::array) {
        return (field.kind == Kind::string &&
                set_values(value, member<std::vector<std::string>>(at))) ||
               (field.kind == Kind::int32 && set_values(value, member<std::vector<int32_t>>(at)));
    }
    if (field.shape != Shape::single) return false;
    switch (field.kind) {
        case Kind::boolean: return set_value(value, member<bool>(at));
        case Kind::int8: return set_value(value, member<int8_t>(at));
        case Kind::int16: return set_value(value, member<int16_t>(at));
        case Kind::int32: return set_value(value, member<int32_t>(at));
        case Kind::int64: return set_value(value, member<int64_t>(at));
        case Kind::float64:
            member<double>(at) = value.as_double();
            return value.kind() == Json::Kind::number;
        case Kind::string: return set_value(value, member<std::string>(at));
        default: return false;
    }
}

std::unexpected<Error> wrong_field(const FieldLayout& field) {
    return fail(ErrorCode::invalid_request, fmt::format("invalid value of {}", field.name));
}

Status set_structures(const Json& list, const FieldLayout& field, void* at) {
    if (field.shape == Shape::optional_array) {
        field.ops->reset(at);
        if (list.kind() == Json::Kind::null) return {};
        at = field.ops->open(at);
    } else if (field.shape != Shape::array) {
        return wrong_field(field);
    }
    if (list.kind() != Json::Kind::list) return wrong_field(field);
    std::byte* element = field.ops->resize(at, list.items().size());
    for (const Json& item : list.items()) {
        TRY_STATUS(fill_from_json(item, *field.structure, element));
        element += field.structure->size;
    }
    return {};
}

}  // namespace

Status fill_from_json(const Json& fields, const Layout& layout, void* message) {
    std::vector<FieldLayout> all(layout.fields.begin(), layout.fields.end());
    all.insert(all.end(), layout.tagged.begin(), layout.tagged.end());
    for (const FieldLayout& field : all) {
        const Json* const value = fields.find(field.name);
        if (value == nullptr) continue;
        void* const at = place(field, message);
        if (field.kind == Kind::structure) {
            TRY_STATUS(set_structures(*value, field, at));
        } else if (!set_field(*value, field, at)) {
            return wrong_field(field);
        }
    }
    return {};
}

}  // namespace ottla::protocol
