// SPDX-License-Identifier: Apache-2.0
// Messages as JSON, in one line, the way Kafka's converters print them: names in camelCase,
// identifiers and bytes in base64, fields of the version only, tagged fields only when they are not
// default.
#include <algorithm>
#include <vector>

#include "base/base64.h"
#include "base/json_writer.h"
#include "base/uuid.h"
#include "protocol/codec.h"
#include "protocol/field_access.h"

namespace ottla::protocol {
namespace {

class Printer {
public:
    explicit Printer(int16_t version) : version_(version) {}

    void structure(const Layout& layout, const void* message) {
        std::vector<const FieldLayout*> shown;
        for (const FieldLayout& field : layout.fields) {
            if (field.versions.contains(version_)) shown.push_back(&field);
        }
        for (const FieldLayout& field : layout.tagged) {
            if (field.versions.contains(version_) && !is_default(field, place(field, message))) {
                shown.push_back(&field);
            }
        }
        // The schema's order, as the members stand in the structure.
        std::ranges::sort(shown, {}, &FieldLayout::offset);
        out_.open('{');
        for (const FieldLayout* field : shown) {
            out_.key(field->name);
            this->field(*field, place(*field, message));
        }
        out_.close('}');
    }

    std::string take() { return out_.take(); }

private:
    void value(bool v) { out_.flag(v); }
    template <class T>
        requires std::is_arithmetic_v<T>
    void value(T v) {
        out_.number(v);
    }
    void value(const Uuid& v) { out_.text(to_string(v)); }
    void value(const std::string& v) { out_.text(v); }
    void value(const Buffer& v) { out_.text(to_base64(v.text())); }
    void value(const Chain& v) { value(v.flatten()); }

    void field(const FieldLayout& field, const void* at) {
        if (field.kind == Kind::structure) return structures(field, at);
        visit_kind(field.kind, [&]<class T>() {
            switch (field.shape) {
                case Shape::single: return value(member<T>(at));
                case Shape::optional: {
                    const auto& held = member<std::optional<T>>(at);
                    return held ? value(*held) : null();
                }
                case Shape::array: return array(member<std::vector<T>>(at));
                case Shape::optional_array: {
                    const auto& held = member<std::optional<std::vector<T>>>(at);
                    return held ? array(*held) : null();
                }
            }
        });
    }

    void structures(const FieldLayout& field, const void* at) {
        if (field.shape == Shape::optional || field.shape == Shape::optional_array) {
            at = field.ops->peek(at);
            if (at == nullptr) return null();
        }
        if (field.shape == Shape::single || field.shape == Shape::optional) {
            return structure(*field.structure, at);
        }
        const auto [first, count] = field.ops->elements(at);
        out_.open('[');
        for (size_t i = 0; i < count; ++i) {
            structure(*field.structure, first + i * field.structure->size);
        }
        out_.close(']');
    }

    template <class T>
    void array(const std::vector<T>& all) {
        if constexpr (kMayRepeat<T>) {
            out_.open('[');
            for (const T& one : all) value(one);
            out_.close(']');
        }
    }

    void null() { out_.null(); }

    JsonWriter out_{JsonEscapes::required};
    int16_t version_;
};

}  // namespace

std::string message_json(int16_t version, const Layout& layout, const void* message) {
    Printer printer{version};
    printer.structure(layout, message);
    return printer.take();
}

}  // namespace ottla::protocol
